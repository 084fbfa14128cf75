"""Certificate chains, CA bundles, and the credentials of the client port, checks and the command."""
import calendar
import contextlib
import http.server
import json
import os
import re
import ssl
import subprocess
import textwrap
import threading
import time
from pathlib import Path

from fixture import (FILES, PATIENCE, RAFTKV, Node, command, connect, context, fingerprint, members, pair,
                     run, says)
from harness.cases import same
from harness.processes import HOST
from harness.waiting import wait_for

CA = ["basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign"]
LEAF = [f"subjectAltName=DNS:server.raftkv,IP:{HOST}"]


def issue(name, extensions, by=None, days=300, subject=None, key=None):
    words = f"""openssl req -config /dev/null -x509 -nodes -days {days} -subj /CN={subject or name}
        -out {name}.pem -keyout {name}-key.pem""".split()
    words += ["-key", f"{key}-key.pem"] if key else "-newkey ec -pkeyopt ec_paramgen_curve:P-256".split()
    words += ["-CA", f"{by}.pem", "-CAkey", f"{by}-key.pem"] if by else []
    command(*words, *(word for extension in extensions for word in ("-addext", extension)))


def join(target, *names):
    Path(target).write_text("".join(Path(f"{name}.pem").read_text() for name in names))
    return target


def days_left(node):
    expires = calendar.timegm(time.strptime(node.status(None)["tls"]["expires"], "%Y-%m-%dT%H:%M:%SZ"))
    return round((expires - time.time()) / 86400)


def expiry_is_the_earliest_in_the_chain():
    issue("root", CA, days=5)
    issue("renewed", CA, days=90, subject="root", key="root")
    issue("namesake", CA, days=80, subject="root")
    issue("unrelated", CA, days=1)
    issue("middle", CA, "root", days=40)
    issue("leaf", LEAF, "middle")
    issue("public", LEAF, days=20)
    issue("checks", ["subjectAltName=DNS:checks"], days=10)
    files = {"tls_cert": join("chain.pem", "leaf", "middle"), "tls_key": "leaf-key.pem",
             "tls_ca": join("cas.pem", "unrelated", "namesake", "root")}
    with Node(client_tls="accept", peer_tls="accept", **files) as node:
        same(days_left(node), 5)
        metric = re.search(rb"^raftkv_tls_certificate_expiry\S* (\d+)", node.ask(None, "/metrics")[1], re.M)
        same(round((int(metric[1]) - time.time()) / 86400), 5)
        for days, settings in ((5, {"tls_cert": "leaf.pem", "tls_ca": join("deep.pem", "middle", "root")}),
                               (5, {"peer_tls": "off"}),
                               (40, {**files, "tls_ca": join("two.pem", "root", "renewed", "root")}),
                               (40, {"tls_ca": "missing.pem"}),
                               (20, {"client_tls_cert": "public.pem", "client_tls_key": "public-key.pem"}),
                               (10, {"check_tls_cert": "checks.pem", "check_tls_key": "checks-key.pem"})):
            same(node.reload(None, **settings)[0], 200)
            same(days_left(node), days)
        same(node.reload(None, peer_tls="accept", tls_ca="two.pem")[0], 200)
        same(node.status(None)["tls"]["peer_issuer"]["fingerprint"], fingerprint("renewed.pem"))


def credentials_that_fail_a_handshake_are_refused():
    issue("mute", [*LEAF, "keyUsage=keyAgreement"], "old/ca")
    issue("mute-client", ["keyUsage=keyAgreement"], "old/ca")
    issue("netscape", [*LEAF, "nsCertType=client"], "old/ca")  # only OpenSSL objects to this
    good = {"client_tls": "accept", "peer_tls": "accept", **FILES}
    with Node(**good) as node:
        for wrong, cause in ((pair("mute"), "digitalSignature"), (pair("netscape"), "purpose"),
                             ({**pair("mute"), "peer_tls": "off"}, "digitalSignature"),
                             ({"client_tls_cert": "mute.pem", "client_tls_key": "mute-key.pem"},
                              "client-tls-cert"),
                             ({"check_tls_cert": "mute-client.pem", "check_tls_key": "mute-client-key.pem"},
                              "check-tls-cert")):
            Node(**{**good, **wrong})
            status, text = node.ask(context(), "/v1/agent/reload", "PUT")
            same(status, 400)
            says(text.decode(), "a test handshake failed")
            says(text.decode(), cause)
        same(node.ask(context(), "/healthz")[0], 200)


def startup_fails_only_if_clients_cannot_connect_either():
    issue("any", [*LEAF, "extendedKeyUsage=anyExtendedKeyUsage"], "old/ca")  # only OpenSSL objects to this
    with Node(client_tls="require", peer_tls="accept", **{**FILES, **pair("any")}) as node:
        node.logs("event=peer_certificate_unusable", "purpose")
        lenient = context()
        lenient.check_hostname, lenient.verify_mode = False, ssl.CERT_NONE
        same(node.ask(lenient, "/healthz")[0], 200)
    issue("unsigning", [*LEAF, "keyUsage=keyAgreement"], "old/ca")
    node = Node(peer_tls="accept", **{**FILES, **pair("unsigning")})
    done = subprocess.run([*node.words, "--check-config"], capture_output=True, timeout=PATIENCE)
    assert done.returncode != 0 and b"digitalSignature" in done.stderr, done


