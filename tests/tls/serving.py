"""Every kind of request is served under TLS as without it, and within the limits."""
import json
import os
import signal
import ssl
import subprocess
import time
from pathlib import Path

from fixture import (FILES, Node, answer, ask, client_hello, connect, context, head_of, is_closed, run, says,
                     send)
from harness.cases import same
from harness.waiting import wait_for


def large_requests(link):
    value = os.urandom(500_000)
    for i in range(4):
        same(ask(link, f"/v1/kv/large/{i}", "PUT", value), (200, b"true"))
    same(ask(link, "/v1/kv/large/0?raw", fields=f"X-Padding: {'x' * 15000}\r\n"), (200, value))
    same(len(json.loads(ask(link, "/v1/kv/large/?recurse")[1])), 4)
    backup = ask(link, "/v1/snapshot")[1]
    same(ask(link, "/v1/kv/large/0", "DELETE")[0], 200)
    same(ask(link, "/v1/snapshot", "PUT", backup)[0], 200)
    same(ask(link, "/v1/kv/large/0?raw"), (200, value))


def waiting_requests(node, tls):
    same(node.ask(tls, "/v1/kv/key", "PUT", b"before")[0], 200)
    index = json.loads(node.ask(tls, "/v1/kv/key")[1])[0]["ModifyIndex"]
    with connect(node.port, tls) as reader, connect(node.port, tls) as watcher:
        send(reader, f"/v1/kv/key?raw&index={index}")
        send(watcher, f"/v1/watch/key?since={index}")
        with head_of(watcher) as events:
            same(node.ask(tls, "/v1/kv/key", "PUT", b"after")[0], 200)
            same(answer(reader), (200, b"after"))
            assert any(b"YWZ0ZXI=" in line for line in events)


def answers_without_a_body(link):
    same(ask(link, "/v1/kv/empty", "PUT"), (200, b"true"))
    same(ask(link, "/v1/kv/empty?raw"), (200, b""))
    send(link, "/healthz", "HEAD")
    assert link.recv(4096).endswith(b"\r\n\r\n")


def pipelined_requests(link):
    value = os.urandom(3000)
    same(ask(link, "/v1/kv/piped", "PUT", value)[0], 200)
    link.sendall(b"GET /v1/kv/piped?raw&stale HTTP/1.1\r\nHost: localhost\r\n\r\n" * 500)
    with link.makefile("rb") as answers:
        for _ in range(500):
            says(answers.readline(), b"HTTP/1.1 200")
            assert b"\r\n" in answers
            same(answers.read(len(value)), value)


def chunked_requests(link):
    head = b"PUT /v1/kv/chunks HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"
    link.sendall(head + b"2\r\nab\r\n0\r\n\r\n")
    same(answer(link), (200, b"true"))
    link.sendall(head + b"200000\r\n" + bytes(0x110000))
    same(answer(link)[0], 413)


def all_is_served_beside_half_handshakes():
    with Node(client_tls="require", log_store="sqlite", max_request_size="1MiB", **FILES) as node:
        node.ready()
        hello = client_hello()
        halves = [connect(node.port, first=first) for first in (hello, hello, hello[:40])]
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            waiting_requests(node, context(version=version))
            with connect(node.port, context(version=version)) as link:
                large_requests(link)
                answers_without_a_body(link)
                pipelined_requests(link)
                chunked_requests(link)
        for half in halves:
            assert is_closed(half)
            half.close()
        node.logs("the TLS handshake timed out")


def small_responses_do_not_wait_for_the_cork_timer():
    """The kernel holds back corked data for 200 ms, so one faster response shows that the node flushes."""
    with Node(client_tls="require", **FILES) as node, connect(node.port, context()) as link:
        def is_prompt():
            start = time.monotonic()
            ask(link, "/healthz")
            return time.monotonic() - start < 0.15

        is_prompt()  # the acknowledgement of the session tickets could flush the first one
        wait_for("a response without that delay", is_prompt)


