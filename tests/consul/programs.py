"""Starts the programs that the Consul comparisons need, and talks to them."""
import contextlib
import http.client
import json
import os
import pathlib
import select
import shutil
import signal
import subprocess
import sys
import time

HOST = "127.0.0.1"


def enter_network_namespace():
    """Restarts this script in a namespace that has only loopback, so that no program can reach out."""
    if not os.environ.get("RK_OWN_NETWORK"):
        os.execvpe("unshare", ["unshare", "--net", sys.executable, "-B", *sys.argv],
                   {**os.environ, "RK_OWN_NETWORK": "1"})
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)


def program(name):
    """The path of a program: the environment variable NAME, or else a search of PATH."""
    path = shutil.which(os.environ.get(name.upper()) or name)
    return os.path.abspath(path) if path else sys.exit(f"cannot find {name}: set {name.upper()}")


def environment(**variables):
    """Has no proxy and none of the user's tokens, and turns HashiCorp's update checks off."""
    sanitizers = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
    return {"PATH": os.environ["PATH"], "HOME": os.getcwd(), "CHECKPOINT_DISABLE": "1",
            "DBUS_SESSION_BUS_ADDRESS": "disabled:", **sanitizers, **variables}


def start(log, command, variables=None, **options):
    with open(log, "a") as output:
        return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                env=environment(**variables or {}), **options)


def kill(process):
    """Kills a process that was started with start_new_session, and its children."""
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def write_json(path, value):
    pathlib.Path(path).write_text(json.dumps(value))
    return str(path)


def pause(seconds):
    select.select([], [], [], seconds)


def poll(probe, wanted, seconds):
    """Returns the result of probe() once it is `wanted`, or its last result when the time is up."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            result = probe()
        except (LookupError, TypeError, AttributeError, OSError) as error:  # an incomplete response
            result = repr(error)
        if result == wanted or time.monotonic() >= deadline:
            return result
        pause(0.1)


def wait_for(what, probe, wanted=True, seconds=90):
    result = poll(probe, wanted, seconds)
    assert result == wanted, f"timed out waiting for {what}: got {result!r}, wanted {wanted!r}"


def call(port, method, path, body=None, headers=None, timeout=30):
    """Returns the status and the body, decoded if it is JSON. The status is 0 without a response."""
    text = body if body is None or isinstance(body, str) else json.dumps(body)
    try:
        with contextlib.closing(http.client.HTTPConnection(HOST, port, timeout=timeout)) as connection:
            connection.request(method, path, text, headers or {})
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
    except (OSError, http.client.HTTPException) as error:
        return 0, repr(error)
    try:
        return response.status, json.loads(text)
    except ValueError:
        return response.status, text
