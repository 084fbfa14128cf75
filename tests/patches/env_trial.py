"""Patches .env files at random. Each reader that understood the old value must understand the new one."""
import collections
import json
import random
import subprocess
from collections.abc import Iterator
from typing import Optional

from env_readers import Readers, Variables

VALUES = ["plain", "", "two words", "Zürich😀à", "a#b", "a # c", "it's", 'say "hi"', "C:\\temp\\new", "p!*?^",
          "\\\\host\\share", "end\\", "http://h:1/p?a=b&c", "${TRIAL}/x", "pa$TRIAL", "5$", "k'9$x", "~/x",
          "`echo ran`", "it's `echo ran`", "$(echo no)", "a;echo no", " padded ", "one\ntwo", '{"a":[1]}']
SUFFIX = ":6432"
NAMES = {"node": "Node.js"}  # of readers in warnings
NOTATIONS = ["old", "", "'old'", '"old"', "old # why", "two words", "a#b", "a?b&c", '{"a":[2]}', "C:\\dir",
             "pg://${HOST}:1", '"pg://${HOST}:1"', '"$HOST x"', "${PORT:-80}", "'$HOST'", '"\\$HOST"',
             "$(echo a)", '"a\\nb"', '"a\nb"', '"a \\"b\\""', '"a\\\\b"', "'a\\\\b'", '"it\'s"']
# Old notations, each with a new value that has similar special characters. These are always tried.
PAIRS = {"x;": "k;mark", "p;q=1": "k;mark", "u?a=1&b=2": "u?a=1&mark", "-a -b": "x mark",
         "${U:-a}": "${U:-<(mark)}", "a'b'c": "it's", 'a"b"c': 'a"b', '"${U:-a}"': "${U:-it's}",
         "a\\ b": "c\\d", "$2a$10$abc": "$2a$10$xyz", "$apr1$a$b": "$apr1$c$d", '"pa$word"': "new$pass",
         '"cost 5$"': "6$ x", " ": "mark"}
SAMPLES = {f"the notation {each!r}": f"HOST=db1\nA={each}\nZ='z'\n".encode()
           for each in [*NOTATIONS, *PAIRS]}


def misreaders(before: dict[str, Variables], after: dict[str, Variables], stored: Variables,
               name: str, value: Optional[str]) -> Iterator[str]:
    """`stored` has the old values without any expansion."""
    old = stored.get(name)
    for reader, seen in before.items():
        expands = "$" in (old or "") and "$" not in seen.get(name, "$")
        if seen.get(name) != old and not expands:
            continue
        expected = {other: text for other, text in stored.items() if seen.get(other) == text}
        wanted = seen[name] + SUFFIX if value == f"{old}{SUFFIX}" else value
        if reader not in after or any(after[reader].get(other) != text
                                      for other, text in {**expected, name: wanted}.items()):
            yield reader


def try_env(command: list[str], readers: Readers, title: str, data: bytes, seed: str,
            count: int) -> collections.Counter[str]:
    def kv(verb: str, *words: str) -> subprocess.CompletedProcess[bytes]:
        return subprocess.run([*command, "kv", verb, "trial.env", *words], input=data, capture_output=True,
                              timeout=60, check=verb == "put")

    kv("put", "-")
    stored = json.loads(kv("get", "--pointer", "").stdout or "{}")
    if not stored:
        print("skipped, because RaftKV finds no settings:", title)
        return collections.Counter()
    chance, before = random.Random(f"{seed} {title}"), readers.read(data)
    counts = collections.Counter(files=1)
    values = chance.sample([*VALUES, None], len(VALUES) + 1)
    values[:0] = [new for old, new in PAIRS.items() if f"\nA={old}\n".encode() in data]
    for number in range(count):
        name = "A" if title in SAMPLES else chance.choice([*stored, "TRIAL_ADDED"])
        value = values[number % len(values)]
        value = stored[name] + SUFFIX if name in stored and number == count - 1 else value
        kv("put", "-")
        done = kv("patch", json.dumps({name: value}) if number % 2 else f"{name}={json.dumps(value)}")
        after, said = kv("get").stdout, done.stderr.decode()
        if done.returncode != 0:
            # No notation of such a value suits all readers.
            outcome = "unwritable" if set(value or "") & set("$`\\") else "refused"
            outcome = outcome if after == data else "wrong"
        else:
            seen = readers.read(after)
            failed = list(misreaders(before, seen, stored, name, value))
            if ("sh" in before and "sh" not in seen) or readers.runs_mark(after):
                failed.append("sh")
            silent = [reader for reader in failed
                      if reader == "sh" or f" {NAMES.get(reader, reader)} " not in said]
            comments = [line for line in data.splitlines() if line.startswith(b"#")]
            is_wrong = silent or any(line not in after for line in comments)
            outcome = "wrong" if is_wrong else f"warned about {' and '.join(failed)}" if failed else "right"
            said = f"misread by {silent}"
        counts.update(["patches", outcome])
        if outcome in ("wrong", "refused"):
            print(outcome, title, name, repr(value), said.strip())
    return counts
