"""Invalid files, certificates and peers are rejected with an error that names the cause."""
import os
import signal
import ssl
import subprocess
import time
from pathlib import Path

from fixture import (FILES, PATIENCE, RAFTKV, RAFTKVD, Node, ask, command, connect, context, head_of, members,
                     pair, run, says, send)
from harness.cases import same
from harness.processes import HOST

CA_CONFIG = """[ca]
default_ca = it
[it]
database = index
new_certs_dir = .
rand_serial = yes
unique_subject = no
default_md = sha256
copy_extensions = copy
policy = any
[any]
commonName = supplied
"""
LEADER = "/v1/status/leader"


def odd_cert(name, names="DNS:server.raftkv", days=(-1, 1), usage="serverAuth,clientAuth"):
    Path("ca.conf").write_text(CA_CONFIG)
    Path("index").touch()
    start, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + day * 86400)) for day in days)
    command(*f"""openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=server.raftkv
        -keyout {name}-key.pem -out request -addext subjectAltName={names}
        -addext extendedKeyUsage={usage}""".split())
    command(*f"""openssl ca -batch -config ca.conf -cert old/ca.pem -keyfile old/ca-key.pem -in request
        -startdate {start} -enddate {end} -out {name}.pem""".split())


def refused_start(*words):
    done = subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE)
    same(done.returncode, 1)
    return done.stderr


def wrong_files_are_named():
    odd_cert("expired", days=(-400, -365))
    odd_cert("early", days=(365, 400))
    odd_cert("web", f"DNS:*.raftkv,IP:{HOST}", days=(-30, 2))
    odd_cert("one-way", usage="serverAuth")
    good = {"client_tls": "require", "peer_tls": "require", **FILES}
    with Node(**good) as node:
        for wrong, cause in ((pair("expired"), "expired at"), (pair("early"), "this machine's clock says"),
                             (pair("web"), "lacks the role"), (pair("new/n1"), "not signed by a CA"),
                             (pair("one-way"), "extended key usage"),
                             ({"tls_key": "old/n2-key.pem"}, "does not match"),
                             ({"tls_key": "old/n1.pem"}, "not a PEM private key"),
                             ({"tls_cert": "index"}, "not a PEM certificate"),
                             ({"tls_ca": "old/n1.pem"}, "is a CA's"), (pair("old/alice"), "not for a server"),
                             ({"tls_ca": "old"}, "not a regular file"),
                             ({"client_tls": "accept", "client_certs": "require"}, "needs client-tls")):
            status, text = node.reload(context(), **{**good, **wrong})
            same(status, 400)
            says(text.decode(), cause)
            says(refused_start(*node.words, "--check-config"), cause)
    says(refused_start(*Node(log_store="sqlite", **{**good, **pair("expired")}).words), "expired at")
    assert not os.path.exists("d1")


def refused_reload_changes_nothing():
    with Node(client_tls="require", peer_tls="require", **FILES) as node:
        before = node.status(context())["tls"]
        os.rename("old/n1-key.pem", "away")
        node.process.send_signal(signal.SIGHUP)
        node.logs("event=reload_refused", "old/n1-key.pem: No such file")
        os.rename("away", "old/n1-key.pem")
        Path("n1.conf").write_text("node-id = n1\n")
        says(node.ask(context(), "/v1/agent/reload", "PUT")[1], b"one step")
        node.configure(client_tls="accept", peer_tls="require", **FILES)
        _, text = node.ask(context(), "/v1/agent/reload", "PUT", body=b'{"DryRun": true}')
        says(text, b"takes no request body")
        same(node.status(context())["tls"], before)


def reload_says_what_needs_a_restart():
    settings = {"acl": "on", "acl_default_policy": "allow"}
    with Node(**settings) as node:
        node.ready()
        for key, value in (("acl", "off"), ("acl_default_policy", "deny"), ("audit_log", "-"),
                           ("dns_token", "5ec2e75e-0000-4000-8000-000000000001")):
            Node(**{**settings, key: value})
            cause = f"{key.replace('_', '-')}: changing it needs a restart"
            says(refused_start(RAFTKV, "reload", "--addr", f"{HOST}:{node.port}"), cause)
            node.logs("event=reload_refused", cause)
        same(node.reload(None)[0], 200)


def reload_opens_no_port_unless_insecure():
    node = Node(peer_tls="require", **FILES)
    node.configure(peer_listen=f"0.0.0.0:{node.peer_port}", peer_advertise=node.peer)
    with node:
        says(node.reload(None, peer_tls="send")[1], b"insecure = yes")
        # The node still listens on all addresses.
        says(node.reload(None, peer_listen=node.peer)[1], b"peer-listen = 0.0.0.0")
        same(node.status(None)["tls"]["peer"], "require")
        same(node.reload(None, peer_listen=f"0.0.0.0:{node.peer_port}", insecure="yes")[0], 200)
        same(node.status(None)["tls"]["peer"], "send")
        same(node.reload(None, peer_tls="require", insecure="no")[0], 200)
        node.reload(None, insecure="yes", max_txn_ops=7)
        node.logs("event=restart_needed", "settings=max-txn-ops")


def configuration_from_a_pipe_is_kept():
    node = Node(client_tls="accept", **FILES)
    node.words[-1] = "/dev/stdin"
    with subprocess.Popen(["cat", "n1.conf"], stdout=subprocess.PIPE) as cat:
        node.start(cat.stdout)
    same(node.reload(None)[0], 200)
    same(node.status(None)["tls"]["client"], "accept")
    node.stop()


def is_shut_out(port, tls, session=None):
    try:
        with connect(port, tls, session=session) as link:
            ask(link, LEADER)
    except (ssl.SSLError, ConnectionError):
        return True
    return False


