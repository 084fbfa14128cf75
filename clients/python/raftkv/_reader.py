"""Follows the stable version with blocking reads, which the cluster does not record."""
from ._cluster import Response
from ._session import Options, Session, parse_document


class Reader(Session):
    def __init__(self, options: Options) -> None:
        super().__init__(options)
        self._index = 0

    def _send(self, timeout_s: float) -> Response:
        self._begin_request()
        self._save()
        received = self._workers.received
        path, headers = f"/v1/app/{self._options.app}", {}
        if received and received.id == self._workers.stable_id and not self._failures:
            path += f"?index={self._index}&wait={self._options.ttl_s * 1000 / 3:.0f}ms"
            headers["If-None-Match"] = f'W/"{received.id}"'
        return self._connection.request("GET", path, None, timeout_s, headers)

    def _handle(self, response: Response) -> float:
        if response.status not in (200, 304):
            return self._handle_error(response)
        self._index = int(response.headers.get("X-Consul-Index", ""))
        version = parse_document(response) if response.status == 200 else None
        self._succeed(None if version == self._workers.received else version,
                      version.id if version else self._workers.stable_id)
        return 0

    def _finish(self) -> None:
        self._save()
