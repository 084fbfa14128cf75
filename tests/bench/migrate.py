#!/usr/bin/env python3
"""migrate.py BUILD_DIR [COUNT=1000000]

Loads COUNT keys of 256 bytes into an empty one-node cluster in three ways: with `raftkv kv import`, and with
`raftkv migrate consul` from a snapshot and from a URL. Prints the time and the peak memory of each command.
Fails if a migration takes more than twice as long as the import, or needs more than 64 MiB.

The source behind the URL is a second RaftKV node, or a Consul server if CONSUL names a consul program.
A million keys need 3 GB of memory (8 GB with Consul), 4 GB of disk and a quiet machine."""
import base64
import hashlib
import io
import json
import os
import random
import shutil
import struct
import subprocess
import sys
import tarfile
import tempfile
import time

from cluster import Cluster, ask
from harness.processes import free_port
from harness.waiting import pause, wait_for

VALUE_SIZE = 256
RATIO_MAX, MEMORY_MIB_MAX = 2, 64
CONSUL_KEY_RECORD = b"\x02"


def pack(value: dict | bytes | int) -> bytes:
    """The subset of msgpack that a key of Consul needs."""
    if isinstance(value, dict):
        return bytes([0x80 | len(value)]) + b"".join(pack(name.encode()) + pack(each)
                                                     for name, each in value.items())
    if isinstance(value, int):
        return b"\xce" + struct.pack(">I", value)
    header = bytes([0xa0 | len(value)]) if len(value) < 32 else b"\xda" + struct.pack(">H", len(value))
    return header + value


def write_files(work: str, count: int) -> None:
    """Writes the same keys as keys.json and as consul.snap."""
    values = random.Random(1)
    with open(f"{work}/keys.json", "w") as export, open(f"{work}/state.bin", "wb") as state:
        state.write(pack({"LastIndex": count}))
        for i in range(count):
            key, value = f"k/{i:09}", values.randbytes(VALUE_SIZE)
            export.write('%s{"key":"%s","flags":0,"value":"%s"}\n' % ("," if i else "[", key,
                                                                      base64.b64encode(value).decode()))
            record = {"Key": key.encode(), "Value": value, "Flags": 0, "LockIndex": 0, "Session": b"",
                      "CreateIndex": i + 1, "ModifyIndex": i + 1}
            state.write(CONSUL_KEY_RECORD + pack(record))
        export.write("]")
    meta = json.dumps({"Version": 1, "ID": "bench", "Index": count, "Term": 1,
                       "Size": os.path.getsize(f"{work}/state.bin")}).encode()
    with open(f"{work}/state.bin", "rb") as state:
        digest = hashlib.file_digest(state, "sha256").hexdigest()
    sums = f"{hashlib.sha256(meta).hexdigest()}  meta.json\n{digest}  state.bin\n".encode()
    with open(f"{work}/state.bin", "rb") as state, open(f"{work}/consul.snap", "wb") as file:
        # The tarfile module pads an archive, and Consul rejects padding.
        with subprocess.Popen(["gzip", "-1"], stdin=subprocess.PIPE, stdout=file) as gzip:
            for name, content in (("meta.json", io.BytesIO(meta)), ("state.bin", state),
                                  ("SHA256SUMS", io.BytesIO(sums))):
                header = tarfile.TarInfo(name)
                header.size = content.seek(0, os.SEEK_END)
                content.seek(0)
                gzip.stdin.write(header.tobuf(tarfile.USTAR_FORMAT))
                shutil.copyfileobj(content, gzip.stdin)
                gzip.stdin.write(bytes(-header.size % tarfile.BLOCKSIZE))
            gzip.stdin.write(bytes(2 * tarfile.BLOCKSIZE))
    os.unlink(f"{work}/state.bin")


def measure(cluster: Cluster, count: int, *arguments: str) -> tuple[float, float]:
    """Runs raftkv, and returns its time in seconds and its peak memory in MiB."""
    began = time.monotonic()
    child = subprocess.Popen([f"{cluster.build}/raftkv", *arguments, "--addr", cluster.url(0)],
                             stdout=subprocess.DEVNULL)
    peak_kib = 0
    # The peak from getrusage() would include this interpreter, from before the exec.
    while child.poll() is None:
        with open(f"/proc/{child.pid}/status") as status:
            peak_kib = max([peak_kib] + [int(line.split()[1])
                                         for line in status if line.startswith("VmHWM:")])
        pause(0.01)
    took_s = time.monotonic() - began
    if child.returncode != 0:
        raise SystemExit(f"raftkv {' '.join(arguments)} failed")
    ask("GET", f"{cluster.url(0)}/v1/kv/k/{count - 1:09}")
    return took_s, peak_kib / 1024


def measure_migration(build: str, count: int, source: str) -> tuple[float, float]:
    with Cluster(build, 1) as cluster:
        return measure(cluster, count, "migrate", "consul", "--from", source)


def measure_from_consul(build: str, count: int, work: str) -> tuple[float, float]:
    port = free_port()
    url = f"http://127.0.0.1:{port}"
    settings = ("disable_update_check = true, ports { "
                f"http = {port}, server = {free_port()}, serf_lan = {free_port()}, "
                "serf_wan = -1, dns = -1, grpc = -1 }")
    consul = subprocess.Popen([os.environ["CONSUL"], "agent", "-server", "-bootstrap", "-bind", "127.0.0.1",
                               "-data-dir", f"{work}/consul", "-hcl", settings], stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL, env=dict(os.environ, CHECKPOINT_DISABLE="1"))
    try:
        wait_for("Consul", lambda: ask("GET", f"{url}/v1/catalog/nodes"), 60, ignore=OSError)
        subprocess.run([os.environ["CONSUL"], "snapshot", "restore", "-http-addr", url,
                        f"{work}/consul.snap"], check=True, stdout=subprocess.DEVNULL)
        return measure_migration(build, count, url)
    finally:
        consul.kill()
        consul.wait()


def main() -> None:
    build = os.path.abspath(sys.argv[1])
    count = int(sys.argv[2]) if len(sys.argv) > 2 else 1000000
    results = {}
    with tempfile.TemporaryDirectory(prefix="raftkv-bench-") as work:
        write_files(work, count)
        with Cluster(build, 1) as first:
            import_s, import_mib = measure(first, count, "kv", "import", f"{work}/keys.json")
            if not os.environ.get("CONSUL"):
                results["a RaftKV node"] = measure_migration(build, count, first.url(0))
        results["a snapshot"] = measure_migration(build, count, f"{work}/consul.snap")
        if os.environ.get("CONSUL"):
            results["a Consul server"] = measure_from_consul(build, count, work)
    print(f"- `kv import` of {count:,} keys took {import_s:.1f} s and {import_mib:.0f} MiB.")
    for source, (took_s, memory_mib) in results.items():
        print(f"- `migrate consul` from {source} took {took_s:.1f} s "
              f"({took_s / import_s:.2f} times as long) and {memory_mib:.0f} MiB.")
    if any(took_s > RATIO_MAX * import_s or memory_mib > MEMORY_MIB_MAX
           for took_s, memory_mib in results.values()):
        raise SystemExit("a migration was too slow or needed too much memory")


if __name__ == "__main__":
    main()