def wrong_settings_are_named():
    with Node(client_tls="accept", **FILES) as node:
        for wrong, cause in (({"client_tls_cert": "old/n2.pem"}, "client-tls-key"),
                             ({"check_tls_key": "old/alice-key.pem"}, "check-tls-cert"),
                             ({"client_tls_cert": "old/n2.pem", "client_tls_key": "old/n1-key.pem"},
                              "does not match the certificate in client-tls-cert"),
                             ({"check_tls_cert": "old/n2.pem", "check_tls_key": "old/n2-key.pem"},
                              "a member's certificate"),
                             ({"check_tls_ca": "n1.conf"}, "check-tls-ca = n1.conf: not a list")):
            Node(client_tls="accept", **FILES, **wrong)
            status, text = node.ask(None, "/v1/agent/reload", "PUT")
            same(status, 400)
            says(text.decode(), cause)


def client_port_has_its_own_certificate():
    issue("site", [f"subjectAltName=IP:{HOST}", "extendedKeyUsage=serverAuth"], "new/ca")
    own = {"client_tls": "require", "client_tls_cert": "site.pem", "client_tls_key": "site-key.pem"}
    with Node(**own) as node:
        same(node.ask(context(ca="new/ca.pem"), "/healthz")[0], 200)
    with Node(**own, **FILES, peer_tls="require", client_certs="require") as node:
        same(node.ask(context("old/alice", ca="new/ca.pem"), "/v1/status/leader")[0], 200)
        connect(node.peer_port, context("old/n2")).close()


class Healthy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


def https_service(client_ca=None):
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*pair("new/n2").values())
    if client_ca:
        tls.verify_mode = ssl.CERT_REQUIRED
        tls.load_verify_locations(client_ca)
    server = http.server.HTTPServer((HOST, 0), Healthy)
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"https://{HOST}:{server.server_port}/"


def check_ends(node, url, status, output=""):
    """Each call registers a check of its own, whose first result it awaits."""
    name = f"web{time.monotonic_ns()}"
    body = json.dumps({"Name": name, "Check": {"HTTP": url, "Interval": "1s"}}).encode()
    same(node.ask(None, "/v1/agent/service/register", "PUT", body)[0], 200)

    def check():
        return json.loads(node.ask(None, f"/v1/health/checks/{name}")[1])[0]

    wait_for("a result", lambda: "HTTP GET" in check()["Output"])
    same(check()["Status"], status)
    says(check()["Output"], output)
    same(node.ask(None, f"/v1/agent/service/deregister/{name}", "PUT")[0], 200)


def checks_use_their_ca_and_certificate():
    public, mutual = https_service(), https_service("old/ca.pem")
    node = Node()
    node.words[:0] = ["env", "SSL_CERT_FILE=new/ca.pem"]
    with node:
        node.ready()
        check_ends(node, public, "passing")
        check_ends(node, mutual, "critical")
        same(node.reload(None, check_tls_cert="old/alice.pem", check_tls_key="old/alice-key.pem")[0], 200)
        check_ends(node, mutual, "passing")
        for count in range(9, 27):  # 18 large files, of which the node caches 16
            trusts = count in (9, 25)
            large = join("large.pem", *["new/ca" if trusts else "old/ca"] * count)
            for _ in range(2):
                same(node.reload(None, check_tls_ca=large)[0], 200)
            same("event=ca_file_not_cached" in node.log(), count >= 25)
            if count in (9, 11, 25, 26):
                check_ends(node, public, *(["passing"] if trusts else ["critical", "certificate"]))
    node = Node()
    node.words[:0] = ["env", "SSL_CERT_FILE=missing.pem"]
    with node:
        node.logs("event=ssl_cert_file_ignored", "No such file")


