#!/usr/bin/env -S LD_LIBRARY_PATH=/python/lib /python/bin/python3 -IS
"""The program of the Kubernetes guide. It starts more slowly than the guide's liveness probe would allow."""
import contextlib
import os
import select
import socket

print(f"starting with {os.environ['POOL_SIZE']}", flush=True)
pool_size = int(os.environ["POOL_SIZE"])
select.select([], [], [], 11)
server = socket.create_server(("", 8080))
while True:
    with contextlib.suppress(OSError), server.accept()[0] as client:
        client.recv(4096)
        client.sendall(b"HTTP/1.0 200 OK\r\n\r\n%d" % pool_size)
