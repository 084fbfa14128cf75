"""The follow() of apps/sample_service.py, implemented with the Python library on the module path."""
import contextlib
import signal

import raftkv
from harness.waiting import pause


def follow(app, port, apply, healthy):
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with raftkv.start(app, port=port, apply=lambda settings: apply(dict(settings))) as instance:
        with contextlib.suppress(KeyboardInterrupt):
            while True:
                instance.set_health("passing" if healthy() else "critical")
                pause(0.1)
