#![no_main]
fuzz::target!(codec_testkit::oracle::bridge_amqp_sections);
