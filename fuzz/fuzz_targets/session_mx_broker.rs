#![no_main]
fuzz::target!(codec_testkit::simulation::mx::broker::run);
