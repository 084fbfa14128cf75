"""A single-node RaftKV or Consul that performs the steps of a case and normalizes its responses.

Normalizing removes what differs between runs: the values of indexes (only whether they changed remains),
generated IDs, times, hashes, ports, and the wording of errors except for PHRASES.
"""
import collections
import contextlib
import http.client
import json
import re
import select
import urllib.parse

import dns.exception
import dns.flags
import dns.message
import dns.query
import dns.rcode
import dns.rdatatype

from harness.cluster import Node
from harness.processes import HOST, free_port
from harness.recording import record_response
from harness.waiting import pause, wait_for_value
from programs import call, environment, program, start, write_json
from values import ABSENT, in_order, pick

UUID = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
# Clients search error messages for these phrases.
PHRASES = ("ACL not found", "Permission denied", "ACL support disabled", "No path to datacenter",
           "ACL bootstrap no longer allowed", "Query not found", "invalid session")
HEADERS_BY_VALUE = ("Content-Type", "X-Consul-Knownleader", "X-Consul-Reason", "Content-Encoding")
HEADERS_BY_PRESENCE = ("X-Consul-Lastcontact", "X-Consul-Contenthash")
FIELDS_BY_TYPE = {"CreateTime", "ExpirationTime", "Hash", "ContentHash", "LTime", "Index", "LastIndex",
                  "LastTerm", "StableSince", "LastContact"}

Watch = collections.namedtuple("Watch", "step target headers body connection")


class Request(http.client.HTTPConnection):
    """A connection on which one request has been sent."""

    def __init__(self, port, method, target, headers, body):
        super().__init__(HOST, port, timeout=60)
        self.method, self.target = method, target
        with contextlib.suppress(BrokenPipeError, ConnectionResetError):  # rejected before the body ended
            self.request(method, target, body.encode() or None, headers)


def receive(connection):
    with contextlib.closing(connection):
        response = connection.getresponse()
        data = response.read()
    record_response(connection.method, connection.target, response.status, response.headers, data)
    body = data.decode(errors="replace")
    if "json" in response.getheader("Content-Type", ""):
        with contextlib.suppress(ValueError):
            body = json.loads(body)
    return response, body


def has_response(connection, seconds=0):
    return bool(select.select([connection.sock], [], [], seconds)[0])


