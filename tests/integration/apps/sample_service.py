"""sample_service.py PORT -- like sample_service.c, but reloads its settings with app_client.py."""
import http.server
import os
import sys
import threading

from app_client import follow

PORT = int(sys.argv[1])
current = {"release": "none", "fault": "503"}


def apply(settings):
    global current
    with open("starts", "a") as starts:
        starts.write(f"{PORT} {settings['release']}\n")
    fault = settings.get("fault")
    if fault == "reject":
        raise ValueError("unusable settings")
    if fault == "crash":
        os._exit(1)
    if fault == "hang":
        threading.Event().wait()
    current = settings


def is_healthy():
    return current.get("fault") != "503"


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/trigger":
            if current["fault"] == "crash-later":
                os._exit(1)
            current["fault"] = "503"
        self.send_response_only(200 if is_healthy() else 503)
        self.end_headers()
        self.wfile.write(current["release"].encode())


server = http.server.HTTPServer(("127.0.0.1", PORT), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
follow("shop/prod", PORT, apply, is_healthy)
