#!/usr/bin/env python3
"""`raftkv app run` writes, validates and reloads files, and filters the variables of the loader."""
import http.server
import json
import os
import resource
import shutil
import signal
import subprocess
import threading
import unittest
from pathlib import Path

from harness.cases import check, same
from running import run_all
from running_shop import Shop, cli, expect, expect_events, expect_text, stop, text

IDLE = ["sh", "-c", "echo $$ >pid; echo start $(cat one two) >>events; exec tail -f /dev/null"]
BOTH = ["--write", "v=one", "--file", "two", "--format", "env"]
ONCE = ["app", "run", "shop/prod", "--port", "0", "--no-restart"]


def require(*command: str) -> None:
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode != 0:
        raise unittest.SkipTest(done.stderr.strip())


def test_text_is_written_unchanged_and_privately(shop: Shop) -> None:
    wanted = {"conf": 'é "$host"\r\n\t\\n\n\n', "key": "a\0b", "empty": "", "a=b": "80", "list": "[80]"}
    shop.put("a", **{"x.conf": wanted["conf"], "tls": {"a/b": wanted["key"]}, "e": "", "ports": [80]})
    flags = ["x.conf=conf", "/tls/a~1b=key", "e=empty", "/ports/0=a=b", "ports=list"]
    variables = cli(*ONCE, "--pristine", *(f"--write={flag}" for flag in flags), "--", "env")
    same(variables, f"RAFTKV_APP_DIR={os.getcwd()}")
    same({name: Path(name).read_bytes().decode() for name in wanted}, wanted)
    same({os.stat(name).st_mode & 0o777 for name in wanted}, {0o600})


def test_synced_files_arrive_byte_for_byte(shop: Shop) -> None:
    wanted = {"a.conf": b"\xef\xbb\xbfa\r\n\r\n", "b.json": b'{ "b": 1.0 }', "c": b"010\n", "d": b" \n"}
    os.mkdir("source")
    for name, contents in wanted.items():
        Path("source", name).write_bytes(contents)
    cli("kv", "sync", "source", "source", "--yes")
    shop.define(Layers=[{"Name": "source/"}])
    cli(*ONCE, *(f"--write={name}={name}" for name in wanted), "--", "true")
    same({name: Path(name).read_bytes() for name in wanted}, wanted)


def test_files_are_validated_and_replaced_together(shop: Shop) -> None:
    os.makedirs("etc/sub")
    shop.put("a", w="1")
    shop.run("--write", "w=etc/sub/f", "--write", "v=etc/f", "--validate",
             'cd "$RAFTKV_APP_DIR"; touch litter; echo $(stat -c %a .; cat f sub/f) >>"$OLDPWD/events";'
             "! grep -q bad f", command=["tail", "-f", "/dev/null"])
    expect(shop.state, "passing 2")
    shop.put("bad", w="2")
    expect(shop.state, "passing 2, invalid 3")
    shop.put("c")
    expect(shop.state, "passing 2, error 4")
    same(shop.instance()["Detail"], "the setting w of --write is missing")
    same(text("etc/f") + text("etc/sub/f"), "a1")
    shop.put("d", w="4")
    expect(shop.state, "passing 5")
    same(text("etc/f") + text("etc/sub/f"), "d4")
    expect_events("700 a1, 700 bad2, 700 d4")
    same(sorted(map(str, Path("etc").rglob("*"))), ["etc/f", "etc/sub", "etc/sub/f"])


def test_lone_file_is_validated_beside_its_includes(shop: Shop) -> None:
    Path("included").touch()
    cli(*ONCE, "--file", "f", "--validate", 'cat "$(dirname "$RAFTKV_APP_FILE")/included"', "--", "true")


def other_user() -> list[str]:
    """Returns the prefix of a command of user 1234, who may write here and run ./raftkv."""
    user = ["setpriv", "--reuid=1234", "--regid=1234"]
    require(*user, "--groups=4321", "true")
    shutil.copy(str(shutil.which("raftkv")), "raftkv")
    os.chmod("raftkv", 0o755)
    os.chmod(".", 0o777)
    return user


def test_files_keep_their_group_and_mode(shop: Shop) -> None:
    user = other_user()
    for prefix, owner, mode, wanted in (
            ([], 99, 0o750, (99, 4321, 0o750)),
            ([*user, "--groups=4321"], 99, 0o640, (1234, 4321, 0o640)),
            ([*user, "--clear-groups"], 1234, 0o640, (1234, 4321, 0o640)),
            ([*user, "--clear-groups"], 99, 0o664, (1234, 1234, 0o644))):
        for name in "one", "two":
            Path(name).write_text("longer old text")
            os.chown(name, owner, 4321)
            os.chmod(name, mode)
        same(shop.spawn(*prefix, "env", "HOME=.", "./raftkv", *ONCE, *BOTH, "--", "true").wait(120), 0)
        same(text("one") + text("two"), "aV=a\n")
        same({(it.st_uid, it.st_gid, it.st_mode & 0o777) for it in map(os.stat, ("one", "two"))}, {wanted})


