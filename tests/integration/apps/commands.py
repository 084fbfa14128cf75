"""Runs raftkv for the cases of app_commands_work.sh."""
import json
import shlex
import subprocess
from pathlib import Path


def run(line, status=0, says="", stdin=""):
    done = subprocess.run(["raftkv", *shlex.split(line)], input=stdin, capture_output=True, text=True,
                          timeout=120)
    assert done.returncode == status and says in done.stderr, done
    return done.stdout


def put(key, value, flags="", **expected):
    run(f"kv put {key} - {flags}", stdin=value, **expected)


def write(name, text):
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_text(text)


def definition(name):
    return json.loads(run(f"app show {name} --json"))


def document(name):
    return json.loads(run(f"app get {name}"))
