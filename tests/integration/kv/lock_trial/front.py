"""A TCP load balancer on the router. It ends a request that has had no response for 15 s."""
import contextlib
import itertools
import select
import socket
import threading

from network import ROUTER

TIMEOUT_S = 15


class Front:
    address = f"{ROUTER}:8500"

    def __init__(self, nodes):
        self.nodes = itertools.cycle(nodes)
        self.failed = None  # the member that fails its health check
        self.timeouts_count = 0
        threading.Thread(target=self.serve, args=[socket.create_server((ROUTER, 8500))], daemon=True).start()

    def serve(self, listener):
        while True:
            client, _ = listener.accept()
            node = next(node for node in self.nodes if node is not self.failed)
            threading.Thread(target=self.relay, args=(client, node), daemon=True).start()

    def relay(self, client, node):
        address = node.host, node.port
        with contextlib.suppress(OSError), client, socket.create_connection(address, 2) as server:
            awaits_response = False
            while ready := select.select([client, server], [], [], TIMEOUT_S)[0]:
                if not (data := ready[0].recv(65536)):
                    return
                awaits_response = ready[0] is client
                (server if awaits_response else client).sendall(data)
            self.timeouts_count += awaits_response
