#!/usr/bin/env python3
"""A named proxy keeps its machine's name, sessions and registrations through faults and restores.

A paused proxy stands for a machine that is cut off or dead."""
import contextlib
import http.client
import json
import os
import socket
import subprocess
import time
from pathlib import Path

from harness.build import RAFTKV, RAFTKVD
from harness.cases import cases_in, check, run_cases_together, same
from harness.cluster import Cluster, Node
from harness.proxy import Proxy
from harness.waiting import wait_for, wait_for_value

CHECK = "_raftkv_proxy"
FULL_RESTORE = "snapshot?keep-services=false&keep-tokens=false"  # which the proxy must repair


def put(node: Node, path: str, body: object = None, token: str = "") -> object:
    got = node.request("PUT", "/v1/" + path, body, token=token)
    same(got.status, 200, f"{path}: {got.body}")
    return json.loads(got.body or "null")


def register(node: Node, name: str, token: str = "", **fields: object) -> None:
    body = {"Name": "web", "id": name, "Check": {"TTL": "1h", "Status": "passing"}}
    put(node, "agent/service/register", body | fields, token)


class World(contextlib.ExitStack):
    def __init__(self, count: int = 1, has_acls: bool = False, *more: str) -> None:
        super().__init__()
        flags = ["--busy-poll=off", "--acl=on" if has_acls else "--acl=off", *more]
        self.cluster = self.enter_context(Cluster(RAFTKVD, count, flags))
        self.node, self.folder = self.cluster.nodes[0], Path(self.cluster.directory)
        self.root = put(self.node, "acl/bootstrap?insecure-peers")["SecretID"] if has_acls else ""

    def proxy(self, name: str, token: str = "") -> Proxy:
        flags = ["--node", name, "--members-file", str(self.folder / name)]
        if token:
            (self.folder / f"{name}.token").write_text(token)
            flags += ["--default-token-file", str(self.folder / f"{name}.token")]
        proxy = Proxy(RAFTKV, self.folder, [node.client for node in self.cluster.nodes], flags)
        self.enter_context(proxy)
        self.callback(proxy.resume)
        wait_for("the name", lambda: "machine" in proxy.log())
        return proxy

    def token(self, policy: str, rules: str | None = None) -> str:
        if rules is not None:
            put(self.node, "acl/policy", {"Name": policy, "Rules": rules}, self.root)
        body = {"Policies": [{"Name": policy}], "ServiceIdentities": [{"ServiceName": "web"}]}
        return put(self.node, "acl/token", body, self.root)["SecretID"]

    def get(self, path: str) -> object:
        return self.node.json("/v1/" + path, token=self.root)

    def instances(self, query: str = "") -> list[str]:
        return sorted(each["Service"]["ID"] for each in self.get("health/service/web" + query))

    def stored(self, name: str) -> dict:
        return json.loads((self.folder / f"{name}.registrations").read_text())["registrations"]

    def wait_for_gap(self, name: str) -> None:
        """The time of the file is that of the proxy's last contact."""
        file = self.folder / f"{name}.registrations"
        wait_for("the gap", lambda: CHECK not in self.get(f"agent/checks?node={name}")
                 and time.time() > file.stat().st_mtime + 14, 90, 0.3)

    def wait_for_comparison(self, name: str) -> None:
        """Waits for a whole round that begins after the call. Each listing sets the file's time."""
        file = self.folder / f"{name}.registrations"
        for _ in range(3):
            last = int(file.stat().st_mtime)
            wait_for("a listing", lambda last=last: int(file.stat().st_mtime) > last + 1)

    def claim(self, token: str, name: str, **fields: str) -> int:
        return [self.node.request("PUT", "/v1/acl/machine", {"Node": name} | fields, token=token).status
                for _ in range(3)][-1]


def test_sessions_end_with_their_machine_and_with_nothing_else() -> None:
    with World(3) as world:
        live, dying = world.proxy("live"), world.proxy("dying")
        same(live.json("/v1/agent/self")["Config"]["NodeName"], "live")
        for proxy in live, dying:
            for body in {}, {"Checks": ["serfHealth"]}:
                put(proxy, "session/create", body)
        put(live, "session/create", {"Node": "live", "TTL": "1h"})
        for node in world.cluster.nodes[:2]:
            node.kill()
        live.kill()
        live.start()
        dying.pause()
        world.node.start()
        wait_for_value("the sessions", lambda: [each["Node"] for each in world.get("session/list")],
                       ["live"] * 3)
        same([each["Node"] for each in world.get("catalog/nodes")], ["live", "n1", "n2", "n3"])
        dying.resume()
        put(dying, "session/create")
        same(len(world.get("session/node/dying")), 1)


