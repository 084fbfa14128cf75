"""listings.py cache LEADER FOLLOWER | snapshot LEADER PID LOG FOLLOWER PID LOG | crowds NODE

The cases of cached_responses_are_current.sh and large_reads_wait_their_turn.sh. Each node has one HTTP
thread, and so one cache. RK_SEED selects another sequence of random writes."""
import base64
import concurrent.futures
import gzip
import http.client
import itertools
import json
import os
import pathlib
import random
import re
import signal
import socket
import sys
import threading
from typing import Any, NamedTuple

from harness.waiting import wait_for

ROOT = "5ec2e75e-0000-4000-8000-000000000000"
TIMEOUT_S = 120
NUMBERS = itertools.count()


class Response(NamedTuple):
    status: int
    headers: dict[str, str]
    body: bytes


class Client:
    def __init__(self, address: str, token: str = "") -> None:
        self.address = address
        self.token = token
        self.connection = http.client.HTTPConnection(address, timeout=TIMEOUT_S)

    def send(self, method: str, path: str, body: Any = None, encoding: str = "identity") -> "Client":
        data = body if body is None or isinstance(body, bytes) else json.dumps(body)
        self.connection.request(method, f"/v1/{path}", data,
                                {"X-Consul-Token": self.token, "Accept-Encoding": encoding})
        return self

    def receive(self) -> Response:
        response = self.connection.getresponse()
        headers = {name: value for name, value in response.getheaders()
                   if name not in ("Date", "Link", "X-Consul-Lastcontact")}  # unique() changes the link
        return Response(response.status, headers, response.read())

    def get(self, path: str, encoding: str = "identity") -> Response:
        return self.send("GET", path, encoding=encoding).receive()

    def put(self, path: str, body: Any = None) -> Any:
        response = self.send("PUT", path, body).receive()
        assert response.status == 200, (path, response)
        return json.loads(response.body or "null")

    def metric(self, name: str) -> int:
        text = self.get("agent/metrics?format=prometheus").body.decode()
        return int(re.findall(rf"^raftkv_{name} (\d+)$", text, re.M)[0])

    def put_keys(self, prefix: str, count: int, value: bytes) -> None:
        for first in range(0, count, 64):
            self.put("txn", [{"KV": {"Verb": "set", "Key": f"{prefix}{number}",
                                     "Value": base64.b64encode(value).decode()}}
                             for number in range(first, min(first + 64, count))])


def unique(path: str) -> str:
    """The same read under a new cache key: the value of a flag has no effect on the response."""
    return f"{path}{'&' if '?' in path else '?'}leader=x{next(NUMBERS)}"


def new_policy(root: Client, rules: str) -> dict[str, str]:
    return root.put("acl/policy", {"Name": f"p{next(NUMBERS)}", "Rules": rules})


def new_token(root: Client, policy: dict[str, str], **fields: str) -> dict[str, str]:
    return root.put("acl/token", {"Policies": [{"ID": policy["ID"]}], **fields})


# --- cached_responses_are_current.sh ---

READS = ["health/service/web", "health/service/web?passing", "health/service/WEB?tag=a", "health/checks/db",
         "health/service/consul", "catalog/service/db", "catalog/service/consul", "catalog/services",
         "catalog/nodes", "catalog/node/h0", "catalog/node-services/n1", "health/node/h1", "health/state/any",
         "health/state/passing?node-meta=rack:a", "kv/a/?recurse", "kv/?keys&separator=/",
         "kv/?recurse&limit=2", "kv/a/0?index=1&wait=1ms"]


def random_rules(rng: random.Random) -> str:
    return " ".join(f'{kind}_prefix "{rng.choice(["", name])}" {{ policy = "read" }}'
                    for kind, name in (("service", "w"), ("node", "h0"), ("key", "a/0")))


