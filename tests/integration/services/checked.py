"""checked.py -- a server on loopback for health checks to look at. Prints its port and one that refuses.

GET /NAME answers "said NAME" with the status that PUT /NAME/STATUS has set, or 200; GET /hang never answers.
GET /runs says how often each name was asked for."""
import collections
import http.server
import json
import socket
import threading

statuses = {}
runs = []


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self, status, body):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def do_GET(self):
        name = self.path[1:]
        if name == "runs":
            self.answer(200, json.dumps(collections.Counter(runs[:])))
            return
        runs.append(name)
        if name == "hang":
            threading.Event().wait()
        self.answer(statuses.get(name, 200), f"said {name}")

    def do_PUT(self):
        _, name, status = self.path.split("/")
        statuses[name] = int(status)
        self.answer(200, "")

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 256


server = Server(("127.0.0.1", 0), Handler)
refusing = socket.socket()
refusing.bind(("127.0.0.1", 0))
print(server.server_port, refusing.getsockname()[1], flush=True)
server.serve_forever()
