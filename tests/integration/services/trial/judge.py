"""Compares lookups with the model. The invariants are:

1. A running, registered instance whose checks pass is offered at its current address.
2. A dead, drained or deregistered instance is not offered, if any check or its host could show that.
3. A running instance keeps its registration, unless its owner or an operator asked for the removal.

They hold at every lookup, except that an instance has SETTLE_S after a burst of events that concerns it."""
import itertools
import time

import dns.exception
import dns.message
import dns.query

from harness.cases import Failure
from harness.waiting import DEADLINE_FACTOR, pause
from model import SERVICES

SETTLE_S = 45 * DEADLINE_FACTOR
WATCH_S = 28  # the least time between bursts, in which the host check can remove an instance by mistake
HOLD_S = 5  # for which all lookups must be right before the next burst
LOOKUP_EVERY_S = 1
# The part of (ID, port, address) that each kind of lookup returns.
VIEWS = {"HTTP": slice(0, 3), "DNS SRV": slice(1, 3), "DNS A": slice(2, 3)}


def http_lookup(node, path):
    entries = node.json("/v1/health/service/" + path, timeout=3)
    if entries is None:
        raise ConnectionError(f"{node.name} does not respond to {path}")
    return {(each["Service"]["ID"], str(each["Service"]["Port"]),
             each["Service"]["Address"] or each["Node"]["Address"]) for each in entries}


def dns_lookup(node, service, kind):
    """Uses TCP, because a response over UDP may leave instances out."""
    response = dns.query.tcp(dns.message.make_query(f"{service}.service.consul", kind), node.host, 3, 8600)
    targets = {records.name: records[0].address for records in response.additional if records.rdtype == 1}
    return {(str(record.port), targets.get(record.target)) if kind == "SRV" else (record.address,)
            for records in response.answer for record in records}


def keys(instance):
    return [(instance.id, instance.program.port, address) for address in instance.addresses]


class Judge:
    def __init__(self, fleet):
        self.fleet, self.nodes = fleet, itertools.cycle(fleet.cluster.nodes)
        self.lookups = 0

    def violations(self, node, service):
        """Yields the invariant, the instances that it may concern, and a description."""
        registered = http_lookup(node, service)  # first, because the member then has caught up for DNS
        found = {"HTTP": http_lookup(node, service + "?passing"),
                 "DNS SRV": dns_lookup(node, service, "SRV"), "DNS A": dns_lookup(node, service, "A")}
        expected = {each: self.fleet.is_offered(each) for each in self.fleet.instances
                    if each.service == service}
        for each in expected:
            if self.fleet.must_be_registered(each) and registered.isdisjoint(keys(each)):
                yield 3, [each], f"{each} runs, but is not registered at {node.name}"
        for view, part in VIEWS.items():
            for each in filter(expected.get, expected):
                if keys(each)[-1][part] not in found[view]:
                    yield 1, [each], f"{each} runs, but is not offered by {view} at {node.name}"
            allowed = {key[part] for each, is_offered in expected.items() if is_offered is not False
                       for key in keys(each)[-1 if is_offered else 0:]}
            allowed |= {key[part] for each in expected for key in keys(each) if key[2] in each.unwatched}
            for extra in found[view] - allowed:
                matches = [each for each in expected if extra in (key[part] for key in keys(each))]
                # A clone moves the host of its name, and with it what a restore has brought back there.
                names = [each.name for each in self.fleet.machines.values() if each.address == extra[-1]]
                matches = matches or [each for each in expected if each.program.machine.name in names
                                      and not each.is_running and each.edited == self.fleet.burst]
                name = matches[-1] if matches else "an unknown instance"
                yield 2, matches, f"{name} must not be offered as {extra}, but is by {view} at {node.name}"

    def look(self):
        """Fails if an instance is wrong that has no time to settle. Returns what else is wrong."""
        node, pending = next(self.nodes), []
        self.fleet.cluster.check_alive()
        try:
            for service in itertools.chain(*SERVICES.values()):
                for invariant, instances, text in self.violations(node, service):
                    pending.append(f"invariant {invariant}: {text}")
                    if all(each.touched < self.fleet.burst for each in instances):
                        raise Failure(f"{pending[-1]}, although no event of this burst concerns it")
        except (OSError, EOFError, dns.exception.Timeout) as error:
            return [f"no lookup: {error!r}"]
        self.lookups += 1
        return pending

    def watch(self, seconds):
        end = time.monotonic() + seconds
        while (left := end - time.monotonic()) > 0:
            self.look()
            pause(min(left, LOOKUP_EVERY_S))

    def settle(self):
        """Returns the time after which all lookups were right."""
        began, wrong_s = time.monotonic(), 0
        while (elapsed_s := time.monotonic() - began) < max(WATCH_S, wrong_s + HOLD_S):
            if pending := self.look():
                if elapsed_s > SETTLE_S:
                    print(*(f"# {text}" for text in pending), sep="\n", flush=True)
                    raise Failure(f"{pending[0]}, {elapsed_s:.0f} s after the last event")
                wrong_s = time.monotonic() - began
            pause(LOOKUP_EVERY_S)
        return wrong_s
