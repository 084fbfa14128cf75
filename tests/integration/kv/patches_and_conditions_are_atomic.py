#!/usr/bin/env python3
"""Concurrent patches all take effect, a conditional write has one winner, and caches can revalidate a key."""
import concurrent.futures
import contextlib
import gzip
import json
import shutil
import subprocess
import unittest
import urllib.request
from pathlib import Path

from harness.build import RAFTKVD
from harness.cases import cases_in, check, run_cases, same
from harness.client import try_request
from harness.cluster import Cluster
from harness.processes import free_port
from harness.waiting import wait_for

NGINX = """daemon off;
master_process off;
pid nginx.pid;
error_log stderr crit;
events {{}}
http {{
    access_log off;
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp;
    uwsgi_temp_path tmp; scgi_temp_path tmp;
    proxy_cache_path cache keys_zone=keys:1m;
    server {{
        listen 127.0.0.1:{port};
        location ~ ^/v1/(watch|agent) {{ proxy_pass http://{node}; }}
        location / {{
            proxy_pass http://{node};
            proxy_cache keys;
            proxy_cache_valid 200 1s;
            proxy_cache_revalidate on;
            add_header X-Proxy $upstream_cache_status;
        }}
    }}
}}
"""
CLIENTS = 12


def send(node, method, path, body=None, status=200, **options):
    response = node.request(method, f"/v1/{path}", body, **options)
    same(response.status, status, f"{method} {path}: {response.body[:200]}")
    return response


def together(cluster, work):
    """Runs work(node, number) for each client, spread over all nodes."""
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        return list(pool.map(lambda number: work(cluster.nodes[number % 3], number), range(CLIENTS)))


def test_concurrent_patches_all_take_effect(cluster):
    rounds = 8
    send(cluster.nodes[0], "PUT", "kv/shop.yaml?flags=7", "# Shop\nlast: 0  # stays\n")

    def work(node, number):
        for step in range(rounds):
            headers = {"X-Raftkv-Message": f"{number}.{step}"}
            if number % 2:
                headers["Idempotency-Key"] = f"{number}.{step}"
            patch = {f"c{number}": {f"s{step}": step}}
            same(send(node, "PATCH", "kv/shop.yaml", patch, headers=headers).body, b"true")

    together(cluster, work)
    node = cluster.nodes[1]
    steps = {f"s{step}": step for step in range(rounds)}
    same(json.loads(send(node, "GET", "kv/shop.yaml?pointer=").body),
         {"last": 0} | {f"c{number}": steps for number in range(CLIENTS)})
    check(send(node, "GET", "kv/shop.yaml?raw").body.startswith(b"# Shop\nlast: 0  # stays\n"), "comments")
    newest = json.loads(send(node, "GET", "kv/shop.yaml?history&limit=1").body)[0]
    same((newest["Cause"], newest["Flags"], newest["Message"][-2:]), ("put", 7, f".{rounds - 1}"))


def test_copies_of_one_patch_take_effect_once(cluster):
    send(cluster.nodes[0], "PUT", "kv/once.json", "{}")
    for step in range(5):
        def work(node, number, step=step):
            if number % 4 == 0:
                send(node, "PATCH", "kv/once.json", {"owner": f"rival {step}.{number}"})
                return None
            return send(node, "PATCH", "kv/once.json", {"owner": step},
                        headers={"Idempotency-Key": f"copy-{step}"}).headers["X-Consul-Index"]

        same(len(set(together(cluster, work)) - {None}), 1, "indexes of the copies")


def test_conditional_writes_have_one_winner(cluster):
    def race(method, header, tag):
        responses = together(cluster, lambda node, number: node.request(
            method, "/v1/kv/race", None if method == "DELETE" else {method: [tag, number]},
            headers={header: tag}))
        same(sorted(it.status for it in responses), [200] + [412] * (CLIENTS - 1), f"{method} with {header}")
        return next(it.headers["ETag"] for it in responses if it.status == 200)

    for _ in range(4):
        tag = race("PUT", "If-None-Match", "*")
        for method in "PUT", "PATCH", "DELETE":
            tag = race(method, "If-Match", tag)


def test_blocking_reads_get_the_response_to_their_own_condition(cluster):
    node, value = cluster.nodes[0], b"x" * 100_000
    tag = send(node, "PUT", "kv/large", value).headers["ETag"]
    for _ in range(8):  # each HTTP thread has its own cache
        same(send(node, "GET", "kv/large?raw&index=1").headers["ETag"], tag)
        send(node, "GET", "kv/large?raw&index=1", status=304, headers={"If-None-Match": tag})
        send(node, "GET", "kv/large?raw&index=1", status=412, headers={"If-Match": '"old"'})
    packed = send(node, "GET", "kv/large?raw&index=1", headers={"Accept-Encoding": "gzip"})
    same(gzip.decompress(packed.body), value)
    check(packed.headers["ETag"] != tag, "a compressed body has the strong ETag of the plain one")
    send(node, "PUT", "kv/large", "small", headers={"If-Match": packed.headers["ETag"]})


