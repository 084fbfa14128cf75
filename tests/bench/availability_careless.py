"""The careless clients of availability.py. Each asks one node for more of a resource than it has, from an
address of its own, and returns the sockets that it leaves open."""
import contextlib
import socket

from availability_load import encode
from harness.cases import check
from harness.waiting import pause
from world import NET

ADDRESS = f"{NET}.253"
CONNECTIONS = 17_000  # the default of max-connections is 16,384
UPLOAD_MEMORY = 1 << 30  # of the nodes; it determines their budget for bodies


def connect(node, timeout_s):
    link = socket.socket()
    link.settimeout(timeout_s)
    link.setsockopt(socket.IPPROTO_IP, 24, 1)  # IP_BIND_ADDRESS_NO_PORT: bind() would search all ports
    link.bind((ADDRESS, 0))
    link.connect((node.host, node.port))
    return link


def leak(node, messages):
    links = []
    for message in messages:
        links.append(connect(node, 10))
        with contextlib.suppress(OSError):  # the node may refuse this client
            links[-1].sendall(message)
    return links


def connections(node):
    return leak(node, [encode(node, "GET", "/v1/kv/read?stale")] * CONNECTIONS)


def watches(node):
    return leak(node, [encode(node, "GET", "/v1/watch/quiet/")] * CONNECTIONS)


def uploads(node):
    """Ever smaller bodies fill what the larger ones leave. Half of them are chunked."""
    def unfinished(size, is_chunked):
        pause(0.03)  # uploads that arrive together can all be refused, which leaves room
        framing = (f"Transfer-Encoding: chunked\r\n\r\n{size:x}\r\n" if is_chunked else
                   f"Content-Length: {size}\r\n\r\n")
        return f"PUT /v1/txn HTTP/1.1\r\nHost: {node.host}\r\n{framing}".encode() + b" " * (size - 1)

    sizes = [4 << 20] * 24 + [1 << shift for shift in range(21, 13, -1) for _ in range(4)] + [9000] * 16
    return leak(node, (unfinished(size, number % 2) for number, size in enumerate(sizes)))


def idempotency_keys(node):
    """A node stores 65,536 keys."""
    links, batch = [connect(node, 60) for _ in range(100)], 50
    for turn in range(14):
        for number, link in enumerate(links):
            keys = (f"Idempotency-Key: {turn}-{number}-{each}\r\n" for each in range(batch))
            link.sendall(b"".join(encode(node, "PUT", "/v1/kv/job", b"x", key) for key in keys))
        for link in links:
            responses = b""
            while responses.count(b"HTTP/1.1 ") < batch:
                more = link.recv(1 << 16)
                check(more, "the node closed a connection of the batch job")
                responses += more
    return links
