#![no_main]
fuzz::target!(codec_testkit::simulation::fila::client::run);