def test_no_session_is_refused_for_the_name() -> None:
    with World(has_acls=True) as world:
        old = world.token("old", 'session "n1" { policy = "write" }')
        for name, token, watched in ("full", world.root, 256), ("powerless", old, 0):
            proxy = world.proxy(name, token)
            for number in range(watched + 2):
                body = {"Node": name} if number % 2 else {}
                got = proxy.request("PUT", "/v1/session/create", body, token=old)
                same((got.status, "X-Raftkv-Warning" in got.headers), (200, number >= watched), got.body)
        same(len(world.get("session/list")), 260)
        same(proxy.request("GET", "/v1/agent/self").status, 403)


def test_a_cut_loses_no_service_and_revives_none() -> None:
    with World() as world:
        proxy = world.proxy("m")
        for name in "kept", "a b/c", "drained", "stopped", "removed":
            register(proxy, name)
        extra = {"Name": "extra", "ServiceID": "kept", "TTL": "1h", "Status": "passing"}
        put(proxy, "agent/check/register", extra)
        put(proxy, "agent/service/deregister/stopped")
        put(world.node, "agent/service/maintenance/drained?enable=true&for=1h&reason=a%26b&node=m")
        put(world.node, "agent/service/deregister/removed?node=m")
        wait_for("the comparison", lambda: "gone" in world.stored("m")["s/removed"])
        proxy.kill()
        world.wait_for_gap("m")
        same(world.instances("?passing"), ["a b/c", "kept"], "the instances without their proxy")
        put(world.node, "catalog/deregister", {"Node": "m"})
        proxy.start()
        wait_for("the repair", lambda: check("drained" not in world.instances("?passing"), "not drained")
                 or proxy.log().count(" again") == 5)
        same(world.instances(), ["a b/c", "drained", "kept"])
        checks = proxy.json("/v1/agent/checks")
        maintenance = checks["_service_maintenance:drained"]
        same(("extra" in checks, maintenance["Notes"], maintenance["Timeout"][0]), (True, "a&b", "5"))


def test_a_program_that_is_faster_than_the_repair_stays_drained() -> None:
    with World() as world:
        proxy = world.proxy("m")
        for name, duration in ("a", ""), ("b", "&for=1h"):
            register(proxy, name)
            put(proxy, f"agent/service/maintenance/{name}?enable=true{duration}")
        put(proxy, "agent/check/register", {"Name": "extra", "ServiceID": "a", "TTL": "1h"})
        proxy.pause()
        world.wait_for_gap("m")
        put(world.node, "catalog/deregister", {"Node": "m"})
        programs = {name: http.client.HTTPConnection(proxy.client, timeout=120) for name in "ab"}
        for name, program in programs.items():
            program.request("PUT", "/v1/agent/service/register", json.dumps({"Name": "web", "ID": name}))
        proxy.resume()
        same([program.getresponse().status for program in programs.values()], [200, 200])
        same(world.instances("?passing"), [])
        wait_for("the repair", lambda: "extra" in (checks := proxy.json("/v1/agent/checks"))
                 and checks["_service_maintenance:b"].get("Timeout"))
        check("_service_maintenance:a" in proxy.json("/v1/agent/checks"), "a is not drained")


def test_a_cut_in_the_middle_of_a_comparison_loses_nothing() -> None:
    with World() as world:
        proxy, names = world.proxy("m"), [f"i{number}" for number in range(10, 40)]
        for name in names:
            register(proxy, name, f"token-{name}")
        put(proxy, "agent/maintenance?enable=true")
        put(proxy, "agent/check/register", {"Name": "disk", "TTL": "1h"})
        file = world.folder / "m.registrations"
        for _ in range(5):  # each listing touches the file
            last = file.stat().st_ctime_ns
            wait_for("a listing", lambda last=last: file.stat().st_ctime_ns != last, 60, 0.001)
        proxy.pause()
        world.wait_for_gap("m")
        put(world.node, "catalog/deregister", {"Node": "m"})
        proxy.resume()
        wait_for_value("the instances", world.instances, names)
        same(world.instances("?passing"), [])
        wait_for("the machine's check", lambda: "disk" in proxy.json("/v1/agent/checks"))


