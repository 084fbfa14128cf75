"""The cases of bulk_writes_are_undone.sh. Each case starts with an empty store."""
import base64
import concurrent.futures
import functools
import http.client
import http.server
import json
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import threading
from collections.abc import Callable

from harness.cases import cases_in, run_cases
from key_commands import DEADLINE_S, api, entries, live, run, store

TXN_OPS_MAX = 400
OVERWRITE = ("--no-keep-rollbacks", "--no-protect-hotfixes")
Done = subprocess.CompletedProcess[str]


def state() -> dict[str, tuple[str, int]]:
    return {key: (entry["Value"], entry["Flags"]) for key, entry in entries().items()}


def folder(name: str, value: str, count: int) -> dict[str, str]:
    return {f"{name}/{number:04}": value for number in range(count)}


def file_of(keys: dict[str, str]) -> str:
    return json.dumps([{"key": key, "value": base64.b64encode(value.encode()).decode()}
                       for key, value in keys.items()])


def raftkv(*words: str, stdin: str = "") -> Done:
    return subprocess.run(["raftkv", *words], input=stdin, capture_output=True, text=True, check=True,
                          timeout=DEADLINE_S)


def load(keys: dict[str, str], *flags: str) -> Done:
    return raftkv("kv", "import", *flags, stdin=file_of(keys))


def undo(done: Done) -> None:
    """Has a shell run the only revert that the command has printed."""
    command, = re.findall(r"(?im)to undo.*?: (raftkv kv revert .*)$", done.stdout + done.stderr)
    subprocess.run(command + " --yes", shell=True, check=True, capture_output=True, timeout=DEADLINE_S)


def writers(keys: dict[str, str]) -> list[list[str]]:
    """Returns an import, a copy and a sync that each write these keys of prod/."""
    directory = pathlib.Path(tempfile.mkdtemp(dir="."))
    for key, value in keys.items():
        (directory / key.removeprefix("prod/")).write_text(value)
    pathlib.Path("keys.json").write_text(file_of(keys))
    load({key.replace("prod/", "stage/"): value for key, value in keys.items()})
    return [["kv", "import", "keys.json"], ["kv", "copy", "stage/", "prod/", "--batches", "--yes"],
            ["kv", "sync", str(directory), "prod", "--batches", "--yes", *OVERWRITE]]


