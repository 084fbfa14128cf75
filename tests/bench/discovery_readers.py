"""How soon blocked readers learn of a change, and that the readers of other services sleep on."""
import re
import statistics
import time

from connections import Connections, request, send_all
from harness.cases import check
from programs import Registry

SERVICES = 100
INSTANCES = 10  # of each
REGISTRATIONS = 200
FLAPS = 40


def registration(cluster, service, host):
    return request("PUT", f"agent/service/register?node=host-{host}",
                   {"Name": f"service-{service}", "Port": cluster.idle_port,
                    "Check": {"TTL": "10m", "Status": "passing"}})


def read(service, last_answer=None):
    """With an earlier answer it blocks until that is out of date."""
    index = int(re.search(rb"X-Consul-Index: (\d+)", last_answer)[1]) if last_answer else 0
    return request("GET", f"health/service/service-{service}?passing&index={index}&wait=5m")


def change(writer, data, readers, count):
    """Milliseconds from sending `data` until `count` readers have their whole answers, and the answers."""
    began = time.monotonic()
    writer.send(0, data)
    answers = readers.collect(count)
    took_ms = (time.monotonic() - began) * 1000
    writer.collect(1)
    return took_ms, answers


def spread(times_ms):
    return f"median {statistics.median(times_ms):.1f} ms, maximum {max(times_ms):.1f} ms"


def seen_after_ms(cluster, writer, reader, service):
    reader.send(0, read(service))
    reader.send(0, read(service, reader.collect(1)[0][1]))
    check(not reader.poll(0.01), "a reader woke before the registration")
    took_ms, answers = change(writer, registration(cluster, service, service), reader, 1)
    check(b'"service-%d"' % service in answers[0][1], "a reader woke without the new instance")
    return took_ms


def visibility(run):
    """From one follower to the other, which is the longest way."""
    with Registry(run.build) as cluster:
        one, other = (cluster.address(place) for place in range(3) if place != cluster.leader)
        with Connections([one], 1) as writer, Connections([other], 1) as reader:
            times_ms = [seen_after_ms(cluster, writer, reader, each) for each in range(REGISTRATIONS)]
    run.show("delay until a blocking query on another node sees a registration", "RaftKV",
             spread(times_ms))


def block_again(readers, answers):
    for number, answer in answers:
        readers.send(number, read(number % SERVICES, answer))


def block_all(readers):
    for number in range(len(readers.all)):
        readers.send(number, read(number % SERVICES))
    answers = readers.collect(len(readers.all))
    while answers:  # the first verdicts on the hosts are changes too
        block_again(readers, answers)
        answers = readers.collect(1) if readers.epoll.poll(2, 1) else []


def flap_ms(writer, readers, passes):
    wanted = list(range(0, len(readers.all), SERVICES))
    data = request("PUT", f"agent/check/{'pass' if passes else 'fail'}/service:service-0?node=host-0")
    took_ms, answers = change(writer, data, readers, len(wanted))
    check(sorted(number for number, _ in answers) == wanted, "a watcher of another service woke")
    check(all((b'"host-0"' in answer) == passes for _, answer in answers), "a watcher got an old list")
    block_again(readers, answers)
    check(not readers.poll(0.1), "a watcher woke without a change")
    return took_ms


def watchers(run):
    count = run.scaled(10_000)
    with Registry(run.build) as cluster:
        send_all(cluster, [registration(cluster, service, host)
                           for service in range(SERVICES) for host in range(INSTANCES)])
        with Connections([cluster.address(place) for place in range(3)], count) as readers:
            block_all(readers)
            with Connections([cluster.address(cluster.leader)], 1) as writer:
                times_ms = [flap_ms(writer, readers, passes=turn % 2 == 1) for turn in range(FLAPS)]
    run.show(f"delay until a status change is delivered, with {count:,} watchers of {SERVICES} services",
             "RaftKV", spread(times_ms))
