#!/usr/bin/env python3
"""Commands log in with RAFTKV_LOGIN_METHOD and RAFTKV_LOGIN_FILE. Each case has a node of its own."""
import os
from pathlib import Path

from harness.cases import check, same
from harness.jwt import Key
from harness.waiting import wait_for
from running import QUICK, run_all
from running_shop import Shop, cached, cli, expect, expect_events, expect_text, stop, text


class Issuer:
    """Enables ACLs. The subject `shop` gets the app's identity, and `tool` a broad policy."""

    def __init__(self, shop: Shop, subject: str) -> None:
        self.shop, self.subject = shop, subject
        shop.node.kill()
        shop.node.flags += ["--acl", "on"]
        shop.start_node()
        shop.token = cli("acl", "bootstrap", "--insecure-peers")
        shop.define()
        self.rotate("acl/auth-method")
        kinds = "key", "service", "session", "node"
        rules = " ".join(f'{kind}_prefix "" {{policy="write"}}' for kind in kinds)
        shop.api("PUT", "acl/policy", {"Name": "tool", "Rules": rules})
        grant = ("app", "shop/prod") if subject == "shop" else ("policy", "tool")
        cli("acl", "binding-rule", "create", "pods", *grant, "--token", shop.token)
        os.environ.update(RAFTKV_LOGIN_METHOD="pods", RAFTKV_LOGIN_FILE="jwt")

    def rotate(self, path: str = "acl/auth-method/pods") -> None:
        """Replaces the key too, so that no earlier JWT is valid."""
        key = Key("ES256")
        config = {"JWTValidationPubKeys": [key.pem], "BoundAudiences": ["raftkv"]}
        self.shop.api("PUT", path, {"Name": "pods", "Type": "jwt", "Config": config})
        Path("jwt.new").write_text(key.jwt(sub=self.subject) + "\n")
        os.replace("jwt.new", "jwt")

    def tokens(self) -> list[str]:
        return [it["AccessorID"] for it in self.shop.api("GET", "acl/tokens") if it.get("AuthMethod")]

    def revoke(self) -> None:
        for accessor in self.tokens():
            self.shop.api("DELETE", f"acl/token/{accessor}")


def test_app_outlives_a_restore_and_refused_logins(shop: Shop) -> None:
    issuer = Issuer(shop, "shop")
    cli("snapshot", "save", "backup", "--token", shop.token)
    wrapper = shop.serve("--ttl=3s")
    shop.api("PUT", "snapshot", Path("backup").read_bytes())
    shop.put("b")
    expect(shop.state, "passing 2")
    Path("jwt").write_text(Key("ES256").jwt())
    issuer.revoke()
    expect_text("log", "the login was refused")
    issuer.rotate()
    shop.put("c")
    expect(shop.state, "passing 3")
    expect_events("start a, stop, start b, stop, start c")
    same(stop(wrapper), 0)
    check("eyJ" not in text("log"), "the log contains a JWT")


def test_app_starts_from_its_cache_and_logs_in_later(shop: Shop) -> None:
    Issuer(shop, "shop")
    flags = ["--cache=cache", "--ttl=3s", *QUICK]
    wrapper = shop.serve(*flags)
    expect(cached, "a")
    stop(wrapper)
    shop.node.kill()
    shop.run(*flags)
    expect_text("events", "start a", 2)
    shop.start_node()
    shop.put("b")
    expect(shop.state, "passing 2")


def test_other_commands_outlive_their_tokens(shop: Shop) -> None:
    issuer = Issuer(shop, "tool")
    lines = ["kv watch shop >keys", "service watch web >services",
             "service run web --port=0 --ttl=3s -- tail -f /dev/null",
             "lock job --ttl=10s -- sh -c 'echo held >lock; exec tail -f /dev/null'"]
    commands = [shop.spawn("sh", "-c", f"exec raftkv {line}") for line in lines]
    expect_text("lock", "held")
    expect_text("services", "web-0")
    for name in "shop-one", "shop-two":
        wait_for("a token for each command", lambda: len(issuer.tokens()) >= len(commands))
        issuer.rotate()
        issuer.revoke()
        cli("kv", "put", name, "x")
        cli("service", "register", "web", "--id", name, "--port=0")
        expect_text("keys", name)
        expect_text("services", name)
    same([command.poll() for command in commands], [None] * len(commands))


def test_short_command_logs_out_and_names_bad_input(shop: Shop) -> None:
    issuer = Issuer(shop, "tool")
    cli("kv", "get", "shop.json")
    same(issuer.tokens(), [])
    Path("empty").touch()
    Path("large").write_text("x" * 40000)
    os.mkfifo("pipe")
    for method, path, status, says in [
            ("pods", "", 2, "set both"), ("", "jwt", 2, "set both"), ("a b", "jwt", 2, "an auth method"),
            ("pods", "missing", 2, "No such file"), ("pods", "empty", 2, "a file with a JWT"),
            ("pods", "large", 2, "too large"), ("pods", "pipe", 2, "not a regular file"),
            ("other", "jwt", 1, "the auth method does not exist")]:
        os.environ.update(RAFTKV_LOGIN_METHOD=method, RAFTKV_LOGIN_FILE=path)
        cli("service", "run", "web", "--port=0", "--", "true", status=status, says=says)
        cli("kv", "get", "shop.json", "--token", shop.token)


if __name__ == "__main__":
    run_all(globals())