def random_write(rng: random.Random, policy: dict[str, str], sessions: list[str]) -> tuple[str, str, Any]:
    node = {"Node": rng.choice(["h0", "h1", "n1"]), "Address": "127.0.0.1"}
    known = {**node, "SkipNodeUpdate": True}
    instance, check, word = rng.choice("ij"), rng.choice("cd"), rng.choice("ab")
    service = rng.choice(["web", "web", "Web", "db"])
    state = {"Name": check, "Status": rng.choice(["passing", "critical"]), "Output": word}
    key = f"kv/{rng.choice('aab')}/{rng.randrange(3)}"
    return rng.choice([
        ("PUT", "catalog/register", {**node, "NodeMeta": {"rack": word}}),
        *[("PUT", "catalog/register",
           {**known, "Service": {"ID": instance, "Service": service, "Tags": [word]}})] * 4,
        *[("PUT", "catalog/register", {**known, "Check": {**state, "ServiceID": instance}})] * 3,
        ("PUT", "catalog/register", {**known, "Check": state}),
        ("PUT", "catalog/deregister",
         {"Node": node["Node"], **rng.choice([{}, {"ServiceID": instance}, {"CheckID": check}])}),
        ("PUT", f"catalog/maintenance/{service}?enable={rng.choice(['true', 'false'])}", None),
        ("PUT", f"{key}{rng.choice(['', '?flags=1', '?ttl=1h'])}", word.encode()),
        ("PUT", f"{key}?{rng.choice(['acquire', 'acquire', 'release'])}={sessions[-1]}", b"lock"),
        ("PUT", f"session/destroy/{sessions[-1]}", None),
        ("DELETE", rng.choice([key, "kv/a/?recurse"]), None),
        ("PUT", f"acl/policy/{policy['ID']}", {"Name": policy["Name"], "Rules": random_rules(rng)}),
    ])


def is_cached_correctly(reader: Client, path: str) -> bool:
    """The leader writes too. Such a write can separate two reads once, but a stale entry stays."""
    return any(reader.get(path) == reader.get(unique(path)) for _ in range(3))


def random_writes_invalidate(root: Client, follower: str) -> None:
    seed = int(os.environ.get("RK_SEED", "1"))
    rng = random.Random(seed)
    policy = new_policy(root, random_rules(rng))
    readers = [Client(follower, ROOT), Client(follower, new_token(root, policy)["SecretID"])]
    sessions = [root.put("session/create", {"LockDelay": "0s"})["ID"]]
    backup = root.get("snapshot").body
    accepted = 0
    for step in range(80):
        method, path, body = random_write(rng, policy, sessions)
        if step == 40:
            method, path, body = "PUT", "snapshot", backup
        status = root.send(method, path, body).receive().status
        assert status == 200 or path != "snapshot"
        accepted += status == 200
        if path.startswith("session/"):
            sessions.append(root.put("session/create", {"LockDelay": "0s"})["ID"])
        for read in READS:
            for reader in readers if step % 4 == 0 or path.startswith("acl/") else readers[:1]:
                assert is_cached_correctly(reader, read), f"seed {seed}: {read} after {path} {body!r:.200}"
    assert accepted > 50 and readers[0].metric("response_cache_hits_total") > 1000


def unrelated_writes_keep_entries(root: Client) -> None:
    paths = ["health/service/quiet", "kv/quiet/?recurse"]
    root.put("catalog/register", {"Node": "q", "Address": "127.0.0.1", "Service": {"Service": "quiet"}})
    root.put("kv/quiet/a", b"1")
    before = [root.get(path) for path in paths]
    misses = root.metric("response_cache_misses_total")
    root.put("catalog/register", {"Node": "q", "Address": "127.0.0.1", "Service": {"Service": "busy"}})
    root.put("kv/busy/a", b"1")
    new_token(root, new_policy(root, ""))
    assert [root.get(path) for path in paths] == before
    assert root.metric("response_cache_misses_total") == misses
    assert root.metric("response_cache_bytes") > 0


def rights_separate_entries(root: Client) -> None:
    policy = new_policy(root, 'key_prefix "rights/public" { policy = "read" }')
    tokens = [new_token(root, policy), new_token(root, policy), new_token(root, policy, ExpirationTTL="1s")]
    first, second, expiring = (Client(root.address, token["SecretID"]) for token in tokens)
    path = "kv/rights/?keys"
    root.put("kv/rights/public", b"")
    root.put("kv/rights/secret", b"")
    for _ in range(2):
        assert json.loads(root.get(path).body) == ["rights/public", "rights/secret"]
        assert json.loads(first.get(path).body) == ["rights/public"]
        assert Client(root.address).get(path).status == 404

    # Blocking queries that wake together must each get their own token.
    index = first.get("acl/token/self").headers["X-Consul-Index"]
    for client in first, second:
        client.send("GET", f"acl/token/self?index={index}")
    new_policy(root, "")
    for client, token in zip((first, second), tokens):
        assert json.loads(client.receive().body)["AccessorID"] == token["AccessorID"]

    assert root.send("DELETE", f"acl/token/{tokens[1]['AccessorID']}").receive().status == 200
    assert (first.get(path).status, second.get(path).status) == (200, 403)
    wait_for("the token to expire", lambda: expiring.get(path).status == 403)