def empty_the_copies_of(node, ca):
    """Makes it visible when libcurl parses this file again."""
    count = Path(ca).read_text().count("BEGIN")
    emptied = 0
    for link in Path(f"/proc/{node.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):  # the node closed it meanwhile
            if "raftkv-ca" in os.readlink(link):
                with open(link, "r+") as copy:
                    if copy.read().count("BEGIN") == count:
                        copy.truncate(0)
                        emptied += 1
    assert emptied


def peer_connections_do_not_parse_the_cas_again():
    """The client port of a second node stands for a peer, and counts the requests that reach it."""
    def gets_requests_as(cert):
        with Node(2, client_tls="require", **pair(cert)) as other:
            rejected = re.compile(rb'^raftkv_http_requests_total\S*="4\S* [1-9]', re.M)
            wait_for("a request arrives",
                     lambda: rejected.search(other.ask(context(ca="both.pem"), "/metrics")[1]))

    large = {**FILES, "tls_ca": join("large.pem", "old/ca", *["new/ca"] * 20), "peer_tls": "send",
             "initial_cluster": members(1) + f",n2={HOST}:{Node(2).port}", "election_timeout": "100ms",
             "heartbeat_interval": "20ms"}
    with Node(**large) as node:
        empty_the_copies_of(node, "large.pem")
        gets_requests_as("old/n2")
        same(node.reload(None, tls_ca=join("large.pem", "old/ca", *["new/ca"] * 21))[0], 200)
        gets_requests_as("new/n2")
        empty_the_copies_of(node, "large.pem")
        gets_requests_as("new/n2")
        assert not re.search("peer_handshake_failed.*certificate", node.log())


FORMS = {"indented": lambda text: textwrap.indent(text, "    "),
         "windows": lambda text: "\ufeff" + text.replace("\n", "\r\n"),
         "one-line": lambda text: text.replace("\n", " "),
         "old-label": lambda text: text.replace(" CERTIFICATE", " X509 CERTIFICATE")}


def command_reads_the_pem_forms_of_the_daemon():
    with Node(client_tls="require", client_certs="require", **FILES) as node:
        for form, convert in FORMS.items():
            os.mkdir(form)
            for name in ("ca", "ca-key", "n1", "n1-key", "alice", "alice-key"):
                Path(f"{form}/{name}.pem").write_text(convert(Path(f"old/{name}.pem").read_text()), "utf-8")
            node.configure(**pair(f"{form}/n1"), tls_ca=f"{form}/ca.pem")
            words = [RAFTKV, "reload", "--addr", f"{HOST}:{node.port}", "--ca", f"{form}/ca.pem", "--cert"]
            command(*words, f"{form}/alice.pem", "--key", f"{form}/alice-key.pem")
            command(*words, join(f"{form}/both.pem", f"{form}/alice-key", f"{form}/alice"))
            command(RAFTKV, "tls", "cert", "--dir", form, "n2")
            command(RAFTKV, "tls", "renew", "--dir", form, "n1")


def command_reads_every_ca_bundle_of_the_daemon():
    own = Path("old/ca.pem").read_text()
    other = Path("new/ca.pem").read_text()
    trusted = other.replace(" CERTIFICATE", " TRUSTED CERTIFICATE")
    with Node(client_tls="require", **FILES) as node:
        for bundle in (own.replace("\n", "\r"), own.replace("\n", ""), other.rstrip() + own,
                       trusted + FORMS["indented"](own), FORMS["indented"](trusted + own)):
            Path("bundle.pem").write_text(bundle)
            node.configure(tls_ca="bundle.pem")
            command(RAFTKV, "reload", "--addr", f"{HOST}:{node.port}", "--ca", "bundle.pem")


def describe(name, *options):
    return subprocess.run(["openssl", "x509", "-noout", "-in", name, *options], capture_output=True,
                          check=True, timeout=PATIENCE).stdout


def intermediate_issues_and_renews_with_the_chain():
    os.mkdir("sub")
    issue("top", CA, days=30)
    command(*"openssl genrsa -out big-key.pem".split())
    issue("rsa", CA, key="big")
    issue("upper", CA, "top")
    issue("sub/ca", CA, "upper", subject="lower")
    names = f"{LEAF[0]},URI:spiffe://a/b,email:a@b.example"
    issue("sub/n2", [names, "extendedKeyUsage=serverAuth,clientAuth"], "rsa", days=1,
          subject="n2/O=Example+OU=a,b")
    join("sub/ca.pem", "top", "sub/ca", "upper")
    command(RAFTKV, "tls", "cert", "--dir", "sub", "n1")
    kept = ("-subject", "-pubkey", "-ext", "subjectAltName,extendedKeyUsage")
    before = describe("sub/n2.pem", *kept)
    command(RAFTKV, "tls", "renew", "--dir", "sub", "n2")
    same(describe("sub/n2.pem", *kept), before)
    for name in ("sub/n1", "sub/n2"):
        same(Path(f"{name}.pem").read_text().count("BEGIN"), 3)
        same(describe(f"{name}.pem", "-enddate"), describe("top.pem", "-enddate"))
        with Node(client_tls="require", peer_tls="require", tls_ca="top.pem", **pair(name)) as node:
            same(node.ask(context(ca="top.pem"), "/healthz")[0], 200)


run(expiry_is_the_earliest_in_the_chain, credentials_that_fail_a_handshake_are_refused,
    startup_fails_only_if_clients_cannot_connect_either,
    wrong_settings_are_named, client_port_has_its_own_certificate, checks_use_their_ca_and_certificate,
    peer_connections_do_not_parse_the_cas_again, command_reads_the_pem_forms_of_the_daemon,
    command_reads_every_ca_bundle_of_the_daemon, intermediate_issues_and_renews_with_the_chain)
