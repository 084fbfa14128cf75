#!/usr/bin/env python3
"""Paging, folders, charsets, CORS and hints, as a general HTTP library sees them."""
import gzip
import json
import re
from urllib.parse import quote, urlencode

from harness.build import RAFTKVD
from harness.cases import cases_in, check, run_cases, same
from harness.cluster import Cluster

ROOT = "5ec2e75e-0000-4000-8000-000000000000"
ORIGIN = "https://admin.test"
NAMES = sorted(["a b", "a+b", "a%2Fb", "a/b", "a~2Fb", "a&b=c", "a>;,", "Zürich", "k" * 900, "z"])


def call(method, path, body=None, status=200, token=ROOT, **options):
    response = node.request(method, "/v1/" + path, body, token=token, **options)
    same(response.status, status, f"{method} {path:.200}: {response.body[:200]}")
    return response


def link_of(response):
    return re.fullmatch('</v1/([^>]*)>; rel="next"', response.headers["Link"])[1]


def test_every_way_of_paging_returns_each_item_once():
    ways = [lambda path, page: link_of(page),
            lambda path, page: f"{path}&cursor={page.headers['X-Raftkv-Cursor']}",
            lambda path, page: f"{path}&{urlencode({'cursor': page.headers['X-Raftkv-Cursor']})}",
            lambda path, page: f"{path}&start-after={page.headers['X-Raftkv-Continue-After']}",
            lambda path, page: f"{path}&start-after={quote(page.headers['X-Raftkv-Continue-After'])}"]
    for name in NAMES:
        index = call("PUT", "kv/p/" + quote(name), "v").headers["X-Consul-Index"]
    for query in ("p/?keys", "p/?recurse", "p/?recurse&object", "p/?keys&separator=/", "p/?recurse&history",
                  f"p/?keys&at={index}", "?keys"):
        whole, path = list(json.loads(call("GET", "kv/" + query).body)), f"kv/{query}&limit=1"
        for way in ways if query.startswith("p/") else ways[:-1]:
            pages = [call("GET", path)]
            while "X-Raftkv-Continue-After" in pages[-1].headers and len(pages) <= len(whole):
                pages.append(call("GET", way(path, pages[-1])))
            same([item for page in pages for item in json.loads(page.body)], whole, query)
            same([pages[-1].headers[name] for name in ("Link", "X-Raftkv-Cursor")], [None, None])
    same(link_of(call("GET", f"kv/p/?keys&limit=2&index=1&token={ROOT}")),
         "kv/p%2F?keys&limit=2&start-after=p%2Fa%20b")
    for cursor in "~", "~4", "~00":
        call("GET", "kv/p/?keys&cursor=" + cursor, status=400)


def test_key_too_long_for_a_link_does_not_look_like_the_end():
    for last in "ab":
        call("PUT", "kv/long/" + "%20" * 2500 + last)
    page = call("GET", "kv/long/?keys&limit=1")
    call("GET", link_of(page), status=400)
    call("GET", "kv/long/?keys&cursor=" + page.headers["X-Raftkv-Cursor"], status=400)
    call("GET", "kv/long/?keys&start-after=" + page.headers["X-Raftkv-Continue-After"])


def test_folder_is_an_object_of_readable_keys():
    values = {"city": "Zürich", "db/host": 'a"\n', "empty": "", "escaped": "\1" * (512 << 10)}
    for name, value in values.items():
        call("PUT", "kv/f/" + name, value.encode())
    call("PUT", "kv/f/binary", b"\xff")
    same(json.loads(call("GET", "kv/f/?recurse&object").body), values | {"binary": None})
    same(json.loads(call("GET", "kv/f/ci?recurse&object&pretty").body), {"city": "Zürich"})
    call("PUT", "acl/policy", {"Name": "db", "Rules": 'key_prefix "f/db/" { policy = "read" }'})
    token = json.loads(call("PUT", "acl/token", {"Policies": [{"Name": "db"}]}).body)["SecretID"]
    same(json.loads(call("GET", "kv/?recurse&object", token=token).body), {"f/db/host": 'a"\n'})
    call("GET", "kv/none/?recurse&object", status=404)
    for query in "object", "object&recurse&keys", "object&recurse&history":
        call("GET", "kv/f/?" + query, status=400)