def test_file_of_another_user_in_a_sticky_directory_is_refused(shop: Shop) -> None:
    command = [*other_user(), "--clear-groups", "env", "HOME=.", "./raftkv", *ONCE, "--write", "v=one"]
    os.chmod(".", 0o1777)
    Path("one").write_text("old")
    os.chmod("one", 0o666)
    for owner, wanted in (99, (1, "old")), (1234, (0, "a")):
        os.chown("one", owner, 99)
        same((shop.spawn(*command, "--", "true").wait(120), text("one")), wanted)
    expect_text("log", "cannot write one: Operation not permitted")


def test_relative_file_needs_no_access_to_parent_directories(shop: Shop) -> None:
    os.mkdir("private", 0o700)
    os.makedirs("private/app/etc")
    os.chmod("private/app/etc", 0o777)
    os.chdir("private/app")
    command = [*other_user(), "--clear-groups", "env", "HOME=.", "./raftkv", *ONCE, "--file", "etc/s.json"]
    same(shop.spawn(*command, "--", "grep", "-q", "a", "etc/s.json").wait(120), 0)
    same(shop.spawn(*command, "--write", "v=./etc//s.json", "--", "true").wait(120), 1)


def test_failed_write_in_an_unwritable_directory_restores_all_files(shop: Shop) -> None:
    unprivileged = ["setpriv", "--bounding-set=-dac_override", "--inh-caps=-all"] if os.getuid() == 0 else []
    require(*unprivileged, "raftkv", "--version")
    os.mkdir("etc")
    Path("etc/f").write_text("longer old text")
    os.chmod("etc", 0o555)
    require(*unprivileged, "sh", "-c", "! touch etc/g")
    shop.put("a", w="1")
    wrapper = shop.spawn(*unprivileged, "env", "--ignore-signal=XFSZ,HUP", "raftkv", *ONCE, "--signal", "HUP",
                         "--write", "v=one", "--write", "w=etc/f", "--", "tail", "-f", "/dev/null")
    expect(shop.state, "passing 2")
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.prlimit(wrapper.pid, resource.RLIMIT_FSIZE, (50_000, limits[1]))
    shop.put("b", w="2" * 60_000)  # fails in the middle of the second file
    expect(shop.state, "passing 2, error 3")
    same((text("one"), text("etc/f")), ("a", "1"))
    resource.prlimit(wrapper.pid, resource.RLIMIT_FSIZE, limits)
    shop.put("c", w="3")
    expect(shop.state, "passing 4")
    same((text("one"), text("etc/f")), ("c", "3"))


def test_mount_points_are_written_in_place(shop: Shop) -> None:
    def contained(mounts: str, *words: str) -> "subprocess.Popen[bytes]":
        return shop.spawn("unshare", "-m", "sh", "-ec", mounts + '; exec raftkv "$@"', "sh", *ONCE, *words)
    for name in "one", "two", "host1", "host2":
        Path(name).write_text("longer old text")
    require("unshare", "-m", "mount", "--bind", "host1", "one")
    same(contained("mount -r --bind host2 two", *BOTH, "--", "true").wait(120), 1)
    expect_text("log", "cannot write two: Read-only")
    contained("mount --bind host1 one; mount --bind host2 two", *BOTH,
              "--validate", 'grep -q V= "$RAFTKV_APP_FILE"', "--", *IDLE)
    expect_events("start aV=a")
    shop.put("b")
    expect_events("start aV=a, start bV=b")
    same([text(name) for name in ("host1", "host2", "one")], ["b", "V=b\n", "longer old text"])
    same(contained("mount --bind host1 two", "--write", "v=two", "--", "true").wait(120), 1)
    expect_text("log", "another `app run`")


def test_edited_files_are_restored_before_a_start(shop: Shop) -> None:
    shop.run(*BOTH, command=IDLE)
    expect_events("start aV=a")
    Path("one").write_text("x")
    Path("two").write_text("V=a\nW=x\n")
    os.kill(int(text("pid")), signal.SIGKILL)
    expect_events("start aV=a, start aV=a")


def test_second_wrapper_notices_a_shared_file(shop: Shop) -> None:
    first = shop.run(*BOTH, command=IDLE)
    expect_events("start aV=a")
    os.symlink(".", "link")
    cli(*ONCE, "--write", "v=link/one", "--", "true", status=1, says="link/one: another `app run`")
    cli(*ONCE, "--file", "two", "--", "true", says="warning: another `app run` writes two")
    cli(*ONCE, "--write", "v=three", "--", "true")
    stop(first)
    cli(*ONCE, "--write", "v=one", "--", "true")