def test_cached_response_has_the_tag_of_a_key_that_became_secret(cluster):
    node = cluster.nodes[0]
    send(node, "PUT", "kv/late/a.json", {"a": 1})

    def tags():
        return {send(node, "GET", f"kv/late/a.json{query}").headers["ETag"]
                for query in ["", "?pointer=/a"] * 8}

    before = tags()
    send(node, "PUT", "secret-prefix/late/")
    after = tags()
    same((len(before), len(after), before & after), (1, 1, set()))


@contextlib.contextmanager
def nginx_before(cluster, node):
    if not shutil.which("nginx"):
        raise unittest.SkipTest("nginx is not installed")
    port, path = free_port(), Path(cluster.directory, "nginx.conf")
    path.write_text(NGINX.format(port=port, node=node.client))
    with subprocess.Popen(["nginx", "-e", "stderr", "-p", cluster.directory, "-c", path]) as nginx:
        try:
            address = f"127.0.0.1:{port}"
            wait_for("nginx", lambda: try_request(address, "GET", "/healthz").status == 200)
            yield address
        finally:
            nginx.kill()


def test_nginx_revalidates_its_cache(cluster):
    node = cluster.nodes[0]

    def returns(status, body):
        response = try_request(address, "GET", "/v1/kv/cached?raw")
        return (response.headers.get("X-Proxy"), response.body) == (status, body)

    send(node, "PUT", "kv/cached", "blue")
    with nginx_before(cluster, node) as address:
        wait_for("a revalidated response", lambda: returns("REVALIDATED", b"blue"))
        send(node, "PUT", "kv/cached", "red")
        wait_for("the new value", lambda: returns("EXPIRED", b"red"))


def test_streams_arrive_through_nginx(cluster):
    node, opener = cluster.nodes[0], urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with nginx_before(cluster, node) as address:
        for path, change, body in (
                ("watch/news/", "kv/news/headline", "1"),
                ("watch-service/news", "agent/service/register", '{"Name": "news", "ID": "headline"}'),
                ("agent/monitor", "txn?headline", "[]")):  # a read, which logs a warning
            with opener.open(f"http://{address}/v1/{path}", timeout=30) as stream:
                send(node, "PUT", change, body)
                check(any(b"headline" in line for line in stream), f"{path} has ended")


def test_tag_from_before_a_restore_matches_nothing(cluster):
    node = cluster.nodes[2]
    send(node, "PUT", "kv/restored", "old")
    backup = send(node, "GET", "snapshot").body
    tag = send(node, "PUT", "kv/restored", "new").headers["ETag"]
    send(node, "PUT", "snapshot", backup)
    send(node, "PUT", "kv/restored", "lost", 412, headers={"If-Match": tag})
    same(send(node, "GET", "kv/restored?raw", headers={"If-None-Match": tag}).body, b"old")


def test_denied_caller_learns_nothing(_):
    with Cluster(RAFTKVD, 1, ["--acl", "on"]) as secured:
        node = secured.nodes[0]
        root = json.loads(send(node, "PUT", "acl/bootstrap?insecure-peers").body)["SecretID"]
        rules = 'key_prefix "" { policy = "write" } key_prefix "seen/" { policy = "read" }'
        send(node, "PUT", "acl/policy", {"Name": "p", "Rules": rules}, token=root)
        created = send(node, "PUT", "acl/token", {"Policies": [{"Name": "p"}]}, token=root)
        token = json.loads(created.body)["SecretID"]
        send(node, "PUT", "secret-prefix/vault/", token=root)
        for key in "seen/a.json", "vault/a.json", "open/a.json":
            send(node, "PUT", f"kv/{key}", {"a": 1}, token=root)
        for key in "seen/a.json", "seen/missing", "vault/a.json", "vault/missing":
            for method in "PUT", "PATCH", "DELETE":
                for headers in {"If-Match": '"old"'}, {"If-Match": "*"}, {"If-None-Match": "*"}:
                    send(node, method, f"kv/{key}", {"a": 2}, 403, token=token, headers=headers)
        send(node, "GET", "kv/vault/a.json?pointer=/a", status=403, token=token,
             headers={"If-None-Match": "*"})
        same(send(node, "GET", "kv/vault", status=404, token=token).body, b"")
        send(node, "PATCH", "kv/open/a.json", {"a": 2}, token=token)
        response = send(node, "GET", "kv/open/a.json?pointer=/a", token=token)
        same((response.body, response.headers["Cache-Control"]), (b"2", "private"))
        send(node, "DELETE", "kv/open/a.json", token=token, headers={"If-Match": response.headers["ETag"]})


if __name__ == "__main__":
    with Cluster(RAFTKVD) as shared:
        shared.wait_for_catalog()
        run_cases(cases_in(globals()), shared)