def test_a_restore_ends_no_maintenance_and_leaves_no_session_unwatched() -> None:
    with World() as world:
        put(world.node, "agent/maintenance?enable=true&node=m")
        backup = world.node.request("GET", "/v1/snapshot").body
        proxy = world.proxy("m")
        put(proxy, "agent/maintenance?enable=false")
        put(proxy, f"agent/service/register?node={world.node.host}", {"Name": "web"})
        put(world.node, FULL_RESTORE, backup)
        put(proxy, "session/create")
        same([each["Node"] for each in world.get("session/list")], ["m"])
        wait_for_value("the repair", world.instances, ["web"])
        same(world.instances("?passing"), [])


def test_no_instance_can_have_the_check_of_a_proxy() -> None:
    with World() as world:
        register(world.node, "a")
        taken = {"Node": "n1", "CheckID": CHECK, "Name": "x", "ServiceID": "a", "TTL": "1h"}
        for path, body in [("agent/service/register", {"Name": "a", "Check": taken}),
                           ("agent/check/register", taken),
                           ("txn", [{"Check": {"Verb": "set", "Check": taken}}]),
                           ("catalog/register", {"Node": "n1", "SkipNodeUpdate": True, "Check": taken})]:
            got = world.node.request("PUT", "/v1/" + path, body)
            same((got.status, b"reserved" in got.body), (400, True), path)


def test_only_the_claim_of_a_name_marks_instances() -> None:
    with World(has_acls=True) as world:
        token = world.token("plain", "")
        put(world.node, "agent/service/register?node=other", {"Name": "db"}, world.root)
        put(world.node, "agent/service/register?node=other", {"Name": "web"}, token)
        for body, status in ({"Name": "x", "ServiceID": "web"}, 200), ({"Name": CHECK}, 403):
            same(world.node.request("PUT", "/v1/agent/check/register?node=other", body | {"TTL": "1h"},
                                    token=token, headers={"X-Raftkv-Claim": world.node.host}).status, status)
        same(len(world.get("health/service/db?passing")), 1)


def test_a_restore_is_repaired_with_the_original_rights() -> None:
    with World(has_acls=True) as world:
        proxy, early = world.proxy("m", world.root), world.token("plain", "")
        for name in "stopped", "moved":
            register(proxy, name, Port=1)
        backup = world.node.request("GET", "/v1/snapshot", token=world.root).body
        late = world.token("plain")
        other = world.proxy("other", late)
        put(proxy, "agent/service/deregister/stopped")
        register(proxy, "revoked", late)
        register(proxy, "moved", Port=2)
        register(proxy, "new", early)
        put(proxy, "agent/maintenance?enable=true")
        same((world.folder / "m.registrations").stat().st_mode & 0o777, 0o600)
        put(world.node, FULL_RESTORE, backup, world.root)
        wait_for_value("the repair", world.instances, ["moved", "new"])
        same((world.instances("?passing"), proxy.json("/v1/agent/service/moved")["Port"]), ([], 2))
        wait_for("the complaint", lambda: "default token. Unless a restore" in other.log())


def test_a_restore_sends_only_what_differs_and_no_token_outlasts_its_registration() -> None:
    with World(has_acls=True) as world:
        proxy = world.proxy("m", world.token("node", writes('node "m"')))
        for name in "same", "other-check":
            register(proxy, name)
        register(proxy, "stopped", world.root, Name="db")
        backup = world.node.request("GET", "/v1/snapshot", token=world.root).body
        register(proxy, "other-check", Check={"TTL": "2h"})
        put(proxy, "agent/service/deregister/stopped", token=world.root)
        world.wait_for_comparison("m")
        check(world.root not in json.dumps(world.stored("m")), "the file has the management token")
        put(world.node, FULL_RESTORE, backup, world.root)
        wait_for("the removal", lambda: not world.get("catalog/service/db"))
        wait_for("the log", lambda: "registered other-check again" in proxy.log())
        same(proxy.log().count(" again"), 1)


