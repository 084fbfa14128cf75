"""The targets of test_probe, good and bad, all on loopback.

Prints their ports and the file of their certificate on one line, and serves until standard input ends.
"""
import itertools
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import threading

OK = b"HTTP/1.1 200 OK\r\n"
RAW = {
    "never": [],
    "stalls": [OK + b"\r\nbegun"],
    "not-http": [b"SSH-2.0-x\r\n"],
    "hints": [b"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n"],
    "binary": [OK + b"Content-Length: 6\r\n\r\na\0\xff\xc3\xa4z"],
}
ENDLESS = {
    "endless": (OK + b"Transfer-Encoding: chunked\r\n\r\n", b"4\r\nxxxx\r\n"),
    "gigabyte": (OK + b"Content-Length: 1073741824\r\n\r\n", b"xxxx"),
    "endless-headers": (OK, b"A: b\r\n"),
    "endless-line": (OK, b"xxxx"),
    "endless-hints": (b"", b"HTTP/1.1 103 Early Hints\r\n\r\n"),
}
DATA, HEADERS, SETTINGS, END_STREAM, END_HEADERS, ACK = 0, 1, 4, 1, 4, 1
HEALTH = {b"": b"\x08\x01", b"up": b"\x12\x01x\x08\x01", b"down": b"\x08\x02", b"unsure": b"",
          b"garbled": b"\x08"}
visits = []


def response(status, body="", header="Server: test"):
    return [f"HTTP/1.1 {status}\r\n{header}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()]


def answer(request, address):
    path, _, query = request.split()[1][1:].partition("?")
    if path in RAW:
        return RAW[path]
    if path in ENDLESS:
        return itertools.chain([ENDLESS[path][0]], itertools.repeat(ENDLESS[path][1] * 1000))
    if path.isdigit():
        return response(f"{path} Status", "body", f"Location: {query or path}")
    if path == "readyz":
        return response("302 Found", header="Location: /v1/kv/a")
    return response("200 OK", {"echo": request, "visits": str(len(visits))}.get(path, address))


def http(connection, reader):
    address = connection.getsockname()[0]
    if address != "127.0.0.1":
        visits.append(address)
    head = list(itertools.takewhile(bytes.strip, reader))
    size = sum(int(line[15:]) for line in head if line.startswith(b"Content-Length:"))
    if head:
        for part in answer(b"".join([*head, b"\r\n", reader.read(size)]).decode(), address):
            connection.sendall(part)


def frame(kind, flags, payload=b"", stream=1):
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


def headers(flags, *texts):
    """Names and values in turn, as HPACK literals."""
    sized = [bytes([len(text)]) + text.encode() for text in texts]
    fields = (b"\0" + name + value for name, value in zip(sized[::2], sized[1::2]))
    return frame(HEADERS, END_HEADERS | flags, b"".join(fields))


def grpc_answer(service):
    head = (":status", "200", "content-type", "application/grpc")
    if service not in HEALTH:
        return headers(END_STREAM, *head, "grpc-status", "5", "grpc-message", "unknown service")
    message = struct.pack(">BI", 0, len(HEALTH[service])) + HEALTH[service]
    return headers(0, *head) + frame(DATA, 0, message) + headers(END_STREAM, "grpc-status", "0")


def grpc(connection, reader):
    body = b""
    reader.read(24)
    connection.sendall(frame(SETTINGS, 0, stream=0) + frame(SETTINGS, ACK, stream=0))
    while head := reader.read(9):
        payload = reader.read(int.from_bytes(head[:3], "big"))
        if head[3] == DATA:
            body += payload
            if head[4] & END_STREAM:
                connection.sendall(grpc_answer(body[7:]))


def converse(connection, protocol, tls):
    try:
        with tls.wrap_socket(connection, server_side=True) if tls else connection as stream:
            with stream.makefile("rb") as reader:
                protocol(stream, reader)
                reader.read()
    except OSError:
        pass  # probes hang up when they have had enough


def serve(protocol, tls=None, address=("127.0.0.1", 0)):
    listener = socket.create_server(address, backlog=256)

    def accept():
        while True:
            threading.Thread(target=converse, args=(listener.accept()[0], protocol, tls), daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    return listener.getsockname()[1]


def tls_context(folder, protocol):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{folder}/cert", f"{folder}/key")
    context.set_alpn_protocols([protocol])
    return context


def main(folder):
    subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key "
                   "-out cert -subj /CN=one.test -addext subjectAltName=DNS:one.test".split(),
                   cwd=folder, check=True, capture_output=True)
    port = serve(http)
    serve(http, address=("127.0.0.2", port))
    # A listener whose queue is full drops what else comes, like a machine that is down.
    silent = socket.create_server(("127.0.0.3", port), backlog=0)
    with socket.create_connection(silent.getsockname()):
        print(port, serve(http, tls_context(folder, "http/1.1")), serve(grpc),
              serve(grpc, tls_context(folder, "h2")), f"{folder}/cert", flush=True)
        sys.stdin.read()


with tempfile.TemporaryDirectory() as temporary:
    main(temporary)
