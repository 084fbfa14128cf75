#!/usr/bin/env python3
"""list_routes | routes.py RAFTKVD [PATTERN]

Sends the requests of routes_cases.py to a populated server and to one that is ten times as large, and lists
those whose CPU time grows faster than their size and their declared work. PATTERN, a regular expression,
selects requests and prints all their results. Without it, only those with declared work are printed too.

The exit status is 3 if a request is listed. It is 1 if a route has neither a case nor an exclusion, if a
response is not the expected one, or if a response came from the cache."""
import contextlib
import itertools
import json
import os
import re
import statistics
import string
import sys
import tempfile
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

from harness.cases import Failure, check, same
from harness.jwt import Key
from harness.oidc import Provider
from page import table
from programs import environment_prepare
from record import TARGET_MISSED
from routes_cases import CASES, EXCLUDED, Case
from routes_server import Request, Server, encode, fill

SCALE = 10
TOLERANCE = 1.5  # allows for deeper trees, more cache misses and noise
SAMPLES_MIN, SAMPLES_MAX = 3, 7
ROUND_NS = 100_000_000  # the CPU time after which a round ends with fewer than SAMPLES_MAX samples
ROUNDS = 5  # a case is listed only if it exceeds the tolerance after each round
EMPTY_BODIES = (b"false", b"null", b"[]", b"{}")

serial_numbers = itertools.count(1)


class Sample(NamedTuple):
    cpu_ns: float
    size: float  # of the bodies of the request and the response


class Result(NamedTuple):
    case: Case
    small: Sample
    large: Sample

    @property
    def growth(self) -> float:
        return self.large.cpu_ns / self.small.cpu_ns

    @property
    def justified_growth(self) -> float:
        return max(SCALE if self.case.work else 1, self.large.size / max(self.small.size, 1))

    @property
    def is_too_fast(self) -> bool:
        return self.growth > TOLERANCE * self.justified_growth


def split(request: str) -> tuple[str, str]:
    method, path = request.split(" ")
    return method, path if path.startswith("/") else f"/v1/{path}"


def title(case: Case) -> str:
    return f"`{' '.join(split(case.request))}`{', ' if case.note else ''}{case.note}"


def route_of(case: Case, routes: dict[str, bool]) -> str:
    request = " ".join(split(case.request)).split("?")[0]
    matches = [route for route, has_rest in routes.items()
               if request == route or (has_rest and request.startswith(route))]
    check(matches, f"{title(case)} matches no route")
    return max(matches, key=len)


def check_coverage(lines: Iterable[str]) -> int:
    """Takes the output of list_routes, and returns the number of routes that are measured."""
    rows = [line.split(",") for line in lines]
    routes = {f"{method} {path}": bool(rest) for method, path, rest, *_ in rows}
    measured = {route_of(case, routes) for case in CASES}
    same(sorted(routes.keys() - measured - EXCLUDED.keys()), [], "routes without a case or an exclusion")
    same(sorted(EXCLUDED.keys() - (routes.keys() - measured)), [], "exclusions that are out of date")
    return len(measured)


def expand(server: Server, request: str, body: Any) -> Request:
    method, path = split(string.Template(request).substitute(server.names))
    if callable(body):
        return Request(method, path, body(server))
    text = string.Template(encode(body).decode()).substitute(server.names)
    return Request(method, path, re.sub(r'"#(\d+)"', r"\1", text).encode())


def prepare(server: Server, case: Case) -> None:
    for step in case.before:
        if callable(step):
            step(server)
            continue
        status, body = server.exchange(expand(server, *step))
        same(status, 200, f"the status of {step[0]} ({body[:300]!r})")
        if body.startswith(b"{"):
            server.names |= {name: text for name, text in json.loads(body).items() if isinstance(text, str)}


