#![no_main]
fuzz::target!(codec_testkit::oracle::bmq_inflate);