class Server:
    def __init__(self, directory, acl, ports):
        """`ports` has the variables that name the ports of check targets."""
        self.directory, self.acl, self.ports = directory, acl, ports
        self.http_port, self.dns_port, self.peer_port = free_port(), free_port(), free_port()
        self.variables, self.token, self.indexes, self.watches = dict(ports), "", {}, {}

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self.launch(stack)
            wait_for_value(f"{type(self).__name__} to start", self.is_ready, True)
            self.cleanup = stack.pop_all()
        return self

    def __exit__(self, *_):
        for watch in self.watches.values():
            watch.connection.close()
        self.cleanup.close()

    def is_ready(self):
        if self.acl and not self.token:
            token = self.json("PUT", "/v1/acl/bootstrap?insecure-peers")
            self.token = self.variables["root"] = token["SecretID"]
        return bool(self.json("GET", "/v1/health/service/consul?passing"))

    # ---- Requests ----

    def fill(self, text):
        text = re.sub(r"<(\d+) bytes>", lambda match: "x" * int(match[1]), text)
        return re.sub(r"\$([a-z_]\w*)", lambda match: str(self.variables[match[1]]), text)

    def token_header(self):
        return {"X-Consul-Token": self.token} if self.token else {}

    def send(self, method, target, headers, body=""):
        return Request(self.http_port, method, target, headers, body)

    def json(self, method, target, body=None):
        status, value = call(self.http_port, method, target, body, self.token_header())
        return value if status == 200 else None

    def request(self, step):
        target, _, body = step.rest.partition(" ")
        if "`" in target:
            before, expression, after = step.rest.split("`")
            target, body = before + urllib.parse.quote(expression) + after, ""
        headers = {**self.token_header(), **{name: self.fill(text) for name, text in step.headers.items()}}
        try:
            response, value = receive(self.send(step.verb, self.fill(target), headers, self.fill(body)))
        except (OSError, http.client.HTTPException) as error:
            return {"status": type(error).__name__}
        for name, path in step.keeps.items():
            kept = pick(value, path)
            self.variables[name] = "00000000-dead-0000-0000-000000000000" if kept == ABSENT else kept
        return self.observe(step, response, value)

    def resolve(self, step):
        name, kind, *options = self.fill(step.rest).split()
        query = dns.message.make_query(name, kind)
        if "edns" in options:
            query.use_edns(0, payload=4096)
        send = dns.query.tcp if "tcp" in options else dns.query.udp
        try:
            reply = send(query, HOST, port=self.dns_port, timeout=20)
        except (OSError, dns.exception.DNSException) as error:
            return {"rcode": type(error).__name__}
        seen = {"rcode": dns.rcode.to_text(reply.rcode()), "flags": dns.flags.to_text(reply.flags),
                "edns": reply.edns}
        for section in "answer", "authority", "additional":
            records = self.records(getattr(reply, section))
            seen[section] = len(records) if "count" in options else "; ".join(records)
        return seen

    # ---- Blocking queries ----

    def watch(self, name, step):
        """Starts a blocking query, which replaces any earlier one of that name."""
        if name in self.watches:
            self.watches[name].connection.close()
        target, headers = self.fill(step.rest.split()[1]), self.token_header()
        response, body = receive(self.send("GET", target, headers))
        content_hash = response.getheader("X-Consul-Contenthash")
        index = response.getheader("X-Consul-Index", "1")
        since = f"hash={content_hash}" if content_hash else f"index={index}"
        connection = self.send("GET", f"{target}{'&' if '?' in target else '?'}{since}&wait=9m", headers)
        self.watches[name] = Watch(step, target, headers, body, connection)

    def woke(self, name):
        watch = self.watches[name]
        if not has_response(watch.connection):
            return {"woke": False}
        return {**self.observe(watch.step, *receive(watch.connection)), "woke": True}

    # ---- Normalizing ----

    def name_of_id(self, match):
        if match[0].startswith("00000000"):  # built in, or chosen by the case
            return match[0]
        return next((f"${name}" for name, value in self.variables.items() if value == match[0]), "<id>")

    def normal(self, value):
        ports = {self.peer_port: "<peer port>", **{port: f"${name}" for name, port in self.ports.items()}}
        if isinstance(value, str):
            value = re.sub(r"(?<=[: ])\d{5}\b", lambda match: ports.get(int(match[0]), match[0]), value)
            value = re.sub(r"x{100,}", lambda match: f"<{len(match[0])} bytes>", value)
            return UUID.sub(self.name_of_id, value)
        if isinstance(value, list):
            return [self.normal(each) for each in value]
        if not isinstance(value, dict):
            return ports.get(value, value)
        result = {name: f"<{type(each).__name__}>" if name in FIELDS_BY_TYPE else self.normal(each)
                  for name, each in value.items()}
        if value.get("CreateIndex"):
            result["CreateIndex"] = "<index>"
            is_modified = value.get("ModifyIndex") != value["CreateIndex"]
            result["ModifyIndex"] = "<later>" if is_modified else "<index>"
        if "OpIndex" in value:
            result["What"] = [phrase for phrase in PHRASES if phrase in value["What"]]
        return result

    def headers(self, step, response):
        seen = {name: response.headers[name] for name in HEADERS_BY_VALUE if name in response.headers}
        seen.update({name: "there" for name in HEADERS_BY_PRESENCE if name in response.headers})
        index = response.getheader("X-Consul-Index")
        if index and step.verb == "GET":
            seen["X-Consul-Index"] = "same" if self.indexes.get(step.rest) == index else "new"
            self.indexes[step.rest] = index
        return seen

    def observe(self, step, response, body):
        """The field `text` is only printed, never compared."""
        seen = {"status": response.status, "text": json.dumps(body)[:200]}
        if response.status >= 400 and isinstance(body, str):
            return {**seen, "error": [phrase for phrase in PHRASES if phrase in body],
                    "header": {} if body else self.headers(step, response)}
        seen["header"] = self.headers(step, response)
        body = in_order(self.normal(body)) if step.unordered else self.normal(body)
        return {**seen, "body": {path: pick(body, path) for path in step.only} if step.only else body}

    def records(self, section):
        def data(record):
            return record.replace(serial=0) if record.rdtype == dns.rdatatype.SOA else record
        return sorted(self.normal(f"{each.name} {each.ttl} {dns.rdatatype.to_text(each.rdtype)} {data(one)}")
                      for each in section for one in each)


class RaftKV(Server):
    def launch(self, stack):
        acl = ["--acl", "on", "--acl-default-policy", self.acl] if self.acl else []
        flags = ["--dns-listen", f"{HOST}:{self.dns_port}", "--session-ttl-min", "1s", "--busy-poll", "off"]
        node = Node(program("raftkvd"), self.directory, 1, flags + acl,
                    ports=(self.http_port, self.peer_port))
        node.environment = environment(RK_LOOPBACK_ONLY="1")
        stack.enter_context(node)

    def settle(self):
        """Waits for the response to every blocking query whose result has changed."""
        for watch in self.watches.values():
            if in_order(receive(self.send("GET", watch.target, watch.headers))[1]) != in_order(watch.body):
                has_response(watch.connection, 30)

    def allow_background_work(self, seconds):
        pass


class Consul(Server):
    def launch(self, stack):
        settings = {
            "node_name": "n1", "bind_addr": HOST, "client_addr": HOST, "disable_update_check": True,
            "log_level": "err", "session_ttl_min": "1s", "connect": {"enabled": False},
            "acl": {"enabled": bool(self.acl), "default_policy": self.acl or "allow"},
            "ports": {"http": self.http_port, "dns": self.dns_port, "server": self.peer_port, "grpc": -1,
                      "serf_lan": free_port(), "serf_wan": free_port()}}
        command = [program("consul"), "agent", "-dev",
                   "-config-file", write_json(f"{self.directory}/consul.json", settings)]
        stack.callback(stack.enter_context(start(f"{self.directory}/consul.log", command)).terminate)

    def is_ready(self):
        """Also waits for the agent to update its own node, which would wake queries at a random moment."""
        if not super().is_ready():
            return False
        if self.acl:
            self.json("PUT", "/v1/agent/token/agent", {"Token": self.token})
        return bool(self.json("GET", "/v1/catalog/node/n1")["Node"]["Meta"])

    def settle(self):
        """The agent copies registrations to the catalog in the background, and gives no signal when done."""
        if self.watches:
            pause(0.3)

    def allow_background_work(self, seconds):
        pause(seconds)
