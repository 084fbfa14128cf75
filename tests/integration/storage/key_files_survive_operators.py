#!/usr/bin/env python3
"""A seeded model of what operators do to encryption key files, members and backups. SEED and ROUNDS vary it.

The model tracks each member's key file and the key that the member has loaded, and predicts the exit status
of `encryption status`. After a success, the older keys are deleted, and every member must restart from its
own files. A round runs every action once. The seed chooses their order, the members and the repairs.
"""
import itertools
import json
import random
import subprocess
from pathlib import Path

from harness.cases import check, same, setting
from harness.cluster import Cluster, Node
from harness.waiting import poll, wait_for, wait_for_value

SECRET = "hunter2-marker"
FLAGS = ["--busy-poll", "off"]
Keys = list[str]  # the lines of a key file
file_numbers = itertools.count()


def raftkv(line: str, status: int | None = 0, says: str = "") -> "subprocess.CompletedProcess[str]":
    done = subprocess.run(["raftkv", *line.split()], capture_output=True, text=True, timeout=120)
    check(status in (None, done.returncode) and says in done.stdout + done.stderr, f"{says!r}: {done}")
    return done


def file_with(keys: Keys) -> Path:
    path = Path(f"{next(file_numbers)}.keys")
    path.touch(0o600)
    path.write_text("\n".join(keys))
    return path


def number(key: str) -> int:
    return int(key.split()[0])


def rotated(keys: Keys) -> Keys:
    path = file_with(keys)
    raftkv(f"encryption rotate {path}")
    *kept, new = path.read_text().splitlines()
    same((kept, number(new)), (keys, number(keys[-1]) + 1), "the rotated file")
    return [*kept, new]


def new_keys() -> Keys:
    path = Path(f"{next(file_numbers)}.keys")
    raftkv(f"encryption init {path}")
    return path.read_text().splitlines()[-1:]


class Member(Node):
    def __init__(self, position: int) -> None:
        super().__init__("raftkvd", ".", position, FLAGS)
        self.path = Path(f"{self.name}.keys")
        self.keys: Keys = []
        self.loaded = ""

    def run(self, line: str, status: int | None = 0, says: str = "") -> "subprocess.CompletedProcess[str]":
        return raftkv(f"{line} --addr {self.client}", status, says)

    def install(self, keys: Keys) -> None:
        file_with(keys).replace(self.path)
        self.keys = keys
        self.environment["RAFTKV_ENCRYPTION_KEY_FILE"] = str(self.path)

    def reload(self) -> None:
        self.run("reload")
        self.loaded = self.keys[-1]

    def restart(self) -> None:
        self.kill()
        self.start()
        self.loaded = self.keys[-1]

    def is_rewriting(self) -> bool:
        return bool(self.json("/v1/status/node").get("encryption", {}).get("other_keys"))

    def gauge(self, name: str) -> bool:
        return f"\nraftkv_encryption_{name} 1\n".encode() in self.request("GET", "/metrics").body


