"""The cases of large_folders_are_read_exactly.sh. Each case has a folder of its own."""
import base64
import contextlib
import http.client
import http.server
import json
import os
import random
import signal
import tempfile
import threading
from pathlib import Path

from harness.cases import cases_in, run_cases, same
from key_commands import DEADLINE_S, Terminal, api, entries, run, store

LONG = "a line that makes the value too long to be shown in full\n"


@contextlib.contextmanager
def relay(before=lambda path: None):
    """Yields the flags that send a command through a relay to the node, and the sizes of the responses."""
    sizes = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            before(self.path)
            node = http.client.HTTPConnection(os.environ["RAFTKV_ADDR"], timeout=DEADLINE_S)
            with contextlib.closing(node):
                node.request("GET", self.path, headers={"X-Consul-Token": os.environ["RAFTKV_TOKEN"]})
                response = node.getresponse()
                body = response.read()
            sizes.append(len(body))
            self.send_response_only(response.status)
            for name, value in response.getheaders():
                if name.startswith("X-"):
                    self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body)

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"--addr=127.0.0.1:{server.server_port}", sizes
        finally:
            server.shutdown()


def b64(text):
    return base64.b64encode(text.encode()).decode()


def load(keys):
    run("kv", "import", stdin=json.dumps([{"key": k, "value": b64(v)} for k, v in keys.items()]).encode())


def newest(folder):
    return json.loads(api("GET", f"kv/{folder}?recurse&history&limit=1"))[0]["Index"]


def changes(before, after):
    return [{"Key": key, "Action": "create" if key not in before else "update" if key in after else "delete",
             "Before": b64(before[key]) if key in before else None,
             "After": b64(after[key]) if key in after else None}
            for key in sorted(before | after) if before.get(key) != after.get(key)]


def diff(folder, *flags):
    return json.loads(run("kv", "diff", folder, "--recurse", "--json", *flags))


def test_diff_of_a_large_folder_matches_a_model():
    rng = random.Random(1)
    state = {f"model/{i}": str(i) for i in range(1500)}
    load(state)
    states = {newest("model/"): dict(state)}
    for step in range(60):
        key = f"model/{rng.randrange(1480, 1530)}"
        if key in state and rng.random() < 0.3:
            api("DELETE", f"kv/{key}")
            del state[key]
        else:
            state[key] = rng.choice(["", "x", str(step)])
            api("PUT", f"kv/{key}", state[key])
        states[newest("model/")] = dict(state)
    for _ in range(20):
        first, second = rng.sample(list(states), 2)
        if first < second:
            same(diff("model", f"--from={first}", f"--to={second}"), changes(states[first], states[second]))
    api("PUT", "kv/model/unrecorded?ttl=1h", "x")
    for first in list(states)[::6]:
        same(diff("model", f"--from={first}"), changes(states[first], state))
    first, second = list(states)[-5], list(states)[-1]
    same(diff("model", f"--from={second}", f"--to={first}"), changes(states[second], states[first]))


def test_one_change_costs_little_of_a_large_folder():
    load({f"one/{i}": "old" for i in range(20000)})
    api("PUT", "kv/one/9999", "new")
    with relay() as (address, sizes):
        same(diff("one", address), changes({"one/9999": "old"}, {"one/9999": "new"}))
    assert sum(sizes) < len(api("GET", "kv/one/?recurse")) / 5, sizes
    assert "-new" not in run("kv", "revert", "one/", "--yes")
    same(run("kv", "get", "one/9999"), "old")


def test_diff_notices_that_the_log_has_lost_a_change():
    load({f"lost/{i}": "old" for i in range(1500)})
    start = newest("lost/")
    store({"lost/998": "new", "lost/999": "new"})

    def forget(path):
        if "&history" in path and not erased:
            erased.append(api("DELETE", "history/kv/lost/998"))

    erased = []
    with relay(forget) as (address, _):
        run("kv", "diff", "lost", "--recurse", f"--from={start}", address, says="was erased: lost/998")


def log_values(*flags):
    """Maps the index and the key of each row to its VALUE column."""
    rows = [line.split("\t") for line in run("kv", "log", *flags).splitlines() if line[0].isdigit()]
    return {(row[0], row[3] if "--recurse" in flags else flags[0]): row[-3] for row in rows}


