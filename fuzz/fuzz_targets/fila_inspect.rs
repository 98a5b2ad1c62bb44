#![no_main]
fuzz::target!(codec_testkit::oracle::fila_inspect);
