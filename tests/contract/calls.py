"""Request helpers for the service test cases."""
import contextlib
import functools

import wire
from registry import case


def put(site, path, body=None):
    return site.ask("PUT", path, body)


def done(site, path, body=None):
    put(site, path, body).is_empty(200)


def read(site, path):
    return site.ask("GET", path).json()


def register(site, name="foo", **members):
    return put(site, "agent/service/register", {"name": name, **members})


def add(site, name="foo", **members):
    register(site, name, **members).is_empty(200)


def add_check(site, **members):
    done(site, "agent/check/register", {"name": "c", **members})


def add_node(site, node, address="192.0.2.1", **members):
    put(site, "catalog/register", {"Node": node, "Address": address, **members}).is_true()


def filtered(site, path, expression):
    return read(site, f"{path}?filter={wire.quote(expression)}")


def ids(entries):
    return [entry["Service"]["ID"] for entry in entries]


@contextlib.contextmanager
def tidy(site):
    """Afterwards nothing is registered. Members stay in the catalog whatever is deregistered."""
    try:
        yield
    finally:
        for node in read(site, "catalog/nodes"):
            if node["Node"] not in sorted(site.nodes)[1:]:
                put(site, "catalog/deregister", {"Node": node["Node"]}).is_true()
        for query in read(site, "query"):
            site.ask("DELETE", f"query/{query['ID']}").is_empty(200)


def fresh_case(number, what, kind="node"):
    """A case that begins with an empty registry, and leaves one."""
    def add_case(function):
        @functools.wraps(function)
        def run(site):
            with tidy(site):
                function(site)
        return case(number, what, kind)(run)
    return add_case
