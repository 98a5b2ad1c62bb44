#![no_main]
fuzz::target!(codec_testkit::simulation::connection::run);
