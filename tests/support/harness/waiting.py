"""Waits for conditions. Deadlines suit an idle machine, and are multiplied by DEADLINE_FACTOR."""
import select
import time

from .cases import Failure, same, setting

DEADLINE_FACTOR = int(setting("RK_DEADLINE_FACTOR", 1))


def pause(seconds):
    select.select([], [], [], seconds)


def attempts(seconds, every_s):
    """Yields at once, and then after each pause until the deadline has passed."""
    deadline = time.monotonic() + seconds * DEADLINE_FACTOR
    yield
    while time.monotonic() < deadline:
        pause(every_s)
        yield


def wait_for(what, condition, seconds=30, every_s=0.03, ignore=()):
    """Returns the first true result of condition(). The exceptions in `ignore` count as false results."""
    cause = None
    for _ in attempts(seconds, every_s):
        try:
            if result := condition():
                return result
        except ignore as error:
            cause = error
    raise Failure(f"timed out after {seconds * DEADLINE_FACTOR:g} s waiting for {what}") from cause


def poll(probe, wanted, seconds):
    """Returns the result of probe() once it equals `wanted`, or its last result at the deadline."""
    for _ in attempts(seconds, 0.1):
        try:
            result = probe()
        except (LookupError, TypeError, AttributeError, OSError) as error:  # no or an incomplete response
            result = repr(error)
        if result == wanted:
            break
    return result


def wait_for_value(what, probe, wanted, seconds=90):
    same(poll(probe, wanted, seconds), wanted, f"timed out waiting for {what}")
