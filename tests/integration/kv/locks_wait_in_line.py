#!/usr/bin/env python3
"""Acquires with ?queue get a lock in the order in which they asked, and one that gave up never gets it."""
import base64
import contextlib
import http.client
import json
import os
import threading
import time

from harness.build import RAFTKVD
from harness.cases import cases_in, check, run_cases_together, same
from harness.client import TIMEOUT_S, Response
from harness.cluster import Cluster
from harness.waiting import wait_for, wait_for_value

FLAGS = ["--election-timeout", "1s", "--busy-poll", "off"]


@contextlib.contextmanager
def started(count=1, flags=()):
    with Cluster(RAFTKVD, count, [*FLAGS, *flags]) as cluster:
        if "--acl" not in flags:
            cluster.wait_for_catalog()
        yield cluster


def session(node, token="", **settings):
    body = {"Checks": [], "LockDelay": "0s"} | settings
    return json.loads(node.request("PUT", "/v1/session/create", body, token=token).body)["ID"]


def entry(node, key, token=""):
    return (node.json(f"/v1/kv/{key}", token=token) or [{}])[0]


def holder(node, key, token=""):
    return entry(node, key, token).get("Session")


def value(node, key):
    return base64.b64decode(entry(node, key)["Value"] or "")


def waiters(node, key, token=""):
    locks = node.json(f"/v1/locks?unheld&prefix={key}", token=token) or []
    return [waiter["Session"] for lock in locks if lock["Key"] == key for waiter in lock.get("Waiters", [])]


def responses_count(node):
    """Counts the writes of keys that have ended."""
    lines = node.request("GET", "/metrics").body.decode().splitlines()
    return sum(float(line.split()[-1]) for line in lines
               if line.startswith("raftkv_http_requests_total") and "/v1/kv/" in line and "PUT" in line)


def hold(node, key, body="", token="", **settings):
    own = session(node, token, **settings)
    same(node.request("PUT", f"/v1/kv/{key}?acquire={own}", body, token=token).body, b"true")
    return own


def release(node, key, own, body="", token=""):
    response = node.request("PUT", f"/v1/kv/{key}?release={own}", body, token=token)
    same(response.body, b"true", f"the release of {key}")
    return int(response.headers["X-Consul-Index"])


class Waiter:
    """An acquire that is under way. The constructor returns once its session has a place."""

    def __init__(self, node, key, own=None, body=None, queue="10m", token=""):
        self.session = own or session(node, token)
        self.connection = http.client.HTTPConnection(node.client, timeout=TIMEOUT_S)
        self.connection.request("PUT", f"/v1/kv/{key}?acquire={self.session}&queue={queue}", body,
                                {"X-Consul-Token": token})
        wait_for(f"a place at {key}", lambda: self.session in waiters(node, key, token))

    def response(self):
        with contextlib.closing(self.connection):
            response = self.connection.getresponse()
            return Response(response.status, response.read(), response.headers)

    def fence(self):
        response = self.response()
        same(response[:2], (200, b"true"))
        return int(response.headers["X-Raftkv-Fence"])


def turns_take(node, key, first, line):
    """Passes the lock along the line, and checks the order and the fencing tokens."""
    fence = 0
    for waiter in line:
        released = release(node, key, first)
        fence, before, first = waiter.fence(), fence, waiter.session
        check(fence >= released and fence > before, f"fence {fence} after {before} and {released}")
        same(holder(node, key), first)


def test_the_order_outlives_a_leader_and_a_restart():
    with started(3) as cluster:
        leader = cluster.wait_for_leader()
        others = [node for node in cluster.nodes if node is not leader]
        first = hold(leader, "k")
        line = [Waiter(others[number % 2], "k") for number in range(6)]
        order = [waiter.session for waiter in line]
        leader.kill()
        turns_take(cluster.wait_for_leader(), "k", first, line[:2])
        for node in others:
            node.stop()
        for waiter in line[2:]:
            same(waiter.response().headers["X-Raftkv-Outcome"], "unknown")
        cluster.start()
        again = [Waiter(leader, "k", own) for own in reversed(order[2:])]
        turns_take(leader, "k", order[1], reversed(again))


def test_the_place_at_a_crashed_node_lapses_and_the_others_last():
    with started(3) as cluster:
        leader = cluster.wait_for_leader()
        doomed, other = [node for node in cluster.nodes if node is not leader]
        first = hold(leader, "k")
        live, dead, moved = Waiter(other, "k"), Waiter(doomed, "k"), Waiter(doomed, "k")
        last = Waiter(leader, "k")
        doomed.kill()
        moved = Waiter(other, "k", moved.session)
        # Listings judge leases by the present time, and `live` has waited for longer than `dead`.
        wait_for_value("the place to lapse", lambda: waiters(leader, "k"),
                       [live.session, moved.session, last.session])
        turns_take(leader, "k", first, [live, moved, last])
        check(holder(leader, "k") != dead.session, "the lapsed place got the lock")