def unread_bytes(port):
    lines = subprocess.check_output(["ss", "-Htn", "state", "established", f"sport = :{port}"], text=True)
    return sum(int(line.split()[0]) for line in lines.splitlines())


def request_that_arrives_together_with_a_key_update_is_served():
    request = b"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n"
    output = Path("s_client.out")
    with Node(client_tls="require", **FILES) as node, output.open("wb") as out, subprocess.Popen(
            ["openssl", "s_client", "-tls1_3", "-msg", "-connect", f"127.0.0.1:{node.port}"],
            stdin=subprocess.PIPE, stdout=out, stderr=out, bufsize=0) as client:
        def wait_for_output(text, count):
            wait_for(f"{count} times {text}", lambda: output.read_bytes().count(text) == count)

        client.stdin.write(request)
        wait_for_output(b"HTTP/1.1 ", 1)
        for count, update in enumerate((b"k\n", b"K\n"), 1):  # K also asks the server to update its keys
            node.process.send_signal(signal.SIGSTOP)
            try:
                os.waitpid(node.pid, os.WUNTRACED)
                client.stdin.write(update)
                wait_for_output(b"KEYUPDATE", count)
                client.stdin.write(request)
                wait_for("the request has arrived", lambda: unread_bytes(node.port) > len(request))
            finally:
                node.process.send_signal(signal.SIGCONT)
            wait_for_output(b"HTTP/1.1 ", count + 1)
    same(output.read_bytes().count(b"<<< TLS 1.3, Handshake [length 0005], KeyUpdate"), 1)


def status_of(node, target):
    """A connection past the maximum has one second, which a busy machine may not give this client."""
    try:
        return node.ask(context(), target)[0]
    except OSError:
        return None


def health_is_answered_past_the_maximum():
    with Node(client_tls="require", max_connections=8, **FILES) as node:
        held = [connect(node.port) for _ in range(8)]
        same([ask(link, "/healthz")[0] for link in held], [200] * 8)

        def is_full():
            """The node keeps only some of those. Silent ones fill the rest."""
            held.append(connect(node.port))
            return status_of(node, "/v1/status/leader") == 429
        wait_for("a refusal", is_full)
        wait_for("health", lambda: status_of(node, "/healthz") == 200)
        held.clear()


def proxied(node, client):
    return connect(node.port, context(), f"PROXY TCP4 {client} 127.0.0.1 1 2\r\n".encode(), "127.0.0.2")


def connections_are_limited_by_client():
    with Node(client_tls="accept", max_connections_per_client=2, trusted_proxies="127.0.0.2",
              **FILES) as node:
        held = [connect(node.port), connect(node.port, context())]
        same([ask(link, "/v1/status/leader")[0] for link in held], [200, 200])
        says(node.ask(context(), "/v1/status/leader")[1], b"max-connections-per-client")
        same(node.ask(context(), "/healthz")[0], 200)
        same(ask(proxied(node, "127.0.0.1"), "/v1/status/leader")[0], 429)
        same(ask(proxied(node, "127.0.0.3"), "/v1/status/leader")[0], 200)
        held.clear()
        wait_for("room again", lambda: status_of(node, "/v1/status/leader") == 200)


def requests_are_limited_by_client():
    with Node(max_requests_per_client=1) as node, connect(node.port) as link:
        wait_for("a refusal", lambda: b"max-requests-per-client" in ask(link, "/v1/status/leader")[1])
        same([ask(link, "/healthz")[0] for _ in range(3)], [200] * 3)
        same(ask(connect(node.port, source="127.0.0.2"), "/v1/status/leader")[0], 200)


run(request_that_arrives_together_with_a_key_update_is_served,
    small_responses_do_not_wait_for_the_cork_timer,
    all_is_served_beside_half_handshakes, health_is_answered_past_the_maximum,
    connections_are_limited_by_client, requests_are_limited_by_client)
