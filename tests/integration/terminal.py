"""raftkv at a terminal, against three nodes. Usage: terminal.py RAFTKV PID

PID is that of n1, which RAFTKV_ADDR names; it is killed. Files go to the working directory.
"""
import fcntl
import os
import re
import select
import signal
import struct
import subprocess
import sys
import termios
import time

RAFTKV = sys.argv[1]
DEADLINE_S = 60
LEFT = r"\x1b\[\?25h\x1b\[\?1049l"


def terminal_adopt():
    fcntl.ioctl(0, termios.TIOCSCTTY, 0)
    for number in (signal.SIGINT, signal.SIGTSTP, signal.SIGHUP):
        signal.signal(number, signal.SIG_DFL)  # a test in the background has some ignored


class Terminal:
    def __init__(self, *words, stdout=None):
        self.ours, self.theirs = os.openpty()
        self.mode = termios.tcgetattr(self.theirs)
        self.unread = ""
        self.process = subprocess.Popen(
            [RAFTKV, *words], stdin=self.theirs, stdout=stdout or self.theirs, stderr=self.theirs,
            env={**os.environ, "TERM": "xterm"}, start_new_session=True, preexec_fn=terminal_adopt)

    def shows(self, pattern):
        until = time.monotonic() + DEADLINE_S
        while not (found := re.search(pattern, self.unread)):
            assert time.monotonic() < until, f"no {pattern} in {self.unread[-2000:]!r}"
            if select.select([self.ours], [], [], 1)[0]:
                self.unread += os.read(self.ours, 65536).decode()
        self.unread = self.unread[found.end():]
        return self

    def leaves_at(self, key):
        assert termios.tcgetattr(self.theirs) != self.mode
        os.write(self.ours, key)
        self.shows(LEFT)
        assert termios.tcgetattr(self.theirs) == self.mode
        return self

    def ends(self, status=0):
        assert self.process.wait(DEADLINE_S) == status


def progress_is_shown_only_at_a_terminal():
    for words, pattern in (("kv export", r"exporting \d+ keys"),
                           ("kv import keys.json", r"importing .* 1 of 1 keys"),
                           ("snapshot save backup", r"saving .*MiB.*checking"),
                           ("snapshot restore backup", r"checking .*sending .*uploaded;")):
        Terminal(*words.split(), stdout=subprocess.DEVNULL).shows(pattern + r".*\r\x1b\[K").ends()
        assert subprocess.run([RAFTKV, *words.split()], capture_output=True, check=True).stderr == b""


def top_outlives_its_node_a_stop_and_a_resize():
    top = Terminal("top").shows("All members are healthy")
    os.kill(int(sys.argv[2]), signal.SIGKILL)
    top.shows(r"If one more voter fails.*n1 +unreachable.*n2 +healthy +\w+ +\d+ +\d+ +\d+ ")
    top.leaves_at(b"\x1a")
    os.waitpid(top.process.pid, os.WUNTRACED)
    top.process.send_signal(signal.SIGCONT)
    fcntl.ioctl(top.ours, termios.TIOCSWINSZ, struct.pack("4H", 3, 17, 0, 0))
    top.shows(r"\[3H\S*q quits; a taller(?! )").leaves_at(b"q").ends()


progress_is_shown_only_at_a_terminal()
Terminal("status", "--watch").shows("APPLIED.*APPLIED").leaves_at(b"\x03").ends(-signal.SIGINT)
top_outlives_its_node_a_stop_and_a_resize()