def test_a_restore_is_repaired_although_the_default_token_is_unknown() -> None:
    with World(has_acls=True) as world:
        token = world.folder / "unknown.token"
        token.write_text("00000000-0000-4000-8000-000000000001")
        flags = ["--node", "m", "--default-token-file", str(token)]
        proxy = world.enter_context(Proxy(RAFTKV, world.folder, [world.node.client], flags))
        backup = world.node.request("GET", "/v1/snapshot", token=world.root).body
        register(proxy, "a", world.root)
        put(world.node, FULL_RESTORE, backup, world.root)
        wait_for_value("the repair", world.instances, ["a"])


def test_a_log_that_nobody_reads_stops_no_request() -> None:
    with World() as world:
        proxy = world.proxy("m")
        register(proxy, "a")
        proxy.stop()
        reader, writer = os.pipe2(os.O_NONBLOCK)
        world.callback(os.close, reader)
        os.write(writer, bytes(1 << 20))
        os.set_blocking(writer, True)
        proxy.start(stderr=writer)
        os.close(writer)
        wait_for("a lookup", lambda: proxy.json("/v1/health/service/web"))


def hide_and_restore(rules: str, wrong_rules: str | None, is_undone_first: bool) -> None:
    """Hides registrations from their proxy with `wrong_rules`, or else with the anonymous token."""
    with World(has_acls=True) as world:
        policy = put(world.node, "acl/policy", {"Name": "p", "Rules": rules}, world.root)
        token = put(world.node, "acl/token", {"Policies": [{"Name": "p"}]}, world.root)["SecretID"]

        def set_rights(text: str | None, secret: str) -> None:
            if wrong_rules is None:
                (world.folder / "m.token").write_text(secret)
            else:
                put(world.node, "acl/policy/" + policy["ID"], {"Name": "p", "Rules": text}, world.root)
        proxy = world.proxy("m", token)
        for name in "moved", "removed":
            register(proxy, name, Port=1)
        backup = world.node.request("GET", "/v1/snapshot", token=world.root).body
        for name in "moved", "drained":
            register(proxy, name, Port=2)
            put(proxy, f"agent/service/maintenance/{name}?enable=true")
        world.wait_for_comparison("m")
        for path in "maintenance/moved?enable=false&", "deregister/removed?":
            put(world.node, f"agent/service/{path}node=m", token=world.root)
        wait_for("the comparison", lambda: "gone" in world.stored("m")["s/removed"])
        put(proxy, "agent/check/register", {"Name": "disk", "TTL": "1h", "Status": "passing"})
        set_rights(wrong_rules, "anonymous")
        wait_for("the wrong rights", lambda: "disk" not in proxy.json("/v1/agent/checks"))
        world.wait_for_comparison("m")
        if is_undone_first:
            set_rights(rules, token)
            world.wait_for_comparison("m")
        put(world.node, FULL_RESTORE, backup, world.root)
        wait_for("the machine's check", lambda: "disk" in world.get("agent/checks?node=m"))
        wait_for_value("the repair", world.instances, ["drained", "moved"])
        same((world.instances("?passing"), proxy.json("/v1/agent/service/moved")["Port"]), (["moved"], 2))


def writes(*scopes: str) -> str:
    return " ".join(scope + ' { policy = "write" }' for scope in scopes)


def test_a_wrong_token_loses_no_registration() -> None:
    hide_and_restore(writes('service_prefix ""', 'node_prefix ""'), None, True)


def test_a_wrong_policy_loses_no_registration() -> None:
    hide_and_restore(writes('service "web"', 'node "m"'), writes('service "db"'), True)


def test_a_wrong_policy_for_the_node_loses_no_check() -> None:
    hide_and_restore(writes('service_prefix ""', 'node "m"'), writes('service_prefix ""'), True)


def test_a_restore_that_undoes_a_wrong_policy_loses_no_registration() -> None:
    hide_and_restore(writes('service_prefix ""', 'node "m"'), "", False)


