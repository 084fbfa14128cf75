#!/usr/bin/env python3
"""Measures the cost of encryption at rest in write throughput.

Two clusters, with and without a key, get the same load in alternating slices, as in compare.py.
The exit status is 3 if the target is missed.
"""
import statistics
import subprocess
import sys
import tempfile

from cluster import Cluster
from compare import measure
from harness.cases import check
from history import PUTS, Result, prepare, report

ROUNDS = 3
RATIO_MIN = 0.90


def put_rates(build: str, key_file: str, seconds: int) -> list[float]:
    with Cluster(build, 3, ["--encryption-key-file", key_file]) as encrypted, Cluster(build, 3) as plain:
        for node in encrypted.nodes:
            check(node.json("/v1/status/node")["encryption"]["key"] == 1, f"{node.name} does not encrypt")
        return measure([encrypted, plain], PUTS, seconds)


def main() -> int:
    options = prepare(__doc__, 7)
    with tempfile.TemporaryDirectory() as directory:
        key_file = f"{directory}/encryption.keys"
        subprocess.run([f"{options.build}/raftkv", "encryption", "init", key_file], check=True)
        rounds = [put_rates(options.build, key_file, options.seconds) for _ in range(ROUNDS)]
    encrypted, plain = map(statistics.median, zip(*rounds))
    ratio = statistics.median(with_key / without for with_key, without in rounds)
    return report([Result("Puts without encryption", f"{plain:,.0f} /s"),
                   Result("Puts with encryption", f"{encrypted:,.0f} /s"),
                   Result(f"Ratio, median of {ROUNDS} rounds", f"{ratio:.2f}", f"at least {RATIO_MIN:.2f}",
                          ratio >= RATIO_MIN)])


if __name__ == "__main__":
    sys.exit(main())
