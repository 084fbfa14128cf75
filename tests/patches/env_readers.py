"""Reads a .env file with sh, Docker Compose, the Docker client and the dotenv of Python and Node.js."""
import http.server
import json
import os
import shutil
import socketserver
import subprocess
import sys
import threading
from pathlib import Path

import dotenv

Variables = dict[str, str]
NODE = "console.log(JSON.stringify(require('dotenv').parse(require('fs').readFileSync('trial.env'))))"


def variables_of(assignments: list[str]) -> Variables:
    return dict(each.split("=", 1) for each in assignments if "=" in each)


class Engine(http.server.BaseHTTPRequestHandler):
    """A mock Docker engine, which records the environment of a container and does not create it."""

    received: list[Variables] = []

    def do_HEAD(self) -> None:
        self.send_response_only(200)
        self.end_headers()

    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.received.append(variables_of(request["Env"] or []))
        self.send_response_only(500)
        self.end_headers()


class Readers:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        engine = socketserver.UnixStreamServer(str(folder / "engine"), Engine)
        threading.Thread(target=engine.serve_forever, daemon=True).start()
        (folder / "compose.yaml").write_text("{name: a, services: {a: {image: a, env_file: trial.env}}}")
        results = self.read(b"A=1\n")
        for reader in "sh", "compose", "docker", "python-dotenv", "node":
            if results.get(reader, {}).get("A") != "1":
                sys.exit(f"{reader} cannot read a .env file; see docs/reference/settings-files.md")

    def run(self, program: str, *words: str) -> str:
        """Returns the output, which is empty after a failure."""
        path = shutil.which(program) or sys.exit(f"{program} is not installed")
        environment = {"PATH": str(self.folder), "HOME": str(self.folder),
                       "DOCKER_HOST": f"unix://{self.folder}/engine",
                       "NODE_PATH": os.environ.get("NODE_PATH", "")}
        done = subprocess.run([path, *words], cwd=self.folder, env=environment, input=b"",
                              capture_output=True, timeout=60, check=False)
        return done.stdout.decode(errors="replace") if done.returncode == 0 else ""

    def runs_mark(self, data: bytes) -> bool:
        """Whether bash runs the command `mark` when it reads the file."""
        (self.folder / "trial.env").write_bytes(data)
        return "MARK" in self.run("bash", "-c", "exec 3>&1; mark() { echo MARK >&3; }; . ./trial.env; true")

    def read(self, data: bytes) -> dict[str, Variables]:
        """Returns the variables for each reader that accepts the file."""
        file = self.folder / "trial.env"
        file.write_bytes(data)
        results = {"python-dotenv": {name: text or "" for name, text in dotenv.dotenv_values(file).items()}}
        if output := self.run("sh", "-aec", ". ./trial.env; /usr/bin/env -0"):
            results["sh"] = variables_of(output.split("\0"))
        if output := self.run("node", "-e", NODE):
            results["node"] = json.loads(output)
        if output := self.run("docker-compose", "config", "--format", "json"):
            results["compose"] = json.loads(output.replace("$$", "$"))["services"]["a"].get("environment", {})
        self.run("docker", "run", "--env-file", "trial.env", "a")
        if Engine.received:
            results["docker"] = Engine.received.pop()
        return results
