"""delaying_proxy.py ROUND_TRIP_MS PORT:TARGET_PORT...

TCP proxies on loopback that make their targets look distant. Data takes half of the round-trip time in each
direction, and a new connection takes one more round trip."""
import asyncio
import collections
import functools
import sys

ROUND_TRIP_S = int(sys.argv[1]) / 1000


def deliver(in_transit: collections.deque, writer: asyncio.StreamWriter) -> None:
    if (data := in_transit.popleft()) and not writer.is_closing():
        writer.write(data)
    else:
        writer.close()


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, connected: float) -> None:
    loop = asyncio.get_running_loop()
    in_transit: collections.deque = collections.deque()  # timers with equal times fire in any order
    while not in_transit or in_transit[-1]:
        try:
            in_transit.append(await reader.read(1 << 20))
        except OSError:
            in_transit.append(b"")
        loop.call_at(max(loop.time(), connected) + ROUND_TRIP_S / 2, deliver, in_transit, writer)


async def serve(target: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    connected = asyncio.get_running_loop().time() + ROUND_TRIP_S
    try:
        target_reader, target_writer = await asyncio.open_connection("127.0.0.1", target)
    except OSError:
        writer.close()
        return
    await asyncio.gather(copy(reader, target_writer, connected), copy(target_reader, writer, 0))


async def main() -> None:
    routes = [[int(port) for port in word.split(":")] for word in sys.argv[2:]]
    servers = [await asyncio.start_server(functools.partial(serve, target), "127.0.0.1", port)
               for port, target in routes]
    await asyncio.gather(*(server.serve_forever() for server in servers))


asyncio.run(main())
