#![no_main]
fuzz::target!(codec_testkit::oracle::wirescope_ledger);
