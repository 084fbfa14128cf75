"""A client that uses reports instead of heartbeats. Call follow() in the main thread."""
import contextlib, http.client, json, os, random, select, signal, socket, sys, urllib.request  # noqa: E401
from typing import Any, Callable

NODES, HOST = os.environ.get("RAFTKV_ADDR", "127.0.0.1:8500").split(","), socket.gethostname()
CHECK = {"TTL": "15s", "DeregisterCriticalServiceAfter": "1m"}


def call(path: str, body: object = None) -> tuple[Any, bytes]:
    request = urllib.request.Request(f"{'' if '://' in NODES[0] else 'http://'}{NODES[0]}/v1/{path}")
    request.add_header("X-Consul-Token", os.environ.get("RAFTKV_TOKEN", ""))
    if body is not None:
        request.method, request.data = "PUT", json.dumps(body).encode()
    with urllib.request.urlopen(request, timeout=4) as response:
        return response.headers, response.read()


def follow(app: str, port: int, apply: Callable[[Any], object], healthy: Callable[[], bool] = lambda: True,
           apply_timeout: int = 10) -> None:
    """apply() raises to reject the settings. If it hangs, SIGALRM ends the process."""
    me, offered, applied, index, sent = f"{app.replace('/', '-')}-{port}", "", "", "0", ""
    rejection: dict[str, str] = {}  # kept after a return to the applied version, for `app status`
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with contextlib.suppress(KeyboardInterrupt):
        while True:
            try:
                headers, document = call(f"app/{app}?instance={me}&node={HOST}&index={index}&wait=1s")
                index, version = headers["X-Consul-Index"], headers["X-Raftkv-App-Version-Id"]
                if version != offered and not (applied and headers["X-Raftkv-App-Turn"] == "wait"):
                    usable, rejection = headers, rejection if version == applied else {}
                    if not offered and headers["X-Raftkv-App-Stage"] != "stable":  # the last process died
                        usable, document = call(f"app/{app}")
                        rejection = {"Rejected": version, "Reason": "exited"}
                    offered = version
                    signal.alarm(apply_timeout)
                    try:
                        apply(json.loads(document))
                        applied = usable["X-Raftkv-App-Version-Id"]
                    except Exception as error:
                        rejection = {"Rejected": version, "Reason": "invalid", "Detail": repr(error)[:250]}
                    signal.alarm(0)
                service = {"ID": me, "Name": headers["X-Raftkv-App-Service"], "Port": port, "Check": CHECK}
                state = f"{service} {version} {headers['X-Raftkv-App-Version-Index']}"  # a restore changes it
                if state != sent:
                    call(f"agent/service/register?node={HOST}", service)
                    call(f"apps/report/{app}", {"Instance": me, "Node": HOST, "Applied": applied} | rejection)
                    sent = state
                status = "passing" if applied and healthy() else "critical"
                call(f"agent/check/update/service:{me}?node={HOST}", {"Status": status})
            except (OSError, http.client.HTTPException) as error:  # keep the settings, and try the next node
                print(f"raftkv: {error}", file=sys.stderr)
                index, sent, NODES[:] = "0", "", NODES[1:] + NODES[:1]
                select.select([], [], [], random.uniform(0.2, 2))
    call(f"agent/service/deregister/{me}?node={HOST}", {})
