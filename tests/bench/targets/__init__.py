"""The benchmarks on servers, which tests/bench/run starts."""
