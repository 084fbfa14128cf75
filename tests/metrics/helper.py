"""Python helpers of the metrics tests. `helper.py FUNCTION ARGUMENT...` calls a function below."""
import http.client
import json
import os
import pathlib
import re
import statistics
import sys
import time
import urllib.parse

TOP = pathlib.Path(__file__).resolve().parents[2]
RULES = "deploy/prometheus/raftkv.rules.yml"
RULE_TESTS = ["deploy/prometheus/raftkv.rules.test.yml", "deploy/prometheus/raftkv.slow-rules.test.yml"]
DASHBOARD = "deploy/grafana/raftkv.json"
MANUAL = "docs/operations/monitoring.md"


def read(name):
    return (TOP / name).read_text(encoding="utf-8")


def connect(address):
    connection = http.client.HTTPConnection(address, timeout=60)

    def ask(path, body=None):
        connection.request("PUT" if body else "GET", path, body and json.dumps(body))
        answer = connection.getresponse()
        text = answer.read().decode()
        assert answer.status == 200, (path, answer.status, text)
        return text
    return ask


def metrics_in(name):
    return set(re.findall(r"\b(?:raftkv|process)_[a-z_]+", read(name)))


def names(address):
    """Every metric that is named exists, and the manual names every one."""
    text = connect(address)("/metrics")
    families = set(re.findall(r"^# TYPE (\w+)", text, re.M))
    known = families | set(re.findall(r"^\w+", text, re.M))
    for name in RULES, DASHBOARD, *(TOP / "docs/operations").glob("*.md"):
        assert metrics_in(name) <= known, (name, metrics_in(name) - known)
    assert families <= metrics_in(MANUAL), families - metrics_in(MANUAL)


def alerts():
    """Every alert has a test, a line in the manual, and a section that helps."""
    defined = set(re.findall(r"alert: (\w+)", read(RULES)))
    for pages in [MANUAL], RULE_TESTS:
        named = set(re.findall(r"RaftKV[A-Z]\w+", "".join(map(read, pages))))
        assert named == defined, (pages, named ^ defined)
    runbooks = re.findall(r"runbook: (\S+)#(\S+)", read(RULES))
    assert len(runbooks) == len(defined)
    for page, anchor in runbooks:
        assert f"#-{anchor}\n" in read(page).lower().replace(" ", "-"), (page, anchor)


def label_pods(folder):
    """Copies the tests of the rules, giving each target the labels that it has on Kubernetes."""
    for name in RULE_TESTS:
        text = read(name).replace(pathlib.Path(RULES).name, str(TOP / RULES))
        text = re.sub(r'instance="(\w+)"', r'\g<0>,pod="pod-\1",node="node-\1"', text)
        text = re.sub(r"instance: (\w+)", r"\g<0>, pod: pod-\1, node: node-\1", text)
        assert "pod-a" in text, name
        pathlib.Path(folder, pathlib.Path(name).name).write_text(text, encoding="utf-8")


def register(address, count, checks_each):
    """Registers services whose first check warns, second is critical, and others pass."""
    ask = connect(address)
    statuses = ["warning", "critical"] + ["passing"] * (int(checks_each) - 2)
    for i in range(int(count)):
        checks = [{"CheckID": f"c{i}-{j}", "Name": "c", "ServiceID": f"s{i}", "Status": status}
                  for j, status in enumerate(statuses)]
        ask("/v1/catalog/register", {"Node": f"h{i % 10}", "Address": "127.0.0.1",
                                     "Service": {"Service": f"s{i}"}, "Checks": checks})


def cost(address):
    """A scrape is at most 200 KB, and in a benchmark takes the node at most 5 ms of CPU."""
    ask, cpu_s, wall_s = connect(address), [], []
    for _ in range(201):
        began = time.monotonic()
        text = ask("/metrics")
        wall_s.append(time.monotonic() - began)
        cpu_s.append(float(re.search(r"^process_cpu_seconds_total (.*)", text, re.M)[1]))
    cpu_ms, wall_ms = (cpu_s[-1] - cpu_s[0]) * 1000 / 200, statistics.median(wall_s) * 1000
    print(f"  a scrape: {len(text)} bytes, {cpu_ms:.2f} ms of CPU, answered in {wall_ms:.2f} ms (median)")
    assert len(text) <= 200000 and cpu_ms > 0
    assert cpu_ms <= 5 or not os.environ.get("RK_BENCH")


def shorten(folder, *targets):
    """Adapts the shipped Prometheus files to these nodes, scaling a minute down to half a second."""
    def shorter(match):
        return f"{int(match[1]) * {'s': 1000, 'm': 60000}[match[2]] // 120}ms"
    for name in RULES, "deploy/prometheus/prometheus.yml":
        text = re.sub(r"\b(\d+)([sm])\b", shorter, read(name).replace("interval: 15s", "interval: 250ms"))
        text = text.replace('["127.0.0.1:8500"]', json.dumps(targets))
        pathlib.Path(folder, pathlib.Path(name).name).write_text(text, encoding="utf-8")


def dashboard(prometheus):
    """Every query of the dashboard finds something."""
    ask = connect(prometheus)
    for panel in json.loads(read(DASHBOARD))["panels"]:
        for target in panel["targets"]:
            query = target["expr"].replace("$instance", ".*").replace("$__rate_interval", "1m")
            answer = json.loads(ask("/api/v1/query?" + urllib.parse.urlencode({"query": query})))
            assert answer["data"]["result"], query


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