def test_failed_reload_command_rejects_the_version(shop: Shop) -> None:
    shop.run(*BOTH, "--reload-command", "echo reload $(cat one) >>events; ! grep secret one >&2",
             command=IDLE)
    expect(shop.state, "passing 1")
    expect_events("start aV=a")
    expect_text("log", "warning: --reload-command without --validate")
    shop.put("b")
    expect(shop.state, "passing 2")
    shop.put("secret")
    expect(shop.state, "passing 2, error 3")
    same(shop.instance()["Detail"], "the reload command exited with status 1")
    same(text("one") + text("two"), "bV=b\n")
    shop.put("d")
    expect(shop.state, "passing 4")
    expect_events("start aV=a, reload b, reload secret, reload b, reload d")


def test_reload_command_times_out(shop: Shop) -> None:
    shop.run(*BOTH, "--reload-command", "tail -f /dev/null", "--validate-timeout", "100ms", command=IDLE)
    expect(shop.state, "passing 1")
    shop.put("b")
    expect_text("log", "version 1 is not reloaded: the reload command timed out")
    expect(shop.state, "passing 1, error 2")


def test_exit_during_a_reload_counts_against_the_new_version(shop: Shop) -> None:
    shop.run(*BOTH, "--reload-command", "kill $(cat pid); tail -f /dev/null", command=IDLE)
    expect_events("start aV=a")
    expect(shop.state, "passing 1")
    shop.put("b")
    expect(shop.state, "passing 1, exited 2")
    expect_events("start aV=a, start aV=a")


def test_successful_reload_does_not_prove_that_a_version_starts(shop: Shop) -> None:
    shop.run(*BOTH, "--reload-command", "true", "--min-uptime", "3s", "--cache", "cache",
             command=["sh", "-c", 'grep -q a one && exec "$@"', "sh", *IDLE])
    expect_events("start aV=a")
    expect(shop.state, "passing 1")
    shop.put("b")
    expect(lambda: json.loads(text("cache") or "{}")["Version"]["Number"], "2")
    os.kill(int(text("pid")), signal.SIGKILL)
    expect(shop.state, "passing 1, exited 2")


def test_loader_variables_need_their_exact_name(shop: Shop) -> None:
    for settings, wanted, says in (
            ({"ld": {"preload": "x", "sdk_key": "k"}}, ["LD_SDK_KEY=k"], "loader's variable LD_PRELOAD"),
            ({"ld_audit": "x", "LD_AUDIT": {"b": 1}}, ["LD_AUDIT_B=1"], "loader's variable LD_AUDIT"),
            ({"LD_LIBRARY_PATH": "x"}, ["LD_LIBRARY_PATH=x"], "becomes LD_LIBRARY_PATH"),
            ({"path": "x"}, ["PATH=x"], "becomes PATH"),
            ({"node": {"options": "x"}}, ["NODE_OPTIONS=x"], "becomes NODE_OPTIONS")):
        shop.put("a", **settings)
        same(sorted(cli(*ONCE, "--pristine", "--", "env", says=says).split()), [*wanted, "V=a"])


def test_failed_read_of_the_variables_shows_its_cause(shop: Shop) -> None:
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            status, body = failure if "variables" in self.path else (200, b"{}")
            self.send_response_only(status)
            for name in "Version-Id", "Version", "Service", "Env-Layers":
                self.send_header(f"X-Raftkv-App-{name}", "1")
            self.end_headers()
            self.wfile.write(body)
    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        os.environ["RAFTKV_ADDR"] = f"127.0.0.1:{server.server_port}"
        for failure, says in (((403, b"Permission denied"), "403 Permission denied"),
                              ((200, b"PASSWORD=x"), "200 the response is not a version")):
            cli(*ONCE, "--", "true", status=1, says=says)
        server.shutdown()


def test_mistakes_are_reported_at_once(shop: Shop) -> None:
    shop.put("a", db={"url": "x"})
    os.mkdir("folder")
    for status, says, words in (
            (2, "SETTING=PATH", "--write v"),
            (2, "SETTING=PATH", "--write =f"),
            (2, "SETTING=PATH", "--write v="),
            (2, "--format requires --file", "--write v=f --format env"),
            (2, "--reload-command requires", "--reload-command true"),
            (2, "--signal", "--write v=f --reload-command true --signal HUP"),
            (1, "two flags name this file", "--write v=f --file folder/../f"),
            (1, "also the --cache", "--write v=f --cache ./f"),
            (1, "starts with /", "--write v=f --write db/url=g"),
            (1, "/v/~ of --write is missing", "--write /v/~=f"),
            (1, "not a regular file", "--write v=f --write v=folder/"),
            (1, "cannot write no/f", "--write v=no/f"),
            (0, "a.toml gets JSON", "--file a.toml"),
            (0, "a.ini gets JSON", "--write db=a.ini")):
        cli(*ONCE, *words.split(), "--", "true", status=status, says=says)
        check(not os.path.exists("f"), words)


if __name__ == "__main__":
    run_all(globals())
