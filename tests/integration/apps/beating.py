"""An instance of shop/prod whose heartbeats the test sends one by one."""
import json
from typing import Any

from harness.cases import same
from harness.waiting import wait_for
from running_shop import Shop


class Process:
    def __init__(self, shop: Shop, name: str, incarnation: int = 1) -> None:
        self.shop, self.started = shop, ""
        self.state: dict[str, Any] = {"Instance": name, "Node": "box", "Incarnation": incarnation,
                                      "Sequence": 0, "Status": "passing", "TTL": "1h"}

    def beat(self, header: str = "", status: int = 200, **once: Any) -> Any:
        self.state["Sequence"] += 1
        header = ", ".join(filter(None, [self.started and f"started={self.started}", header]))
        response = self.shop.node.request("PUT", "/v1/apps/heartbeat/shop/prod?wait=0s", self.state | once,
                                          headers={"X-Raftkv-Process": header} if header else {})
        same(response.status, status, response.body)
        return json.loads(response.body) if status == 200 else response.body.decode()

    def offer(self) -> str:
        """Waits for a version, and returns its ID."""
        return str(wait_for("an offer", lambda: self.beat().get("Version"))["ID"])

    def apply(self, version: str) -> None:
        self.state |= {"Received": version, "Applied": version}
        self.started = self.started or version
        self.beat()
        self.beat()

    def start(self) -> "Process":
        self.apply(self.offer())
        return self
