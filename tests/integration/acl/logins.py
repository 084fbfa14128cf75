"""The cases of workloads_log_in.sh."""
import concurrent.futures
import hmac
import http.server
import json
import os
import signal
import ssl
import subprocess
import threading
import time
import unittest
import uuid

from harness.client import request
from harness.jwt import CURVES, Key, b64, run, unsigned

NODES = os.environ["RAFTKV_ADDR"].split(",")
ADMIN = os.environ["RAFTKV_TOKEN"]
ALGORITHMS = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA"]


class KeyServer(http.server.ThreadingHTTPServer):
    """Serves `body`. A request waits while `is_open` is clear."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.server.fetches += 1
            self.server.was_asked.set()
            self.server.is_open.wait()
            self.send_response(self.server.status)
            self.send_header("Location", self.server.location)
            if isinstance(self.connection, ssl.SSLSocket):  # it closes without a TLS alert
                self.send_header("Content-Length", str(len(self.server.body)))
            self.end_headers()
            self.wfile.write(self.server.body)

        def log_message(self, *_):
            pass

    def __init__(self, *keys, context=None):
        super().__init__(("127.0.0.1", 0), self.Handler)
        if context:
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.url = f"http{'s' if context else ''}://127.0.0.1:{self.server_port}/{uuid.uuid4()}"
        self.fetches, self.status, self.location = 0, 200, self.url
        self.was_asked, self.is_open = threading.Event(), threading.Event()
        self.is_open.set()
        self.publish(*keys)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def publish(self, *keys):
        self.body = json.dumps({"keys": [key.jwk() for key in keys]}).encode()

    def handle_error(self, *_):
        pass


class Logins(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.rsa = Key("RS256")
        cls.key = Key("ES256")

    def call(self, status, method, path, body=None, token=ADMIN, node=0, warning=None):
        response = request(NODES[node], method, "/v1/" + path, body and json.dumps(body),
                           {"X-Consul-Token": token})
        text = response.body.decode()
        self.assertEqual(response.status, status, text)
        if "hidden" not in text and not path.startswith("acl/tokens"):
            self.assertEqual(response.headers["X-Raftkv-Warning"], warning)
        return json.loads(text) if response.headers["Content-Type"] == "application/json" else text

    def config(self, **settings):
        source = {} if "JWKSURL" in settings else {"JWTValidationPubKeys": [self.key.pem]}
        return {"BoundAudiences": ["raftkv"], "JWTSupportedAlgs": ["ES256"], "ClaimMappings": {"sub": "name"},
                "ListClaimMappings": {"groups": "groups"}, **source, **settings}

    def method(self, fields=None, rules=(("service", "${value.name}", ""),), **settings):
        name = str(uuid.uuid4())
        self.call(200, "PUT", "acl/auth-method",
                  {"Name": name, "Type": "jwt", "Config": self.config(**settings), **(fields or {})})
        for kind, bind_name, selector in rules:
            self.call(200, "PUT", "acl/binding-rule",
                      {"AuthMethod": name, "BindType": kind, "BindName": bind_name, "Selector": selector})
        return name

    def login(self, status, method, jwt, node=0, **fields):
        body = {"AuthMethod": method, "BearerToken": jwt, **fields}
        return self.call(status, "POST", "acl/login", body, "", node)

    def test_blocking_query_returns_when_a_rule_is_added(self):
        method = self.method()
        path = f"acl/binding-rules?authmethod={method}"
        index = self.call(200, "GET", path)[0]["ModifyIndex"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            rules = pool.submit(self.call, 200, "GET", f"{path}&index={index}&wait=100s")
            self.call(200, "PUT", "acl/binding-rule",
                      {"AuthMethod": method, "BindType": "role", "BindName": "r"})
            self.assertEqual(len(rules.result()), 2)

    def test_every_algorithm_with_static_keys_and_jwks(self):
        keys = {alg: self.rsa if alg[1] == "S" and alg not in CURVES else Key(alg) for alg in ALGORITHMS}
        distinct = list(dict.fromkeys(keys.values()))
        static = {"JWTValidationPubKeys": [key.pem for key in distinct]}
        for source in static, {"JWKSURL": KeyServer(*distinct).url}:
            method = self.method(JWTSupportedAlgs=None, **source)
            for alg in "none", "HS256":
                self.assertIn("JWTSupportedAlgs", self.login(403, method, unsigned({"alg": alg}) + "."))
            for alg, key in keys.items():
                with self.subTest(alg=alg, source=list(source)):
                    jwt = key.jwt(alg)
                    self.login(200, method, jwt)
                    if "JWKSURL" not in source or alg == "RS256":  # each refusal waits for a fetch
                        changed = unsigned({"alg": alg, "kid": key.kid}, sub="db") + jwt[jwt.rindex("."):]
                        self.assertIn("signature", self.login(403, method, changed))
            self.login(200, method, keys["ES384"].jwt(header={}))

    def test_algorithm_is_pinned_and_must_match_the_key(self):
        method = self.method(JWTSupportedAlgs=["RS256", "ES256", "ES384"],
                             JWTValidationPubKeys=[self.rsa.pem, self.key.pem])
        text = unsigned({"alg": "HS256"})
        mac = b64(hmac.digest(self.rsa.pem.encode(), text.encode(), "sha256"))
        for jwt in text + "." + mac, unsigned({"alg": "none"}) + ".", self.rsa.jwt("RS512"):
            self.assertIn("JWTSupportedAlgs", self.login(403, method, jwt))
        other = Key("ES256")
        self_signed = other.jwt(header={"jwk": other.jwk()})
        for jwt in self.key.jwt("ES384"), self_signed, unsigned({"alg": "RS256"}) + ".":
            self.assertIn("signature", self.login(403, method, jwt))

    def test_claims_are_checked(self):
        method = self.method(BoundIssuer="ci")
        self.login(200, method, self.key.jwt(iss="ci"))
        for word, claims in [("issuer", {"iss": "other"}), ("audience", {"aud": "vault"}),
                             ("expired", {"exp": 1}), ("not valid yet", {"nbf": 2**40}),
                             ("32768", {"x": "x" * 25000})]:
            self.assertIn(word, self.login(403, method, self.key.jwt(**{"iss": "ci", **claims})))
        self.login(413, method, self.key.jwt(iss="ci"), Padding="x" * 40960)

    def test_token_gets_the_bindings_until_logout(self):
        rules = 'key_prefix "web/" { policy = "write" }'
        self.call(200, "PUT", "acl/policy", {"Name": "web-keys", "Rules": rules})
        self.call(200, "PUT", "acl/role", {"Name": "devs"})
        method = self.method({"MaxTokenTTL": "1h"}, [
            ("service", "${value.name}", ""), ("node", "host-${value.name}", "value.name == web"),
            ("policy", "${value.name}-keys", ""), ("role", "devs", "dev in list.groups"),
            ("role", "missing", ""), ("service", "admin", "admin in list.groups")])
        token = self.login(200, method, self.key.jwt(groups=["dev"]), node=1, Meta={"pod": "a"})
        self.assertEqual([it["ServiceName"] for it in token["ServiceIdentities"]], ["web"])
        self.assertEqual(token["NodeIdentities"], [{"NodeName": "host-web", "Datacenter": "dc1"}])
        self.assertEqual([it["Name"] for it in token["Policies"] + token["Roles"]], ["web-keys", "devs"])
        self.assertEqual(token["Description"], 'token created via login as "web": {"pod":"a"}')
        self.assertEqual((token["AuthMethod"], token["Local"]), (method, True))
        self.assertGreater(token["ExpirationTime"], token["CreateTime"])
        secret = token["SecretID"]
        for node in range(3):
            self.call(200, "PUT", "kv/web/a", 1, secret, node)
        self.call(403, "PUT", "kv/db/a", 1, secret)
        self.call(200, "PUT", "agent/service/register", {"Name": "web"}, secret)
        self.call(403, "PUT", "agent/service/register", {"Name": "admin"}, secret)
        self.call(403, "GET", "acl/auth-methods", None, secret)
        self.assertIs(self.call(200, "POST", "acl/logout", None, secret, 2), True)
        self.call(403, "PUT", "kv/web/a", 1, secret)
        for other in secret, "", ADMIN:
            self.call(403, "POST", "acl/logout", None, other)

    def test_login_without_a_binding_is_refused(self):
        for rules in [], [("service", "web", "value.name == db")], [("role", "missing", "")]:
            self.assertIn("Permission denied", self.login(403, self.method(rules=rules), self.key.jwt()))
        self.assertIn("ACL not found", self.login(403, "missing", self.key.jwt()))
        method = self.method()
        for name in "a b", "", 'x" { policy = "write" }', "x" * 300:
            self.assertIn("bind name", self.login(403, method, self.key.jwt(sub=name)))

    def services(self, method, **claims):
        token = self.login(200, method, self.key.jwt(**claims))
        return sorted(it["ServiceName"] for it in token["ServiceIdentities"])

    def test_either_of_two_rules_decides(self):
        """Rules are applied in the order of their random IDs, so each takes a turn."""
        method = self.method(rules=[("service", "a", "x in list.groups"),
                                    ("service", "b", "y in list.groups")])
        for groups, services in (["x"], ["a"]), (["y"], ["b"]), (["x", "y"], ["a", "b"]):
            self.assertEqual(self.services(method, groups=groups), services)
        self.login(403, method, self.key.jwt(groups=["z"]))
        method = self.method(rules=[("service", "${value.name}", ""), ("service", "${value.team}", "")],
                             ClaimMappings={"sub": "name", "team": "team"})
        self.assertEqual(self.services(method, sub="a", team="b"), ["a", "b"])
        for claims in {"sub": "a a", "team": "b"}, {"sub": "a", "team": "b b"}:
            self.assertIn("bind name", self.login(403, method, self.key.jwt(**claims)))

    def test_rule_matches_nobody_once_its_attribute_is_unmapped(self):
        method = self.method(rules=[("service", "a", "admin not in list.groups")])
        rule = self.call(200, "GET", "acl/binding-rules?authmethod=" + method)[0]["ID"]
        self.assertEqual(self.services(method, groups=["dev"]), ["a"])
        config = self.config(ListClaimMappings={"groups": "teams"})
        self.call(200, "PUT", "acl/auth-method/" + method, {"Config": config}, warning=(
            f"the binding rule {rule} matches no login, because its selector names an unmapped attribute"))
        for group in "admin", "dev":
            self.assertIn("no binding rule", self.login(403, method, self.key.jwt(groups=[group])))

    def test_claims_are_lowercased_in_names(self):
        method = self.method(rules=[("service", "${value.name}", "value.name != admin")])
        self.assertEqual(self.services(method, sub="Web"), ["web"])
        self.login(403, method, self.key.jwt(sub="Admin"))

    def test_only_signing_keys_of_a_spiffe_bundle_are_used(self):
        keys = {use: Key("ES256") for use in ("x509-svid", "jwt-svid", "enc", "sig")}
        server = KeyServer()
        server.body = json.dumps({"keys": [{**key.jwk(), "use": use} for use, key in keys.items()]}).encode()
        method = self.method(JWKSURL=server.url)
        for use, status in ("jwt-svid", 200), ("sig", 200), ("x509-svid", 403), ("enc", 403):
            self.login(status, method, keys[use].jwt())

    def test_token_with_the_longest_description_can_be_updated(self):
        method = self.method(rules=[("service", "a", "")])
        accessor = self.login(200, method, self.key.jwt(sub="s" * 255), Meta={"a": "x" * 991})["AccessorID"]
        path = "acl/token/" + accessor
        token = dict(self.call(200, "GET", path), ServiceIdentities=[{"ServiceName": "b"}])
        self.assertEqual(self.call(200, "PUT", path, token)["Description"], token["Description"])
        self.call(400, "PUT", path, dict(token, Description=token["Description"] + "x"))

    def test_history_names_the_subject_after_logout(self):
        """workloads_log_in.sh looks for the same subjects in the audit log."""
        rules = 'key_prefix "shop/" { policy = "write" }'
        self.call(200, "PUT", "acl/policy", {"Name": "shop", "Rules": rules})
        method = self.method(rules=[("policy", "shop", "")], ClaimMappings={})
        for subject, author in [("dana@example.com", ' as "dana@example.com"'),
                                ('a"b\\\0c', r' as "a\"b\\?c"'), (42, ' as "42"'), (None, "")]:
            secret = self.login(200, method, self.key.jwt(sub=subject), Meta={"a": "x" * 991})["SecretID"]
            self.call(200, "PUT", "kv/shop/a", [subject], secret)
            self.call(200, "POST", "acl/logout", None, secret)
            newest = json.loads(run("raftkv", "kv", "log", "shop/a", "--json"))[0]
            self.assertIn(f'token created via login{author}: {{"a":"xx', newest["Author"]["Description"])
        self.assertIn("999 bytes", self.login(400, method, self.key.jwt(), Meta={"a": "x" * 992}))
        token = self.login(200, method, self.key.jwt(sub="\u00e9" * 200), Meta={})
        self.assertEqual(token["Description"], 'token created via login as "' + "\u00e9" * 127 + '"')

    def test_deleting_a_method_deletes_its_rules_and_tokens(self):
        method = self.method({"TokenLocality": "global"})
        token = self.login(200, method, self.key.jwt())
        self.assertEqual((token["Local"], token.get("ExpirationTime")), (False, None))
        self.assertEqual(len(self.call(200, "GET", "acl/binding-rules?authmethod=" + method)), 1)
        self.call(200, "DELETE", "acl/auth-method/" + method)
        self.call(404, "GET", "acl/auth-method/" + method)
        self.assertEqual(self.call(200, "GET", "acl/binding-rules?authmethod=" + method), [])
        self.method({"Name": method}, [])
        self.call(403, "GET", "acl/token/self", None, token["SecretID"])

    def test_objects_read_back_as_written(self):
        fields = {"DisplayName": "CI", "Description": "builds",
                  "MaxTokenTTL": "1h30m0s", "TokenLocality": "local"}
        name = self.method(fields, [])
        method = self.call(200, "GET", "acl/auth-method/" + name)
        self.assertEqual(method, {**method, **fields, "Name": name, "Type": "jwt", "Config": self.config()})
        updated = self.call(200, "PUT", "acl/auth-method/" + name, {**method, "Description": "new"})
        self.assertEqual(updated, {**method, "Description": "new", "ModifyIndex": updated["ModifyIndex"]})
        del updated["Config"]
        self.assertIn(updated, self.call(200, "GET", "acl/auth-methods"))
        rule = {"ID": str(uuid.uuid4()), "AuthMethod": name, "BindType": "role", "BindName": "a"}
        self.call(400, "PUT", "acl/binding-rule", rule)
        self.assertEqual(self.call(200, "PUT", "acl/binding-rule?keep-id", rule)["ID"], rule["ID"])
        path = "acl/binding-rule/" + rule["ID"]
        self.assertIn("immutable", self.call(500, "PUT", path, {**rule, "AuthMethod": self.method()}))
        updated = self.call(200, "PUT", path, {"BindType": "node", "BindName": "b"})
        self.assertEqual(updated, self.call(200, "GET", path))
        self.call(200, "DELETE", path)
        self.call(404, "GET", path)

    def test_unsupported_input_is_rejected_by_name(self):
        valid = {"Name": "m", "Type": "jwt", "Config": self.config()}
        for word, fields in [
                ('"kubernetes"', {"Type": "kubernetes"}), ('"oidc"', {"Type": "oidc"}),
                ("Name", {"Name": "a b"}),
                ("TokenLocality", {"TokenLocality": "near"}), ("MaxTokenTTL", {"MaxTokenTTL": "-1s"}),
                ("NamespaceRules", {"NamespaceRules": [{}]}), ("TokenNameFormat", {"TokenNameFormat": "x"}),
                ("OIDCDiscoveryURL", {"Config": self.config(OIDCDiscoveryURL="x")}),
                ("at most 16", {"Config": self.config(JWTValidationPubKeys=[self.key.pem] * 17)}),
                ("2048", {"Config": {"JWTValidationPubKeys": [Key("RS256", 1024).pem]}})]:
            self.assertIn(word, self.call(500, "PUT", "acl/auth-method", {**valid, **fields}))
        valid = {"AuthMethod": self.method(), "BindType": "service", "BindName": "a"}
        for word, fields in [
                ("cannot find auth method", {"AuthMethod": "missing"}),
                ("Selector", {"Selector": "name == a"}),
                ("value.nme is not in the auth method's ClaimMappings", {"Selector": "value.nme != a"}),
                ('"templated-policy"', {"BindType": "templated-policy"}),
                ("BindVars", {"BindVars": {"Name": "a"}}),
                ("BindName", {"BindName": "A"}), ("value.other", {"BindName": "${value.other}"})]:
            self.assertIn(word, self.call(500, "PUT", "acl/binding-rule", {**valid, **fields}))

    def test_key_set_is_cached_and_follows_a_rotation(self):
        server = KeyServer(self.key)
        method = self.method(JWKSURL=server.url)
        for _ in range(3):
            self.login(200, method, self.key.jwt())
        self.assertEqual(server.fetches, 1)
        successor = Key("ES256")
        server.publish(successor)
        self.login(200, method, successor.jwt())
        jwt, start, before = self.key.jwt(), time.monotonic(), server.fetches
        with concurrent.futures.ThreadPoolExecutor(20) as pool:
            list(pool.map(lambda _: self.login(403, method, jwt), range(20)))
        self.assertLessEqual(server.fetches - before, time.monotonic() - start + 1)

    def test_failed_fetch_names_its_cause(self):
        for word, status, body in [("HTTP status 404", 404, b""), ("not a JSON Web Key Set", 200, b"[]"),
                                   ("128 KiB", 200, b" " * 200000),
                                   ("64 keys", 200, json.dumps({"keys": [{}] * 65}).encode())]:
            server = KeyServer()
            server.status, server.body = status, body
            self.assertIn(word, self.login(500, self.method(JWKSURL=server.url), self.key.jwt()))

    def test_fetch_stays_on_loopback_also_after_a_redirect(self):
        """Without RK_LOOPBACK_ONLY, all three hosts would lead to this test's own server."""
        server = KeyServer(self.key)
        for host, status in ("0.0.0.0", 500), ("localhost", 500), ("127.0.0.1", 200):
            redirector = KeyServer()
            redirector.status, redirector.location = 302, server.url.replace("127.0.0.1", host)
            for url in redirector.location, redirector.url:
                self.login(status, self.method(JWKSURL=url), self.key.jwt())
        self.assertEqual(server.fetches, 2)

    def test_https_needs_the_configured_ca(self):
        run("raftkv", "tls", "init")
        run("raftkv", "tls", "cert", "jwks")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("jwks.pem", "jwks-key.pem")
        url = KeyServer(self.key, context=context).url
        with open("ca.pem") as file:
            self.login(200, self.method(JWKSURL=url, JWKSCACert=file.read()), self.key.jwt())
        self.assertIn("certificate", self.login(500, self.method(JWKSURL=url), self.key.jwt()))

    def test_pending_login_blocks_nobody_and_sees_a_change_of_its_method(self):
        for word, verb, change in [
                ("ACL not found", "DELETE", None), ("issuer", "PUT", {"BoundIssuer": "other"}),
                ("signature", "PUT", {"JWKSURL": None, "JWTValidationPubKeys": [Key("ES256").pem]})]:
            server = KeyServer(self.key)
            server.is_open.clear()
            method = self.method(JWKSURL=server.url)
            body = change and {"Config": self.config(**{"JWKSURL": server.url, **change})}
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                pending = pool.submit(self.login, 403, method, self.key.jwt())
                self.assertTrue(server.was_asked.wait(120))
                self.call(200, verb, "acl/auth-method/" + method, body)
                self.call(200, "GET", "acl/auth-methods")  # makes a follower apply the change
                server.is_open.set()
                self.assertIn(word, pending.result())

    def test_zz_stopping_node_fails_a_pending_login(self):
        """Runs last, because it stops n3."""
        server = KeyServer(self.key)
        server.is_open.clear()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            pending = pool.submit(self.login, 500, self.method(JWKSURL=server.url), self.key.jwt(), 2)
            self.assertTrue(server.was_asked.wait(120))
            os.kill(int(os.environ["N3_PID"]), signal.SIGTERM)
            self.assertRegex(pending.result(), "stopping|Timeout")

    def test_command_line(self):
        def raftkv(*argv, data=""):
            return run("raftkv", *argv, data=data.encode()).decode().strip()

        raftkv("acl", "auth-method", "create", "cli", "-", "--max-token-ttl", "1h",
               data=json.dumps(self.config()))
        raftkv("acl", "auth-method", "update", "cli", "--description", "changed")
        self.assertEqual(json.loads(raftkv("acl", "auth-method", "read", "cli")), self.config())
        self.assertRegex(raftkv("acl", "auth-method", "list"), "cli\tjwt\t1h0m0s\tchanged")
        rule = raftkv("acl", "binding-rule", "create", "cli", "node", "a", "--selector", "value.name == web")
        raftkv("acl", "binding-rule", "update", rule, "service", "${value.name}")
        listing = raftkv("acl", "binding-rule", "list", "cli")
        self.assertRegex(listing, r"cli\tservice\t\S+\tvalue.name == web")
        self.assertEqual(raftkv("acl", "binding-rule", "read", rule), listing)
        secret = raftkv("login", "cli", "-", "--meta", "a=b=c", data=self.key.jwt() + "\n")
        self.assertIn('{"a":"b=c"}', self.call(200, "GET", "acl/token/self", None, secret)["Description"])
        raftkv("logout", "--token", secret)
        self.call(403, "GET", "acl/token/self", None, secret)
        raftkv("acl", "binding-rule", "delete", rule)
        with self.assertRaises(subprocess.CalledProcessError) as failure:
            raftkv("login", "cli", "-", data=self.key.jwt())
        self.assertIn(b"no binding rule", failure.exception.stderr)
        raftkv("acl", "auth-method", "delete", "cli")
        self.call(404, "GET", "acl/auth-method/cli")


if __name__ == "__main__":
    unittest.main(warnings="ignore")
