"""Runs the API server's pods in namespaces, probes them and reports their readiness.

Every image is the host's /usr, plus images/NAME as /opt. The root is read-only. A hosts file for each
Kubernetes namespace replaces DNS and kube-proxy. Where a kubelet would restart a container, the pod's thread
raises an exception. It ignores preStop hooks and resource limits."""
import base64
import contextlib
import os
import re
import signal
import subprocess
import sys
import threading
import time
import urllib.request
from pathlib import Path
from typing import Any

from control_plane import ADDRESS, BRIDGE, request
from harness.cases import check, same
from harness.waiting import DEADLINE_FACTOR, pause
from sandbox import run, spawn


def fetch(address: str, port: int, path: str = "/") -> str | None:
    try:
        with urllib.request.urlopen(f"http://{address}:{port}{path}", timeout=DEADLINE_FACTOR) as response:
            return str(response.read().decode())
    except OSError:
        return None


class Probe:
    def __init__(self, address: str, container: Any, kind: str, passes: bool) -> None:
        self.address, self.rule = address, container.get(kind + "Probe")
        self.ports = {port["name"]: port["containerPort"] for port in container.get("ports", [])}
        self.passes, self.failures, self.due = passes or not self.rule, 0, 0.0

    def poll(self) -> bool:
        if self.rule and time.monotonic() >= self.due:
            self.due = time.monotonic() + self.rule["periodSeconds"]
            port, path = self.rule["httpGet"]["port"], self.rule["httpGet"]["path"]
            if fetch(self.address, self.ports.get(port, port), path) is None:
                self.failures += 1
                self.passes &= self.failures < self.rule["failureThreshold"]
            else:
                self.passes, self.failures = True, 0
        return self.passes


class Pod(threading.Thread):
    def __init__(self, item: Any, number: int) -> None:
        super().__init__(name=item["metadata"]["name"], daemon=True)
        self.spec, self.namespace = item["spec"], item["metadata"]["namespace"]
        self.labels, self.uid = item["metadata"]["labels"], item["metadata"]["uid"]
        self.address, self.network = f"10.9.1.{number}", f"pod{number}"
        self.is_ready, self.deleted = False, threading.Event()

    def api(self, path: str, method: str = "GET", body: object = None) -> Any:
        return request(f"namespaces/{self.namespace}/{path}", method, body)

    def volume_files(self, source: Any) -> dict[str, bytes]:
        if secret := source.get("secret"):
            data = self.api(f"secrets/{secret['secretName']}")["data"]
            return {name: base64.b64decode(text) for name, text in data.items()}
        if config := source.get("configMap"):
            data = self.api(f"configmaps/{config['name']}")["data"]
            return {name: text.encode() for name, text in data.items()}
        if token := source.get("serviceAccountToken"):
            issued = self.api(f"serviceaccounts/{self.spec['serviceAccountName']}/token", "POST",
                              {"spec": {"audiences": token.get("audience", "").split()}})
            return {token["path"]: issued["status"]["token"].encode()}
        return {name: data for part in source.get("projected", {}).get("sources", [])
                for name, data in self.volume_files(part).items()}

    def create_volume(self, volume: Any) -> Path:
        folder = Path("volumes", self.name if "persistentVolumeClaim" in volume else self.uid, volume["name"])
        folder.mkdir(parents=True, exist_ok=True)
        os.chown(folder, 0, self.spec["securityContext"].get("fsGroup", 0))
        folder.chmod(0o2777 if "emptyDir" in volume else 0o2775)
        for name, data in self.volume_files(volume).items():
            (folder / name).write_bytes(data)
            (folder / name).chmod(volume.get("secret", {}).get("defaultMode", 0o644))
        return folder

    def start_container(self, container: Any, volumes: dict[str, Path]) -> subprocess.Popen[bytes]:
        fields = {"metadata.name": self.name, "status.podIP": self.address}
        variables = {item["name"]: item.get("value") or fields[item["valueFrom"]["fieldRef"]["fieldPath"]]
                     for item in container.get("env", [])} | {"PATH": "/opt:/usr/bin"}
        command = [re.sub(r"\$\((\w+)\)", lambda match: variables[match[1]], word)
                   for word in container.get("command", ["raftkvd"]) + container.get("args", [])]
        mounts = (f"--ro-bind /usr /usr --symlink usr/lib /lib --symlink usr/lib64 /lib64 --proc /proc "
                  f"--dev /dev --dir /etc --ro-bind hosts.{self.namespace} /etc/hosts "
                  f"--ro-bind images/{container['image'].split(':')[0]} /opt").split()
        mounts += ["--ro-bind", sys.base_prefix, "/python"]  # for shop.py
        for mount in container["volumeMounts"]:
            mounts += ["--dir", mount["mountPath"], "--ro-bind" if mount.get("readOnly") else "--bind",
                       str(volumes[mount["name"]]), mount["mountPath"]]
        user = self.spec["securityContext"]
        return spawn(f"pod-{self.name}", "nsenter", f"--net={self.network}", "bwrap", "--unshare-pid",
                     "--as-pid-1", "--unshare-uts", "--hostname", self.name, *mounts, "--remount-ro", "/",
                     "setpriv", f"--reuid={user['runAsUser']}", f"--regid={user['runAsGroup']}",
                     "--clear-groups", "--inh-caps=-all", "env", "-i",
                     *(f"{name}={value}" for name, value in variables.items()), *command)

    def connect(self) -> None:
        Path(self.network).touch()
        run("unshare", f"--net={self.network}", "ip", "-batch", "-",
            text=f"link set lo up\nlink add eth0 up type veth peer {self.network} netns {os.getpid()}\n"
                 f"address add {self.address}/16 dev eth0\n")
        run("ip", "link", "set", self.network, "master", BRIDGE, "up")

    def report(self) -> None:
        status = {"phase": "Running", "conditions": [{"type": "Ready", "status": str(self.is_ready)}]}
        with contextlib.suppress(urllib.error.HTTPError):  # the pod was deleted meanwhile
            self.api(f"pods/{self.name}/status", "PATCH", {"metadata": {"uid": self.uid}, "status": status})

    def supervise(self, container: Any, process: subprocess.Popen[bytes]) -> None:
        startup, liveness, readiness = (Probe(self.address, container, kind, kind == "liveness")
                                        for kind in ("startup", "liveness", "readiness"))
        while not self.deleted.wait(0.1):
            same(process.poll(), None, "exit status")
            if startup.passes or startup.poll():
                check(liveness.poll(), "the liveness probe failed")
                if readiness.poll() != self.is_ready:
                    self.is_ready = readiness.passes
                    self.report()
        self.is_ready = False
        os.kill(int(run("pgrep", "-P", str(process.pid))), signal.SIGTERM)
        process.wait(self.spec["terminationGracePeriodSeconds"])

    def run(self) -> None:
        self.connect()
        volumes = {volume["name"]: self.create_volume(volume) for volume in self.spec["volumes"]}
        for container in self.spec.get("initContainers", []):
            same(self.start_container(container, volumes).wait(), 0, "status of the init container")
        [container] = self.spec["containers"]
        self.supervise(container, self.start_container(container, volumes))


