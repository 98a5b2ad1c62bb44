#![no_main]
fuzz::target!(codec_testkit::oracle::mx_inspect);
