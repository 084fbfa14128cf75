#!/usr/bin/env python3
"""loads.py BUILD_DIR [ROUNDS=5]

Three nodes with busy-poll off and auto in turns, under loads where polling should pay and where it should
stay out of the way; then thousands of clients, and large values. Medians.
Needs wrk and 4,000 descriptors."""
import contextlib
import os
import random
import socket
import statistics
import sys
import time

from budget import threads, wrk
from cluster import Cluster
from harness.processes import cpu_s
from harness.waiting import pause
from page import table
from programs import environment_prepare, running

SECONDS = 2
SPIN = ["sh", "-c", "while :; do :; done"]


def closed_loop(op, clients, seconds=SECONDS):
    return lambda cluster: wrk(cluster, op, clients, seconds)[0]


def idle(_):
    pause(SECONDS)
    return 0


def fixed_rate(cluster, rate=1000):
    """Requests are due at random moments, however soon they are answered."""
    due = began = time.monotonic()
    with socket.create_connection(cluster.address(cluster.leader)) as line:
        for _ in range(rate * SECONDS):
            due += random.expovariate(rate)
            pause(max(0, due - time.monotonic()))
            line.sendall(b"GET /v1/kv/bench/key-000001?raw HTTP/1.1\r\nHost: bench\r\n\r\n")
            line.recv(65536)
    return rate * SECONDS / (time.monotonic() - began)


LOADS = [  # name, how it is made, whether every core has a busy neighbour
    ("put, 1 client", closed_loop("put", 1), False),
    ("get, 1 client", closed_loop("get", 1), False),
    ("get, 1 client, competing processes", closed_loop("get", 1), True),
    ("get, 1,000 per second at random intervals", fixed_rate, False),
    ("idle", idle, False),
    ("put, 256 clients", closed_loop("put", 256, 2 * SECONDS), False),
    ("put, 3,840 clients", closed_loop("put", 3840, 3 * SECONDS), False),
    ("put of 500 KB, 12 clients", closed_loop("put_large", 12), False),
]


def reading(cluster, neighbours):
    return time.monotonic(), sum(us for us, _ in threads(cluster).values()) / 1e6, cpu_s(neighbours)


def measure(cluster, load, has_neighbours):
    """Requests a second, cores of the three nodes, cores of the neighbours."""
    with contextlib.ExitStack() as stack:
        neighbours = [stack.enter_context(running(SPIN)) for _ in os.sched_getaffinity(0) if has_neighbours]
        before = reading(cluster, neighbours)
        rate = load(cluster)
        took, own, others = (b - a for a, b in zip(before, reading(cluster, neighbours)))
    return rate, own / took, others / took


def run(build, mode):
    with Cluster(build, flags=["--busy-poll", mode]) as cluster:
        wrk(cluster, "put", 16, 1)
        return [measure(cluster, *load[1:]) for load in LOADS]


def cells(rounds, place):
    rate, own, others = map(statistics.median, zip(*(each[place] for each in rounds)))
    return [f"{rate:,.0f}", f"{own:.3f}" + (f" (competitors: {others:.2f})" if others else "")]


def main():
    environment_prepare()
    found = {"off": [], "auto": []}
    for number in range(int(sys.argv[2]) if len(sys.argv) > 2 else 5):
        for mode in sorted(found, reverse=number % 2):
            found[mode].append(run(os.path.abspath(sys.argv[1]), mode))
    rows = [[load[0]] + cells(found["off"], place) + cells(found["auto"], place)
            for place, load in enumerate(LOADS)]
    titles = ["workload", "off: requests/s", "off: cores", "auto: requests/s", "auto: cores"]
    print("\n".join(table(titles, rows)))
    print(f"\nMeasurements of each workload, of which the median is shown: {len(found['off'])}.")


if __name__ == "__main__":
    main()
