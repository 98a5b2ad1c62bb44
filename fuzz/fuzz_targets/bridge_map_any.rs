#![no_main]
fuzz::target!(codec_testkit::oracle::bridge_map_any);
