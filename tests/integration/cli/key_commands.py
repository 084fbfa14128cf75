"""Runs raftkv and reads keys for the tests of `kv sync` and `kv copy`, with RAFTKV_ADDR and RAFTKV_TOKEN."""
import base64
import http.client
import json
import os
import select
import subprocess

DEADLINE_S = 120


def run(*words: str, status: int = 0, says: str = "", stdin: bytes = b"") -> str:
    """Runs raftkv, checks its exit status and standard error, and returns its standard output."""
    done = subprocess.run(["raftkv", *words], input=stdin, capture_output=True, timeout=DEADLINE_S)
    assert done.returncode == status and says in done.stderr.decode(), done
    return done.stdout.decode()


def api(method: str, path: str, body: str = "", statuses: tuple[int, ...] = (200, 404)) -> bytes:
    connection = http.client.HTTPConnection(os.environ["RAFTKV_ADDR"], timeout=DEADLINE_S)
    connection.request(method, "/v1/" + path, body.encode(), {"X-Consul-Token": os.environ["RAFTKV_TOKEN"]})
    response = connection.getresponse()
    assert response.status in statuses, (path, response.status, response.read())
    return response.read()


def entries() -> dict[str, dict]:
    return {entry["Key"]: entry for entry in json.loads(api("GET", "kv/?recurse") or "[]")}


def live() -> dict[str, str]:
    return {key: base64.b64decode(entry["Value"] or "").decode() for key, entry in entries().items()}


def store(keys: dict[str, str]) -> None:
    api("PUT", "txn", json.dumps([
        {"KV": {"Verb": "set", "Key": key, "Value": base64.b64encode(value.encode()).decode()}}
        for key, value in keys.items()]))


class Terminal:
    def __init__(self, *words: str) -> None:
        self.ours, theirs = os.openpty()
        self.process = subprocess.Popen(["raftkv", *words], stdin=theirs, stdout=theirs, stderr=theirs)
        self.text = b""
        os.close(theirs)

    def shows(self, text: str) -> "Terminal":
        while text.encode() not in self.text:
            assert select.select([self.ours], [], [], DEADLINE_S)[0], self.text
            try:
                self.text += os.read(self.ours, 65536)
            except OSError:
                raise AssertionError(f"no {text!r} in {self.text!r}") from None
        return self

    def reply(self, line: str) -> "Terminal":
        os.write(self.ours, line.encode() + b"\n")
        return self

    def ends(self, status: int) -> None:
        assert self.process.wait(DEADLINE_S) == status, self.text
        os.close(self.ours)
