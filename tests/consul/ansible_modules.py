#!/usr/bin/env python3
"""The Consul modules of Ansible's community.general create, update and delete objects. Needs root."""
import collections
import re
import unittest

from harness.processes import HOST
from programs import program, write_json
from scenario import ScenarioCluster, expect, main, run

ACCESSOR = "00000000-1111-2222-3333-444444444444"
# `identity` has the arguments that name the object. The response for `path` contains the value of TEXT.
Module = collections.namedtuple("Module", "name identity settings path")
TEXT = "{{ text }}"
MODULES = [
    Module("consul_policy", {"name": "shop"}, {"description": TEXT, "rules": 'operator = "read"'},
           "acl/policies"),
    # With policies, consul_role reports a change on every run, because it compares IDs that it was not given.
    Module("consul_role", {"name": "shop"},
           {"description": TEXT, "service_identities": [{"service_name": "web", "datacenters": ["dc1"]}]},
           "acl/roles"),
    Module("consul_token", {"accessor_id": ACCESSOR},
           {"description": TEXT, "policies": [{"name": "shop"}], "roles": [{"name": "shop"}]}, "acl/tokens"),
    Module("consul_agent_service", {"id": "web1"}, {"name": "web", "service_port": 80, "tags": [TEXT]},
           "agent/services"),
    Module("consul_agent_check", {"id": "disk"}, {"name": "disk", "ttl": "1h", "notes": TEXT},
           "agent/checks"),
]


def scenario():
    ansible = program("ansible-playbook")
    cluster = ScenarioCluster(True)
    connection = {"host": HOST, "port": cluster.port(), "token": cluster.admin}

    def play(what, modules, text, outcome):
        """Without a text, the objects are deleted."""
        tasks = [{f"community.general.{module.name}":
                  connection | module.identity | (module.settings if text else {"state": "absent"})}
                 for module in modules]
        playbook = [{"hosts": "localhost", "gather_facts": False, "vars": {"text": text}, "tasks": tasks}]
        result = run(ansible, write_json("playbook.yaml", playbook), LC_ALL="C.UTF-8")
        if "couldn't resolve module" in result.stderr:
            raise unittest.SkipTest(f"{ansible} needs a later version of community.general")
        expect(what, re.findall(r"^(\w+): \[localhost\]", result.stdout, re.M), [outcome] * len(modules),
               note=result.stdout[-500:] + result.stderr)
        expect(f"{what}: the stored objects",
               [re.findall(r"revision-\d", str(cluster.get(module.path))) for module in modules],
               [[text] if text else []] * len(modules))

    play("create", MODULES, "revision-1", "changed")
    # consul_agent_check is documented to report a change on every run.
    play("a second run changes nothing", MODULES[:-1], "revision-1", "ok")
    play("update", MODULES, "revision-2", "changed")
    play("delete", MODULES[::-1], "", "changed")
    play("a second deletion changes nothing", MODULES[::-1], "", "ok")


if __name__ == "__main__":
    main({"acl": scenario})
