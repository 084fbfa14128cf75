"""An OpenID provider on loopback whose responses a test can spoil."""
import hashlib
import http.server
import json
import threading
import urllib.parse
import uuid

from harness.jwt import b64

REDIRECT = "http://localhost:8550/oidc/callback"


def query_of(url):
    return dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(url).query))


class Handler(http.server.BaseHTTPRequestHandler):
    def respond(self):
        provider = self.server
        form = query_of("?" + self.rfile.read(int(self.headers["Content-Length"] or 0)).decode())
        provider.requests.append((self.path, self.headers["Authorization"], form))
        body = provider.redeem(form) if self.path == "/token" else provider.documents[self.path]
        self.send_response(provider.statuses.get(self.path, 400 if "error" in body else 200))
        self.send_header("Location", "/keys")
        if provider.challenge:
            self.send_header("WWW-Authenticate", provider.challenge)
        data = json.dumps(body).encode()
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = respond

    def log_message(self, *_):
        pass


class Provider(http.server.ThreadingHTTPServer):
    request_queue_size = 64
    challenge = ""

    def __init__(self, key, context=None):
        super().__init__(("127.0.0.1", 0), Handler)
        if context:
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.key, self.url = key, f"http{'s' if context else ''}://127.0.0.1:{self.server_port}"
        self.codes, self.statuses, self.tokens, self.requests = {}, {}, {"access_token": "access"}, []
        self.userinfo = {"sub": "u1"}
        self.discovery = {"issuer": self.url, "authorization_endpoint": f"{self.url}/auth?tenant=a",
                          "jwks_uri": f"{self.url}/keys", "token_endpoint": f"{self.url}/token",
                          "userinfo_endpoint": f"{self.url}/me"}
        self.documents = {"/.well-known/openid-configuration": self.discovery, "/me": self.userinfo,
                          "/keys": {"keys": [key.jwk()]}}
        self.config = {"OIDCDiscoveryURL": self.url, "OIDCClientID": "raftkv",
                       "OIDCClientSecret": "the-secret", "AllowedRedirectURIs": [REDIRECT]}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def authorize(self, url, **claims):
        """Plays the person's visit, and returns the fields for the callback. The code can be reused."""
        query, code = query_of(url), f"{uuid.uuid4()} +&"
        self.codes[code] = query, {"iss": self.url, "sub": "u1", "nonce": query["nonce"], **claims}
        return {"State": query["state"], "Code": code}

    def redeem(self, form):
        query, claims = self.codes.get(form["code"], ({}, {}))
        challenge = b64(hashlib.sha256(form["code_verifier"].encode()).digest())
        if (challenge, form["redirect_uri"]) != (query.get("code_challenge"), query.get("redirect_uri")):
            return {"error": "invalid_grant"}
        return {"id_token": self.key.jwt(**claims), **self.tokens}
