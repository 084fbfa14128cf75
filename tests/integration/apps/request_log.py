"""A proxy that records the requests of `app run`."""
import contextlib
import re
import select
import socket
import socketserver
import threading

from harness.waiting import pause, wait_for

HEARTBEAT = "PUT /v1/apps/heartbeat/shop/prod?wait="
REFUSAL = b"HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: 9\r\n\r\nbad field"


class RequestLog(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, node_address: str) -> None:
        super().__init__(("127.0.0.1", 0), Relay)
        host, port = node_address.rsplit(":", 1)
        self.node = (host, int(port))
        self.flag = f"--addr=127.0.0.1:{self.server_address[1]}"
        self.requests: list[str] = []
        self.dropped: str | None = None  # requests that begin with this get no response
        self.refused: str | None = None  # requests that begin with this get status 400
        self.delay_s = 0.0  # of each new connection
        self.is_hung = False
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def wait_until_idle(self) -> None:
        """Waits for three consecutive heartbeats of an instance with a TTL of three seconds."""
        self.requests.clear()
        wait_for("nothing but heartbeats", lambda: self.requests[-3:] == [HEARTBEAT + "1s"] * 3, 30)


class Relay(socketserver.BaseRequestHandler):
    server: RequestLog

    def handle(self) -> None:
        log = self.server
        pause(log.delay_s)
        with contextlib.suppress(OSError), socket.create_connection(log.node) as node:
            while True:
                sender = select.select([self.request, node], [], [])[0][0]
                data = sender.recv(65536)
                if not data:
                    return
                if sender is not node and (line := re.match(rb"([A-Z]+ /\S*) HTTP/", data)):
                    log.requests.append(line[1].decode())
                    if log.dropped and line[1].decode().startswith(log.dropped):
                        return
                    if log.refused and line[1].decode().startswith(log.refused):
                        self.request.sendall(REFUSAL)
                        return
                if not log.is_hung:
                    (self.request if sender is node else node).sendall(data)
