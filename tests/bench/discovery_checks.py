"""HTTP checks, each once a second, of one server that answers at once."""
import contextlib
import multiprocessing
import socket

from connections import request, send_all
from harness.cases import check
from harness.waiting import wait_for
from programs import Registry

ANSWER = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok"


def serve(listener, answered):
    while True:
        with contextlib.suppress(OSError), listener.accept()[0] as connection:
            if connection.recv(4096, socket.MSG_DONTWAIT):
                connection.send(ANSWER)
                answered.value += 1


@contextlib.contextmanager
def target():
    """Its process, its port, and the count of its answers."""
    with socket.create_server(("127.0.0.1", 0), backlog=4096) as listener:
        # A connection is handed out once its request has come, so one thread serves all without waiting.
        listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_DEFER_ACCEPT, 10)
        answered = multiprocessing.RawValue("q", 0)
        process = multiprocessing.Process(target=serve, args=(listener, answered), daemon=True)
        process.start()
        try:
            yield process, listener.getsockname()[1], answered
        finally:
            process.kill()
            process.join()


def registration(number, port):
    return request("PUT", f"agent/service/register?node=host-{number // 25}",
                   {"Name": f"service-{number % 100}", "Port": port,
                    "Check": {"HTTP": f"http://127.0.0.1:{port}/{number}", "Interval": "1s"}})


def checks(run):
    count = run.scaled(2_000)
    with target() as (server, port, answered), Registry(run.build) as cluster:
        send_all(cluster, [registration(number, port) for number in range(count)])
        wait_for("all checks to pass",
                 lambda: not cluster.get("health/state/critical"), every_s=0.5, ignore=OSError)
        load = run.measure(cluster.nodes, server, lambda: answered.value)
        check(not cluster.get("health/state/critical"), "checks of a healthy server failed")
    run.show(f"{count:,} HTTP checks per second", "RaftKV", load)
