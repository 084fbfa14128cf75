"""faults.py LEADER FOLLOWER -- a lagging follower (FOLLOWER_PID) authorizes as the leader would."""
import contextlib
import os
import signal

from asker import ROOT, Token, done, expect, receive, rules, send
from harness.cases import cases_in, run_cases

RIGHTS = rules("key k write", "service web write") + 'operator = "write"'
REQUESTS = [("PUT", "kv/k"), ("GET", "kv/k"), ("PUT", "agent/check/pass/service:web"),
            ("DELETE", "cluster/members/nobody")]


@contextlib.contextmanager
def follower_stopped():
    os.kill(int(os.environ["FOLLOWER_PID"]), signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(int(os.environ["FOLLOWER_PID"]), signal.SIGCONT)


def test_new_token_works_at_once_and_a_deleted_one_is_dead_at_once():
    done(ROOT, "PUT", "kv/k")
    done(ROOT, "PUT", "agent/service/register", {"Name": "web", "Check": {"TTL": "1h", "Status": "passing"}})
    for _ in range(3):
        with follower_stopped():
            token = Token(RIGHTS)
            links = [send(token, *each, node=1)
                     for each in REQUESTS + [("GET", "kv/k?stale"), ("GET", "/metrics")]]
        statuses = [receive(link).status for link in links]
        assert statuses == [200, 200, 200, 404, 200, 200], statuses
        with follower_stopped():
            token.delete()
            links = [send(token, *each, node=1) for each in REQUESTS]
        texts = [receive(link).text for link in links]
        assert texts == ["ACL not found"] * len(REQUESTS), texts


def test_backup_without_a_token_takes_none_of_the_places_for_uploads():
    unfinished = [send(None, "PUT", "snapshot", b"x", headers={"Content-Length": "2"}) for _ in range(8)]
    expect(403, "acl:write", None, "PUT", "snapshot", b"x")
    expect(500, "not restored", ROOT, "PUT", "snapshot", b"x")
    for link in unfinished:
        link.close()


run_cases(cases_in(globals()))
