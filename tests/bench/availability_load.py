"""The well-behaved clients of availability.py."""
import collections
import dataclasses
import itertools
import json
import re
import select
import socket
import threading
import time

from harness.cases import check
from harness.waiting import pause

KINDS = ("read", "write", "idempotent write")
CYCLE = ("read", "write", "read", "idempotent write")
INTERVAL_S = 0.005
TIMEOUT_S = 5
# Both are odd, so that they fall on every kind of request in turn.
LARGE_EVERY = 49
RECONNECT_EVERY = 51
TTL_S = 5
RENEW_S = 0.5


def encode(node, method, path, body=b"", headers=""):
    return (f"{method} {path} HTTP/1.1\r\nHost: {node.host}\r\n{headers}"
            f"Content-Length: {len(body)}\r\n\r\n").encode() + body


@dataclasses.dataclass
class Request:
    node: object  # the client's first choice
    kind: str
    number: int
    due_s: float
    refusals: int = 0
    link: socket.socket | None = None
    unsent: bytes = b""
    received: bytes = b""
    ended_s: float | None = None
    error: str | None = None


class Load(threading.Thread):
    """An open loop: each node gets a request every INTERVAL_S, on a new connection if all others are busy.
    A request moves to the next node if its connection is refused, and is never repeated otherwise.
    It uses epoll directly, because asyncio would need more CPU time than the servers."""

    def __init__(self, nodes):
        super().__init__(daemon=True)
        self.nodes, self.requests, self.is_sending = nodes, [], True
        self.idle = {node: [] for node in nodes}
        self.poller, self.by_descriptor = select.epoll(), {}
        self.lag_s = 0  # the most that this thread was behind its schedule, which lengthens gaps

    def run(self):
        due_s, number, recent = time.monotonic(), 0, collections.deque()
        while self.is_sending or recent:
            now_s = time.monotonic()
            while due_s <= now_s:
                self.lag_s = max(self.lag_s, now_s - due_s)
                for node in self.nodes if self.is_sending else []:
                    recent.append(Request(node, CYCLE[number % len(CYCLE)], number, due_s))
                    self.requests.append(recent[-1])
                    self.begin(recent[-1])
                due_s, number = due_s + INTERVAL_S, number + 1
            for descriptor, _ in self.poller.poll(max(0, due_s - time.monotonic())):
                self.advance(self.by_descriptor[descriptor])
            while recent and (recent[0].ended_s or now_s > recent[0].due_s + TIMEOUT_S):
                if not (oldest := recent.popleft()).ended_s:
                    self.end(oldest, "not sent in time" if oldest.unsent else "no response in time")

    def target(self, request):
        return self.nodes[(self.nodes.index(request.node) + request.refusals) % len(self.nodes)]

    def connect(self, node, is_new):
        while self.idle[node]:
            link = self.idle[node].pop()
            closed = select.poll()
            closed.register(link, select.POLLIN)
            if not is_new and not closed.poll(0):
                return link
            link.close()
            if is_new:
                break
        link = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        link.connect_ex((node.host, node.port))
        return link

    def begin(self, request):
        node, number = self.target(request), request.number
        value = bytes(16384 if number % LARGE_EVERY == 0 else 256)
        request.unsent = encode(node, *node.operation(request.kind, value, f"{request.node.name}-{number}"))
        request.link = self.connect(node, number % RECONNECT_EVERY == 0)
        self.by_descriptor[request.link.fileno()] = request
        self.poller.register(request.link, select.EPOLLOUT)
        self.advance(request)

    def advance(self, request):
        try:
            if not request.unsent:
                self.receive(request)
                return
            request.unsent = request.unsent[request.link.send(request.unsent):]
            if not request.unsent:
                self.poller.modify(request.link, select.EPOLLIN)
        except BlockingIOError:
            pass
        except OSError as error:
            if isinstance(error, ConnectionRefusedError) and request.refusals + 1 < len(self.nodes):
                self.poller.unregister(request.link)
                request.link.close()
                request.refusals += 1
                self.begin(request)
            else:
                self.end(request, error.strerror)

    def receive(self, request):
        more = request.link.recv(1 << 16)
        request.received += more
        head, separator, body = request.received.lower().partition(b"\r\n\r\n")
        length = re.search(rb"content-length: (\d+)", head)
        if separator and (len(body) >= int(length[1]) if length else body.endswith(separator)):
            status = int(head.split()[1])
            error = None if status == 200 else f"{status} {body[:60]!r}"
            self.end(request, error, is_kept=b"connection: close" not in head)
        elif not more:
            self.end(request, "closed without a response")

    def end(self, request, error, is_kept=False):
        request.error, request.ended_s = error, time.monotonic()
        self.poller.unregister(request.link)
        if is_kept:
            self.idle[self.target(request)].append(request.link)
        else:
            request.link.close()

    def longest_gap_s(self, nodes, begin_s, end_s):
        """The longest time in which one of the nodes completed no read, or no write."""
        times = {(node, is_read): [begin_s, end_s] for node in nodes for is_read in (False, True)}
        for each in self.requests:
            if each.node in nodes and each.ended_s and not each.error and begin_s < each.ended_s < end_s:
                times[each.node, each.kind == "read"].append(each.ended_s)
        return max(b - a for series in times.values() for a, b in itertools.pairwise(sorted(series)))


class Holder(threading.Thread):
    """Holds a lock and keeps a TTL check passing. Each renewal tries `nodes` in turn, on new connections."""

    def __init__(self, nodes):
        super().__init__(daemon=True)
        self.nodes = nodes
        self.put("agent/check/register", {"Name": "held", "TTL": f"{TTL_S}s", "Status": "passing"})
        host = next(each["Node"] for each in nodes[0].json("/v1/health/state/any") if each["Name"] == "held")
        # The second session records a failure of the check, however brief, by ending.
        settings = {"lock": {"TTL": f"{TTL_S}s", "Exact": True, "Checks": []},
                    "check": {"Node": host, "Checks": ["held"]}}
        self.sessions = {name: json.loads(self.put("session/create", body))["ID"]
                         for name, body in settings.items()}
        for name, session in self.sessions.items():
            check(self.put(f"kv/{name}?acquire={session}") == b"true", f"cannot acquire {name}")

    def put(self, path, body=None):
        response = self.nodes[0].request("PUT", f"/v1/{path}", body)
        check(response.status == 200, f"{path}: {response.body}")
        return response.body

    def run(self):
        while True:
            pause(RENEW_S)
            for path in f"/v1/session/renew/{self.sessions['lock']}", "/v1/agent/check/pass/held":
                any(node.request("PUT", path, timeout=RENEW_S).status == 200 for node in self.nodes)

    def lost(self, node):
        """The names of what is no longer held, or cannot be read at `node`."""
        return [name for name, session in self.sessions.items()
                if (node.json(f"/v1/kv/{name}", timeout=TIMEOUT_S) or [{}])[0].get("Session") != session]
