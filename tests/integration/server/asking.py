"""asking.py HOST:PORT CLIENTS BLOCKING STREAMS -- sends requests until the port refuses connections.

Uses reads and writes on reused and new connections, blocking queries and streams. Prints "asking" once all
clients have had a response, and a summary at the end. Exits with 1 if a request got no response."""
import http.client
import socket
import sys
import threading
import time

HOST, PORT = sys.argv[1].rsplit(":", 1)
CLIENTS, BLOCKING, STREAMS = (int(text) for text in sys.argv[2:5])
SILENCE = 0.5  # seconds after which a node that stops may close a connection that is kept
LOCK = threading.Lock()
SEEN = {}
BEGUN = threading.Semaphore(0)
ALL_BEGUN = threading.Event()  # until then nobody takes the processor from those who have not


def note(what):
    with LOCK:
        SEEN[what] = SEEN.get(what, 0) + 1


class ClosedInSilence(Exception):
    """The node closed the connection before this request was sent, which is allowed."""


def answer_to(link, *question):
    """Sends a request and waits for the response. A failure counts as a lost request only if the connection
    was used within SILENCE. Otherwise the client may have been descheduled while the node closed it."""
    used, link.used, sent = link.used, time.monotonic(), None
    try:
        link.request(*question)
        sent = time.monotonic()
        return link.getresponse()
    except ConnectionError as error:
        if (sent or time.monotonic()) - used >= SILENCE:
            raise ClosedInSilence from error
        raise


def ask(link, number):
    """Sends one request, a write if `number` is even. Returns whether the connection can be reused."""
    if number % 2 == 0:
        answer = answer_to(link, "PUT", f"/v1/kv/asking/{number}", b"x" * 100)
    else:
        answer = answer_to(link, "GET", f"/v1/kv/asking/{number - 1}?raw")
    text = answer.read()
    note(answer.status if answer.status != 500 else text.decode().strip())
    return not answer.will_close and number % 4 < 2


def go_on(number):
    link, count = None, 0
    while True:
        try:
            if link is None:
                link = http.client.HTTPConnection(HOST, int(PORT), timeout=60)
                link.used = time.monotonic()
                link.connect()
        except ConnectionRefusedError:
            return
        except OSError as error:
            note(f"UNANSWERED: connect: {error!r}")
            return
        try:
            if not ask(link, number):
                link.close()
                link = None
        except ClosedInSilence:
            note("closed in silence")
            link = None
        except (OSError, http.client.HTTPException) as error:
            note(f"UNANSWERED: {error!r}")
            link = None
        count += 1
        if count == 3:
            BEGUN.release()
            ALL_BEGUN.wait()


def wait(path, what):
    """Reads one response completely."""
    try:
        link = socket.create_connection((HOST, int(PORT)), timeout=300)
        link.sendall(f"GET {path} HTTP/1.1\r\nHost: n\r\n\r\n".encode())
        BEGUN.release()
        got = b""
        while part := link.recv(65536):
            got += part
        head, _, body = got.partition(b"\r\n\r\n")
        if head.startswith(b"HTTP/1.1 500") and body:
            note(f"{what} refused: {body.decode()}")  # it came when the node was stopping already
        elif head.startswith(b"HTTP/1.1 200") and (what == "blocking" or body.endswith(b"0\r\n\r\n")):
            note(f"{what} ended")
        else:
            note(f"{what} UNANSWERED: {got!r}")
    except OSError as error:
        note(f"{what} UNANSWERED: {error!r}")


THREADS = [threading.Thread(target=go_on, args=(i,)) for i in range(CLIENTS)]
THREADS += [threading.Thread(target=wait, args=("/v1/kv/quiet?index=1&wait=60s", "blocking"))
            for _ in range(BLOCKING)]
THREADS += [threading.Thread(target=wait, args=("/v1/watch/quiet/", "stream")) for _ in range(STREAMS)]
for thread in THREADS:
    thread.start()
for _ in THREADS:
    BEGUN.acquire()
ALL_BEGUN.set()
print("asking", flush=True)
for thread in THREADS:
    thread.join()
print(SEEN, flush=True)
sys.exit(any("UNANSWERED" in str(what) for what in SEEN))