def sample(server: Server, case: Case, number: int, place: int) -> Sample:
    server.names["n"] = str(number)
    prepare(server, case)
    token = string.Template(case.token).substitute(server.names) or server.tokens[place]
    request = expand(server, case.request, case.body)._replace(token=token)
    # The node does its periodic work, such as verifying checksums, when the next request wakes it.
    server.call("GET", "kv/mark")
    before_ns = server.idle_cpu_ns()
    status, body = server.exchange(request, case.until)
    cpu_ns = server.idle_cpu_ns() - before_ns
    same(status, case.status, f"the status ({body[:300]!r})")
    check((body.strip() in EMPTY_BODIES) == case.is_empty, f"unexpected response {body[:300]!r}")
    return Sample(cpu_ns, len(request.body) + len(body))


def typical(samples: Sequence[Sample]) -> Sample:
    """Periodic work and other processes only add CPU time, so this takes its lower quartile."""
    return Sample(sorted(each.cpu_ns for each in samples)[len(samples) // 4],
                  statistics.median(each.size for each in samples))


def measure(servers: list[Server], case: Case) -> Result:
    """The servers take turns, so that both see the same load on the machine."""
    pairs: list[list[Sample]] = []
    for _ in range(ROUNDS):
        first = len(pairs)
        while (count := len(pairs) - first) < SAMPLES_MIN or (
                count < SAMPLES_MAX and sum(large.cpu_ns for _, large in pairs[first:]) < ROUND_NS):
            number = next(serial_numbers)
            pairs.append([sample(server, case, number, len(pairs)) for server in servers])
        result = Result(case, *map(typical, zip(*pairs)))
        if not result.is_too_fast:
            break
    return result


def measure_all(servers: list[Server], cases: list[Case]) -> tuple[list[Result], list[str]]:
    """Returns the results, and the reasons why the other cases have none."""
    results, errors = [], []
    for case in cases:
        try:
            hits = [server.cache_hits() for server in servers]
            result = measure(servers, case)
            same([server.cache_hits() for server in servers], hits, "hits of the response cache")
            results.append(result)
        except Failure as failure:
            errors.append(f"{title(case)}: {failure}")
    return results, errors


def print_table(heading: str, results: list[Result]) -> None:
    titles = [heading, "CPU", f"At {SCALE} times the size", "Growth", "Growth of the work", "Declared work"]
    rows = [[title(result.case), f"{result.small.cpu_ns / 1000:,.0f} µs",
             f"{result.large.cpu_ns / 1000:,.0f} µs", f"{result.growth:.1f}",
             f"{result.justified_growth:.1f}", result.case.work] for result in results]
    if rows:
        print(*table(titles, rows), "", sep="\n")


def main() -> int:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    program, pattern = [*sys.argv[1:], ""][:2]
    environment_prepare()
    # Waking a thread on another CPU costs about as much as a small request. The servers inherit this.
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    routes_count = check_coverage(sys.stdin)
    cases = [case for case in CASES if re.search(pattern, title(case))]
    check(cases, f"no request matches {pattern}")
    with contextlib.ExitStack() as stack:
        key = Key("ES256", directory=stack.enter_context(tempfile.TemporaryDirectory()))
        provider = Provider(key)
        servers = [stack.enter_context(Server(program, scale, provider)) for scale in (1, SCALE)]
        for server in servers:
            fill(server, key, ROUNDS * SAMPLES_MAX)
        results, errors = measure_all(servers, cases)
    listed = [result for result in results if result.is_too_fast]
    print_table("Request", [result for result in results if pattern or result.case.work])
    print_table("Request whose CPU time grows faster than its work", listed)
    print(f"Of {len(results)} requests, {len(listed)} grow faster than their work."
          f" The cases cover {routes_count} routes, and {len(EXCLUDED)} routes are excluded.")
    if errors:
        sys.exit("\n".join(errors))
    return TARGET_MISSED if listed else 0


if __name__ == "__main__":
    sys.exit(main())
