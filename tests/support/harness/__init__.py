"""Shared code of the Python tests and benchmarks. The Makefile and lib.sh put it on PYTHONPATH."""
