"""Requests to the cluster: the choice of a node, TLS, tokens and login."""
import contextlib
import http.client
import ipaddress
import json
import math
import os
import random
import re
import socket
import ssl
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from ._fork import halt_outside, private_sockets
from ._types import Error, check_type, log

BODY_SIZE_MAX = 4 << 20
SECRET_SIZE_MAX = 32 << 10
STALE_READ_S = 2
LOGIN_S = 10  # a node may need 5 s to fetch the issuer's keys
PATHS = ("ca", "cert", "key", "token_file", "login_file")  # fields of Cluster
FAILURES = (Error, OSError, ValueError, http.client.HTTPException)
IMPLIED_HTTPS = ("with a token, an address without a scheme means HTTPS: set RAFTKV_CA to the cluster's "
                 "ca.pem, or write http://HOST:8500 to send the token unencrypted")


@dataclass(frozen=True, kw_only=True)
class Cluster:
    """How to reach the cluster. An empty field defaults to its variable, such as RAFTKV_ADDR for `addr`."""
    addr: str = ""
    ca: str = ""
    cert: str = ""
    key: str = ""
    token: str = field(default="", repr=False)
    token_file: str = ""
    login_method: str = ""
    login_file: str = ""


def resolve(given: Cluster) -> Cluster:
    """Applies the environment. Credentials that the program passes override all those from there."""
    check_type("cluster", given, Cluster, "a raftkv.Cluster")
    for name, value in vars(given).items():
        check_type(f"cluster.{name}", value or "", (str, os.PathLike) if name in PATHS else str, "a string")
    values = {name: value or os.environ.get(f"RAFTKV_{name.upper()}", "")
              for name, value in vars(given).items()}
    if not values["addr"] and "RAFTKV_ADDR" in os.environ:
        raise Error("RAFTKV_ADDR is empty; give it an address, or unset it to use the default")
    if given.token or given.token_file or given.login_method:
        values.update(token=given.token, token_file=given.token_file)
    for name in PATHS:  # the program may change its directory
        values[name] = values[name] and os.path.abspath(values[name])
    return Cluster(**values)


class Interrupted(Exception):
    """Another thread abandoned the request."""


class Request(NamedTuple):
    method: str
    path: str
    body: object
    headers: dict[str, str]
    may_interrupt: bool = False  # an abandoned login would leave a token behind


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def json(self) -> dict[str, Any]:
        content = json.loads(self.body)
        if not isinstance(content, dict):
            raise ValueError("the response is not a JSON object")
        return content

    def __str__(self) -> str:
        return f"{self.status} {' '.join(self.body[:300].decode(errors='replace').split())}"


def check_secret(text: str, source: str) -> str:
    if len(text) > SECRET_SIZE_MAX or not re.fullmatch(r"[!-~]+", text.strip()):
        raise Error(f"{source}: expected a token and nothing else")
    return text.strip()


def inheritable[T](read: Callable[..., T]) -> Callable[..., T]:
    """A forked child that cannot read the files, as after a change of user, gets its parent's result."""
    results: dict[object, tuple[int, T]] = {}  # the first process that read them, and the last result

    def read_or_inherit(*arguments: object) -> T:
        pid = results[arguments][0] if arguments in results else os.getpid()
        try:
            results[arguments] = pid, read(*arguments)
        except Error:
            if pid == os.getpid():
                raise
        return results[arguments][1]
    return read_or_inherit


@inheritable
def read_secret(path: str, source: str) -> str:
    """Errors omit the path, which may be a misplaced secret."""
    if not os.path.isfile(path):
        raise Error(f"{source}: no such regular file")
    try:
        with open(path, encoding="utf-8-sig", errors="replace") as file:
            return check_secret(file.read(SECRET_SIZE_MAX + 1), source)
    except OSError as error:
        raise Error(f"{source}: {error.strerror}") from None


class Node(NamedTuple):
    """An entry of RAFTKV_ADDR. Its host may have several addresses."""
    scheme: str
    host: str
    port: int
    prefix: str
    protects_token: bool = False  # nothing but the token has selected https


def is_loopback(host: str) -> bool:
    with contextlib.suppress(ValueError):
        return ipaddress.ip_address(host).is_loopback
    return host == "localhost"


def parse_address(address: str, scheme: str, has_token: bool) -> Node:
    with contextlib.suppress(ValueError):
        url = urlsplit(address if "://" in address else f"{scheme}://{address}")
        is_plain = url.path.isascii() and not re.search(r"[\0- @?#]", address)
        if url.scheme in ("http", "https") and url.hostname and is_plain:
            default = {"http": 80, "https": 443}[url.scheme] if "://" in address else 8500
            is_plain_by_default = scheme == "http" and "://" not in address
            protects = has_token and is_plain_by_default and not is_loopback(url.hostname)
            return Node("https" if protects else url.scheme, url.hostname, url.port or default,
                        url.path.rstrip("/"), protects)
    raise Error(f"RAFTKV_ADDR: expected HOST, HOST:PORT or http[s]://HOST:PORT[/PREFIX], not {address!r}")


