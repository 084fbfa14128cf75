"""Runs random sequences of commits, syncs, hotfixes and reverts, and compares each outcome with a model.

Usage: sync_model.py [FIRST_SEED [COUNT]]
"""
import collections
import json
import random
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from key_commands import DEADLINE_S, api, live, run, store

NAMES = ("a", "b", "c", "db/url")
VALUES = ("1", "2", "3", None)
STEPS = 45
seen: collections.Counter[str] = collections.Counter()


@dataclass
class Key:
    """None stands for a missing key or file."""
    file: str | None = None
    value: str | None = None
    previous: str | None = None
    is_written: bool = False
    is_hotfix: bool = False
    is_reverted: bool = False  # by its last write

    def write(self, value: str | None, is_hotfix: bool, is_reverted: bool = False) -> None:
        self.previous, self.value, self.is_written = self.value, value, True
        self.is_hotfix, self.is_reverted = is_hotfix, is_reverted


class Sequence:
    def __init__(self, seed: int) -> None:
        self.chance = random.Random(seed)
        self.folder = f"seed{seed}"
        self.keys = {name: Key() for name in NAMES}
        self.is_synced = False
        self.steps: list[object] = []
        # A sync reads the history key by key in a small folder, and as a whole in a large one.
        self.fixed = {f"fixed{number}": "x" for number in range(40 if seed % 3 == 0 else 1)}
        Path(self.folder, "db").mkdir(parents=True)
        for name in self.fixed:
            Path(self.folder, name).write_text("x")
        store({f"{self.folder}/{name}": "x" for name in self.fixed})

    def commit(self, name: str, text: str | None) -> None:
        self.steps.append(("commit", name, text))
        self.keys[name].file = text
        if text is None:
            Path(self.folder, name).unlink(missing_ok=True)
        else:
            Path(self.folder, name).write_text(text)

    def hotfix(self, name: str, value: str | None) -> None:
        if value == self.keys[name].value:
            return
        self.steps.append(("hotfix", name, value))
        if value is None:
            api("DELETE", f"kv/{self.folder}/{name}")
        elif self.chance.random() < 0.5:
            api("PUT", f"kv/{self.folder}/{name}", value)
        else:
            store({f"{self.folder}/{name}": value})
        self.keys[name].write(value, self.is_synced)

    def revert(self, name: str) -> None:
        key = self.keys[name]
        if key.is_written and key.previous != key.value:
            self.steps.append(("revert", name))
            run("kv", "revert", f"{self.folder}/{name}", "--yes")
            key.write(key.previous, self.is_synced, is_reverted=True)

    def sync(self) -> None:
        deletes, keeps, protects = (self.chance.random() < share for share in (0.6, 0.8, 0.75))
        flags = (["--delete"] * deletes + ["--no-keep-rollbacks"] * (not keeps)
                 + ["--no-protect-hotfixes"] * (not protects))
        self.steps.append(("sync", *flags))
        done = subprocess.run(["raftkv", "kv", "sync", self.folder, self.folder, "--yes", "--json", *flags],
                              capture_output=True, text=True, timeout=DEADLINE_S)
        result = json.loads(done.stdout)
        kept, stopped = ({item["Key"].split("/", 1)[1] for item in result.get(field, [])}
                         for field in ("Kept", "Hotfixes"))
        changed = {name: key for name, key in self.keys.items()
                   if key.file != key.value and (deletes or key.file is not None)}

        # A key that was reverted earlier may be kept too. That depends on more history than the model has.
        rolled_back = {name for name, key in changed.items() if key.is_reverted and key.file == key.previous}
        may_be_kept = {name for name in changed if ("revert", name) in self.steps}
        assert rolled_back <= kept <= may_be_kept if keeps else not kept, done
        assert stopped == {name for name, key in changed.items() if protects and key.is_hotfix
                           and name not in kept and (keeps or not key.is_reverted)}, done
        assert done.returncode == (1 if stopped else 3 if kept else 0), done
        seen[f"status {done.returncode}"] += 1
        if stopped:
            return
        for name, key in self.keys.items():
            if name in changed and name not in kept:
                seen["overwritten hotfixes"] += key.is_hotfix
                seen["overwritten by a first sync"] += key.is_written and not self.is_synced
                key.write(key.file, False)
            elif protects and key.is_hotfix and key.value is not None and key.value == key.file:
                seen["adoptions"] += 1
                key.write(key.value, False)
        if not self.is_synced and protects and not changed.keys() - kept:
            # The sync records itself by writing the first key that equals its file.
            order = sorted([*self.fixed, *(name for name, key in self.keys.items()
                                           if key.file is not None and key.file == key.value)])
            if order[0] in self.keys:
                self.keys[order[0]].write(self.keys[order[0]].value, False)
        self.is_synced |= protects or bool(changed.keys() - kept)

    def step(self) -> None:
        name, value = self.chance.choice(NAMES), self.chance.choice(VALUES)
        self.chance.choices(
            [lambda: self.commit(name, value), lambda: self.commit(name, self.keys[name].value),
             lambda: self.hotfix(name, value), lambda: self.revert(name), self.sync],
            weights=(5, 2, 3, 2, 5))[0]()
        values = self.fixed | {name: key.value for name, key in self.keys.items() if key.value is not None}
        assert live() == {f"{self.folder}/{name}": value for name, value in values.items()}


def main(first_seed: int = 1, count: int = 18) -> None:
    for seed in range(first_seed, first_seed + count):
        api("DELETE", "kv/?recurse&all")
        sequence = Sequence(seed)
        try:
            for _ in range(STEPS):
                sequence.step()
        except AssertionError:
            print(f"seed {seed}:", *sequence.steps, sep="\n", file=sys.stderr)
            raise
    print(dict(seen))
    assert len(+seen) == 6, "the sequences miss an outcome"


main(*map(int, sys.argv[1:]))
