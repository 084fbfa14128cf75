"""A RaftKV extension to Consul's API: a service's instances as server-sent events."""
import contextlib
import http.client
import json

import wire
from calls import add_node
from harness.cases import check, same
from registry import case


class Stream:
    def __init__(self, site, path, last_id=""):
        self.connection = http.client.HTTPConnection(site.host, site.port, timeout=10 * wire.SLOW)
        self.connection.request("GET", f"/v1/watch-service/{path}", headers={"Last-Event-ID": last_id})
        self.answer, self.last_id = self.connection.getresponse(), last_id
        same(self.answer.getheader("Content-Type"), "text/event-stream", "Content-Type")

    def close(self):
        self.connection.close()

    def next(self):
        fields = {}
        while "data" not in fields:
            line = self.answer.readline().decode()
            check(line, "the stream ended")
            name, _, value = line.rstrip("\n").partition(": ")
            fields[name] = value
        self.last_id = fields.get("id", self.last_id)
        return fields["event"], json.loads(fields["data"])

    def lists(self, entries):
        same(self.next()[0], "reset", "the first event")
        for entry in entries:
            same(self.next(), ("put", entry), "event")
        same(self.next()[0], "listed", "the event after the listing")


@case("61a", "a stream lists what health/service does")
def members(site):
    with contextlib.closing(Stream(site, "consul")) as stream:
        stream.lists(site.ask("GET", "health/service/consul").json())


@case("61b", "a stream of many slices is resumed, and tells of the one instance that went")
def resumed(site):
    add_node(site, "many")
    try:
        for first in range(100, 400, 60):
            services = [{"Service": "web", "ID": str(i)} for i in range(first, first + 60)]
            operations = [{"Service": {"Verb": "set", "Node": "many", "Service": one}} for one in services]
            site.ask("PUT", "txn", operations).json()
        with contextlib.closing(Stream(site, "web")) as stream:
            stream.lists(site.ask("GET", "health/service/web").json())
        add_node(site, "many", Service={"Service": "web"})
        with contextlib.closing(Stream(site, "web", stream.last_id)) as stream:
            same(stream.next(), ("put", site.ask("GET", "health/service/web").json()[-1]), "event")
            site.ask("PUT", "catalog/deregister", {"Node": "many", "ServiceID": "399"}).is_true()
            same(stream.next(), ("delete", {"Node": {"Node": "many"}, "Service": {"ID": "399"}}), "event")
    finally:
        site.ask("PUT", "catalog/deregister", {"Node": "many"}).is_true()