def reads_are_linearizable(root: Client, follower: str) -> None:
    """The listing takes several iterations to render, so reads arrive while an older version is rendered."""
    acknowledged = [0]
    is_over = threading.Event()

    def read() -> int:
        reader, count = Client(follower, ROOT), 0
        while not is_over.is_set():
            least = acknowledged[0]
            seen = int(re.findall(rb'"Flags":(\d+)', reader.get("kv/linear/?recurse").body[:200])[0])
            assert seen >= least, f"read {seen} after write {least} was acknowledged"
            count += 1
        return count

    root.put_keys("linear/", 6000, b"v" * 100)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        readers = [pool.submit(read) for _ in range(4)]
        try:
            for number in range(1, 80):
                root.put(f"kv/linear/0?flags={number}", b"")
                acknowledged[0] = number
        finally:
            is_over.set()
        assert sum(reader.result() for reader in readers) > 0


def cache(leader: str, follower: str) -> None:
    Client(leader).put("acl/bootstrap?insecure-peers", {"BootstrapSecret": ROOT})
    root = Client(leader, ROOT)
    unrelated_writes_keep_entries(root)
    rights_separate_entries(root)
    random_writes_invalidate(root, follower)
    reads_are_linearizable(root, follower)


def events_until(stream: http.client.HTTPResponse, *texts: bytes) -> None:
    missing = set(texts)
    while missing:
        line = stream.readline()
        assert line, f"the stream ended without {missing}"
        missing = {text for text in missing if text not in line}


def snapshot_take(root: Client, pid: int, log: pathlib.Path) -> None:
    taken = log.read_text().count("event=taken")
    for number in range(10):
        root.put("kv/filler", number)
    os.kill(pid, signal.SIGUSR1)
    wait_for("a snapshot", lambda: log.read_text().count("event=taken") > taken)


def snapshot(leader: str, leader_pid: str, leader_log: str, follower: str, pid: str, log: str) -> None:
    """A follower learns of changes only from a snapshot. Its cache and its watch streams must notice them."""
    def register(host: str, output: str) -> None:
        root.put("catalog/register", {"Node": host, "Address": "127.0.0.1", "Service": {"Service": "late"},
                                      "Check": {"Name": "c", "ServiceID": "late", "Output": output}})

    root, reader = Client(leader, ROOT), Client(follower, ROOT)
    paths = ["health/service/late", "catalog/nodes", "kv/late/?recurse"]
    for host in "abcde":
        register(f"late-{host}", "old")
        root.put(f"kv/late/{host}", b"old")
    # On a busy machine the pause can exceed 30 s, after which the follower ends streams that have a token.
    root.put("acl/token/00000000-0000-0000-0000-000000000002", {"Policies": [{"Name": "global-management"}]})
    before = [reader.get(path) for path in paths]
    stream = Client(follower).send("GET", "watch-service/late").connection.getresponse()
    events_until(stream, b"event: listed")
    installed = pathlib.Path(log).read_text().count("event=installed")

    os.kill(int(pid), signal.SIGSTOP)
    try:
        for number in range(40):  # more than the leader sends ahead
            root.put("kv/filler", bytes([number]) * 500000)
        register("late-b", "new output")
        root.put("catalog/deregister", {"Node": "late-d"})
        root.send("DELETE", "kv/late/c").receive()
        for _ in range(2):  # the log is kept from the snapshot before the last
            snapshot_take(root, int(leader_pid), pathlib.Path(leader_log))
    finally:
        os.kill(int(pid), signal.SIGCONT)
    events_until(stream, b"new output", b"event: delete", b'"late-d"')
    wait_for("the installation", lambda: pathlib.Path(log).read_text().count("event=installed") > installed)
    for path, old in zip(paths, before):
        assert old.body != reader.get(path).body == root.get(path).body, path


# --- large_reads_wait_their_turn.sh ---

def crowd_is_served(address: str, paths: list[str]) -> None:
    expected = Client(address).get(unique(paths[0]))
    assert expected.status == 200 and len(expected.body) > 65536
    clients = [Client(address).send("GET", path) for path in paths]
    for client in clients:
        response = client.receive()
        assert (response.status, response.body) == (200, expected.body), response.status
        client.connection.close()


