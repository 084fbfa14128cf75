"""The commands that wide.py measures, and their seeded inputs.

The server also has the objects of routes_server.py. In a command, `$n` is a number that is new for each
sample, `$url` is the API, and other variables are in `Server.names`. Commands run in a folder with the
files that write_files() creates. Those in `before` are not measured."""
import json
import random
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from routes_server import put

WORDS = ["host", "port", "timeout", "größe", "池", "retry", "enabled", "replica", "eu-west", "v2"]


class Case(NamedTuple):
    command: str
    grows: bool = False  # whether its job is ten times as large on the large server
    before: Sequence[str] = ()
    statuses: Sequence[int] = (0,)
    consul: str = ""  # the same job with the peers' commands
    etcd: str = ""


def shapes(seed: int, scale: int) -> dict[str, str]:
    """Returns keys in deep folders, flat ones with long names, and large values that need escapes."""
    chance = random.Random(seed)
    depth, width = chance.randint(3, 8), chance.randint(60, 200)

    def line() -> str:
        return f'{chance.choice(WORDS)}{chance.getrandbits(32)}: "{chance.getrandbits(48):x}"\n'

    keys = {"/".join(["deep", *chance.choices(WORDS, k=depth), f"k{number}"]): line()
            for number in range(1000 * scale)}
    keys |= {f"flat/K{chance.getrandbits(4 * width):x}": line() for _ in range(300 * scale)}
    keys |= {f"large/{number}.yaml": "".join(line() for _ in range(chance.randint(4000, 5000)))
             for number in range(4 * scale)}
    return keys | {"one/settings.yaml": "port: 0\n" + "".join(line() for _ in range(1000 * scale))}


def write_files(folder: Path, keys: dict[str, str], scale: int) -> None:
    for name in "deep", "large":
        chosen = [put(key, value)["KV"] for key, value in keys.items() if key.startswith(f"{name}/")]
        (folder / f"{name}.json").write_text(json.dumps(
            [{"key": f"imported/{each['Key']}", "flags": 0, "value": each["Value"]} for each in chosen]))
    for key, value in keys.items():
        (folder / key).parent.mkdir(parents=True, exist_ok=True)
        (folder / key).write_text(value)
    (folder / "txn.json").write_text(json.dumps([put(f"txn/{number}", "1") for number in range(12 * scale)]))
    (folder / "schema.json").write_text('{"type": "string"}')
    (folder / "services.json").write_text(json.dumps(
        {"services": [{"name": f"filed-{number}", "port": 80} for number in range(5 * scale)]}))


def cases(*commands: str, grows: bool = False) -> list[Case]:
    return [Case(command, grows) for command in commands]


def key_cases() -> Iterator[Case]:
    yield Case("kv get few/1", consul="kv get few/1", etcd="get few/1")
    yield Case("kv put plain $n", consul="kv put plain $n", etcd="put plain $n")
    for name in "deep/", "flat/", "large/":
        yield Case(f"kv get {name} --recurse", True, consul=f"kv get -recurse {name}",
                   etcd=f"get --prefix {name}")
        yield Case(f"kv export {name}", True, consul=f"kv export {name}", etcd=f"get --prefix {name} -w json")
        yield from cases(f"kv grep timeout {name}", f"kv grep -i ^TIME.*[0-9]{{3}}: {name}",
                         f"kv sync {name} {name} --check", f"kv export {name} --dir out-$n",
                         f"kv diff {name} {name}none/", f"kv log {name} --recurse --limit 0", grows=True)
        yield Case(f"kv copy {name} copy/ --yes --batches", True, ["kv delete copy/ --recurse --yes"])
    yield Case("kv list deep/", True, consul="kv get -keys -separator= deep/",
               etcd="get --prefix --keys-only deep/")
    for name in "deep", "large":
        yield Case(f"kv import {name}.json", True, consul=f"kv import @{name}.json")
    yield from cases("kv patch one/settings.yaml port=$n", "kv get one/settings.yaml --pointer /port",
                     "kv diff one/settings.yaml", "txn txn.json", "kv du deep/", "schema check many/",
                     "schema set many/ schema.json --dry-run", "env flat/ --once --no-require-keys -- true",
                     grows=True)
    yield Case("kv delete copy/ --recurse --yes", True, ["kv copy deep/ copy/ --yes --batches"])
    yield Case("kv diff many/ --recurse", before=['kv put many/1/1 \'"$n"\''])
    yield Case("kv revert many/ --recurse --yes", before=['kv put many/1/1 \'"$n"\''])
    yield Case("kv rename moved moved-$n", before=["kv put moved $n"])
    yield from cases("kv log busy", "kv log many/ --recurse --limit 20", "kv list many/ --limit 20",
                     "kv put few/1 '\"$n\"' --dry-run", "log --limit 20", "history status", "quota list",
                     "quota set few/ --max-keys 1$n", "schema get few/")
    yield from cases("schema list", "secret list", grows=True)


def service_cases() -> Iterator[Case]:
    yield Case("lock job -- true", consul="lock job true", etcd="lock job -- true")
    yield from cases("lock pool --limit 2 -- true", "locks few/", "session info $session",
                     "service instances web", "service register plain --port 80 --tag v$n",
                     "service maintenance web-0 on why-$n --node box")
    yield from cases("locks", "session list", "service list", "service instances wide",
                     "service register --file services.json", grows=True)


def app_cases() -> Iterator[Case]:
    yield from cases("app get shop", "app status shop", "app log shop", "app show shop", "app freezes",
                     "kv put config/shop.yaml 'a: $n' --dry-run")
    yield from cases("app list", "app status fleet", "app get folder", "app get folder --explain",
                     "app diff folder shop", "kv put config/common.yaml 'common: $n' --dry-run", grows=True)


def operator_cases() -> Iterator[Case]:
    yield from cases("member list", "acl token read", "acl token create --policy one", "acl policy read one",
                     "acl role read one", "acl token create --read few/")
    yield Case("status", statuses=(0, 1))
    yield Case("doctor", True, statuses=(0, 1, 2, 3, 4, 5))
    yield from cases("acl token list", "acl policy list", "acl role list", "snapshot save backup-$n",
                     grows=True)
    for command in "snapshot verify", "snapshot inspect", "kv export deep/ --from-snapshot":
        yield Case(f"{command} backup", True)


def route_cases() -> Iterator[Case]:
    """routes.py has the CPU time of every route. These add the memory for the largest responses."""
    for path in ("kv/?recurse", "kv/many/?history&recurse", "health/service/wide", "health/state/any",
                 "catalog/services", "session/list", "acl/tokens", "apps", "locks", "du/", "snapshot"):
        yield from cases(f"curl -sf $url/{path}", grows=True)
    yield Case("curl -sf --compressed $url/kv/large/?recurse", True)


CASES = [*key_cases(), *service_cases(), *app_cases(), *operator_cases(), *route_cases()]