def test_a_client_that_gave_up_does_not_get_the_lock():
    with started() as cluster:
        node = cluster.nodes[0]
        first = hold(node, "k")
        gone, ended, last = (Waiter(node, "k") for _ in range(3))
        began = time.monotonic()
        same(node.request("PUT", f"/v1/kv/k?acquire={session(node)}&queue=300ms")[:2], (200, b"false"))
        check(time.monotonic() - began >= 0.3, "it did not wait")
        gone.connection.close()
        node.request("PUT", f"/v1/session/destroy/{ended.session}")
        same(ended.response().headers["X-Raftkv-Error"], "invalid-session")
        wait_for_value("the places to end", lambda: waiters(node, "k"), [last.session])
        turns_take(node, "k", first, [last])


def test_a_lock_that_was_handed_to_a_closed_connection_is_given_back():
    with started(3) as cluster:
        leader = cluster.wait_for_leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        first = hold(leader, "k")
        gone, last = Waiter(follower, "k"), Waiter(leader, "k")
        follower.pause()
        os.waitid(os.P_PID, follower.pid, os.WSTOPPED)
        gone.connection.close()
        release(leader, "k", first)
        same(holder(leader, "k"), gone.session)
        follower.resume()
        wait_for_value("the next holder", lambda: holder(leader, "k"), last.session, 20)
        last.fence()


def test_a_request_that_is_read_after_its_client_has_gone_takes_no_free_lock():
    with started() as cluster:
        node = cluster.nodes[0]
        path, other = f"/v1/kv/k?acquire={session(node)}&queue=1m", session(node)
        answered = responses_count(node)
        node.pause()
        os.waitid(os.P_PID, node.pid, os.WSTOPPED)
        with contextlib.closing(http.client.HTTPConnection(node.client)) as connection:
            connection.request("PUT", path)
        node.resume()
        wait_for("the end of the request", lambda: responses_count(node) > answered)
        same(node.request("PUT", f"/v1/kv/k?acquire={other}").body, b"true")


def test_a_newer_request_keeps_the_place_and_the_lock():
    with started() as cluster:
        node = cluster.nodes[0]
        first = hold(node, "k")
        older, second = Waiter(node, "k", queue="3s"), Waiter(node, "k")
        newer = Waiter(node, "k", older.session)
        same(older.response().body, b"false")
        same(waiters(node, "k"), [newer.session, second.session])
        twin = Waiter(node, "k", second.session)
        turns_take(node, "k", first, [newer, second])
        twin.connection.close()
        third = Waiter(node, "k")
        same(holder(node, "k"), second.session)
        turns_take(node, "k", second.session, [third])


def test_only_a_body_changes_the_value():
    with started() as cluster:
        node = cluster.nodes[0]
        key = "k"
        own = session(node)
        node.request("PUT", f"/v1/kv/{key}?flags=7", "kept")
        taken = [node.request("PUT", f"/v1/locks/{key}?acquire={own}&queue=1s&flags=9") for _ in range(2)]
        stored = entry(node, key)
        same([(each.body, int(each.headers["X-Raftkv-Fence"])) for each in taken],
             [(b"true", stored["ModifyIndex"])] * 2)
        same((value(node, key), stored["Flags"], stored["Session"]), (b"kept", 7, own))
        node.request("PUT", f"/v1/kv/{key}-new?acquire={own}&queue=1s&flags=9")
        same(entry(node, f"{key}-new")["Flags"], 9)
        silent, writer = Waiter(node, key), Waiter(node, key, body="mine")
        same(value(node, key), b"kept")
        node.request("PUT", f"/v1/session/destroy/{own}")
        silent.fence()
        same((value(node, key), entry(node, key)["Flags"]), (b"kept", 7))
        turns_take(node, key, silent.session, [writer])
        same((value(node, key), entry(node, key)["Flags"]), (b"mine", 0))


def test_a_former_holder_cannot_delete_its_successors_lock():
    with started() as cluster:
        node = cluster.nodes[0]
        first, line = hold(node, "k"), [Waiter(node, "k") for _ in range(2)]
        unlock = [{"KV": {"Verb": "unlock", "Key": "k", "Session": first}}]
        indexes = [json.loads(node.request("PUT", "/v1/txn", unlock).body)["Results"][0]["KV"]["ModifyIndex"]]
        for waiter in line:
            fence = waiter.fence()
            same(node.request("DELETE", f"/v1/kv/k?cas={indexes[-1]}").body, b"false")
            same((holder(node, "k"), entry(node, "k")["ModifyIndex"]), (waiter.session, fence))
            indexes.append(release(node, "k", waiter.session))
        same(node.request("DELETE", f"/v1/kv/k?cas={indexes[-1]}").body, b"true", "without a successor")


