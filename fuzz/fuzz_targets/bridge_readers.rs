#![no_main]
fuzz::target!(codec_testkit::oracle::bridge_readers);
