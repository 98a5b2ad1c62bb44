//! The benchmarks are in the folder `workloads`. See README.md.