def test_log_of_a_folder_matches_the_logs_of_its_keys():
    rng = random.Random(2)
    keys = [f"log/{i}" for i in range(60)]
    for step in range(150):
        if step == 120:  # the history gets this value only with the next write
            api("PUT", "kv/log/expiring?ttl=1h", LONG + "unrecorded")
            api("PUT", "kv/log/expiring", LONG + "recorded")
        elif rng.random() < 0.15:
            api("DELETE", f"kv/{rng.choice(keys)}")
        else:
            count = 20 if step % 25 == 10 else 1
            store({key: f"{LONG}{step}" for key in rng.sample(keys[:20 + step // 3], count)})
    expected = {}
    for key in keys + ["log/expiring"]:
        if api("GET", f"kv/{key}?history").startswith(b"["):
            expected |= log_values(key, "--limit=0")
    for limit in range(10, 250, 7):
        rows = log_values("log", "--recurse", f"--limit={limit}")
        same(rows, {row: expected[row] for row in rows}, f"with --limit {limit}")


def test_log_takes_a_few_requests_for_each_page():
    for version in "12":
        for start in range(0, 1500, 100):
            store({f"pages/{i}": LONG + version for i in range(start, start + 100)})
    with relay() as (address, sizes):
        values = list(log_values("pages", "--recurse", "--limit=0", address).values())
    same(values, ["-1 +2"] * 1500 + [LONG[:32] + "..."] * 1500)
    assert len(sizes) <= 15, len(sizes)


def test_log_does_not_download_the_large_neighbours_of_its_keys():
    for i in range(20):
        api("PUT", f"kv/mixed/{i}/conf", LONG + "1")
        for blob in range(4):
            api("PUT", f"kv/mixed/{i}/blob{blob}", "x" * 50000)
    for i in range(20):
        api("PUT", f"kv/mixed/{i}/conf", LONG + "2")
    with relay() as (address, sizes):
        same(list(log_values("mixed", "--recurse", "--limit=20", address).values()), ["-1 +2"] * 20)
    assert sum(sizes) < 600000, sum(sizes)


def test_grep_finds_a_word_as_the_equivalent_expression_does():
    rng = random.Random(3)
    parts = [b"a", b"b", b"ab", b" ", b"\n", b"\r\n", b"\r", "é".encode()]
    values = [b"".join(rng.choices(parts + [b"\xff", b"\0"] * (i % 5 == 0), k=i % 30)) for i in range(300)]
    run("kv", "import", stdin=json.dumps(
        [{"key": f"grep/{i}", "value": base64.b64encode(v).decode()} for i, v in enumerate(values)]).encode())
    for word in "a", "ab", "b a", "bab":
        for flags in [], ["--json"], ["--keys-only"]:
            same(run("kv", "grep", word, "grep/", *flags), run("kv", "grep", f"({word})", "grep/", *flags))


def test_large_flags_stay_exact():
    for old in 2**53, 2**63 - 1, 2**63, 2**64 - 2:
        folder, new = f"flags{old}/", old + 1
        key, copy = folder + "key", f"copy-{folder}"
        run("kv", "put", key, '"99999999999999999999"', f"--flags={old}")
        run("kv", "copy", folder, copy, "--yes")
        export, start = run("kv", "export", folder), newest(folder)
        run("kv", "put", key, '"99999999999999999999"', f"--flags={new}")
        same(json.loads(export)[0]["flags"], old)
        same(entries()[copy + "key"]["Flags"], old)
        same(json.loads(run("kv", "get", key, "--json"))[0]["Flags"], new)
        same(run("kv", "get", folder, "--recurse"), f'{key}\t"99999999999999999999"\n')
        same([version["Flags"] for version in json.loads(run("kv", "log", key, "--json"))], [new, old])
        same([row[0] for row in log_values(key)][1:], [str(start)])
        assert "The flags differ." in run("kv", "diff", key, f"--from={start}")
        same([change["Key"] for change in diff(folder)], [key])
        assert f"-{new} +{old}" in run("kv", "diff", folder, copy, "--check", status=3)
        same(json.loads(run("kv", "diff", folder, copy, "--json"))[0]["First"]["Flags"], new)
        assert "=\"99999999999999999999\"" in run("env", folder, "--", "env")
        watch = Terminal("kv", "watch", folder, "--", "cat").shows(f'"Flags":{new}')
        watch.process.terminate()
        watch.ends(-signal.SIGTERM)
        assert "The flags differ." in run("kv", "revert", key, "--yes")
        same(entries()[key]["Flags"], old)
        run("kv", "put", key, '"99999999999999999999"', f"--flags={new}")
        assert key in run("kv", "import", "--dry-run", stdin=export.encode())
        run("kv", "import", stdin=export.encode(), says="raftkv kv revert")
        same(entries()[key]["Flags"], old)


def test_trees_of_any_shape_are_exported_and_read_back():
    rng = random.Random(4)
    paths = [rng.choices(["a", "ab", "a-", "ü"], [9, 1, 1, 1], k=rng.randrange(24)) for _ in range(400)]
    keys = {"/".join(["tree", *path, f"k{i}"]): str(i) for i, path in enumerate(paths)}
    load(keys)
    with tempfile.TemporaryDirectory() as folder:
        run("kv", "export", "tree/", "--dir", folder)
        files = Path(folder).rglob("k*")
        same({f"tree/{path.relative_to(folder)}": path.read_text() for path in files}, keys)
        run("kv", "sync", folder, "tree/", "--delete", "--check")


def test_value_that_grows_beyond_the_search_is_shown_whole():
    lines = [f"line {i}" for i in range(2500)]
    load({"grown/old": "first\nlast\n", "grown/new": "\n".join(["first", *lines, "last", ""])})
    shown = run("kv", "diff", "grown/old", "grown/new").splitlines()
    same(shown[-2502:], [" first", *(f"+{line}" for line in lines), " last"])


run_cases(cases_in(globals()))
