"""clients.py ADDRESS ADDRESS -- tokens are made at the first node, and used at the second."""
import os
import subprocess
import unittest

import consul

from asker import NODES, ROOT, Token, done, rules
from harness.cases import cases_in, run_cases
from harness.waiting import wait_for
from patroni_store import PatroniStore

HOST, PORT = NODES[1].split(":")
done(None, "PUT", "acl/bootstrap", {"BootstrapSecret": ROOT})
wait_for("the catalog", lambda: len(done(ROOT, "GET", "health/service/consul?passing")) == 3)
APP = Token(rules("key_prefix app/ write", "session_prefix  write", "service web write", "node_prefix  read"))


def test_py_consul():
    client = consul.Consul(HOST, int(PORT), token=APP, scheme="https", verify=os.environ["CA"])
    assert client.kv.put("app/py", "0")
    session = client.session.create(ttl=60)
    assert client.kv.put("app/py", "1", acquire=session) and client.kv.get("app/py")[1]["Session"] == session
    assert client.session.renew(session) and client.session.destroy(session)
    assert client.agent.service.register("web", token=APP)
    assert len(client.health.service("web")[1]) == 1 and list(client.catalog.services()[1]) == ["web"]
    with unittest.TestCase().assertRaises(consul.ACLPermissionDenied):
        client.kv.put("other", "1")


def test_npm_consul():
    subprocess.run(["node", f"{os.path.dirname(__file__)}/clients.js", HOST, PORT], check=True,
                   env={**os.environ, "TOKEN": APP})


def test_patroni_with_the_policy_of_its_manual():
    token = Token(rules("service_prefix batman write", "key_prefix service/batman write",
                        "session_prefix  write"))
    settings = {"url": f"https://{NODES[1]}", "cacert": os.environ["CA"], "verify": True, "token": token,
                "scope": "batman", "ttl": 120, "retry_timeout": 10, "register_service": True}
    with PatroniStore(settings | {"name": "pg1"}) as first, \
            PatroniStore(settings | {"name": "pg2"}) as second:
        first.get_cluster()
        assert first.initialize(sysid="1") and first.attempt_to_acquire_leader()
        assert first.touch_member({"role": "master", "state": "running",
                                   "api_url": f"http://{NODES[0]}/patroni",
                                   "conn_url": f"postgres://{NODES[0]}/postgres"})
        assert second.get_cluster() == "pg1" and not second.attempt_to_acquire_leader()
        assert len(done(ROOT, "GET", "catalog/service/batman")) == 1
        first.get_cluster()
        assert first.delete_leader() and second.attempt_to_acquire_leader()
        assert first.delete_cluster()


run_cases(cases_in(globals()))