def test_narrow_tokens_revive_no_instance_and_no_short_drain() -> None:
    with World(has_acls=True) as world:
        subprocess.run([RAFTKV, "app", "set", "web", "--layer", "web/", "--addr", world.node.client,
                        "--token", world.root], capture_output=True, timeout=120, check=True)
        links = {"app": {"TemplatedPolicies": [{"TemplateName": "builtin/app",
                                                "TemplateVariables": {"Name": "web"}}]}}
        for name, scope in ("all", 'service_prefix ""'), ("one", 'service "web"'):
            put(world.node, "acl/policy", {"Name": name, "Rules": writes(scope)}, world.root)
            links[name] = {"Policies": [{"Name": name}]}
        tokens = {name: put(world.node, "acl/token", links[name], world.root)["SecretID"] for name in links}
        backup = world.node.request("GET", "/v1/snapshot", token=world.root).body
        proxy = world.proxy("m", world.root)
        for name, token in tokens.items():
            register(proxy, f"removed-{name}", token)
            register(proxy, name, token)
        world.wait_for_comparison("m")
        for name, token in tokens.items():
            put(world.node, f"agent/service/deregister/removed-{name}?node=m", token=world.root)
            put(proxy, f"agent/service/maintenance/{name}?enable=true", token=token)
            put(world.node, f"agent/service/maintenance/{name}?enable=false&node=m", token=world.root)
        world.wait_for_comparison("m")
        put(world.node, FULL_RESTORE, backup, world.root)
        wait_for_value("the repair", lambda: world.instances("?passing"), sorted(tokens))


def test_a_rebuilt_cluster_gets_the_services_that_still_run() -> None:
    with World() as world:
        proxy = world.proxy("m")
        for name in "stopped", "running":
            register(proxy, name)
        world.node.kill()
        wait_for("the outage", lambda: not proxy.is_ready())
        same(proxy.request("PUT", "/v1/agent/service/deregister/stopped").status, 500)
        world.node.data_dir += "-new"
        world.node.start()
        wait_for_value("the repair", world.instances, ["running"])


def test_the_store_is_bounded_and_keeps_the_older_services() -> None:
    with World() as world:
        proxy = world.proxy("m")
        for number in range(12):
            register(proxy, f"i{number}", Proxy={"Config": {"padding": "x" * 400000}})
        same(list(world.stored("m")), [f"s/i{number}" for number in range(10)])


def test_a_name_loses_no_earlier_registration() -> None:
    with World() as world:
        register(world.node, "old")
        proxy = world.proxy("m")
        for name in "old", "new":
            register(proxy, name)
            put(proxy, f"agent/check/pass/service:{name}")
        same((world.instances(), sorted(proxy.json("/v1/agent/services"))), (["new", "old"],) * 2)
        address = proxy.json("/v1/agent/self")["Member"]["Addr"]
        for node, path, left in [(proxy, "maintenance?", []),
                                 (world.node, f"maintenance?node={address}&", ["old"]),
                                 (world.node, f"service/maintenance/new?node={address}&", ["old"])]:
            for enable, expected in ("true", left), ("false", ["new", "old"]):
                put(node, f"agent/{path}enable={enable}")
                same(world.instances("?passing"), expected, path)
        put(proxy, "agent/service/deregister/old")
        register(proxy, "old")
        same(sorted(world.get("catalog/node/m")["Services"]), ["new", "old"])


def test_scripts_and_policies_for_the_address_keep_working() -> None:
    with World(has_acls=True) as world:
        register(world.proxy("m", world.root), "a")
        rule = f'node "{world.node.host}" {{ policy = "write" }}'
        for number, (rules, switch, left) in enumerate([
            (rule, "on", []), (rule, "off", ["a"]), ("", "on", ["a"]),
            (rule + ' node "m" { policy = "deny" }', "on", ["a"]),
            ('node_prefix "" { policy = "write" } node "m" { policy = "read" }', "on", ["a"]),
        ]):
            subprocess.run([RAFTKV, "service", "maintenance", "--host", switch, "--node", world.node.host,
                            "--addr", world.node.client, "--token", world.token(f"p{number}", rules)],
                           capture_output=True, timeout=120, check=number < 2)
            same(world.instances("?passing"), left, rules)