def test_raw_names_the_charset_of_utf8():
    for value, charset in [("ü".encode(), "utf-8"), ("a long way to Zürich and back".encode(), "utf-8"),
                           ("Zürich".encode("latin-1"), None), (b"only ASCII", None)]:
        call("PUT", "kv/text", value)
        same(call("GET", "kv/text?raw").headers.get_content_charset(), charset, value)


def test_bodies_of_fetch_and_gzip():
    call("PUT", "kv/a.json", {"a": 1})
    call("PATCH", "kv/a.json", {"a": 2}, headers={"Content-Type": "text/plain;charset=UTF-8"})
    same(call("GET", "kv/a.json?pointer=/a").body, b"2")
    packed = gzip.compress(b"text")
    call("PUT", "kv/packed", packed, headers={"Content-Encoding": "gzip"})
    same(call("GET", "kv/packed?raw").body, packed)


def test_deleting_a_folder_warns_only_if_keys_remain():
    for key in "d/", "d/a", "e/":
        call("PUT", "kv/" + key)
    check("?recurse" in call("DELETE", "kv/d/").headers["X-Raftkv-Warning"], "no advice")
    same(call("GET", "kv/d/?keys").body, b'["d/a"]')
    for path in "e/", "d/?recurse", "d/":
        same(call("DELETE", "kv/" + path).headers["X-Raftkv-Warning"], None, path)


def test_shared_response_has_the_cors_headers_of_each_request():
    for method in "GET", "OPTIONS":
        for origin in ORIGIN, "null", ORIGIN + ".other.test", ORIGIN + ":1", ORIGIN:
            headers = call(method, "kv/?keys&limit=1", headers={"Origin": origin}).headers
            same(headers.get_all("Access-Control-Allow-Origin"), [ORIGIN] if origin == ORIGIN else None)
            check("Origin" in headers.get_all("Vary"), "a cache would mix up origins")


def test_registration_errors_name_what_was_meant():
    for path, body, meant in [
            ("agent/service", {"Name": "a", "Check": {"URL": "http://127.0.0.1", "Interval": "5s"}}, "HTTP"),
            ("agent/service", {"service_name": "a", "Port": 1, "Check": {"TTL": "5s"}}, "Name"),
            ("agent/check", {"Name": "a", "TCP": "127.0.0.1:1", "Intervall": "5s"}, "Interval"),
            ("catalog", {"Node": "a", "Adress": "127.0.0.1"}, "Address"),
            ("catalog", {"Node": "a", "Address": "127.0.0.1", "Service": {"Name": "a"}}, "Service.Service"),
            ("agent/service", {"Port": 1, "Tags": ["a"], "Meta": {"url": "a"}, "Color": "red"}, "")]:
        text = node.request("PUT", f"/v1/{path}/register", body, token=ROOT).body.decode()
        same(re.findall('did you mean "(.*?)"', text), meant.split(), text)
    check("service:" in call("PUT", "agent/check/pass/web", status=404).headers["X-Raftkv-Warning"], "no ID")
    check(b"deregister" in call("DELETE", "agent/service/web", status=405).body, "no path")


with Cluster(RAFTKVD, 1, ["--acl", "on", "--allowed-origins", ORIGIN, "--election-timeout", "5s"]) as one:
    node = one.nodes[0]
    call("PUT", "acl/bootstrap?insecure-peers", {"BootstrapSecret": ROOT})
    try:
        run_cases(cases_in(globals()))
    finally:
        node.stop()
