"""idle.py HOST:PORT COUNT -- opens so many connections, uses each once, since one that never says
anything is closed after a few seconds, and holds them until it is killed."""
import signal
import socket
import sys

HOST, PORT = sys.argv[1].rsplit(":", 1)
LINKS = []
COUNT = int(sys.argv[2])
BATCH = 200  # one round trip per connection would outlast the idle timeout on a busy machine
for first in range(0, COUNT, BATCH):
    for _ in range(min(BATCH, COUNT - first)):
        LINKS.append(socket.create_connection((HOST, int(PORT)), timeout=60))
        LINKS[-1].sendall(b"GET /v1/status/leader HTTP/1.1\r\nHost: n\r\n\r\n")
    for number, link in enumerate(LINKS[first:], first):
        if not link.recv(4096).startswith(b"HTTP/1.1 200"):
            sys.exit(f"connection {number} got no answer")
print(len(LINKS), "open", flush=True)
signal.pause()