class Kubelet(threading.Thread):
    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.pods: list[Pod] = []  # including deleted ones, so that no address is reused
        self.write_hosts("default", [])
        run("mount", "--bind", "hosts.default", "/etc/hosts")

    def running(self, namespace: str) -> list[Pod]:
        return [pod for pod in self.pods if pod.namespace == namespace and pod.is_alive()]

    def write_hosts(self, namespace: str, services: list[Any]) -> None:
        text = f"127.0.0.1 localhost\n{ADDRESS} kubernetes.default.svc\n"
        for service in services:
            name, spec = service["metadata"]["name"], service["spec"]
            for pod in self.running(service["metadata"]["namespace"]):
                is_selected = "selector" in spec and spec["selector"].items() <= pod.labels.items()
                if is_selected and (pod.is_ready or spec.get("publishNotReadyAddresses")):
                    text += f"{pod.address} {name}.{pod.namespace}.svc\n"
                    if pod.spec.get("subdomain") == name and pod.namespace == namespace:
                        text += f"{pod.address} {pod.name}.{name}\n"
        # The file is mounted, so it cannot be replaced. Truncating it would show readers an empty file.
        with open(os.open(f"hosts.{namespace}", os.O_WRONLY | os.O_CREAT, 0o644), "w") as file:
            file.write(text.ljust(4096, "\n"))

    def run(self) -> None:
        while True:
            items = {item["metadata"]["uid"]: item for item in request("pods")["items"]}
            services = request("services")["items"]
            for namespace in {"default", *(item["metadata"]["namespace"] for item in items.values())}:
                self.write_hosts(namespace, services)
            for pod in self.pods:
                if not items.pop(pod.uid, None):
                    pod.deleted.set()
                    pod.join()
            for item in items.values():
                self.pods.append(Pod(item, len(self.pods) + 1))
                self.pods[-1].start()
            pause(0.5)