def test_the_index_of_a_streamed_release_cannot_delete_the_next_lock():
    with started() as cluster:
        node = cluster.nodes[0]
        first, waiter = hold(node, "k"), Waiter(node, "k")
        with contextlib.closing(http.client.HTTPConnection(node.client, timeout=TIMEOUT_S)) as stream:
            stream.request("GET", "/v1/watch/k")
            events = (json.loads(line[5:]) for line in stream.getresponse() if b"ModifyIndex" in line)
            index = release(node, "k", first)
            same([(event["Cause"], event["ModifyIndex"]) for event in (next(events), next(events))],
                 [("release", index), ("acquire", waiter.fence())])
        same(node.request("DELETE", f"/v1/kv/k?cas={index}").body, b"false")


def test_a_release_without_a_body_keeps_a_value_that_has_a_schema():
    with started() as cluster:
        node = cluster.nodes[0]
        node.request("PUT", "/v1/kv/s/k?flags=7", "1")
        same(node.request("PUT", "/v1/schema/s/", {"type": "number"}).status, 200)
        own = session(node)
        same(node.request("PUT", f"/v1/kv/s/k?acquire={own}&queue=1m").body, b"true")
        release(node, "s/k", own)
        same((value(node, "s/k"), entry(node, "s/k")["Flags"]), (b"1", 7))
        refused = node.request("PUT", f"/v1/kv/s/k?release={hold(node, 's/k', '2')}")
        check(refused.status >= 400, "the release of a plain lock emptied the value")


def test_a_refused_body_gives_the_lock_back():
    with started() as cluster:
        node = cluster.nodes[0]
        first = hold(node, "s/k", "1")
        bad, good = Waiter(node, "s/k", body='"text"'), Waiter(node, "s/k", body="3")
        twin = Waiter(node, "s/k", bad.session, '"text"')
        same(node.request("PUT", "/v1/schema/s/", {"type": "number"}).status, 200)
        refused = node.request("PUT", f"/v1/kv/s/k?acquire={session(node)}&queue=10m", "[]")
        check(refused.status >= 400, "an invalid body waited")
        release(node, "s/k", first, "2")
        same([bad.response().status, twin.response().status], [refused.status] * 2)
        good.fence()
        same((holder(node, "s/k"), value(node, "s/k")), (good.session, b"3"))


def test_a_revoked_token_loses_its_place():
    with started(1, ["--acl", "on"]) as cluster:
        node = cluster.nodes[0]
        root = json.loads(node.request("PUT", "/v1/acl/bootstrap?insecure-peers").body)["SecretID"]
        body = {"Policies": [{"Name": "global-management"}]}
        tokens = [json.loads(node.request("PUT", "/v1/acl/token", body, token=root).body) for _ in range(2)]
        first = hold(node, "k", token=root)
        same(node.request("PUT", f"/v1/kv/k?acquire={session(node, root)}&queue=10m").status, 403)
        deleted, demoted = (Waiter(node, "k", token=token["SecretID"]) for token in tokens)
        node.request("DELETE", f"/v1/acl/token/{tokens[0]['AccessorID']}", token=root)
        node.request("PUT", f"/v1/acl/token/{tokens[1]['AccessorID']}", {"Policies": []}, token=root)
        release(node, "k", first, token=root)
        same([deleted.response().status, demoted.response().status], [403, 403])
        same((holder(node, "k", root), waiters(node, "k", root)), (None, []))


def test_a_restore_keeps_the_delay_of_a_lost_lock():
    with started() as cluster:
        node = cluster.nodes[0]
        own, stale = session(node), hold(node, "other")
        left = Waiter(node, "other")
        backup = node.request("GET", "/v1/snapshot").body
        left.connection.close()
        hold(node, "k", LockDelay="2s")
        waiter = Waiter(node, "k", own)
        began = time.monotonic()
        same(node.request("PUT", "/v1/snapshot", backup).status, 200)
        waiter.fence()
        check(time.monotonic() - began >= 2, "the waiter did not observe the lost holder's delay")
        release(node, "other", stale)
        same(holder(node, "other"), None, "the holder after a place in the backup")


