"""strict_load.py PREFIX ACKS ADDRESS... -- writes keys and reads them back through all nodes, until SIGTERM.

Like the clients that the manual describes, it tries another node only if a connection is refused. Any other
error makes the exit status 1. ACKS gets a line for each write, in the format of kvload.

While it starts, 0.9.0 listens for a moment and resets the connections that arrive. A reset is therefore
excused while the file ACKS.ADDRESS exists.
"""
import concurrent.futures
import itertools
import os
import signal
import sys
import threading
from datetime import datetime, timezone
from http.client import HTTPException

from harness.cases import Failure, same
from harness.client import request
from harness.waiting import pause

PREFIX, ACKS, *ADDRESSES = sys.argv[1:]
CLIENTS = 4
stopped = threading.Event()


def send(first, method, path, body=None):
    for offset in range(len(ADDRESSES)):
        address, began = ADDRESSES[(first + offset) % len(ADDRESSES)], datetime.now(timezone.utc)
        try:
            response = request(address, method, path, body)
            return response.status, response.body.decode()
        except ConnectionRefusedError:
            pass
        except (OSError, HTTPException) as error:
            if isinstance(error, ConnectionError) and os.path.exists(f"{ACKS}.{address}"):
                continue
            raise Failure(f"{method} at {address}, from {began} to {datetime.now(timezone.utc)}: {error!r}")
    raise Failure("every node refuses connections")


def run_client(client, acks):
    """Returns the number of acknowledged writes and of failed requests."""
    acknowledged = failed = 0
    for number in itertools.count():
        if stopped.is_set():
            break
        key = f"{PREFIX}/{client}/{number}"
        try:
            same(send(client + number, "PUT", f"/v1/kv/{key}", str(number)), (200, "true"), "the write")
            acknowledged += 1
            acks.write(f"{key} {number} acknowledged\n")
            same(send(client + number + 1, "GET", f"/v1/kv/{key}?raw"), (200, str(number)), "the read")
        except Failure as error:
            failed += 1
            print(f"{key}: {error}", flush=True)
        pause(0.01)
    return acknowledged, failed


def main():
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    with open(ACKS, "w", buffering=1) as acks, concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        acknowledged, failed = map(sum, zip(*pool.map(run_client, range(CLIENTS), [acks] * CLIENTS)))
    print(f"acknowledged={acknowledged} failed={failed}")
    sys.exit(1 if failed else 0)


main()
