"""The cases of people_sign_on.sh. Each login begins on one node and ends on another."""
import base64
import concurrent.futures
import http.client
import json
import os
import socket
import ssl
import subprocess
import threading
import unittest
import urllib.parse
import uuid

from harness.client import request
from harness.jwt import Key, run
from harness.oidc import REDIRECT, Provider, query_of

NODES = os.environ["RAFTKV_ADDR"].split(",")
ADMIN = os.environ["RAFTKV_TOKEN"]
KEY = Key("ES256")


class SignOn(unittest.TestCase):
    def setUp(self):
        self.provider, self.name = Provider(KEY), str(uuid.uuid4())
        self.proof = {"AuthMethod": self.name, "ClientNonce": str(uuid.uuid4())}
        self.configure()
        self.bind(self.name)

    def call(self, status, method, path, body=None, token=ADMIN, node=0):
        response = request(NODES[node], method, "/v1/" + path, body, token=token)
        text = response.body.decode()
        self.assertEqual(response.status, status, text)
        return json.loads(text) if status == 200 else text

    def configure(self, status=200, kind="oidc", **settings):
        config = {**self.provider.config, "ListClaimMappings": {"groups": "groups"}, **settings}
        return self.call(status, "PUT", f"acl/auth-method/{self.name}", {"Type": kind, "Config": config})

    def bind(self, method, service="web", selector=""):
        self.call(200, "PUT", "acl/binding-rule",
                  {"AuthMethod": method, "BindType": "service", "BindName": service, "Selector": selector})

    def begin(self, status=200, **fields):
        body = {**self.proof, "RedirectURI": REDIRECT, **fields}
        result = self.call(status, "POST", "acl/oidc/auth-url", body, "", 1)
        return result["AuthURL"] if status == 200 else result

    def finish(self, status, fields, **changes):
        return self.call(status, "POST", "acl/oidc/callback", {**self.proof, **fields, **changes}, "", 2)

    def login(self, status=200, **claims):
        return self.finish(status, self.provider.authorize(self.begin(), **claims))

    def requests(self, wanted):
        return [rest for path, *rest in self.provider.requests if path == wanted]

    def test_url_has_the_parameters_of_the_flow(self):
        self.configure(OIDCScopes=["email", "openid", "a&b"], OIDCACRValues=["mfa", "key"])
        first, second = query_of(self.begin()), query_of(self.begin())
        for name in "state", "nonce", "code_challenge":
            self.assertNotEqual(first.pop(name), second[name])
        self.assertEqual(first, {"tenant": "a", "response_type": "code", "client_id": "raftkv",
                                 "redirect_uri": REDIRECT, "scope": "openid email a&b",
                                 "acr_values": "mfa key", "code_challenge_method": "S256"})

    def test_unfinished_logins_write_nothing(self):
        before = self.login()["CreateIndex"]
        for _ in range(70):  # more than the node sends to providers at a time
            self.finish(403, self.provider.authorize(self.begin()), Code="wrong")
        self.assertLess(self.login()["CreateIndex"], before + 10)  # the cluster writes entries of its own
        self.assertEqual(len(self.call(200, "GET", f"acl/tokens?authmethod={self.name}")), 2)

    def test_request_needs_an_allowed_redirect_and_a_client_nonce(self):
        self.assertIn("AllowedRedirectURIs", self.begin(400, RedirectURI=REDIRECT + "/other"))
        for nonce in None, "short":
            self.assertIn("ClientNonce", self.begin(400, ClientNonce=nonce))

    def test_code_is_sent_only_for_the_client_and_method_that_began(self):
        fields = self.provider.authorize(self.begin())
        self.call(200, "PUT", "acl/auth-method/twin", {"Type": "oidc", "Config": self.provider.config})
        for change in {"ClientNonce": "x" * 36}, {"AuthMethod": "twin"}, {"State": "AAAA"}:
            self.assertIn("State", self.finish(403, fields, **change))
        self.assertIn("another issuer", self.finish(403, fields, Issuer=self.provider.url + "/other"))
        self.configure()
        self.assertIn("has changed", self.finish(403, fields))
        self.assertEqual(self.requests("/token"), [])

    def test_code_belongs_to_one_login_and_yields_one_token(self):
        first, second = (self.provider.authorize(self.begin()) for _ in range(2))
        self.assertIn("rejected the authorization code", self.finish(403, first, Code=second["Code"]))
        self.finish(200, first, Issuer=self.provider.url)
        self.assertIn("already been completed", self.finish(403, first))

    def test_id_token_is_validated(self):
        self.login(aud=["other", "raftkv"], azp="raftkv")
        for claim, value, cause in [("nonce", "other", "nonce"), ("nonce", None, "nonce"),
                                    ("iss", "other", "issuer"), ("aud", "other", "audience"),
                                    ("aud", None, "audience"), ("azp", "other", "azp"), ("exp", 1, "expired"),
                                    ("exp", None, "lacks"), ("sub", "", "lacks")]:
            self.assertIn(cause, self.login(403, **{claim: value}))
        self.configure(BoundAudiences=["other"])
        self.assertIn("BoundAudiences", self.login(403))
        self.assertIn("OIDCClientID", self.login(403, aud="other"))
        self.provider.key = Key("ES256")
        self.assertIn("signature", self.login(403))

    def test_id_token_is_no_bearer_token(self):
        body = {"AuthMethod": self.name, "BearerToken": KEY.jwt(iss=self.provider.url)}
        self.assertIn("type jwt", self.call(400, "POST", "acl/login", body))

    def test_userinfo_adds_claims_but_replaces_none(self):
        self.bind(self.name, "db", "ops in list.groups")
        self.provider.userinfo["groups"] = ["staff", "ops"]
        self.assertEqual(len(self.login()["ServiceIdentities"]), 2)
        self.assertEqual(len(self.login(groups=["staff"])["ServiceIdentities"]), 1)
        self.assertEqual(self.requests("/me"), [["Bearer access", {}]] * 2)
        self.assertIn("another subject", self.login(403, sub="u2"))

    def test_failures_of_the_provider_are_named(self):
        self.provider.statuses["/me"] = 503
        self.assertIn("UserInfo: HTTP status 503", self.login(500))
        for field, value, cause in [("access_token", "a\nb", "access token"), ("id_token", 1, "no ID token"),
                                    ("error", "invalid_client", "OIDCClientSecret")]:
            self.provider.tokens[field] = value
            self.assertIn(cause, self.login(403))
        self.provider.statuses["/token"] = 307
        self.assertIn("HTTP status 307", self.login(500))

    def test_errors_of_the_provider_are_quoted_without_credentials(self) -> None:
        self.provider.tokens["access_token"] = "eyJ.access"
        self.provider.statuses["/me"] = 401
        self.provider.userinfo["error"] = {"code": "BadToken", "message": "wrong audience"}
        self.assertIn("401: BadToken: wrong audience", self.login(500))
        self.provider.challenge = 'Bearer error="invalid_token", error_description="not eyJ.access"'
        self.assertIn('"invalid_token", error_description="not **********"', self.login(500))
        self.configure(OIDCClientSecret="a+b")
        basic = base64.b64encode(b"raftkv:a%2Bb").decode()
        self.provider.tokens.update(error="invalid_request",
                                    error_description=f"got\na+b, a%2Bb {basic}" + "é" * 9000)
        for theirs, ours in (400, 403), (200, 403), (503, 500):
            self.provider.statuses["/token"] = theirs
            self.assertRegex(self.login(ours), rf"{theirs}: invalid_request: got \*+, \*+ \*+é{{99,200}}$")
        self.assertEqual(len(self.requests("/token")), 5)

    def test_client_secret_with_reserved_characters_is_sent_either_way(self) -> None:
        secret, redeem = 'a+b c:%41&="é/~', self.provider.redeem

        def check_secret(form: dict[str, str]) -> dict[str, str]:
            header = self.provider.requests[-1][1] or ""
            basic = base64.b64decode(header.removeprefix("Basic ")).decode().split(":")[-1]
            given = urllib.parse.unquote_plus(basic), form.get("client_secret", "")
            return redeem(form) if given == expected else {"error": "invalid_client"}

        self.provider.redeem = check_secret
        self.configure(OIDCClientSecret=secret)
        for expected, status, count in ((secret, ""), 200, 1), (("", secret), 200, 2), (None, 403, 2):
            self.provider.requests.clear()
            self.login(status)
            self.assertEqual(len(self.requests("/token")), count)

    def test_announced_issuer_parameter_is_required(self) -> None:
        self.provider.discovery["authorization_response_iss_parameter_supported"] = True
        fields = self.provider.authorize(self.begin())
        for change in {}, {"Issuer": None}, {"Issuer": ""}:
            self.assertIn("Issuer is missing", self.finish(403, fields, **change))
        self.assertEqual(self.requests("/token"), [])
        self.finish(200, fields, Issuer=self.provider.url)

    def test_go_client_of_consul_may_omit_the_issuer(self) -> None:
        self.provider.discovery["authorization_response_iss_parameter_supported"] = True
        fields = {**self.proof, **self.provider.authorize(self.begin())}
        go = "Go-http-client/1.1"
        for agent, change, status in [("curl/8.0", {}, 403), (go, {"Issuer": ""}, 403),
                                      (go, {"Issuer": "other"}, 403), (go, {}, 200)]:
            response = request(NODES[2], "POST", "/v1/acl/oidc/callback", fields | change,
                               {"User-Agent": agent})
            self.assertEqual(response.status, status, response.body)

    def test_failed_userinfo_fails_the_login_unless_disabled(self) -> None:
        self.provider.statuses["/me"] = 401  # the body still has valid claims
        self.configure(OIDCDisableUserInfo=False)
        self.assertIn("OIDCDisableUserInfo", self.login(500))
        self.assertIn("true or false", self.configure(500, OIDCDisableUserInfo="yes"))
        self.configure(OIDCDisableUserInfo=True)
        self.login()
        self.assertEqual(len(self.requests("/me")), 1)

    def test_rule_that_names_a_withheld_claim_does_not_match(self) -> None:
        def services(**claims: object) -> set[str]:
            return {each["ServiceName"] for each in self.login(**claims)["ServiceIdentities"]}

        self.configure(ClaimMappings={"/org/team": "team"})
        by_group = {"a": "guests not in list.groups", "b": "list.groups is empty", "c": "groups not in list",
                    "d": 'not (guests in list["groups"])', "e": "list is empty"}
        for service, selector in {**by_group, "f": "value.team != sales", "g${value.team}": ""}.items():
            self.bind(self.name, service, selector)
        self.assertEqual(services(_claim_names={"other": "src1"}), {"web", *"abcdefg"})
        self.assertEqual(services(_claim_names={"groups": "src1"}), {"web", *"fg"})
        self.assertEqual(services(hasgroups=True), {"web", *"fg"})
        self.assertEqual(services(_claim_names={"org": "src1"}), {"web", *by_group})
        self.provider.userinfo["_claim_names"] = {"groups": "src2"}
        self.assertEqual(services(_claim_names={"org": "src1"}), {"web"})
        self.name = self.proof["AuthMethod"] = "without-rules"
        self.configure()
        self.assertIn('withheld the claim "groups"', self.login(403))

    def test_person_is_named_by_a_verified_address_only(self):
        email = "dana@example.com"
        for name, claims in [(email, {"email": email, "email_verified": True}), ("u1", {}),
                             (f"u1 ({email})", {"email": email, "email_verified": False}),
                             ("u1 (dana)", {"preferred_username": "dana", "email_verified": True})]:
            self.assertEqual(self.login(**claims)["Description"], f'token created via login as "{name}"')

    def test_concurrent_logins_get_their_own_tokens(self):
        del self.provider.discovery["userinfo_endpoint"]
        names = [f"user{i}" for i in range(12)]
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            tokens = pool.map(lambda name: self.login(sub=name), names)
            self.assertEqual([token["Description"].split('"')[1] for token in tokens], names)

    def test_client_authenticates_as_the_provider_asks(self):
        def credentials():
            self.login()
            header, form = self.requests("/token")[-1]
            return header, form.get("client_id"), form.get("client_secret")

        basic = base64.b64encode(b"raftkv:the-secret").decode()
        self.assertEqual(credentials(), (f"Basic {basic}", None, None))
        self.configure(OIDCClientSecret="")
        self.assertEqual(credentials(), (None, "raftkv", None))
        self.provider = Provider(KEY)
        self.provider.discovery["token_endpoint_auth_methods_supported"] = ["client_secret_post"]
        self.configure()
        self.assertEqual(credentials(), (None, "raftkv", "the-secret"))

    def test_certificate_of_the_provider_is_verified(self):
        run("openssl", "req", "-x509", "-key", KEY.path, "-subj", "/CN=provider", "-out", "provider.pem",
            "-addext", "subjectAltName=IP:127.0.0.1")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("provider.pem", KEY.path)
        self.provider = Provider(KEY, context)
        self.configure()
        self.assertIn("discovery document", self.begin(500))
        with open("provider.pem") as file:
            self.configure(OIDCDiscoveryCACert=file.read())
        self.login()

    def test_abandoned_login_at_a_slow_provider_delays_no_other(self):
        slow, was_asked, may_respond = self.provider, threading.Event(), threading.Event()
        slow.redeem = lambda _: (was_asked.set(), may_respond.wait(), {})[-1]
        body = json.dumps({**self.proof, **slow.authorize(self.begin())})
        connection = http.client.HTTPConnection(NODES[2])
        connection.request("POST", "/v1/acl/oidc/callback", body)
        self.assertTrue(was_asked.wait(60))
        connection.close()
        del slow.redeem
        self.login()
        may_respond.set()
        self.login()

    def test_jwt_method_discovers_its_keys(self):
        config = {"OIDCDiscoveryURL": self.provider.url, "BoundAudiences": ["raftkv"]}
        del self.provider.discovery["token_endpoint"]
        self.call(200, "PUT", "acl/auth-method/ci", {"Type": "jwt", "Config": config})
        self.bind("ci")
        for status, issuer in (200, self.provider.url), (403, "other"):
            self.call(status, "POST", "acl/login", {"AuthMethod": "ci", "BearerToken": KEY.jwt(iss=issuer)})
        self.assertIn("endpoint is missing", self.begin(500))
        self.assertIn("type oidc", self.begin(400, AuthMethod="ci"))
        listed = [each["Name"] for each in self.call(200, "GET", "internal/ui/oidc-auth-methods", token="")]
        self.assertEqual((self.name in listed, "ci" in listed), (True, False))

    def test_configuration_is_validated(self):
        self.configure(kind=None, VerboseOIDCLogging=False, OIDCClientUsePKCE=True)
        self.assertIn("cannot be changed", self.configure(500, "jwt"))
        for field, value in [("AllowedRedirectURIs", []), ("AllowedRedirectURIs", [REDIRECT, "/relative"]),
                             ("OIDCClientID", ""), ("OIDCDiscoveryURL", "x"), ("OIDCDiscoveryCACert", "x"),
                             ("OIDCClientSecret", "<hidden>"), ("OIDCClientUsePKCE", False)]:
            self.assertIn(field, self.configure(500, **{field: value}))

    def test_secrets_stay_hidden(self):
        self.call(200, "PUT", "acl/policy", {"Name": "auditor", "Rules": 'acl = "read"'})
        auditor = self.call(200, "PUT", "acl/token", {"Policies": [{"Name": "auditor"}]})["SecretID"]
        full, masked = (self.call(200, "GET", f"acl/auth-method/{self.name}", token=token)["Config"]
                        for token in (ADMIN, auditor))
        self.assertEqual(full["OIDCClientSecret"], "the-secret")
        self.assertEqual(masked, {**full, "OIDCClientSecret": "<hidden>"})
        self.call(200, "PUT", "acl/config", {"ReadableSecrets": True})
        token = self.call(200, "GET", f"acl/token/{self.login()['AccessorID']}")
        self.assertEqual(token["SecretID"], "<hidden>")

    def command(self, *flags):
        """Starts `raftkv login`. A socket that is bound but not listening reserves its port."""
        holder = self.enterContext(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        self.port = holder.getsockname()[1]
        process = subprocess.Popen(["raftkv", "login", self.name, "--port", str(self.port), *flags],
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.kill)
        self.assertIn("browser", process.stderr.readline())
        return process, self.provider.authorize(process.stderr.readline().strip())

    def redirect(self, **query):
        return request(f"127.0.0.1:{self.port}", "GET", "/oidc/callback?" + urllib.parse.urlencode(query))

    def test_command_waits_for_its_own_redirect(self):
        self.name = "cli"
        run("raftkv", "acl", "auth-method", "create", "cli", "-", "--display-name", "Example",
            data=json.dumps(self.provider.config).encode())
        self.assertEqual(self.call(200, "GET", "acl/auth-method/cli")["DisplayName"], "Example")
        self.bind("cli")
        process, fields = self.command("--meta", "host=laptop")
        self.enterContext(socket.create_connection(("127.0.0.1", self.port)))  # stays silent
        self.assertEqual(self.redirect(state="other", code="a").status, 404)
        self.assertIn(b"logged in", self.redirect(state=fields["State"], code=fields["Code"]).body)
        token = self.call(200, "GET", "acl/token/self", token=process.stdout.read().strip())
        self.assertIn('"u1": {"host":"laptop"}', token["Description"])
        self.assertEqual(process.wait(), 0)

    def test_command_shows_the_error_of_the_provider(self) -> None:
        error = {"error": "invalid_scope", "error_description": "unknown\x1b" + "x" * 300}
        self.provider.tokens.update(error)
        for is_redeemed in False, True:
            process, fields = self.command()
            self.redirect(state=fields["State"], **({"code": fields["Code"]} if is_redeemed else error))
            self.assertRegex(process.stderr.read(), r"invalid_scope: unknown[^\x1b]+x{300}")
            self.assertEqual(process.wait(), 1)

    def test_command_reports_failures(self):
        refused, fields = self.command()
        with self.assertRaises(subprocess.CalledProcessError) as failure:
            run("raftkv", "login", self.name, "--port", str(self.port))
        self.assertIn(b"try another --port", failure.exception.stderr)
        self.assertIn(b"failed", self.redirect(state=fields["State"], error="access_denied").body)
        for process, cause in (refused, "access_denied"), (self.command("--timeout", "10ms")[0], "timed out"):
            self.assertIn(cause, process.stderr.read())
            self.assertEqual((process.stdout.read(), process.wait()), ("", 1))


if __name__ == "__main__":
    unittest.main(warnings="ignore")
