"""rejecting_proxy.py PORT TARGET_PORT

A TCP proxy on loopback in front of a peer port. After a node ID is written to its standard input, it acts
like a firewall that rejects this node: it closes that node's connections and refuses new ones. The
connections of other nodes stay open."""
import asyncio
import contextlib
import re
import sys

senders: dict[asyncio.StreamWriter, bytes] = {}


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter,
               client: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError), contextlib.closing(writer):
        while data := await reader.read(65536):
            if sender := re.search(rb'"from":([1-9]\d*)', data):
                senders.setdefault(client, sender[1])
            if b"POST /raft/monitor" in data:
                print("monitored", flush=True)
            writer.write(data)
            await writer.drain()


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError), contextlib.closing(writer):
        target_reader, target_writer = await asyncio.open_connection("127.0.0.1", int(sys.argv[2]))
        await asyncio.gather(copy(reader, target_writer, writer), copy(target_reader, writer, writer))


async def main() -> None:
    server = await asyncio.start_server(serve, "127.0.0.1", int(sys.argv[1]))
    rejected = (await asyncio.to_thread(sys.stdin.buffer.readline)).strip()
    server.close()
    for client, sender in list(senders.items()):
        if sender == rejected:
            client.close()
    await asyncio.Event().wait()


asyncio.run(main())
