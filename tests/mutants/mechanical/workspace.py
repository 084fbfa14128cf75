"""A scratch copy of the source tree, in which programs are relinked with some objects replaced."""
import filecmp
import shlex
import shutil
import subprocess
from pathlib import Path

from scope import SCRIPT_PROGRAMS, UNIT_PROGRAMS


def output_of(command: list[str], directory: Path) -> str:
    return subprocess.run(command, cwd=directory, check=True, text=True, stdout=subprocess.PIPE).stdout


class Workspace:
    """Copies and builds the tree. A directory from an earlier run is updated incrementally."""

    def __init__(self, source: Path, configured_build: Path, directory: Path) -> None:
        self.root = directory
        self.build = directory / "build"
        self.output = directory / "output"
        self._copy(source)
        self.output.mkdir(exist_ok=True)
        if not (self.build / "Makefile").exists():
            self.build.mkdir(exist_ok=True)
            options = shlex.split(output_of(["./config.status", "--config"], configured_build))
            output_of(["autoreconf", "-i"], self.root)
            output_of(["../configure", *options], self.build)
        self._make("Makefile")
        self.unit_programs = [program for program in self._variable("unit_programs")
                              if any(Path(program).match(glob) for glob in UNIT_PROGRAMS.split())]
        self._make(*self.unit_programs, *SCRIPT_PROGRAMS)
        self._compiler = self._variable("COMPILE")
        self._link_commands = self._read_link_commands([*self.unit_programs, SCRIPT_PROGRAMS[0]])

    def _copy(self, source: Path) -> None:
        names = output_of(["git", "ls-files", "--cached", "--others", "--exclude-standard"], source)
        for name in names.splitlines():
            original, copy = source / name, self.root / name
            if original.is_file() and not (copy.exists() and filecmp.cmp(original, copy, shallow=False)):
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(original, copy)

    def _make(self, *arguments: str) -> str:
        return output_of(["make", "-s", "--no-print-directory", *arguments], self.build)

    def _variable(self, name: str) -> list[str]:
        return self._make(f"--eval=print-variable: ; @: $(info $({name}))", "print-variable").split()

    def _read_link_commands(self, programs: list[str]) -> dict[str, list[str]]:
        commands = {}
        for line in self._make("--dry-run", "V=1", "--what-if=src/base/libbase.a", *programs).splitlines():
            words = line.split()
            if "-o" in words:
                commands[words[words.index("-o") + 1]] = words
        return commands

    def compile(self, file: str, source: str, target: Path, flags: list[str]) -> bool:
        """Compiles `source` in place of `file`. Returns False if it does not compile."""
        # Mutants may leave variables unused, but a function that returns no value is not a valid mutant.
        command = [*self._compiler, "-g0", "-Wno-error", "-Werror=return-type", *flags]
        copy = self.output / file
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_text(source)
        command += ["-c", "-o", str(target), str(copy)]
        return subprocess.run(command, cwd=self.build, stderr=subprocess.DEVNULL).returncode == 0

    def link(self, program: str, objects: list[Path], target: Path, flags: list[str]) -> None:
        """Links `program` as `target`, with `objects` in place of the corresponding library members."""
        command = list(self._link_commands[program])
        position = command.index("-o")
        # LLD takes each symbol from the first library that has it, regardless of where it is referenced.
        command[position:position + 2] = ["-fuse-ld=lld", *flags, "-o", str(target),
                                          "-Wl,--start-lib", *map(str, objects), "-Wl,--end-lib"]
        target.parent.mkdir(parents=True, exist_ok=True)
        output_of(command, self.build)