@inheritable
def tls_context(ca: str, cert: str, key: str) -> ssl.SSLContext:
    source = "RAFTKV_CA"
    try:
        context = ssl.create_default_context(cafile=ca or None)
        source = "RAFTKV_CERT or RAFTKV_KEY"
        if cert:
            context.load_cert_chain(cert, key or None, password="")  # never prompt
    except OSError as error:
        raise Error(f"{source}: {error}") from None
    return context


def lifetime_s(token: dict[str, Any]) -> float:
    """Both times are the cluster's, so this host's clock may be wrong."""
    if not token.get("ExpirationTime"):
        return math.inf
    created, expires = (datetime.fromisoformat(token[name][:19]) for name in ("CreateTime", "ExpirationTime"))
    return (expires - created).total_seconds()


def _watch(connection: socket.socket) -> None:
    """Makes the connection fail once the node's kernel has acknowledged nothing for 8 s."""
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for name, value in ("TCP_KEEPIDLE", 4), ("TCP_KEEPINTVL", 1), ("TCP_USER_TIMEOUT", 8000):
        with contextlib.suppress(AttributeError, OSError):  # not every system has each option
            connection.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)


class Connection:
    """A persistent connection to one address at a time. Other threads may call only interrupt()."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster, self._pid = cluster, os.getpid()
        scheme = "https" if cluster.ca or cluster.cert else "http"
        has_token = bool(cluster.token or cluster.token_file or cluster.login_method)
        self.nodes = [parse_address(it.strip(), scheme, has_token)
                      for it in (cluster.addr or "127.0.0.1").split(",")]
        random.SystemRandom().shuffle(self.nodes)  # spreads a fleet over the nodes
        self.nodes_tried = 0  # counts a node after its last address
        self._addresses: list[tuple[int, Any]] = []  # those of nodes[0] that have not failed
        self._failed_address: tuple[int, Any] | None = None
        self._http: http.client.HTTPConnection | None = None
        self._lock = threading.Lock()
        self._waiting: socket.socket | None = None
        self.is_interrupted = False
        self._token = ""
        self._login_at = 0.0
        self._logs_in = False
        if cluster.key and not cluster.cert:
            raise Error("RAFTKV_KEY needs its certificate in RAFTKV_CERT")
        if scheme == "https":
            tls_context(cluster.ca, cluster.cert, cluster.key)
        if cluster.token:
            self._token = check_secret(cluster.token, "RAFTKV_TOKEN")
        elif cluster.token_file:
            self._token = read_secret(cluster.token_file, "RAFTKV_TOKEN_FILE")
        elif cluster.login_method or cluster.login_file:
            if not (cluster.login_method and cluster.login_file):
                raise Error("set both RAFTKV_LOGIN_METHOD and RAFTKV_LOGIN_FILE, or neither")
            read_secret(cluster.login_file, "RAFTKV_LOGIN_FILE")
            self._logs_in = True

    def __str__(self) -> str:
        return "{}://{}:{}{}".format(*self.nodes[0])

    def request(self, method: str, path: str, body: object, timeout_s: float,
                headers: dict[str, str]) -> Response:
        """Raises Interrupted or one of FAILURES. A refused login is returned as the response."""
        if self._logs_in and not self._token:
            if refusal := self._log_in(LOGIN_S):
                return refusal
        elif self._logs_in and time.monotonic() >= self._login_at:
            self._renew(min(2, timeout_s / 2))
        request = Request(method, path, body, headers, may_interrupt=True)
        response = self._send(request, self._token, timeout_s)
        if response.status != 403:
            return response
        denied = self._token
        if self._logs_in and response.body.strip() == b"ACL not found":
            response = self._log_in(LOGIN_S) or response
        elif self._cluster.token_file and not self._cluster.token:
            self._token = read_secret(self._cluster.token_file, "RAFTKV_TOKEN_FILE")
        return response if self._token == denied else self._send(request, self._token, timeout_s)

    def read_everywhere(self, path: str) -> Iterator[tuple[str, Response]]:
        """Yields each address that responds. It does not log in, because that needs a quorum."""
        end = self.nodes_tried + len(self.nodes) + bool(self._addresses)
        while self.nodes_tried < end:
            with contextlib.suppress(*FAILURES):
                response = self._send(Request("GET", path, None, {}), self._token, STALE_READ_S)
                yield "{}:{}".format(*self._addresses[0][1]), response
            self.next_address()

    def explain(self, response: Response) -> str:
        """Describes a refusal, with the variable that is missing."""
        if response.status == 400 and b"HTTPS server" in response.body:
            return f"{response} (set RAFTKV_CA, and use an address without http://)"
        if response.status == 403 and not (self._token or self._logs_in):
            return f"{response} (no token was sent: set RAFTKV_TOKEN_FILE or RAFTKV_TOKEN)"
        return str(response)

    def interrupt(self) -> None:
        """Makes request() raise Interrupted, until its caller clears `is_interrupted`."""
        with self._lock, contextlib.suppress(OSError):
            self.is_interrupted = True
            if self._waiting:
                # SSLSocket.shutdown() would also discard the TLS state, which the other thread is using.
                socket.socket.shutdown(self._waiting, socket.SHUT_RDWR)

    def next_address(self) -> None:
        """Also opens a new connection to a single address, which may be that of a load balancer."""
        self._disconnect()
        if self._addresses:
            self._failed_address = self._addresses.pop(0)
        if not self._addresses:
            self.nodes.append(self.nodes.pop(0))
            self.nodes_tried += 1

    def close(self) -> None:
        if self._logs_in and self._token:
            with contextlib.suppress(*FAILURES):
                self._send(Request("POST", "/v1/acl/logout", {}, {}), self._token, 1)
        self._disconnect()

    def _log_in(self, timeout_s: float) -> Response | None:
        jwt = read_secret(self._cluster.login_file, "RAFTKV_LOGIN_FILE")
        body = {"AuthMethod": self._cluster.login_method, "BearerToken": jwt}
        response = self._send(Request("POST", "/v1/acl/login", body, {}), "", timeout_s)
        if response.status != 200:  # the error page of a proxy may quote the request
            return response._replace(body=b"cannot log in: " + response.body.replace(jwt.encode(), b"..."))
        token = response.json()
        self._token = check_secret(str(token.get("SecretID", "")), "the response to the login")
        self._login_at = time.monotonic() + lifetime_s(token) * random.uniform(1 / 2, 2 / 3)
        return None

    def _renew(self, timeout_s: float) -> None:
        """The old token still works, so a failure must not cost a heartbeat."""
        self._login_at = time.monotonic() + random.uniform(5, 10)
        try:
            if refusal := self._log_in(timeout_s):
                raise Error(str(refusal))
        except FAILURES as error:
            log.warning("cannot renew the token: %s", error)

    def _disconnect(self) -> None:
        if self._http:
            self._http.close()
        self._http = None

    def _open_socket(self, timeout_s: float) -> socket.socket:
        if not self._addresses:
            found = socket.getaddrinfo(self.nodes[0].host, self.nodes[0].port, type=socket.SOCK_STREAM)
            self._addresses = list({(it[0], it[4]) for it in found})
            random.SystemRandom().shuffle(self._addresses)
            self._addresses.sort(key=lambda it: it == self._failed_address)
        while True:
            family, address = self._addresses[0]
            try:
                with socket.socket(family) as attempt:
                    attempt.settimeout(timeout_s)
                    attempt.connect(address)
                    attempt.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    _watch(attempt)
                    return attempt.dup()
            except OSError as error:  # a name often has an IPv6 address that the node does not listen on
                if len(self._addresses) == 1 or isinstance(error, TimeoutError):
                    raise
                del self._addresses[0]

    def _connect(self, timeout_s: float) -> http.client.HTTPConnection:
        if not self._http or not self._http.sock:
            scheme, host, port, _, protects_token = self.nodes[0]
            self._http = http.client.HTTPConnection(host, port)
            self._http.sock = self._open_socket(timeout_s)
            if scheme == "https":  # a new context picks up renewed certificates
                self._http.default_port = http.client.HTTPS_PORT
                context = tls_context(self._cluster.ca, self._cluster.cert, self._cluster.key)
                try:
                    self._http.sock = context.wrap_socket(self._http.sock, server_hostname=host)
                except OSError as error:
                    if protects_token:
                        raise Error(f"{error}; {IMPLIED_HTTPS}") from None
                    if isinstance(error, ssl.SSLCertVerificationError):
                        raise Error(f"{error}; check RAFTKV_CA and RAFTKV_ADDR") from None
                    raise
        halt_outside(self._pid)
        private_sockets.add(self._http.sock)
        self._http.sock.settimeout(timeout_s)
        return self._http

    def _send(self, request: Request, token: str, timeout_s: float) -> Response:
        method, path, body, headers, may_interrupt = request
        headers = headers | {"Content-Type": "application/json"}
        headers |= {"X-Consul-Token": token} if token else {}
        is_reusable = False
        try:
            connection = self._connect(timeout_s)
            with self._lock:
                if may_interrupt and self.is_interrupted:
                    is_reusable = True
                    raise Interrupted
                self._waiting = connection.sock if may_interrupt else None
            connection.request(method, self.nodes[0].prefix + path,
                               None if body is None else json.dumps(body).encode(), headers)
            with connection.getresponse() as response:
                content = response.read(BODY_SIZE_MAX)
                if len(content) == BODY_SIZE_MAX or response.length:
                    raise Error("the response is incomplete or too large")
            is_reusable = True
            return Response(response.status, response.headers, content)
        except FAILURES:
            halt_outside(self._pid)
            if self._waiting and self.is_interrupted:
                raise Interrupted from None
            raise
        finally:
            with self._lock:
                if not is_reusable or (self._waiting and self.is_interrupted):
                    self._disconnect()
                self._waiting = None
