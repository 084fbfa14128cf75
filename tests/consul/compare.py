#!/usr/bin/env python3
"""Sends the requests of each case to a new RaftKV node, and compares its responses with Consul's.

Consul's responses come from the recordings in expected/, or with --live from a real Consul. The programs are
named by RAFTKVD and CONSUL. The exit status is 1 if a difference is a fault or has not been classified.
case_file.py describes the format of a case.
"""
import argparse
import collections
import concurrent.futures
import http.server
import json
import pathlib
import socket
import sys
import tempfile
import threading
import time

from case_file import FAILURES, VERDICTS, read_case
from harness.processes import HOST
from harness.waiting import pause
from programs import enter_network_namespace
from servers import Consul, RaftKV
from values import compare

HERE = pathlib.Path(__file__).parent
POLL_SECONDS = 30


class CheckTarget(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(int(self.path[1:4]))
        self.send_header("Location", "/200")
        self.send_header("Content-Length", "0")
        self.end_headers()

    do_POST = do_HEAD = do_GET

    def log_message(self, *_):
        pass


def comparisons(server, steps):
    """Performs the steps. For each comparison, yields the step, a title, the prefix of its places, a function
    that gets the server's response, and whether that function may be called again."""
    has_background_work = False
    for step in steps:
        title = f"{step.verb} {step.rest}"
        if step.verb == "SLEEP":
            server.allow_background_work(float(step.rest))
            has_background_work = True
        elif step.verb == "TOKEN":
            server.token = server.fill(step.rest)
        elif step.verb == "GIVEN":
            assert server.json("PUT", *server.fill(step.rest).split(" ", 1)) is not None, f"failed: {title}"
        elif step.verb == "WATCH":
            server.watch(step.rest.split()[0], step)
        elif step.verb == "WOKE":
            for name in step.rest.split():
                yield step, f"WOKE {name}", f"{name}.", lambda: server.woke(name), True
                server.watch(name, server.watches[name].step)
        elif step.verb == "DNS":
            yield step, title, "", lambda: server.resolve(step), has_background_work
        else:
            yield step, title, "", lambda: server.request(step), has_background_work and step.verb == "GET"
        if any(later.verb == "WOKE" and later.line > step.line for later in steps):
            server.settle()


def record(directory, acl, steps, ports):
    with Consul(directory, acl, ports) as consul:
        return [[title, {name: value for name, value in get().items() if name != "text"}]
                for _, title, _, get, _ in comparisons(consul, steps)]


def replay(server, steps, recording):
    """Yields the step, title, verdict, reason and differences of each comparison."""
    poll_seconds = POLL_SECONDS
    recorded = iter(recording)
    for step, title, prefix, get, may_repeat in comparisons(server, steps):
        recorded_title, wanted = next(recorded, (None, None))
        assert title == recorded_title, f"line {step.line} is not recorded: run make update-consul-cases"
        deadline, indexes = time.monotonic() + poll_seconds, server.indexes
        while True:
            server.indexes = dict(indexes)
            got = get()
            found = [(prefix + place, *values) for place, *values in compare(got, wanted)]
            verdict, reason = min((step.verdict_on(place) for place, *_ in found),
                                  key=lambda each: VERDICTS.index(each[0]), default=("equal", ""))
            if verdict != "unsorted" or not may_repeat or got.get("woke") or time.monotonic() > deadline:
                break
            pause(0.05)
        if verdict == "unsorted":  # the case has failed, so further waiting only delays the report
            poll_seconds = 0
        yield step, title, verdict, reason or got.get("text", ""), found


def run_case(path, ports, arguments):
    """Returns the number of comparisons by verdict, and the lines of a report."""
    acl, steps = read_case(path)
    expected = HERE / "expected" / f"{path.stem}.jsonl"
    tally, lines = collections.Counter(), []
    with tempfile.TemporaryDirectory() as directory:
        if arguments.live or arguments.update:
            recording = record(directory, acl, steps, ports)
        else:
            recording = map(json.loads, expected.read_text().splitlines())
        if arguments.update:
            expected.write_text("".join(json.dumps(each, sort_keys=True) + "\n" for each in recording))
        with RaftKV(directory, acl, ports) as server:
            for step, title, verdict, reason, found in replay(server, steps, recording):
                tally[verdict] += 1
                if verdict in FAILURES or (arguments.verbose and found):
                    lines.append(f"{path.name}:{step.line}: {title[:160]}\n    {verdict}: {reason}")
                    lines += [f"    {place}: got {json.dumps(got)[:240]}, wanted {json.dumps(wanted)[:240]}"
                              for place, got, wanted in found]
                elif arguments.verbose and step.verdicts and step.verb != "WOKE":
                    lines.append(f"{path.name}:{step.line}: equal, although a difference is listed")
    return tally, lines


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--live", action="store_true", help="compare with a real Consul; needs root")
    parser.add_argument("--update", action="store_true", help="like --live, and rewrite the recordings")
    parser.add_argument("-v", "--verbose", action="store_true", help="also print accepted differences")
    parser.add_argument("cases", nargs="*", type=pathlib.Path, default=sorted(HERE.glob("cases/*.case")))
    arguments = parser.parse_args()
    if arguments.live or arguments.update:
        enter_network_namespace()

    total = collections.Counter()
    with http.server.ThreadingHTTPServer((HOST, 0), CheckTarget) as web, socket.socket() as closed, \
            concurrent.futures.ThreadPoolExecutor(3) as pool:
        threading.Thread(target=web.serve_forever, daemon=True).start()
        closed.bind((HOST, 0))
        ports = {"web": web.server_port, "closed": closed.getsockname()[1]}
        for path, run in [(path, pool.submit(run_case, path, ports, arguments)) for path in arguments.cases]:
            tally, lines = ({"fault": 1}, [f"{path.name}: {run.exception()!r}"]) if run.exception() \
                else run.result()
            total.update(tally)
            for line in lines:
                print(line, flush=True)
        web.shutdown()
    counts = ", ".join(f"{total[verdict]} {verdict}" for verdict in reversed(VERDICTS))
    print(f"{sum(total.values())} comparisons: {counts}")
    return 1 if any(total[verdict] for verdict in FAILURES) else 0


if __name__ == "__main__":
    sys.exit(main())