def test_waiting_for_a_lost_lock_does_not_let_other_places_lapse():
    with started(1, ["--http-threads", "1"]) as cluster:
        node = cluster.nodes[0]
        own, first = session(node), hold(node, "other")
        backup = node.request("GET", "/v1/snapshot").body
        hold(node, "k", LockDelay="11s")  # longer than a lease
        waiter = Waiter(node, "k", own)
        same(node.request("PUT", "/v1/snapshot", backup).status, 200)
        line = [Waiter(node, "other") for _ in range(3)]

        def is_delay_over():
            same(waiters(node, "other"), [each.session for each in line])
            return holder(node, "k")
        wait_for("the end of the delay", is_delay_over)
        waiter.fence()
        turns_take(node, "other", first, line)


def test_a_plain_acquire_gets_a_turn():
    with started() as cluster:
        node, stop = cluster.nodes[0], threading.Event()

        def contend(own):
            while node.request("PUT", f"/v1/kv/k?acquire={own}&queue=1m").body == b"true":
                wait_for("a successor", lambda: stop.is_set() or waiters(node, "k"))
                release(node, "k", own)
                if stop.is_set():
                    return

        threads = [threading.Thread(target=contend, args=(session(node),), daemon=True) for _ in range(2)]
        for thread in threads:
            thread.start()
        wait_for("a queue", lambda: waiters(node, "k"))
        own = session(node)
        wait_for("the lock", lambda: node.request("PUT", f"/v1/kv/k?acquire={own}").body == b"true", 30, 1)
        stop.set()
        release(node, "k", own)
        for thread in threads:
            thread.join()


def test_proxy_that_cannot_wait_is_refused():
    with started() as cluster:
        node = cluster.nodes[0]
        path = f"/v1/kv/k?acquire={session(node)}&queue=10m"
        response = node.request("PUT", path, headers={"X-Raftkv-Proxy": "0.8.0"})
        same((response.status, holder(node, "k")), (400, None))
        check(b"0.9.0 or later" in response.body, response.body)


def test_the_listing_groups_semaphores_only_on_request():
    def outline(lock):
        return (lock["Key"], lock.get("Limit"), lock.get("Session"), "DelayMs" in lock,
                [outline(slot) for slot in lock.get("Slots", [])],
                [waiter["Session"] for waiter in lock.get("Waiters", [])])

    def plain(key, owner, is_delayed=False):
        return (key, None, owner, is_delayed, [], [])

    with (started() as cluster,
          contextlib.closing(http.client.HTTPConnection(cluster.nodes[0].client)) as wait):
        node = cluster.nodes[0]
        own, second, ended = session(node), session(node), session(node, LockDelay="60s")
        keys = ["a", "a/.slots/1-of-2", "a/.slots/next", "b/.slots/1-of-2", "c/.slots/3-of-2",
                "d/.slots/next", "e/.slots/1000-of-1000"]
        for key, owner in [(key, own) for key in keys] + [("a/.slots/3-of-3", ended)]:
            same(node.request("PUT", f"/v1/kv/{key}?acquire={owner}").body.strip(), b"true")
        node.request("PUT", f"/v1/session/destroy/{ended}")
        wait.request("PUT", f"/v1/locks/a/.slots/next?acquire={second}&queue=5m")
        wait_for("the waiter", lambda: waiters(node, "a/.slots/next"))
        same([lock["Key"] for lock in node.json("/v1/locks")], keys)
        same([outline(lock) for lock in node.json("/v1/locks?unheld&format=grouped")], [
            plain("a", own),
            ("a", 2, None, False, [plain(keys[1], own), plain("a/.slots/3-of-3", None, True)], [own, second]),
            ("b", 2, None, False, [plain(keys[3], own)], []),
            plain(keys[4], own),
            ("d", None, None, False, [], [own]),
            ("e", 1000, None, False, [plain(keys[6], own)], [])])
        same([lock["Key"] for lock in node.json("/v1/locks?format=grouped&prefix=b")], ["b"])
        same(node.request("GET", "/v1/locks?format=group").status, 400)


def test_bad_requests_fail_at_once():
    with started() as cluster:
        node = cluster.nodes[0]
        hold(node, "k")
        own = session(node)
        for query in "queue", "queue=0s", "queue=30", "queue=2h", "queue=1m&cas=0", f"queue=1m&release={own}":
            same(node.request("PUT", f"/v1/kv/k?acquire={own}&{query}").status, 400, query)
        for query in "", f"acquire={own}", "queue=1m":
            same(node.request("PUT", f"/v1/locks/k?{query}", "new").status, 400, query)
        unknown = node.request("PUT", "/v1/kv/k?acquire=nobody&queue=10m")
        same(unknown.headers["X-Raftkv-Error"], "invalid-session")
        same(value(node, "k"), b"")
        same((node.request("PUT", "/v1/kv/k?queue=jobs", "new").status, value(node, "k")), (400, b""))


run_cases_together(cases_in(globals()))
