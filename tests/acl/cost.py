"""cost.py BUILD_DIR -- instructions a request costs the leader of three, at 64 clients: with acl = off,
the same with a token that is ignored, and with acl = on, 1,000 policies and a token for each client.

Counted as tests/bench/instructions does. Tokens may add 5 % to the same request without them."""
import importlib.machinery
import os
import sys
import types

import asker
from harness.cases import cases_in, check, run_cases

bench = types.ModuleType("instructions")
bench.__file__ = f"{os.path.dirname(os.path.abspath(__file__))}/../bench/instructions"
importlib.machinery.SourceFileLoader("instructions", bench.__file__).exec_module(bench)
CLIENTS, POLICIES, BATCHES = 64, 1000, 16


class Clients(bench.Clients):
    tokens = []

    def request(self, method):
        field = f"X-Consul-Token: {self.tokens[self.asked % len(self.tokens)]}\r\n" if self.tokens else ""
        return super().request(method).replace(b"Host:", field.encode() + b"Host:")


def tokens_make():
    def text(i):
        return asker.rules("key_prefix bench/ write", f"key_prefix team-{i}/ write", f"service s{i} write",
                           "node_prefix  read", "session_prefix  write")

    asker.bootstrap()
    for i in range(CLIENTS, POLICIES):
        asker.done(asker.ROOT, "PUT", "acl/policy", {"Name": f"p{i}", "Rules": text(i)})
    return [asker.Token(text(i)) for i in range(CLIENTS)]


def costs(cluster, tokens):
    Clients.tokens = tokens
    bench.fill(cluster)
    return [bench.measure(cluster, method, CLIENTS, BATCHES, 4, False)[0] for method in ("PUT", "GET")]


def costs_without(cluster):
    """Keys replace the policies' rows, so that the periodic memory check costs the same."""
    for i in range(2 * POLICIES):
        asker.done(None, "PUT", f"kv/ballast/{i}", "x" * (16 if i % 2 else 300))
    return costs(cluster, []), costs(cluster, [asker.ROOT])


def with_cluster(flags, work):
    with bench.CountedCluster(os.path.abspath(sys.argv[1]), 1, bench.FLAGS + flags) as cluster:
        asker.NODES[:] = [cluster.nodes[bench.LEADER].client]
        for _ in range(2):
            cluster.grow()
            asker.done(None, "PUT", "kv/settled")  # committed behind the change of members
        return work(cluster)


def compare(method: str, off: float, sent: float, on: float) -> None:
    print(f"{method}: off {off:,.0f}; off with the header {sent:,.0f}; on {on:,.0f}: "
          f"{on / sent - 1:+.1%}, and {on / off - 1:+.1%} with the header's cost")
    check(on <= 1.05 * sent, "tokens add more than 5 %")


def test_tokens_add_little_to_a_put(counts: dict[str, tuple[float, float, float]]) -> None:
    compare("PUT", *counts["PUT"])


def test_tokens_add_little_to_a_get(counts: dict[str, tuple[float, float, float]]) -> None:
    compare("GET", *counts["GET"])


def main():
    bench.Clients = Clients
    plain, ignored = with_cluster([], costs_without)
    judged = with_cluster(["--acl", "on", "--acl-default-policy", "allow"],
                          lambda it: costs(it, tokens_make()))
    run_cases(cases_in(globals()), dict(zip(("PUT", "GET"), zip(plain, ignored, judged))))


main()
