"""idle.py HOST:PORT COUNT -- opens COUNT connections and holds them until it is killed.

Each connection sends a request at once, because a node closes one that stays silent for a few seconds.
It sends another every 30 seconds, so that a test on a slow machine can outlast the idle timeout."""
import socket
import sys
import time

from harness.waiting import pause

HOST, PORT = sys.argv[1].rsplit(":", 1)
COUNT = int(sys.argv[2])
BATCH = 200  # one round trip per connection would outlast the idle timeout on a busy machine


def use(links):
    for link in links:
        link.sendall(b"HEAD /v1/status/leader HTTP/1.1\r\nHost: n\r\n\r\n")
    if not all(link.recv(4096).startswith(b"HTTP/1.1 200") for link in links):
        sys.exit("a connection got no response")


batches = []
pass_began = time.monotonic()
for first in range(0, COUNT, BATCH):
    size = min(BATCH, COUNT - first)
    batches.append([socket.create_connection((HOST, int(PORT)), timeout=60) for _ in range(size)])
    use(batches[-1])
print(COUNT, "open", flush=True)
while True:
    # The pass itself counts toward the interval, because it can take half a minute under a sanitizer.
    pause(max(0, pass_began + 30 - time.monotonic()))
    pass_began = time.monotonic()
    for batch in batches:
        use(batch)
