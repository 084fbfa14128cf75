#!/usr/bin/env python3
"""growth_page.py RESULTS FOLDER

Prints growth.py's results as Markdown and writes their plots, growth-*.svg, into FOLDER."""
import csv
import os
import sys

from page import table
from plot import Plot

TITLES = {"connections": "Connections", "nodes": "Nodes", "keys": "Keys"}


def read(path):
    with open(path) as lines:
        rows = list(csv.DictReader(lines, delimiter="\t"))
    return {group: {op: {int(row["at"]): row for row in rows if (row["group"], row["op"]) == (group, op)}
                    for op in ("put", "get")} for group in TITLES}


def both(group, columns):
    """A row for each place at which both were measured, the columns of put and of get side by side."""
    for at in sorted(set(group["put"]) & set(group["get"])):
        yield [f"{at:,}"] + [f"{float(group[op][at][column]):,.{digits}f}"
                             for op in ("put", "get") for column, digits in columns]


def page_lines(results):
    yield from ["### Connections", "", "The cluster has three nodes and 1,000 keys.", "",
                "![rate by connections](figures/growth-connections.svg)", "",
                "![latency by connections](figures/growth-latency.svg)", ""]
    yield from table(["connections", "put/s", "p50 ms", "p99 ms", "get/s", "p50 ms", "p99 ms"],
                     both(results["connections"], (("rate", 0), ("p50_ms", 2), ("p99_ms", 2))))
    yield from ["", "### Nodes", "",
                "The test uses 64 connections and 1,000 keys. The µs columns show CPU time per request.", "",
                "![CPU time by nodes](figures/growth-nodes.svg)", ""]
    yield from table(["nodes", "put/s", "leader µs", "follower µs", "get/s", "leader µs", "follower µs"],
                     both(results["nodes"], (("rate", 0), ("leader_us", 1), ("follower_us", 1))))
    yield from ["", "### Keys", "", "The test uses three nodes and 64 connections. The µs columns show CPU time "
                "per request, and the MiB columns show resident memory.", "",
                "![rate by keys](figures/growth-keys.svg)", ""]
    yield from table(["keys"] + [f"{op}/s" if each == "/s" else each for op in ("put", "get")
                                 for each in ("/s", "p99 ms", "leader µs", "leader MiB")],
                     both(results["keys"], (("rate", 0), ("p99_ms", 2), ("leader_us", 1), ("leader_mib", 0))))


def series(group, op, column):
    return [(at, float(row[column])) for at, row in sorted(group[op].items())]


def plots(results):
    plot = Plot("Rate by connections", "connections", "requests per second", is_log_x=True)
    for op in ("put", "get"):
        plot.add(op, series(results["connections"], op, "rate"))
    yield "growth-connections.svg", plot
    plot = Plot("Latency by connections", "connections", "ms", is_log_x=True, is_log_y=True)
    for op in ("put", "get"):
        for column in ("p50_ms", "p99_ms"):
            plot.add(f"{op} {column[:3]}", series(results["connections"], op, column))
    yield "growth-latency.svg", plot
    plot = Plot("CPU time by nodes", "nodes", "µs per request")
    for op in ("put", "get"):
        plot.add(f"{op}, leader", series(results["nodes"], op, "leader_us"))
        plot.add(f"{op}, follower", [each for each in series(results["nodes"], op, "follower_us") if each[0] > 1])
    yield "growth-nodes.svg", plot
    plot = Plot("Rate by keys", "keys", "requests per second", is_log_x=True)
    for op in ("put", "get"):
        plot.add(op, series(results["keys"], op, "rate"))
    yield "growth-keys.svg", plot


def main():
    results, folder = read(sys.argv[1]), sys.argv[2]
    for name, plot in plots(results):
        plot.write(os.path.join(folder, name))
    print("\n".join(page_lines(results)))


if __name__ == "__main__":
    main()
