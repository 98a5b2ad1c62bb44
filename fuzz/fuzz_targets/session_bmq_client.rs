#![no_main]
fuzz::target!(codec_testkit::simulation::bmq::client::run);
