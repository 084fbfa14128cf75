"""Clients that wait in the queue of one lock during a round of faults, and the checks of their history.

To the linearizability checker, the lock is a register whose value is the holder's session. An acquire is a
check-and-set from 0 to the session, and a release is the reverse. Each turn has a new session, which has no
TTL and no lock delay, so only its own client can end its hold."""
import dataclasses
import itertools
import json
import random
from concurrent.futures import ThreadPoolExecutor

from harness.cases import check
from harness.client import try_request
from harness.waiting import pause
from world import now

CLIENTS = 4
KEY = "/v1/kv/lock"
QUEUE_MS = 30, 300, 5000, 5000
TIMEOUTS_S = 0.05, 0.5, 1, 2  # a client that times out hangs up


def now_us():
    return int(now() * 1000000)


def number_of(session):
    return int(session.replace("-", "")[:15] or "0", 16)


@dataclasses.dataclass
class Turn:
    """Times are in microseconds."""
    session: str
    asked: int
    attempts: int = 0
    fence: int = 0  # 0 unless the response was `true`
    answered: int = 0
    releasing: int = 0
    ended: int = 0  # from when the session is known not to hold the lock; 0: never

    def changes(self):
        number, ended = number_of(self.session), self.ended or "?"
        return [f"cas 1 0>{number} {self.asked}-{self.answered if self.fence else ended}",
                f"cas 1 {number}>0 {self.releasing if self.fence else self.asked}-{ended}"]


class LockLoad:
    def __init__(self, addresses, seed, seconds):
        self.addresses, self.until = addresses, now() + seconds
        self.turns, self.reads = {}, []
        pool = ThreadPoolExecutor(CLIENTS)
        self.clients = [pool.submit(self.contend, random.Random(f"{seed} {n}")) for n in range(CLIENTS)]
        pool.shutdown(wait=False)

    def send(self, dice, method, path, body=None, timeout=1):
        response = try_request(dice.choice(self.addresses), method, path, body, timeout=timeout)
        if response.status not in (200, 404):
            pause(0.02)
        return response

    def contend(self, dice):
        while now() < self.until:
            created = self.send(dice, "PUT", "/v1/session/create", {"LockDelay": "0s", "Checks": []})
            if created.status == 200:
                turn = Turn(json.loads(created.body)["ID"], now_us())
                self.turns[turn.session] = turn
                self.acquire(dice, turn)
                for _ in range(1 if turn.fence else 4):  # a place that was left behind gets its turn
                    pause(dice.uniform(0, 0.06))
                    self.read(dice, turn)
                self.finish(dice, turn)

    def acquire(self, dice, turn):
        """After a failure, repeats the request at any node or gives up."""
        while True:
            turn.attempts += 1
            response = self.send(dice, "PUT", f"{KEY}?acquire={turn.session}&queue={dice.choice(QUEUE_MS)}ms",
                                 timeout=dice.choice(TIMEOUTS_S))
            turn.answered = now_us()
            if response.status == 200 or dice.random() < 0.5:
                break
        if response.body == b"true":
            turn.fence = int(response.headers["X-Raftkv-Fence"])
        elif response.body == b"false" and turn.attempts == 1:
            turn.ended = turn.answered

    def read(self, dice, turn):
        invoked, response = now_us(), self.send(dice, "GET", KEY)
        if response.status == 200:
            self.reads.append((turn, json.loads(response.body)[0].get("Session", ""), invoked, now_us()))

    def finish(self, dice, turn):
        """Frees the lock with a release, or with the end of the session."""
        turn.releasing = now_us()
        if turn.fence and dice.random() < 0.7:
            if self.send(dice, "PUT", f"{KEY}?release={turn.session}").status == 200:
                turn.ended = now_us()
        while now() < self.until:
            if self.send(dice, "PUT", f"/v1/session/destroy/{turn.session}").status == 200:
                turn.ended = turn.ended or now_us()
                break

    def history(self):
        """Waits for the clients, and returns the lines for check-history.

        A session that was not told `true` may have held the lock briefly, so its changes count if a read
        shows them. A session that asked several times may have held it several times. Reads that show such
        a session are omitted, except that of its own client after `true`."""
        for client in self.clients:
            client.result()
        reads = [(holder, invoked, returned) for reader, holder, invoked, returned in self.reads
                 if not holder or self.turns[holder].attempts == 1
                 or (holder == reader.session and reader.fence)]
        seen = {holder for holder, _, _ in reads}
        return ([f"get 1 {number_of(holder)} {invoked}-{returned}" for holder, invoked, returned in reads]
                + [line for turn in self.turns.values() if turn.fence or turn.session in seen
                   for line in turn.changes()])

    def check_fences(self):
        """Returns the number of turns that got the lock."""
        held = sorted((turn for turn in self.turns.values() if turn.fence), key=lambda turn: turn.answered)
        for earlier, later in itertools.pairwise(held):
            check(earlier.fence < later.fence, f"the fencing token does not rise from {earlier} to {later}")
        return len(held)
