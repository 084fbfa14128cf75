"""The servers of migration.py: a mock of Consul's read API, and a recording proxy for the target.
Also a writer of Consul's snapshots."""
import base64
import hashlib
import http.client
import http.server
import io
import json
import ssl
import tarfile
import threading
import urllib.parse

MANAGEMENT = "00000000-0000-0000-0000-000000000001"


def pack(value):
    """Encodes a value as MessagePack."""
    if isinstance(value, bool):
        return b"\xc3" if value else b"\xc2"
    if isinstance(value, int):
        return b"\xcf" + value.to_bytes(8, "big")
    if isinstance(value, str):
        return b"\xdb" + len(value.encode()).to_bytes(4, "big") + value.encode()
    items = value if isinstance(value, list) else [part for pair in value.items() for part in pair]
    marker = b"\xdd" if isinstance(value, list) else b"\xdf"
    return marker + len(value).to_bytes(4, "big") + b"".join(pack(item) for item in items)


def write_snapshot(path, records):
    """Each record is a pair of Consul's type number and a value."""
    state = pack({"LastIndex": 1}) + b"".join(bytes([number]) + pack(value) for number, value in records)
    files = [("meta.json", b'{"Version": 1}'), ("state.bin", state)]
    sums = "".join(f"{hashlib.sha256(content).hexdigest()}  {name}\n" for name, content in files)
    with tarfile.open(path, "w:gz", format=tarfile.USTAR_FORMAT) as archive:
        for name, content in files + [("SHA256SUMS", sums.encode())]:
            header = tarfile.TarInfo(name)
            header.size = len(content)
            archive.addfile(header, io.BytesIO(content))


class Handler(http.server.BaseHTTPRequestHandler):
    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.command, self.path, self.headers.get("X-Consul-Token")))
        status, headers, content = self.server.respond(self, body)
        self.send_response(status)
        for name, value in {"Content-Length": len(content), **headers}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_PUT = do_POST = do_DELETE = serve

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    daemon_threads = True

    def __init__(self, tls_directory=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.requests = []
        self.url = f"{'https' if tls_directory else 'http'}://127.0.0.1:{self.server_address[1]}"
        if tls_directory:
            context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=tls_directory + "/ca.pem")
            context.load_cert_chain(tls_directory + "/consul.pem", tls_directory + "/consul-key.pem")
            context.verify_mode = ssl.CERT_REQUIRED
            self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        pass  # raftkv closes a blocking query when it gets a signal


class Proxy(Server):
    """`before(method, path)` runs before a request is forwarded, and may return a response instead."""

    def __init__(self, address):
        super().__init__()
        self.address, self.before = address, None

    def respond(self, request, body):
        replacement = self.before and self.before(request.command, request.path)
        if replacement:
            return replacement
        connection = http.client.HTTPConnection(self.address)
        connection.request(request.command, request.path, body, dict(request.headers))
        response = connection.getresponse()
        content = response.read()
        connection.close()
        return response.status, {k: v for k, v in response.getheaders() if k.startswith("X-")}, content


class Consul(Server):
    """Like Consul 1.7, it omits secrets and rules from listings and filters keys without a header."""

    def __init__(self, tls_directory=None):
        super().__init__(tls_directory)
        self.changed = threading.Condition()
        self.index, self.keys, self.fault = 100, {}, None
        self.has_acls = False
        self.agent = {"DebugConfig": {"ACLDefaultPolicy": "deny"}}
        self.scopes = {}  # maps a key to its Namespace and Partition
        self.before = None  # as in Proxy
        self.nodes, self.services, self.checks, self.queries = [], [], [], []
        self.tokens, self.policies, self.roles, self.rules, self.methods = [], [], [], [], []

    def load(self, path):
        with open(path, encoding="utf-8") as file:
            (self.nodes, self.services, self.checks, _, self.queries,
             self.tokens, self.policies, self.roles, self.rules, self.methods) = json.load(file)
        self.has_acls = True

    def change(self, changes, step=1):
        """Maps a key to its value, to (value, flags), or to None for a deletion."""
        with self.changed:
            for key, value in changes.items():
                self.keys.pop(key, None)
                if value is not None:
                    self.keys[key] = value if isinstance(value, tuple) else (value, 0)
            self.index += step
            self.changed.notify_all()

    def list_keys(self, query, token):
        with self.changed:
            if "index" in query:
                self.changed.wait_for(lambda: self.index != int(query["index"][0]), 30)
            headers, keys = {"X-Consul-Index": self.index}, sorted(self.keys.items())
        if self.fault == "filtered":
            headers["X-Consul-Results-Filtered-By-ACLs"] = "true"
        if self.fault == "filtered" or (self.has_acls and not any(
                link["ID"] == MANAGEMENT for link in token.get("Policies") or [])):
            keys = keys[:1]
        content = json.dumps([{"Key": key, "Flags": flags, "Value": base64.b64encode(value).decode() or None,
                               **self.scopes.get(key, {})}
                              for key, (value, flags) in keys]).encode()
        if "recurse" in query and self.fault == "cut off":
            return 200, headers, content[:content.index(b"}") + 1]
        if "recurse" in query and self.fault == "not found":
            return 404, {}, b""
        return (200, headers, content) if keys else (404, headers, b"")

    def find(self, path, token):
        def stubs(objects):
            return [dict({k: v for k, v in each.items() if k not in ("SecretID", "Rules", "Config")},
                         Legacy="Rules" in each) for each in objects]

        lists = {"catalog/nodes": self.nodes, "health/state/any": self.checks, "query": self.queries,
                 "acl/tokens": stubs(self.tokens), "acl/policies": stubs(self.policies),
                 "acl/roles": self.roles,
                 "acl/binding-rules": self.rules, "acl/auth-methods": stubs(self.methods),
                 "acl/token/self": token, "agent/self": self.agent}
        folder, _, name = path.rpartition("/")
        if folder == "catalog/node":
            return {"Services": {each["Service"]["ID"]: each["Service"] for each in self.services
                                 if each["Node"]["Node"] == name}}
        objects, member = {"acl/token": (self.tokens, "AccessorID"), "acl/policy": (self.policies, "ID"),
                           "acl/role": (self.roles, "ID"),
                           "acl/auth-method": (self.methods, "Name")}.get(folder, ([], ""))
        return lists.get(path, next((each for each in objects if each[member] == name), None))

    def respond(self, request, _):
        url = urllib.parse.urlsplit(request.path)
        path = urllib.parse.unquote(url.path[len("/v1/"):])
        token = next((each for each in self.tokens if each["SecretID"] == request.headers["X-Consul-Token"]),
                     None)
        replacement = self.before and self.before(request.command, request.path)
        if replacement:
            return replacement
        if self.fault == "down":
            return 500, {}, b"rpc error"
        if path.startswith("acl/") and not self.has_acls:
            return 401, {}, b"ACL support disabled"
        if self.has_acls and token is None and path != "status/node":
            return 403, {}, b"ACL not found"
        if path == "kv/":
            return self.list_keys(urllib.parse.parse_qs(url.query, keep_blank_values=True), token)
        found = self.find(path, token)
        return (404, {}, b"") if found is None else (200, {}, json.dumps(found).encode())
