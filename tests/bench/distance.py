"""Delays the packets between the nodes of a World, also on kernels without netem. The delay is below TCP, so
handshakes and slow start cost what they would on a real link. Clients are not delayed."""
import collections
import fcntl
import multiprocessing
import os
import select
import socket
import struct

from world import Place, ip, now

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
DESTINATION = slice(16, 20)  # in an IPv4 header


def route_through_tunnel(node: Place, nodes: list[Place]) -> int:
    tunnel = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tunnel, TUNSETIFF, struct.pack("16sH22x", b"peers", IFF_TUN | IFF_NO_PI))
    ip("link", "set", "peers", "netns", node.space)
    ip("-n", node.space, "link", "set", "peers", "up", "txqueuelen", "10000")
    for peer in nodes:
        if peer is not node:
            ip("-n", node.space, "addr", "add", node.host, "peer", peer.host, "dev", "peers")
    return tunnel


def relay(tunnels: dict[bytes, int], delay_s: float) -> None:
    os.nice(-10)  # a network does not wait for the servers' CPUs
    in_transit: collections.deque[tuple[float, bytes]] = collections.deque()
    while True:
        timeout_s = max(0, in_transit[0][0] - now()) if in_transit else None
        for tunnel in select.select(list(tunnels.values()), [], [], timeout_s)[0]:
            packet = os.read(tunnel, 2048)
            if packet[DESTINATION] in tunnels:
                in_transit.append((now() + delay_s, packet))
        while in_transit and in_transit[0][0] <= now():
            packet = in_transit.popleft()[1]
            os.write(tunnels[packet[DESTINATION]], packet)


def separate(nodes: list[Place], round_trip_ms: float) -> None:
    """Forks, so call it before starting threads."""
    tunnels = {socket.inet_aton(node.host): route_through_tunnel(node, nodes) for node in nodes}
    context = multiprocessing.get_context("fork")
    context.Process(target=relay, args=(tunnels, round_trip_ms / 2000), daemon=True).start()
