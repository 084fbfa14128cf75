"""methods.py FOLLOWER OPENAPI -- the cases of head_works_like_get.sh.

The client reads the socket itself, because an HTTP library would hide stray bytes after a response."""
import json
import pathlib
import socket
import sys
from typing import NamedTuple

TIMEOUT_S = 120
VOLATILE = ("date", "x-consul-lastcontact")
STREAMS_COUNT = 70  # more than a node has monitors, or one HTTP thread has roots for streams


class Response(NamedTuple):
    status: int
    headers: dict[str, str]
    body: bytes = b""


class Link:
    def __init__(self) -> None:
        host, port = sys.argv[1].rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)), TIMEOUT_S)
        self.input = self.socket.makefile("rb")

    def send(self, method: str, path: str, header: str = "Accept: */*", body: bytes = b"") -> "Link":
        head = f"{method} {path} HTTP/1.1\r\nHost: n\r\n{header}\r\nContent-Length: {len(body)}\r\n\r\n"
        self.socket.sendall(head.encode() + body)
        return self

    def head(self) -> Response:
        version, status, _ = self.input.readline().decode().split(" ", 2)
        assert version == "HTTP/1.1", version
        headers = {}
        while line := self.input.readline().decode().strip():
            name, value = line.lower().split(": ", 1)
            if name not in VOLATILE:
                headers[name] = value
        return Response(int(status), headers)

    def whole(self) -> Response:
        response = self.head()
        return response._replace(body=self.input.read(int(response.headers["content-length"])))

    def put(self, path: str, body: bytes) -> None:
        response = self.send("PUT", path, body=body).whole()
        assert response.status == 200, response


def head_equals_get(link: Link, path: str, header: str = "Accept: */*") -> Response:
    """The requests are pipelined, so any byte after the first response would corrupt the second."""
    link.send("HEAD", path, header).send("GET", path, header)
    head, get = link.head(), link.whole()
    assert head == get._replace(body=b""), (path, head, get.headers)
    return get


def buffered_responses(link: Link) -> None:
    for path in ("/healthz", "/readyz", "/", "/ui/", "/v1/kv/a", "/v1/kv/a?raw", "/v1/kv/?keys",
                 "/v1/kv/big/?recurse", "/v1/kv/a?index=999999&wait=10ms", "/v1/catalog/services",
                 "/v1/operator/raft/configuration"):  # the leader renders the last one
        response = head_equals_get(link, path)
        assert response.status == 200 and response.body, (path, response)
    assert head_equals_get(link, "/v1/kv/none").status == 404
    assert head_equals_get(link, "/v1/kv/a?wait=x").status == 400
    assert head_equals_get(link, "/nowhere").status == 404
    packed = head_equals_get(link, "/v1/kv/big/?recurse", "Accept-Encoding: gzip")
    assert packed.headers["content-encoding"] == "gzip"


def head_blocks_like_get(link: Link) -> None:
    index = link.send("HEAD", "/v1/kv/a").head().headers["x-consul-index"]
    link.send("HEAD", f"/v1/kv/a?raw&index={index}")
    Link().put("/v1/kv/a", b"longer value")
    assert link.head().headers["content-length"] == str(len("longer value"))


def streams_end_at_once() -> None:
    for path in "/v1/watch/", "/v1/watch-service/consul", "/v1/agent/monitor", "/v1/snapshot":
        for _ in range(STREAMS_COUNT):
            link = Link().send("HEAD", path)
            head = link.head()
            assert head.status == 200 and "content-length" not in head.headers, (path, head)
            assert head.headers["connection"] == "close" and link.input.read() == b"", (path, head)
        get = Link().send("GET", path).head()
        assert get.status == 200
        assert get.headers.keys() ^ head.headers.keys() == {"connection", "transfer-encoding"}, (get, head)


def not_modified_has_no_false_length(path: str, header: str = "Accept: */*") -> None:
    link = Link()
    full = link.send("GET", path, header).whole()
    for _ in range(2):  # the second may come from the cache
        short = link.send("GET", path, f"{header}\r\nIf-None-Match: *").head()
        assert short.status == 304 and not {"content-type", "content-encoding"} & set(short.headers), short
        assert short.headers["content-length"] == str(len(full.body)), (path, short)
    assert link.send("GET", path, header).whole().body == full.body


def main() -> None:
    link = Link()
    link.put("/v1/kv/a", b"value")
    link.put("/v1/kv/big/shop.json", json.dumps({"text": "x" * 100000}).encode())
    link.put("/v1/apps/definition/shop", b'{"Layers": [{"Name": "big/shop.json"}]}')
    assert link.send("GET", "/v1/app/shop").whole().status == 200
    buffered_responses(link)
    head_blocks_like_get(link)
    assert link.send("OPTIONS", "*").whole().status == 200
    assert Link().send("GET", "*").whole().status == 400
    assert head_equals_get(link, "/openapi.yaml").body == pathlib.Path(sys.argv[2]).read_bytes()
    for path in "/openapi.yaml", "/ui/", "/v1/app/shop", "/v1/kv/a", "/v1/kv/big/shop.json?pointer=/text":
        not_modified_has_no_false_length(path)
    for path in "/v1/app/shop", "/v1/kv/big/shop.json?raw&index=1":
        not_modified_has_no_false_length(path, "Accept-Encoding: gzip")
    streams_end_at_once()


main()
