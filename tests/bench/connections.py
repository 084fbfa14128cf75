"""Thousands of kept HTTP connections on one epoll. Requests are made beforehand and answers are not parsed
beyond their length, so that a request costs little more than its two system calls."""
import collections
import contextlib
import json
import re
import select
import socket

from harness.cases import check

LENGTH = re.compile(rb"\r\nContent-Length: (\d+)")


def request(method, path, body=None):
    text = "" if body is None else json.dumps(body)
    head = f"{method} /v1/{path} HTTP/1.1\r\nHost: bench\r\nContent-Length: {len(text)}\r\n\r\n"
    return (head + text).encode()


def is_whole(answer):
    head_size = answer.find(b"\r\n\r\n")
    if head_size < 0:
        return False
    length = LENGTH.search(answer, 0, head_size)
    return len(answer) >= head_size + 4 + int(length[1]) if length else answer.endswith(b"\r\n0\r\n\r\n")


class Connection:
    def __init__(self, number):
        self.number = number
        self.socket = None
        self.requests = collections.deque()  # the first is under way
        self.received = b""

    def send_first(self):
        try:
            self.socket.sendall(self.requests[0])
        except ConnectionError:
            pass  # the next read says so too

    def receive(self):
        """False: the connection has ended."""
        try:
            data = self.socket.recv(65536)
        except ConnectionError:
            return False
        self.received += data
        return bool(data)


class Connections:
    """`count` of them, dealt out to `addresses`, each with one request under way at a time.

    An answer other than 200 and a connection that ends are an AssertionError. With `fails_over` a 429 or
    5xx is asked again, and a connection that ends is made anew to an address that takes it."""

    def __init__(self, addresses, count, fails_over=False):
        self.addresses, self.fails_over = addresses, fails_over
        self.epoll = select.epoll()
        self.by_descriptor = {}
        self.all = [Connection(number) for number in range(count)]
        for connection in self.all:
            # A server soon closes a connection that has never asked for anything.
            connection.requests.append(request("GET", "status/leader"))
            self.connect(connection)
        self.collect(count)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for connection in self.all:
            connection.socket.close()
        self.epoll.close()

    def dial(self, number):
        for turn in range(len(self.addresses)):
            with contextlib.suppress(ConnectionError):
                return socket.create_connection(self.addresses[(number + turn) % len(self.addresses)])
        raise AssertionError("no node takes a connection")

    def connect(self, connection):
        connection.socket, connection.received = self.dial(connection.number), b""
        self.by_descriptor[connection.socket.fileno()] = connection
        self.epoll.register(connection.socket, select.EPOLLIN)
        if connection.requests:
            connection.send_first()

    def send(self, number, data):
        connection = self.all[number % len(self.all)]
        connection.requests.append(data)
        if len(connection.requests) == 1:
            connection.send_first()

    def finish(self, connection, answers):
        answer, connection.received = connection.received, b""
        if answer.startswith(b"HTTP/1.1 200"):
            connection.requests.popleft()
            answers.append((connection.number, answer))
        else:
            check(self.fails_over and answer[9:].startswith((b"5", b"429")), f"answered {answer[:600]!r}")
        if connection.requests:
            connection.send_first()

    def poll(self, timeout_s):
        """The answers that have come, as (number of the connection, bytes)."""
        answers = []
        for descriptor, _ in self.epoll.poll(timeout_s):
            connection = self.by_descriptor[descriptor]
            if not connection.receive():
                check(self.fails_over, "a node closed a connection")
                connection.socket.close()
                self.connect(connection)
            elif is_whole(connection.received):
                self.finish(connection, answers)
        return answers

    def collect(self, count):
        """At least so many answers; 20 s of silence are an AssertionError."""
        answers = []
        while len(answers) < count:
            check(self.epoll.poll(20, 1), f"{count - len(answers)} of {count} requests got no answer")
            answers += self.poll(0)
        return answers


def send_all(cluster, requests):
    """As fast as 256 clients, dealt out to all nodes, get them answered."""
    with Connections([cluster.address(place) for place in range(3)], 256) as connections:
        for number, data in enumerate(requests):
            connections.send(number, data)
        connections.collect(len(requests))