class Model(Cluster):
    nodes: list[Member]

    def __init__(self, seed: int) -> None:
        super().__init__("raftkvd", directory=".")
        self.random = random.Random(seed)
        self.keys = new_keys()  # the operator's own copy
        self.written: set[str] = set()
        self.backups: dict[str, str] = {}  # the key of each file
        for member in self.nodes:
            member.install(self.keys)
            member.loaded = self.keys[-1]

    def make_node(self, position: int) -> Member:
        return Member(position)

    def anyone(self) -> Member:
        return self.random.choice(self.nodes)

    def some(self) -> list[Member]:
        return self.random.sample(self.nodes, self.random.randint(1, len(self.nodes)))

    def write(self) -> None:
        member, key = self.anyone(), f"data/{len(self.written)}"
        wait_for("a write", lambda: member.request("PUT", f"/v1/kv/{key}", SECRET).status == 200)
        self.written.add(key)

    def back_up(self, member: Member) -> None:
        name = f"{len(self.backups)}.backup"
        warns = "is missing" in member.run(f"snapshot save {name}").stderr
        same(warns, member.loaded not in member.keys, "the warning about the backup's key")
        self.backups[name] = member.loaded

    def distribute(self, keys: Keys) -> None:
        self.keys = keys
        for member in self.nodes:
            member.install(keys)

    def reencrypt(self, keys: Keys) -> None:
        self.distribute(keys)
        self.anyone().run("encryption reencrypt", says="older backups still need")
        for member in self.nodes:
            member.loaded = keys[-1]

    # -- checks --

    def check_status(self) -> None:
        """Returns at the first success, so that a premature one fails the checks that follow."""
        self.wait_until_ready()
        asked = self.anyone()
        if all([member.loaded] == [asked.loaded] == member.keys[-1:] for member in self.nodes):
            wait_for("a good status", lambda: asked.run("encryption status", None).returncode == 0, 90)
            return
        wait_for("the rewriting", lambda: not any(member.is_rewriting() for member in self.nodes), 90)
        states = {member.name: "encrypted" if member.loaded in member.keys else
                  "key-missing" if member.loaded else "plaintext" for member in self.nodes}
        rows = json.loads(asked.run("encryption status --json", 3).stdout)
        same({row["Member"]: row["State"] for row in rows}, states)
        self.check_warnings(asked, states)

    def check_warnings(self, asked: Member, states: dict[str, str]) -> None:
        outputs = [asked.run("status").stderr, asked.run("member list").stderr]
        for member in self.nodes:
            is_missing, is_plain = (states[member.name] == state for state in ("key-missing", "plaintext"))
            for output in outputs:
                same(f"{member.name} cannot restart" in output, is_missing, output)
                same(f"{member.name} stores in plaintext" in output, is_plain, output)
            same((member.gauge("key_missing"), member.gauge("enabled")), (is_missing, not is_plain))
            same(member.request("GET", "/healthz").status, 200)
        self.wait_until_ready()
        words = {"on": "encrypted", "off": "plaintext", "key-missing": "key-missing"}
        wait_for_value("the leader's view", lambda: {
            row["name"]: words.get(row.get("encryption"))
            for row in asked.json("/v1/cluster/members?consistent")
        }, states)

    def check_restart(self) -> None:
        for member in self.nodes:
            member.kill()
        self.distribute(self.keys[-1:])
        for member in self.nodes:
            # In a running cluster, the leader would repair what a member cannot decrypt.
            inspect = f"inspect --data-dir {member.data_dir} --encryption-key-file {member.path}"
            found = json.loads(raftkv(inspect).stdout)
            same(found["log"].get("damage"), None, f"the log of {member.name}")
            same([file for file in found["snapshots"] if not file["whole"]], [], "unreadable snapshots")
            for path in Path(member.data_dir).rglob("*"):
                if path.is_file() and path.name != "ballast":
                    check(SECRET.encode() not in path.read_bytes(), f"{path} has plaintext")
        for member in self.nodes:
            member.restart()
        self.wait_until_ready()
        for member in self.nodes:
            same(set(wait_for("the keys", lambda: member.json("/v1/kv/data/?keys"))), self.written)

    def check_backups(self) -> None:
        for name, key in self.backups.items():
            for keys in ([key], self.keys):
                verify = f"snapshot verify {name} --encryption-key-file {file_with(keys)}"
                raftkv(verify, 0 if key in keys else 1)

    # -- actions, each of which ends with a repair --

    def rotate(self) -> None:
        self.distribute(rotated(self.keys))
        for member in self.nodes:
            self.random.choice([member.reload, member.restart])()
        self.anyone().restart()

    def rotate_with_uncommitted_entries(self) -> None:
        self.distribute(rotated(self.keys))
        leader = self.wait_for_leader()
        followers = [member for member in self.nodes if member is not leader]
        for member in followers:
            member.kill()
        leader.request("PUT", "/v1/kv/uncommitted", SECRET, timeout=0.2)
        leader.reload()
        poll(leader.is_rewriting, False, 0.5)  # an opportunity to finish too early
        for member in followers:  # one at a time, so that the longer log wins the election
            member.restart()
            self.wait_until_ready()

    def rotate_again_after_deleting_a_key(self) -> None:
        self.rotate()
        self.check_status()
        for keys in (self.keys[-1:], rotated(self.keys[-1:])):
            self.distribute(keys)
            for member in self.nodes:
                member.reload()
            self.write()

    def rotate_on_each_member(self) -> None:
        for member in self.nodes:
            member.install(rotated(self.keys))
            member.reload()
        self.write()
        self.check_status()
        self.back_up(self.anyone())
        self.reencrypt(self.anyone().keys)

    def overwrite_the_file(self) -> None:
        wrong = self.random.choice([self.keys, self.keys, rotated(self.keys), new_keys()])
        self.rotate()
        self.check_status()
        victims = self.some()
        for member in victims:
            member.install(wrong)
        self.check_status()
        victims[0].run("reload", 1, "is missing or has changed")
        wait_for("the log line", lambda: "event=key_missing" in victims[0].log())
        self.write()
        self.back_up(victims[0])
        self.reencrypt(wrong)

    def lose_the_file(self) -> None:
        victims = self.some()
        for member in victims:
            member.install(self.random.choice([[], [self.keys[-1][:20]]]))
        victims[0].path.unlink()
        self.check_status()
        self.anyone().run("encryption reencrypt", 3 if len(victims) < len(self.nodes) else 1, "No such file")
        self.random.choice([self.distribute, self.reencrypt])(self.keys)

    def expose_the_file(self) -> None:
        member = self.anyone()
        member.path.chmod(0o644)
        member.run("encryption status", says=f"the key file of {member.name} is world-readable")
        member.run("status", says=f"{member.name} has a world-readable")
        wait_for("the log line", lambda: "event=key_file_world_readable" in member.log())
        raftkv(f"encryption rotate {member.path}", says="is world-readable")
        member.path.chmod(0o640)
        same(member.run("encryption status", 3, "awaits a reload").stderr, "")
        member.install(self.keys)

    def add_a_member_without_a_key(self) -> None:
        old, asked = self.random.sample(self.nodes, 2)
        new = Member(self.nodes[-1].number + 1)
        new.flags += ["--join", asked.peer]
        self.nodes.append(new.start())
        self.wait_for_leader()
        asked.run(f"member replace {old.name} {new.name} {new.peer}", 1, says="encryption-key-file")
        self.write()
        new.install(self.keys)
        new.restart()
        wait_for("the replacement", lambda: {row["name"] for row in asked.json("/v1/cluster/members") or []}
                 == {member.name for member in self.nodes if member is not old})
        old.kill()
        self.nodes.remove(old)
        self.write()
        self.wait_for_catalog()

    def restore_a_backup(self) -> None:
        self.back_up(self.anyone())
        name, written = list(self.backups)[-1], set(self.written)
        self.rotate()
        self.write()
        self.wait_until_ready()
        self.anyone().run(f"snapshot restore {name}")
        self.written = written

    def run_round(self) -> None:
        actions = [self.rotate_with_uncommitted_entries, self.rotate_again_after_deleting_a_key,
                   self.rotate_on_each_member, self.overwrite_the_file, self.lose_the_file,
                   self.expose_the_file, self.add_a_member_without_a_key, self.restore_a_backup]
        for action in self.random.sample(actions, len(actions)):
            print(action.__name__, flush=True)
            self.write()
            action()
            self.check_status()
            self.check_restart()
        self.check_backups()


def main() -> None:
    seed = int(setting("SEED", 1))
    print(f"seed {seed}")
    with Model(seed) as model:
        model.wait_for_catalog()
        for _ in range(int(setting("ROUNDS", 1))):
            model.run_round()


if __name__ == "__main__":
    main()