def wrong_certificates_are_shut_out():
    anywhere = ((None, "no certificate"), ("expired", "has expired"), ("early", "not valid yet"),
                ("new/n2", "not signed by a CA"), ("one-way", "extended key usage"))
    as_peer = anywhere + (("old/alice", "lacks the role"), ("web", "lacks the role"))
    with Node(client_tls="require", client_certs="require", peer_tls="require", **FILES) as node:
        for version in (ssl.TLSVersion.TLSv1_3, ssl.TLSVersion.TLSv1_2):
            for side, port, cases in (("client", node.port, anywhere), ("peer", node.peer_port, as_peer)):
                for cert, cause in cases:
                    assert is_shut_out(port, context(cert, version=version)), (side, cert)
                    node.logs(f"event={side}_connection_refused", cause)
                assert not is_shut_out(port, context("old/n2", version=version))
        assert is_shut_out(node.port, context("old/alice", ca="new/ca.pem"))
        node.logs("the other end gave up", "CA")


def reload_reaches_open_and_resumed_connections():
    alice, bob = context("old/alice"), context("new/alice")
    with Node(client_tls="accept", client_certs="want", **{**FILES, "tls_ca": "both.pem"}) as node:
        links = [connect(node.port, tls) for tls in (alice, bob, context(), None)]
        same([ask(link, LEADER)[0] for link in links], [200] * 4)
        session = links[1].session
        with connect(node.port, bob, session=session) as link:
            same((ask(link, LEADER)[0], link.session_reused), (200, True))
        same(node.reload(alice, client_tls="require", client_certs="require", **FILES)[0], 200)
        same([ask(link, LEADER)[0] for link in links], [200, 403, 403, 400])
        assert is_shut_out(node.port, bob, session)
        with connect(node.port, alice) as link:
            same(ask(link, LEADER)[0], 200)
            with connect(node.port, alice, session=link.session) as again:
                same((ask(again, LEADER)[0], again.session_reused), (200, True))
        links.clear()


def comes(stream, mark):
    return any(mark in line for line in stream)


def reload_ends_streams_that_it_would_not_let_in():
    alice = context("old/alice")
    with Node(client_tls="accept", client_certs="want", **{**FILES, "tls_ca": "both.pem"}) as node:
        node.ready()
        streams = []
        for tls in (alice, context("new/alice"), context(), None):
            with connect(node.port, tls) as link:
                send(link, "/v1/watch/")
                streams.append(head_of(link))
            assert comes(streams[-1], b"event: start")
        same(node.reload(alice, client_tls="require", client_certs="require", **FILES)[0], 200)
        same(node.ask(alice, "/v1/kv/news", "PUT")[0], 200)
        same([comes(stream, b"news") for stream in streams], [True, False, False, False])
        streams.clear()


def wrong_protocol_is_named_at_both_ends():
    with Node(initial_cluster=members(2), client_tls="require", peer_tls="require", **FILES) as closed, \
            Node(2, initial_cluster=members(2)) as plain:
        says(closed.ask(None, LEADER)[1], b"HTTP request to an HTTPS server")
        says(closed.ask(None, "/readyz")[1], b"tls: client=require peer=require")
        same(closed.ask(None, "/healthz/../v1/status/leader")[0], 400)
        assert is_shut_out(plain.port, context())
        plain.logs("TLS to a node with client-tls = off")
        plain.logs("TLS to a node with peer-tls = off")
        plain.logs("event=refused_by_peer", "peer-tls = require")
        closed.logs("event=peer_connection_refused", "plain HTTP")
        closed.logs("event=peer_handshake_failed", "its peer-tls is off")


def node_does_not_speak_to_who_is_no_peer():
    """The client port of a second node stands for some other server."""
    for cert, cause in (("web", "server.raftkv"), ("new/n2", "certificate")):
        with Node(2, client_tls="require", **pair(cert)) as other, \
                Node(initial_cluster=f"{members(1)},n2={HOST}:{other.port}", peer_tls="send",
                     **FILES) as node:
            node.logs("event=peer_handshake_failed", cause)
            if cert == "web":
                other.logs("event=certificate_expires_soon")


def renegotiation_and_old_versions_are_refused():
    with Node(client_tls="require", **FILES) as node:
        for flag in ("-tls1_2", "-tls1_1"):
            words = f"openssl s_client -connect {HOST}:{node.port} -cipher DEFAULT@SECLEVEL=0 {flag}".split()
            Path("typed").write_text("R\n")
            with open("typed") as typed:
                done = subprocess.run([*words, "-msg"], stdin=typed, capture_output=True, timeout=PATIENCE)
            hellos = done.stdout.count(b", ClientHello\n"), done.stdout.count(b", ServerHello\n")
            same(hellos, (2, 1) if flag == "-tls1_2" else (1, 0))
        node.logs("event=client_connection_refused", "version")


def no_message_shows_the_dns_token():
    for line in ("dns-token = s3cret s3cret", "dns-token: s3cret", "dns-tokn = s3cret"):
        Path("secret.conf").write_text(line)
        assert "s3cret" not in refused_start(RAFTKVD, "--check-config", "--config", "secret.conf")
    assert "s3cret" not in refused_start(RAFTKVD, "--check-config", "--dns-tokn=s3cret")


run(wrong_files_are_named, refused_reload_changes_nothing, configuration_from_a_pipe_is_kept,
    reload_opens_no_port_unless_insecure,
    reload_says_what_needs_a_restart, reload_ends_streams_that_it_would_not_let_in,
    wrong_certificates_are_shut_out, reload_reaches_open_and_resumed_connections,
    wrong_protocol_is_named_at_both_ends, node_does_not_speak_to_who_is_no_peer,
    renegotiation_and_old_versions_are_refused, no_message_shows_the_dns_token)
