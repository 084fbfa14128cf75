"""A supervised command gets each signal exactly once, however it was sent.

The argument is a folder for the test's files."""
import faulthandler
import os
import pty
import signal
import subprocess
import sys

# Reports each signal that it gets. With an argument, it first leaves raftkv's process group, like `timeout`.
COMMAND = """
import os, signal, sys
awaited = {signal.SIGHUP, signal.SIGINT, signal.SIGTERM, signal.SIGUSR1, signal.SIGUSR2}
signal.pthread_sigmask(signal.SIG_BLOCK, awaited)
if sys.argv[2:]:
    os.setpgid(0, 0)
with open(sys.argv[1], "w", buffering=1) as report:
    print(os.getppid(), file=report)
    while True:
        print(int(signal.sigwait(awaited)), file=report)
"""


def check(words, leaves_group):
    path = os.path.join(sys.argv[1], "signals.fifo")
    os.mkfifo(path)
    pid, terminal = pty.fork()
    if pid == 0:
        for number in signal.SIGHUP, signal.SIGINT:
            signal.signal(number, signal.SIG_DFL)
        command = [sys.executable, "-c", COMMAND, path, *["leave"] * leaves_group]
        os.execvp("raftkv", ["raftkv", *words, "--", *command])
    with open(path) as report:
        guard = int(report.readline())

        def expect(number, how):
            """SIGUSR2 takes the same way through raftkv, so it arrives after any second copy."""
            got = [int(report.readline())]
            os.kill(pid, signal.SIGUSR2)
            while got[-1] != signal.SIGUSR2:
                got.append(int(report.readline()))
            assert got == [number, signal.SIGUSR2], (words, leaves_group, how, got)

        try:
            os.kill(pid, signal.SIGUSR1)
            expect(signal.SIGUSR1, "to raftkv")
            for number in signal.SIGHUP, signal.SIGHUP, signal.SIGUSR1:
                os.killpg(pid, number)
                expect(number, "to the group")
                os.kill(pid, number)
                expect(number, "to raftkv, after one to the group")
            subprocess.run(["pkill", "-HUP", "--session", str(pid), "raftkv"], check=True)
            expect(signal.SIGHUP, "by name")
            os.write(terminal, b"\x03")
            expect(signal.SIGINT, "Ctrl-C")
            os.killpg(pid, signal.SIGTERM)
            expect(signal.SIGTERM, "to the group")
        finally:
            os.kill(guard, signal.SIGKILL)
            os.waitpid(pid, 0)
    os.close(terminal)
    os.remove(path)


faulthandler.dump_traceback_later(120, exit=True)
for leaves in False, True:
    check(["lock", f"signals-{leaves}"], leaves)
    check(["service", "run", "signals", "--port", "1"], leaves)
