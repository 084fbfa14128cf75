"""A DNS server on 127.0.0.1:53, for a private network namespace.

    mock_resolver.py DIRECTORY

DIRECTORY/NAME holds the IPv4 address of NAME. DIRECTORY/delay holds the seconds that a response takes;
without that file queries are dropped. DIRECTORY/ready appears when the server listens.
"""
import pathlib
import socket
import struct
import sys
import threading

ZONE = pathlib.Path(sys.argv[1])
NO_ERROR, NO_SUCH_NAME = 0x8180, 0x8183
TYPE_A = b"\0\1"


def read(name):
    try:
        return (ZONE / name).read_text().strip()
    except OSError:
        return ""


def response(query):
    labels, at = [], 12
    while size := query[at]:
        labels.append(query[at + 1:at + 1 + size].decode())
        at += 1 + size
    address = read(".".join(labels))
    record = b""
    if address and query[at + 1:at + 3] == TYPE_A:
        record = struct.pack(">HHHIH", 0xc00c, 1, 1, 0, 4) + socket.inet_aton(address)
    header = struct.pack(">5H", NO_ERROR if address else NO_SUCH_NAME, 1, bool(record), 0, 0)
    return query[:2] + header + query[12:at + 5] + record


def main():
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind(("127.0.0.1", 53))
    (ZONE / "ready").touch()
    while True:
        query, client = server.recvfrom(512)
        if delay := read("delay"):
            threading.Timer(float(delay), server.sendto, (response(query), client)).start()


main()
