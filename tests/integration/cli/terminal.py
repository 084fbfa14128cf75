"""raftkv at a terminal, against three nodes. Usage: terminal.py RAFTKV PID

PID is that of n1, which RAFTKV_ADDR names; it is killed. Files go to the working directory.
"""
import contextlib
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
                           ("snapshot restore backup --yes", r"checking .*sending .*uploaded;")):
        Terminal(*words.split(), stdout=subprocess.DEVNULL).shows(pattern + r".*\r\x1b\[K").ends()
        lines = subprocess.run([RAFTKV, *words.split()], capture_output=True, check=True).stderr.split(b"\r")
        assert lines == [b""] or (len(lines) == 1 and b"to undo this" in lines[0]), lines


def printed_at_a_terminal(*words):
    terminal = Terminal(*words)
    os.close(terminal.theirs)
    printed = b""
    with contextlib.suppress(OSError):  # reading fails once the command has closed the terminal
        while data := os.read(terminal.ours, 65536):
            printed += data
    terminal.process.wait(DEADLINE_S)
    os.close(terminal.ours)
    return printed.decode().replace("\r\x1b[K", "").replace("\r\n", "\n")


def users_text_cannot_control_the_terminal():
    name, shown_name = "a\u009b\u202e\u200f\u00e9", r"a\xc2\x9b\xe2\x80\xae\xe2\x80\x8f" + "\u00e9"
    text, shown_text = f"\x1b]0;t\x07\r{name}", rf"\x1b]0;t\x07\x0d{shown_name}"
    for words in (["kv", "put", f"odd/{name}", text], ["service", "register", "odd", "--tag", name]):
        subprocess.run([RAFTKV, *words], check=True, stdout=subprocess.DEVNULL)
    for shown, words in ((shown_text, ["kv", "get", f"odd/{name}"]),
                         (shown_text, ["kv", "get", "odd", "--recurse"]),
                         (shown_text, ["kv", "grep", "t", "odd/"]),
                         (shown_text, [text]),
                         (shown_name, ["kv", "get", name]),
                         (shown_name, ["kv", "list", "odd/"]),
                         (shown_name, ["kv", "list", "odd/", "--json"]),
                         (shown_name, ["kv", "log", "odd", "--recurse"]),
                         (shown_name, ["kv", "export"]),
                         (shown_name, ["service", "list"]),
                         (shown_name, ["service", "instances", "odd"])):
        printed = printed_at_a_terminal(*words)
        assert shown in printed and re.sub(r"[\n\t]", "", printed).isprintable(), (words, printed)
    assert subprocess.check_output([RAFTKV, "kv", "get", f"odd/{name}"]) == text.encode()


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
users_text_cannot_control_the_terminal()
Terminal("status", "--watch").shows("APPLIED.*APPLIED").leaves_at(b"\x03").ends(-signal.SIGINT)
top_outlives_its_node_a_stop_and_a_resize()
