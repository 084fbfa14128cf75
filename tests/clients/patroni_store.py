"""Patroni's own class for Consul. Debian's Patroni runs only on Debian's Python, so it gets a process."""
import json
import subprocess
import sys


class PatroniStore:
    """Has the methods of that class, except that get_cluster() returns only the leader's name."""

    def __init__(self, settings):
        self.process = subprocess.Popen(["/usr/bin/python3", "-I", __file__, json.dumps(settings)],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()

    def __getattr__(self, method):
        def call(*arguments, **options):
            print(json.dumps([method, arguments, options]), file=self.process.stdin, flush=True)
            response = self.process.stdout.readline()
            assert response, f"Patroni ended in {method}()"
            return json.loads(response)
        return call


def serve(settings):
    from patroni.dcs.consul import Consul
    store = Consul(settings)
    for method, arguments, options in map(json.loads, sys.stdin):
        result = getattr(store, method)(*arguments, **options)
        if method == "get_cluster":
            result = result.leader and result.leader.name
        print(json.dumps(result), flush=True)


if __name__ == "__main__":
    serve(json.loads(sys.argv[1]))
