"""history.py ADDRESS -- permissions for key history at a bootstrapped node; AUDIT names its audit log."""
import os
import pathlib
import subprocess
import sys

from asker import ROOT, Token, ask, done, expect, lacks, rules
from harness.cases import cases_in, run_cases
from harness.waiting import wait_for

AUDIT = pathlib.Path(os.environ["AUDIT"])
RULES = rules("key_prefix h/ write", "key_prefix h/hid/ deny", "key h/hid/but read", "key h/one deny")
APP = Token(RULES, Description="deploy " + "é" * 200)
READER = Token(rules("key_prefix h/ read"))
SHOWN = ["h/a", "h/hid/but", "h/z"]
KEYS = SHOWN + ["h/hid/a", "h/hid/z/z", "h/one", "hz"]


def write_all(value: str) -> str:
    """Returns the index of the last write."""
    return [ask(ROOT, "PUT", f"kv/{key}", value) for key in KEYS][-1].headers["X-Consul-Index"]


def is_audited(*parts: str) -> bool:
    return any(all(part in line for part in parts) for line in AUDIT.read_text().splitlines())


def audit_has(*parts: str) -> None:
    wait_for("the audit log", lambda: is_audited(*parts))


OLD = write_all("old")
write_all("new")


def test_author_is_the_token() -> None:
    done(APP, "PUT", "kv/h/a", "mine")
    author = done(READER, "GET", "kv/h/a?history")[0]["Author"]
    assert author == {"AccessorID": APP.accessor, "Description": "deploy " + "é" * 124,
                      "Address": "127.0.0.1"}, author


def test_history_of_a_key_needs_read_permission() -> None:
    for path in "kv/h/one?history", f"kv/h/one?at={OLD}", f"history/revert/h/one?to={OLD}":
        lacks("key:read", "h/one", APP, "GET", path)
        done(READER, "GET", path)


def test_listings_omit_hidden_keys() -> None:
    assert done(APP, "GET", f"kv/h?keys&at={OLD}") == SHOWN
    answer = expect(200, "", APP, "GET", f"kv/h?recurse&at={OLD}&limit=2")
    assert answer.headers["X-Raftkv-Continue-After"] == "h%2Fhid%2Fbut"
    assert answer.headers["X-Consul-Results-Filtered-By-ACLs"] == "true"
    assert sorted({each["Key"] for each in done(APP, "GET", "kv/h?history&recurse")}) == SHOWN


def test_last_visible_version_has_no_cursor() -> None:
    answer = expect(200, "h/hid/but", APP, "GET", "kv/h/hid/?history&recurse&limit=2")
    assert "X-Raftkv-Continue-After" not in answer.headers


def test_hidden_prefix_looks_like_a_missing_one() -> None:
    now = done(ROOT, "GET", "kv/hz?history")[0]["Time"]
    done(ROOT, "DELETE", "history/kv/h/hid/z/z")
    expect(410, "", ROOT, "GET", f"kv/h/hid/z?recurse&at={OLD}")
    for query in f"at={OLD}", f"at={now}", "history":
        answers = [expect(404, "", APP, "GET", f"kv/h/hid/{name}?recurse&{query}") for name in "zy"]
        for header in "X-Raftkv-At", "X-Consul-Index":
            assert answers[0].headers[header] == answers[1].headers[header], (query, header)
    assert "h/hid" not in ask(APP, "GET", f"kv/h/?recurse&at={OLD}").text


def test_diff_tells_a_restricted_token_that_history_is_missing() -> None:
    point = ask(ROOT, "PUT", "kv/h/erased", "old").headers["X-Consul-Index"]
    done(ROOT, "DELETE", "kv/h/erased")
    done(ROOT, "DELETE", "history/kv/h/erased")
    diff = subprocess.run([f"{os.environ['RK_BUILD']}/raftkv", "kv", "diff", "h", "--recurse", "--from",
                           point, "--addr", sys.argv[1], "--token", APP],
                          capture_output=True, text=True, timeout=60)
    assert diff.returncode == 1 and "was erased: the oldest available point" in diff.stderr, diff


def test_changing_a_prefix_needs_all_of_it() -> None:
    lacks("key:read", "h/", APP, "GET", f"history/revert/h/?recurse&to={OLD}")
    for token in APP, READER:
        lacks("key:write", "h/", token, "PUT", f"history/revert/h/?recurse&to={OLD}")
        lacks("key:write", "h/", token, "DELETE", "history/kv/h/?recurse")
    assert done(APP, "PUT", f"history/revert/h/z?to={OLD}")["Changed"] == 1
    # The audit log limits the rate of refusals, and earlier tests may have reached that limit.
    wait_for("the audit log", lambda: ask(READER, "PUT", f"history/revert/h/?recurse&to={OLD}")
             and is_audited(READER.accessor, "route=/v1/history/revert/", "outcome=denied", "name=h/"))
    audit_has(APP.accessor, "outcome=done", "what=revert name=h/z")


def test_forget_is_audited() -> None:
    done(APP, "DELETE", "history/kv/h/a?recurse")
    audit_has(APP.accessor, "outcome=done", "what=forget-prefix name=h/a")


run_cases(cases_in(globals()))