def large_responses_are_compressed(client: Client) -> None:
    path = "kv/medium/?recurse"
    plain = client.get(path)
    assert "Content-Encoding" not in plain.headers and plain == client.get(path, "gzip;q=0")
    packed = client.get(path, "br, gzip")
    assert packed.headers["Content-Encoding"] == "gzip" and packed.headers["Vary"] == "Accept-Encoding"
    assert gzip.decompress(packed.body) == plain.body and len(packed.body) < len(plain.body) / 5
    assert packed == client.get(path, "gzip") and plain == client.get(path)
    assert "Content-Encoding" not in client.get("kv/medium/?recurse&limit=3", "gzip").headers
    head = client.send("HEAD", path, encoding="gzip").receive()
    assert head == packed._replace(body=b"")
    assert gzip.decompress(client.get("session/list", "gzip").body) == client.get("session/list").body

    # Only blocking queries cache a single key. Random bytes are sent as they are, and their base64 shrinks.
    noise = random.Random(1).randbytes(100000)
    client.put("kv/noise", noise)
    assert client.get("kv/noise?raw&index=1", "gzip").body == noise
    assert gzip.decompress(client.get("kv/noise?index=1", "gzip").body) == client.get("kv/noise").body


def stall(address: str, path: str) -> socket.socket:
    host, port = address.rsplit(":", 1)
    line = socket.socket()
    line.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    line.connect((host, int(port)))
    line.sendall(f"GET /v1/{path} HTTP/1.1\r\nHost: test\r\n\r\n".encode())
    return line


def stalled_readers_do_not_starve_others(client: Client) -> None:
    """The listing is too large for the cache. One slow reader and 54 stalled ones take all streams."""
    def read_slowly() -> bytes:
        parts = []
        while not is_over.wait(0.02):
            parts.append(slow.read(1024))
        return b"".join(parts) + slow.read()

    for number in range(14):
        client.put(f"kv/huge/{number}", b"x" * 500000)
    is_over = threading.Event()
    slow = http.client.HTTPResponse(stall(client.address, "kv/huge/?recurse"))
    slow.begin()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        slow_body = pool.submit(read_slowly)
        try:
            stalled = [stall(client.address, "kv/huge/?recurse") for _ in range(54)]
            for line in stalled:
                assert line.recv(12) == b"HTTP/1.1 200"
            assert client.get(unique("kv/medium/?recurse")).status == 200
            body = client.get("kv/huge/?recurse").body
        finally:
            is_over.set()
        assert len(json.loads(body)) == 14 and slow_body.result() == body
    assert client.metric("response_cache_bytes") <= 32 << 20


def streamed_listings_are_compressed(client: Client) -> None:
    """Random values compress so little that a block can exceed the reader's buffer."""
    chance = random.Random(2)
    for number in range(14):
        client.put(f"kv/huge/{number}", chance.randbytes(490000) if number % 4 == 0 else b"y" * 500000)
    plain = client.get("kv/huge/?recurse")
    packed = wait_for("the loop to have time for compression", lambda: (
        response := client.get("kv/huge/?recurse", "gzip")).headers.get("Content-Encoding") and response)
    assert packed.headers["Transfer-Encoding"] == "chunked" and packed.headers["Vary"] == "Accept-Encoding"
    assert gzip.decompress(packed.body) == plain.body and len(packed.body) < len(plain.body) / 3


def crowds(address: str) -> None:
    client = Client(address)
    client.put_keys("medium/", 1000, b"v" * 100)
    for _ in range(200):
        client.put("session/create", {"Name": "s" * 200})
    large_responses_are_compressed(client)

    client.put("kv/medium/0", b"changed")
    misses = client.metric("response_cache_misses_total")
    crowd_is_served(address, ["kv/medium/?recurse"] * 300)
    assert client.metric("response_cache_misses_total") == misses + 2, "the crowd did not share a rendering"
    crowd_is_served(address, [unique("kv/medium/?recurse") for _ in range(200)])
    crowd_is_served(address, ["session/list"] * 200)
    stalled_readers_do_not_starve_others(client)
    streamed_listings_are_compressed(client)


if __name__ == "__main__":
    {"cache": cache, "snapshot": snapshot, "crowds": crowds}[sys.argv[1]](*sys.argv[2:])
