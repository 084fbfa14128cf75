#!/usr/bin/env python3
"""Applies random patches to the settings files in a folder, through HTTP and through `raftkv kv patch`.

Java's Properties, PyYAML and json5 judge the results. A patch is wrong if they read anything
but the expected settings, or if a comment line is lost. The trial fails if one is wrong or 3% are refused.
If the server or the command asks which document is meant, the patch is repeated with its number.
env_trial.py judges .env files, and adds samples of its own.
"""
import argparse
import collections
import copy
import json
import random
import re
import subprocess
import sys
import tempfile
from pathlib import Path

import json5
import yaml
from env_readers import Readers
from env_trial import SAMPLES, try_env
from harness.cluster import Cluster

STRINGS = ["plain", "two words", "", "8080", "1.10", "true", "no", "Zürich 😀", "a#b # c", "it's", 'say "hi"',
           "C:\\temp\\new", "http://h:1/p?a=b&c", "${HOME}/x", " padded ", "one\ntwo", "a: b", "/* c */",
           "=x"]
JAVA = subprocess.Popen(["java", Path(__file__).with_name("Judge.java")], text=True,
                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)


def decode(data):
    try:
        return data.decode("utf-8-sig")
    except UnicodeDecodeError:
        return data.decode("latin-1")


def documents_of(data, suffix):
    text = decode(data)
    if suffix == ".properties":
        print(text.encode().hex(), file=JAVA.stdin, flush=True)
        pairs = [pair.split(":") for pair in JAVA.stdout.readline().split()]
        return [dict(sorted([bytes.fromhex(part).decode() for part in pair] for pair in pairs))]
    if suffix == ".json":
        return [json5.loads(text)]
    # JSON makes the names strings, and separates aliases from their anchors.
    roots = [root for root in yaml.safe_load_all(text) if root is not None]
    return json.loads(json.dumps(roots, default=str))


def leaves(node, path=()):
    if isinstance(node, (dict, list)):
        for name, child in node.items() if isinstance(node, dict) else enumerate(node):
            yield from leaves(child, (*path, name))
    else:
        yield path


def follow(node, path):
    for name in path:
        node = node[name]
    return node


def change_of(documents, suffix, chance):
    """Returns the expected documents, the path, which begins with the document, and the value."""
    expected = copy.deepcopy(documents)
    path = chance.choice(list(leaves(documents)))
    parent, old = follow(expected, path[:-1]), follow(expected, path)
    action = chance.choice(["set", "set", "set", "add", "remove"])
    if action == "remove":
        del parent[path[-1]]
        return expected, path, None
    value = chance.choice(STRINGS)
    if isinstance(old, (int, float)):
        value = not old if isinstance(old, bool) else chance.randrange(10000)
    if action == "add" and isinstance(parent, dict):
        path = (*path[:-1], "trial.added" if suffix == ".properties" else "trial_added")
    parent[path[-1]] = value
    return expected, path, value


def by_http(node, key, expected, path, value, document):
    end = next((at for at in range(1, len(path)) if isinstance(path[at], int)), None)
    patch = value if end is None else follow(expected, path[:end])
    for name in reversed(path[1:end]):
        patch = {name: patch}
    response = node.request("PATCH", f"/v1/kv/{key}" + (f"?document={document}" if document else ""), patch)
    return "" if response.status == 200 else response.body.decode()


def argument_of(documents, path, value, chance):
    """Spells the assignment as a person would: without escaping dots, or quoting what replaces a string."""
    name = "".join(chance.choice([f".{step}", f"[{step}]"]) if isinstance(step, int)
                   else "." + re.sub(r"([\\=@{]|^[-.]|\.$)", r"\\\1", step) for step in path[1:])[1:]
    is_bare = value is not None and path in leaves(documents) and isinstance(follow(documents, path), str)
    return f"{name}={value if is_bare else json.dumps(value)}"


def by_command(command, document):
    done = subprocess.run(command + (["--document", str(document)] if document else []),
                          capture_output=True, text=True, timeout=60)
    return "" if done.returncode == 0 else f"status {done.returncode}: {done.stderr}"


def is_right(before, after, suffix, expected):
    comments = re.findall(r"^[ \t]*((?:#|//).*?)\s*$", decode(before), re.MULTILINE)
    return (json.dumps(documents_of(after, suffix), sort_keys=True) == json.dumps(expected, sort_keys=True)
            and all(comment in decode(after) for comment in comments))


def try_file(node, file, documents, options, counts):
    chance = random.Random(f"{options.seed} {file.name}")
    key, before = "trial" + file.suffix, file.read_bytes()
    for way in ["http", "command"] * options.count:
        expected, path, value = change_of(documents, file.suffix, chance)
        argument = argument_of(documents, path, value, chance)
        command = [options.build / "raftkv", "kv", "patch", key, argument, "--addr", node.client]

        def send(document):
            return (by_http(node, key, expected, path, value, document) if way == "http"
                    else by_command(command, document))

        assert node.request("PUT", f"/v1/kv/{key}", before).status == 200
        refusal = send(path[0] + 1 if len(documents) > 1 and path not in leaves(documents) else 0)
        if "--document" in refusal and file.suffix != ".properties":
            counts["asked for the document"] += 1
            refusal = send(path[0] + 1)
        after = node.request("GET", f"/v1/kv/{key}?raw").body
        is_wrong = after != before if refusal else not is_right(before, after, file.suffix, expected)
        counts.update(patches=1, refused=int(bool(refusal)), wrong=int(is_wrong))
        if refusal or is_wrong:
            print("WRONG" if is_wrong else "refused", way, file.name, repr(argument), refusal.strip())


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=lambda name: Path(name).resolve())
    parser.add_argument("folder", type=Path)
    parser.add_argument("--seed", default="1")
    parser.add_argument("--count", type=int, default=10, help="patches for each file and each way")
    options = parser.parse_args()
    counts = collections.defaultdict(collections.Counter)
    with Cluster(str(options.build / "raftkvd"), 1) as cluster, tempfile.TemporaryDirectory() as scratch:
        readers = Readers(Path(scratch))
        command = ["env", f"RAFTKV_ADDR={cluster.nodes[0].client}", str(options.build / "raftkv")]
        files = {str(file.relative_to(options.folder)): file.read_bytes()
                 for file in sorted(options.folder.rglob("*"))
                 if file.is_file() and (file.name.endswith(".env") or file.name.startswith(".env."))}
        for title, data in {**SAMPLES, **files}.items():
            counts[".env"] += try_env(command, readers, title, data, options.seed, 2 * options.count)
        for file in sorted(options.folder.rglob("*")):
            if file.suffix not in (".properties", ".json", ".yml", ".yaml"):
                continue
            try:
                documents = documents_of(file.read_bytes(), file.suffix)
            except (ValueError, yaml.YAMLError):
                documents = []
            if any(leaves(documents)) and all(isinstance(root, dict) for root in documents):
                counts[file.suffix]["files"] += 1
                try_file(cluster.nodes[0], file, documents, options, counts[file.suffix])
            else:
                print("skipped, because the judge finds no settings:", file.name)
    for suffix, count in sorted(counts.items()):
        print(suffix, dict(count))
    has_failed = any(it["wrong"] or it["refused"] >= 0.03 * it["patches"] for it in counts.values())
    if not files and len(counts) == 1:
        sys.exit(f"there are no settings files in {options.folder}")
    sys.exit(has_failed)


if __name__ == "__main__":
    main()