def relayed(words: list[str], nth: int, on_write: Callable[[subprocess.Popen[str]], int | None],
            body_size_max: int = 1 << 30) -> Done:
    """Runs raftkv through a relay, which calls on_write() after the node has applied the nth transaction.
    Its result replaces the status of the response, and 0 closes the connection instead."""
    applied = 0
    started = threading.Event()

    class Relay(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            nonlocal applied
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if len(body) > body_size_max:
                return self.send_error(413)
            node = http.client.HTTPConnection(os.environ["RAFTKV_ADDR"], timeout=DEADLINE_S)
            node.request(self.command, self.path, body, dict(self.headers))
            response = node.getresponse()
            if self.path.startswith("/v1/txn") and "X-Consul-Index" in response.headers:
                applied += 1
                if applied == nth and started.wait() and (status := on_write(process)) is not None:
                    return self.send_error(status) if status else None
            self.send_response_only(response.status)
            for name, value in response.getheaders():
                # Without the cluster time, a write has no idempotency key, so a lost response is final.
                if name.lower() not in ("transfer-encoding", "connection", "x-raftkv-cluster-time"):
                    self.send_header(name, value)
            self.end_headers()
            self.wfile.write(response.read())

        do_PUT = do_POST = do_GET

        def log_message(self, *_: object) -> None:
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Relay) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        process = subprocess.Popen(["env", "--default-signal", "raftkv", *words], text=True,
                                   env=os.environ | {"RAFTKV_ADDR": f"127.0.0.1:{server.server_port}"},
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        started.set()
        output = process.communicate(timeout=DEADLINE_S)
        server.shutdown()
    return subprocess.CompletedProcess(words, process.returncode, *output)


def test_import_that_fits_a_transaction_is_one_change() -> None:
    for value in ("good", "g" * 2500):  # the second fills most of a transaction
        good = folder("shop", value, TXN_OPS_MAX)
        load(good)
        bad = good | dict.fromkeys(("shop/0010", "shop/0150", "shop/0390"), "bad")
        done = load(bad, "--json", "-m", "edited")
        assert done.stdout == '{"Keys":400}\n' and done.stderr.count("\n") == 1 and live() == bad, done
        undo(done)
        assert live() == good
        load(bad)
        run("kv", "revert", "shop/", "--yes")
        assert live() == good and load(good).stderr == ""


def test_import_falls_back_to_small_transactions() -> None:
    keys = folder("prod", "v" * 100, 300)
    done = relayed(writers(keys)[0], 0, lambda _: None, body_size_max=40000)
    assert done.returncode == 0 and keys.items() <= live().items(), done
    undo(done)
    assert not keys.keys() & live().keys()


def test_import_falls_back_if_the_response_would_be_too_large() -> None:
    keys = folder("k" * 2000, "v", TXN_OPS_MAX)
    load(keys)
    assert keys.keys() <= live().keys()


def test_import_that_changes_only_flags_can_be_undone() -> None:
    keys = folder("shop", "same", 3)
    load(keys)
    before = state()
    flagged = [entry | {"flags": 7} for entry in json.loads(file_of(keys))]
    done = raftkv("kv", "import", stdin=json.dumps(flagged))
    assert {flags for _, flags in state().values()} == {7}
    undo(done)
    assert state() == before


def test_undo_names_the_narrowest_scope() -> None:
    store({"a/b/x": "old", "a/bc": "old", "other": "old"})
    before = state()
    cases: list[tuple[list[str | bytes], str]] = [
        (["a/b/x", "a/b/y/z"], "a/b/ --recurse"), (["a/b/x", "/a/bc"], "a/ --recurse"),
        (["a/b/x", "a/b/x"], "a/b/x"), (["a/b", "a/b/x"], "a/ --recurse"), (["a/"], "a/ --recurse"),
        (["a/b/x", "b"], "/ --recurse"), (["-n/1", "-n/2"], "/-n/ --recurse"),
        (["it's $(x) ü/1", "it's $(x) ü/2"], "'it'\\''s $(x) ü/' --recurse"),
        ([b"a/\xff/1", b"a/\xff/2"], "a/ --recurse"), ([b"/a/1"], "/ --recurse")]
    for keys, scope in cases:
        names = [{"key": key} if isinstance(key, str) else {"keybytes": base64.b64encode(key).decode()}
                 for key in keys]
        done = raftkv("kv", "import", stdin=json.dumps([name | {"flags": 2 ** 64 - 1} for name in names]))
        assert f"revert {scope} --to" in done.stderr, done
        assert done.stderr.count("warning") == done.stderr.count("whole store") == scope.startswith("/ ")
        undo(done)
        assert state() == before, keys
    twice = json.loads(file_of({"other": "new"})) + json.loads(file_of({"other": "old"}))
    assert "warning" not in raftkv("kv", "import", stdin=json.dumps(twice)).stderr
    done = load({"other": "new"}, "--addr", os.environ["RAFTKV_ADDR"])
    assert f"--addr '{os.environ['RAFTKV_ADDR']}'" in done.stderr
    undo(done)
    assert state() == before


def test_undo_covers_all_batches_and_names_other_writers() -> None:
    load(folder("prod", "old", 450))
    commands = writers(folder("prod", "new", 600))
    before = state()
    for words in commands:
        done = relayed([*words, "--json"], 1, lambda _: store({"prod/x": "1", "prod/y": "1"}))
        assert done.returncode == 0 and json.loads(done.stdout) and live()["prod/0599"] == "new", done
        assert "also undoes other clients' changes to 2 keys" in done.stderr, done
        undo(done)
        assert state() == before


def test_signal_stops_after_the_batch_and_names_the_undo() -> None:
    load(folder("prod", "old", 450))
    commands = writers(folder("prod", "new", 900))
    before = state()
    for words in commands:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            done = relayed(words, 2, lambda process: process.send_signal(number))
            count = sum(value == "new" for key, value in live().items() if key.startswith("prod/"))
            assert done.returncode == -number and 0 < count < 900 and "can undo" not in done.stderr, done
            assert f"interrupted after writing {count} of 900 keys" in done.stderr, (count, done.stderr)
            undo(done)
            assert state() == before


def test_signal_ends_a_request_that_hangs() -> None:
    def hang(process: subprocess.Popen[str]) -> int:
        process.terminate()
        ended.set_result(process.wait(20))  # less than the timeout of a request
        return 0

    ended: concurrent.futures.Future[int] = concurrent.futures.Future()
    words = writers(folder("prod", "new", 3))[0]
    before = state()
    done = relayed(words, 1, hang)
    assert ended.result(1) == -signal.SIGTERM and "may have been written too: 3" in done.stderr, done
    undo(done)
    assert state() == before


def test_undo_covers_a_batch_whose_outcome_is_unknown() -> None:
    load(folder("prod", "old", 450))
    commands = writers(folder("prod", "new", 600))
    before = state()
    for words in commands:
        for nth, status in ((1, 0), (2, 504)):
            done = relayed(words, nth, lambda _: status)
            assert done.returncode == 1 and "may have been written too" in done.stderr, done
            assert state() != before
            undo(done)
            assert state() == before


def test_undo_covers_the_batches_before_a_rejected_one() -> None:
    before = state()
    token = token_for("most", 'key_prefix "" { policy = "write" }\nkey "prod/0500" { policy = "read" }')
    done = subprocess.run(["raftkv", "kv", "import", *token], input=file_of(folder("prod", "new", 600)),
                          capture_output=True, text=True)
    assert done.returncode == 1 and "384 of 600 keys were written" in done.stderr, done
    assert "may have been" not in done.stderr and "can undo" not in done.stderr, done
    undo(done)
    assert state() == before


def token_for(name: str, rules: str) -> tuple[str, str]:
    run("acl", "policy", "create", name, "-", stdin=rules.encode())
    return "--token", run("acl", "token", "create", "--policy", name).strip()


def test_token_that_cannot_read_the_history_still_gets_the_undo() -> None:
    token = token_for("two", 'key "prod/a" { policy = "write" }\nkey "prod/b" { policy = "write" }')
    store({"prod/a": "old", "prod/c": "old"})
    before = state()
    done = load({"prod/a": "new", "prod/b": "new"}, *token)
    assert "a token must be able to write all its keys" in done.stderr, done
    undo(done)
    assert state() == before and load({"prod/a": "old"}, *token).stderr == ""


def test_import_says_what_a_revert_leaves() -> None:
    store({"prod/a": "old", "prod/cache/b": "old"})
    api("PUT", "kv/prod/notice?ttl=1h", "new")
    run("history", "configure", "--exclude", "prod/cache/", "--yes")
    done = load(dict.fromkeys(live(), "new"))
    run("history", "configure", "--no-exclude", "--yes")
    for text in ("excludes their keys: 1", "can undo 1 of the 2 changes", "a lock or a TTL: 1"):
        assert text in done.stderr, done
    api("PUT", "kv/prod/notice?ttl=1h", "new")
    done = load({"prod/a": "newer", "prod/notice": "newer"})
    undo(done)
    assert "to undo those" in done.stderr and (live()["prod/a"], live()["prod/notice"]) == ("new", "newer")


def test_warning_precedes_writes_that_the_history_cannot_hold() -> None:
    token = token_for("keys", 'key_prefix "" { policy = "write" }')
    commands = writers(folder("prod", "small", 20))
    for setting, flags, warning in ((["configure", "--max-size", "64KiB"], (), "history is too small"),
                                    (["disable"], (), "history is off"),
                                    (["disable"], token, "history is off")):
        run("history", *setting, "--yes")
        for words in commands:
            load(folder("prod", "large" * 1000, 20))
            run(*(word for word in words if word != "--yes"), *flags, "--dry-run", says=warning)
            # The command dies at its first write.
            assert warning in relayed([*words, *flags], 1, lambda process: process.kill() or 0).stderr
            load(folder("prod", "large" * 1000, 20))
            done = raftkv(*words, *flags)
            assert "raftkv kv revert" not in done.stdout + done.stderr, done
    run("history", "enable")
    load(folder("prod", "old", 20))
    assert "warning" not in raftkv(*commands[0]).stderr
    load(folder("other", "fills the history", 400))
    assert "history may be too small" in load(folder("prod", "new", 200)).stderr
    assert "too small" not in load(folder("few", "new", 3)).stderr
    run("history", "configure", "--max-size", "32MiB", "--yes")


def test_import_compares_values_that_exceed_one_response() -> None:
    load(folder("prod", "v" * 500000, 10))
    before = state()
    done = load(folder("prod", "new", 10))
    assert "warning" not in done.stderr, done
    undo(done)
    assert state() == before


def test_large_import_counts_its_changes_in_a_new_and_in_a_used_folder() -> None:
    keys = folder("prod", "new", 1100) | folder("prod/cache", "new", 7)  # more than one read can compare
    run("history", "configure", "--exclude", "prod/cache/", "--yes")
    for same in ({}, {"prod/1099": "new"}, {"prod/cache/0003": "new"}):
        api("DELETE", "kv/?recurse&all")
        store({"other": "old"} | same)
        done = load(keys)
        changes = len(keys) - len(same)
        excluded = 7 - ("prod/cache/0003" in same)
        assert f"excludes their keys: {excluded}\n" in done.stderr, done
        assert f"can undo {changes - excluded} of the {changes} changes" in done.stderr, done
        assert "other clients" not in done.stderr, done
        undo(done)
        assert live() == {"other": "old"} | same | folder("prod/cache", "new", 7)
    run("history", "configure", "--no-exclude", "--max-size", "256KiB", "--yes")
    warning = load(folder("next", "new", 2000)).stderr
    run("history", "configure", "--max-size", "32MiB", "--yes")
    assert "need about 331.0 KiB;" in warning, warning


def on_empty_store(case: Callable[[], None]) -> Callable[[], None]:
    @functools.wraps(case)
    def wrapped() -> None:
        api("DELETE", "kv/?recurse&all")
        case()
    return wrapped


run_cases([on_empty_store(case) for case in cases_in(globals())])
