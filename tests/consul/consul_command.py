#!/usr/bin/env python3
"""The real `consul` command works with a follower of a cluster that enforces ACLs. Needs root."""
import pathlib

from programs import program
from scenario import ScenarioCluster, expect, launch, main, run

# Each command, and a text that its output must contain.
COMMANDS = [
    ("kv put a/b 1", "Success"),
    ("kv get a/b", "1"),
    ("kv export a/", '"a/b"'),
    ("kv import @keys.json", "Imported: c"),
    ("kv delete c", "Deleted key: c"),
    ("lock locks/x echo holding", "holding"),
    ("members", "n3"),
    ("info", "leader_addr"),
    ("services register -name=web -port=80 -tag=v1", "Registered service: web"),
    ("catalog services -tags", "v1"),
    ("catalog nodes", "n2"),
    ("watch -type=service -service=web", '"Port": 80'),
    ("maint -enable -service=web", "enabled"),
    ("services deregister -id=web", "Deregistered service: web"),
    ("event -name=deploy", "Event ID"),
    ("operator raft list-peers", "leader"),
    ("acl policy create -name=read -rules=@read.hcl", "key_prefix"),
    ("acl role create -name=dev -policy-name=read -service-identity=web:dc1", "web"),
    ("acl role update -id=ROLE -description=developers", "developers"),
    ("acl role list", "dev"),
    ("acl token create -accessor=ACCESSOR -role-name=dev -service-identity=db", "db"),
    ("acl token clone -id=ACCESSOR -description=copy", "dev"),
    ("acl token list", "copy"),
    ("acl token delete -id=ACCESSOR", "deleted"),
    ("acl role delete -name=dev", "deleted"),
]


def scenario():
    cluster = ScenarioCluster(True)
    cluster.make_leader(3)
    variables = cluster.client_variables(cluster.admin)

    def consul(line, wanted):
        arguments = line.replace("ACCESSOR", "00000000-1111-2222-3333-444444444444")
        if "ROLE" in line:
            arguments = line.replace("ROLE", cluster.get("acl/role/name/dev")["ID"])
        result = run(program("consul"), *arguments.split(), **variables)
        output = result.stdout + result.stderr
        expect(f"consul {line}", [result.returncode, wanted in output], [0, True], note=output)

    pathlib.Path("read.hcl").write_text('key_prefix "" { policy = "read" }')
    pathlib.Path("keys.json").write_text('[{"key": "c", "flags": 0, "value": "MQ=="}]')
    for line, wanted in COMMANDS:
        consul(line, wanted)

    consul("snapshot save backup.snap", "Saved and verified")
    consul("snapshot inspect backup.snap", "Index")
    cluster.put("kv/a/b", "2")
    consul("snapshot restore backup.snap", "Restored")
    expect("the restore brought the old value back", cluster.get("kv/a/b?raw"), 1)
    expect("no command got a warning", "input_ignored" in pathlib.Path("n1.log").read_text(), False)

    def monitor_shows_a_new_leader():
        cluster.make_leader(2 if cluster.wait_for_leader().number == 3 else 3)
        return "event=role" in pathlib.Path("monitor.log").read_text()

    launch("monitor", [program("consul"), "monitor"], variables=variables)
    expect("consul monitor", monitor_shows_a_new_leader, within=60)


if __name__ == "__main__":
    main({"acl": scenario})
