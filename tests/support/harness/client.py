"""HTTP requests that each use a new connection."""
import collections
import contextlib
import http.client
import json

TIMEOUT_S = 120
Response = collections.namedtuple("Response", "status body headers")


def request(address, method, path, body=None, headers=None, timeout=TIMEOUT_S, token=""):
    """`address` is HOST:PORT. A body that is a dict or a list is sent as JSON."""
    with contextlib.closing(http.client.HTTPConnection(address, timeout=timeout)) as connection:
        connection.request(method, path, json.dumps(body) if isinstance(body, (dict, list)) else body,
                           ({"X-Consul-Token": token} if token else {}) | (headers or {}))
        response = connection.getresponse()
        return Response(response.status, response.read(), response.headers)


def try_request(*arguments, **options):
    """Like request(), but returns status 0 and the error if there is no response."""
    try:
        return request(*arguments, **options)
    except (OSError, http.client.HTTPException) as error:
        return Response(0, repr(error).encode(), {})