def test_a_reboot_ends_sessions_and_a_namesake_stays_apart() -> None:
    with World() as world:
        proxy = world.proxy("m")
        place = world.get("agent/checks?node=m")[CHECK]["Notes"].split("boot")[0]
        for notes, sessions, name in (place + "boot 1", 0, "m"), ("192.0.2.1 via 192.0.2.1, boot 2", 1, "n1"):
            put(proxy, "session/create")
            proxy.kill()
            put(world.node, "agent/check/register?node=m", {"Name": CHECK, "TTL": "1h", "Notes": notes})
            proxy.start()
            wait_for("the decision", lambda: "machine" in proxy.log())
            got = proxy.request("PUT", "/v1/agent/service/register", {"Name": f"on-{name}"})
            same((len(world.get("session/list")), world.get(f"catalog/service/on-{name}")[0]["Node"],
                  "X-Raftkv-Warning" in got.headers), (sessions, name, name != "m"))


def test_an_invitation_claims_one_free_name() -> None:
    with World(has_acls=True) as world:
        first = world.token("raftkv-unnamed-machine", "")
        second, third = (world.token("raftkv-unnamed-machine") for _ in range(2))
        put(world.node, "catalog/register", {"Node": "taken", "Address": "192.0.2.1"}, world.root)
        for token, name, status in [
            ("", "a", 403), (world.token("plain", ""), "a", 403), (first, 'a"b', 400), (first, "Taken", 409),
            (first, "N1", 409), (first, "192.0.2.1", 409), (first, "a.example", 200), (first, "b", 403),
            (second, "n1", 200),
        ]:
            same(world.claim(token, name), status, name)
        proxies = world.proxy("a.example", first), world.proxy("n1", second)
        sessions = [put(proxy, "session/create")["ID"] for proxy in proxies]
        sessions.append(put(world.node, "session/create", token=world.root)["ID"])
        failure = {"Node": "n1", "SkipNodeUpdate": True, "Check": {"Name": "serfHealth"}}
        for verb, body in ("register", failure), ("deregister", {"Node": "n1", "CheckID": "serfHealth"}):
            proxies[1].request("PUT", f"/v1/catalog/{verb}", body)
        same(len(world.get("session/list")), 3, "the sessions after writes to the member's node")
        same([proxy.request("PUT", f"/v1/session/renew/{session}").status
              for proxy in proxies for session in sessions], [200, 403, 403, 403, 200, 403])
        put(world.node, "catalog/register", {"Node": "a.example", "Address": "192.0.2.2"}, world.root)
        same([world.claim(third, "a.example", PreviousToken=old) for old in (second, first)], [409, 200])


def test_the_holders_rule_shows_only_the_names_on_keys_that_the_token_may_lock() -> None:
    keys = 'key "mine" { policy = "write" } key "other" { policy = "read" } '
    holders = 'session "/holders" { policy = "read" } '
    denial = 'session_prefix "n" { policy = "deny" } '
    with World(has_acls=True) as world:
        session = put(world.node, "session/create", {"Name": "job"}, world.root)["ID"]
        for key in "mine", "other":
            put(world.node, f"kv/{key}?acquire={session}", token=world.root)
        for number, (rules, names) in enumerate([
            ("", [None, None]), (holders, ["job", None]), (holders + denial, [None, None]),
            ('session_prefix "" { policy = "read" } ' + denial, [None, None]),
        ]):
            token = world.token(f"p{number}", keys + rules)
            locks = world.node.json("/v1/locks", token=token)
            same([each.get("SessionName") for each in locks], names, rules)
            same(world.node.json("/v1/session/list", token=token), [], rules)


def test_a_successor_revives_no_instance_of_a_dead_machine() -> None:
    """The first probe fills the listener's queue, so the later ones time out."""
    with World(1, True, "--trusted-proxies=127.0.0.1/32") as world:
        port = world.enter_context(socket.create_server(("127.0.0.1", 0), backlog=0)).getsockname()[1]
        for body in {"Name": "a", "Check": {"TTL": "1h"}}, {"Name": "web", "Port": port}:
            put(world.node, "agent/service/register?node=dead", body, world.root)
        wait_for("the host to fail", lambda: not world.instances("?passing"), 90, 0.3)

        def claim() -> int:
            return world.node.request("PUT", "/v1/acl/machine", {"Node": "dead"}, token=world.root,
                                      headers={"X-Forwarded-For": "192.0.2.9"}).status
        same(claim(), 409)
        put(world.node, "agent/service/deregister/web?node=dead", token=world.root)
        same(claim(), 200)


run_cases_together(cases_in(globals()))
