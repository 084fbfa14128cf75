"""The cases of app_commands_work.sh about order, the names of variables, and warnings."""
import json
import shlex
import subprocess
from pathlib import Path

from commands import document, put, run, write
from harness.cases import cases_in, run_cases, same

PORTS: dict[str, int] = {}


def warnings(line: str, stdin: str = "") -> list[str]:
    done = subprocess.run(["raftkv", *shlex.split(line)], input=stdin, capture_output=True, text=True,
                          timeout=120, check=True)
    return [text.split("warning: ")[1] for text in done.stderr.splitlines() if "warning: " in text]


def places(found: list[str]) -> list[str]:
    return [text.split(": the ")[0].split(': "')[0].split(": a ")[0] for text in found]


def program(name: str, flags: str = "") -> str:
    # At a shared port, it would warn that it has displaced another app's failed instance.
    port = PORTS.setdefault(name, 8000 + len(PORTS))
    return f"app run {name} --port {port} --no-restart --pristine {flags} -- /usr/bin/env"


def test_order_reaches_every_format() -> None:
    put("routes/a.yaml", "z: 1\nm: 1\nl: [{k: 1, j: 1}]\na: 1")
    put("routes/b.json", '{"a": 2, "m": null, "z": 2}')
    put("routes/c.properties", "p.zz=1\nm=1\np.a=1")
    put("routes/d/c", "1")
    put("routes/d/bb", "1")
    run("app set routes --keep-order --layer routes/a.yaml --layer routes/b.json "
        "--layer routes/c.properties --layer routes/d/")

    def names(flags: str, separator: str) -> str:
        lines = run(f"app get routes {flags}").splitlines()
        return " ".join(line.split(separator)[0].strip(" -") for line in lines)

    same(names("--format yaml", ":"), "z l k j a p zz a m bb c")
    same(names("--format properties", "="), "z l[0].k l[0].j a p.zz p.a m bb c")
    same(names("--format env", "="), "Z L A P_ZZ P_A M BB C")
    same(names("--explain", "\t"), "SETTING z l a p.zz p.a m bb c")
    run("app set routes --no-keep-order")
    same(list(document("routes")), sorted(document("routes")))


def test_partial_order_reveals_no_hidden_name() -> None:
    put("place/open.yaml", "c: 1\nb: {y: 1, x: 1}\na: 1")
    run("app set place --keep-order --optional-layer place/hidden.yaml --layer place/open.yaml")
    run("acl policy create place -", stdin='app "place" { policy = "read" }\n'
        'key "place/open.yaml" { policy = "read" }')
    token = run("acl token create --policy place").strip()
    for hidden in "{}", "a: 0", "b: {x: 0}":
        put("place/hidden.yaml", hidden)
        lines = run(f"app get place --explain --token {token}").split("\n\n")[0].splitlines()
        same([line.split()[0] for line in lines[1:]], ["a", "b.x", "b.y", "c"])


def test_sync_does_not_report_a_held_order_as_served() -> None:
    put("swap/a.yaml", "users: 1\nfallback: 1")
    run("app set swap --keep-order --layer swap/a.yaml")
    document("swap")
    put("swap/a.yaml", "fallback: 1\nusers: 1")
    document("swap")
    run("app rollback swap --yes")
    write("swap/a.yaml", "fallback: 1\nusers: 2")
    run("kv sync swap swap/ --yes --wait", 3, "(order)")
    same(list(document("swap").items()), [("users", 2), ("fallback", 1)])


def test_env_names_arrive_as_written_and_in_free_capitals() -> None:
    put("proxy/a.yaml", "port: 1\ndb: {url: u}")
    put("proxy/b.env", "http_proxy=a\nHTTP_PROXY=b\nno_proxy=c\nnode.name=d\ndb_url=e")
    put("proxy/c/no_proxy", "f")
    run("app set proxy --layer proxy/a.yaml --layer proxy/b.env --optional-layer proxy/c/")
    expected = set("PORT=1 DB_URL=u db_url=e http_proxy=a HTTP_PROXY=b no_proxy=f NO_PROXY=f "
                   "NODE_NAME=d".split())
    same(set(run(program("proxy")).split()), expected | {"node.name=d"})
    same(set(run("app get proxy --format env", says="line 4: the setting /node.name").split()), expected)
    run("kv delete proxy/c/no_proxy")
    document("proxy")
    run("app rollback proxy --yes")
    put("proxy/c/more", "1")
    run(program("proxy", "--file proxy.env"))
    same(set(Path("proxy.env").read_text().split()), expected | {"MORE=1"})


def test_app_identity_gets_env_names_but_no_keys() -> None:
    put("private/a.env", "node.name=a")
    run("app set own --layer private/a.env --optional-layer private/b/")
    token = "--token " + run("acl token create --app own").strip()
    same(sorted(run(program("own", token)).split()), ["NODE_NAME=a", "node.name=a"])
    for line in f"app get own --format env {token}", program("own", f"--file own.env {token}"):
        [warning] = warnings(line)
        assert warning.startswith("the setting /node.name") and "private" not in warning, warning
    put("private/b/db/url", "1")
    put("private/b/db_url", "2")
    run("app get own --format env", 1, "/db/url (from private/b/db/url)")
    run(f"app get own --format env {token}", 1, "/db/url and /db_url are both")


def test_cache_keeps_the_names() -> None:
    put("cached.env", "http_proxy=a")
    run("app set cached --layer cached.env")
    run("app run cached --port 80 --no-restart --cache names.cache --min-uptime 1ms -- "
        "sh -c 'until test -s names.cache; do :; done'")
    run("app delete cached --yes")
    put("cached.env", "other=1")
    run("app set cached --layer cached.env")
    flags = "--cache names.cache --validate 'test -z \"$other\"'"
    same(sorted(run(program("cached", flags)).split()), ["HTTP_PROXY=a", "http_proxy=a"])


def test_separator_joins_nested_names() -> None:
    put("dotnet.yaml", "Db: {max_pool: 1, max: {pool: 2}}")
    run("app set dotnet --layer dotnet.yaml")
    for line in "app get dotnet --format env --env-separator __", program("dotnet", "--env-separator __"):
        same(run(line).split(), ["DB__MAX_POOL=1", "DB__MAX__POOL=2"])
    run("app get dotnet --env-separator __", 2, "--format env")
    run("app get dotnet --format env --env-separator =", 2, "underscores")
    run(program("dotnet", "--file a.json --env-separator __"), 2, "env format")


def test_each_format_has_its_own_warnings() -> None:
    put("forms.yaml", "big: 9007199254740993\nlist: [null]\nquote: it's $5\nsafe: it's\nx.y: 1\nen-US: 1")
    same(warnings("app set forms --layer forms.yaml"), [])
    for name, lines in {"json": [1], "yaml": [], "properties": [2], "env": [3]}.items():
        for command in 2 * [f"app get forms --format {name}"] + [program("forms", f"--file a.{name}")]:
            same(places(warnings(command)), [f"forms.yaml: line {line}" for line in lines])
    same(warnings(program("forms")), [])
    same(places(warnings(program("forms", "--env-separator __"))),
         ["forms.yaml: line 6", "forms.yaml: line 2", "forms.yaml: line 5"])


def test_write_shows_only_the_warnings_that_it_causes() -> None:
    put("pay/a.yaml", "grpc:\npay: true")
    same(places(warnings("app set pay --layer pay/a.yaml --optional-layer pay/b/")), ["pay/a.yaml: line 1"])
    same(places(warnings("kv put pay/b/pay never")), ["pay/b/pay"])
    same(warnings("kv put pay/a.yaml -", "new: 1\ngrpc:\npay: true"), [])
    assert "Warnings:   pay/a.yaml: line 2: " in run("app status pay")
    same(warnings("kv put pay/a.yaml -", "grpc: {}"), [])
    assert "Warnings" not in run("app status pay")


def test_write_to_a_large_app_repeats_no_old_warning() -> None:
    for name in "abc":
        put(f"bulk/{name}.yaml", "".join(f"{name}{number}: 1\n" for number in range(6500)) + "z:")
    run("app set bulk --layer bulk/a.yaml --layer bulk/b.yaml --layer bulk/c.yaml --optional-layer bulk/d/",
        says="without a value")
    same(warnings("kv put bulk/d/new 1"), [])


def test_write_to_a_large_folder_is_checked() -> None:
    put("wide.yaml", "pay: true")
    for number in range(600):
        write(f"wide/{number}", "")
    run("kv sync wide wide/ --batches --yes")
    run("app set wide --layer wide.yaml --layer wide/")
    same(places(warnings("kv put wide/pay never")), ["wide/pay"])
    run("kv put wide/99/below 1", 1, "wide/99")  # the search for warnings does not read that far


def test_write_is_checked_against_unreadable_layers() -> None:
    put("both/hidden.yaml", "pool: 1")
    put("both/open.yaml", "{}")
    run("app set both/a --layer both/open.yaml")
    run("app set both/b --layer both/hidden.yaml --layer both/open.yaml")
    run("acl policy create both -", stdin='app_prefix "both/" { policy = "read" }\n'
        'key "both/open.yaml" { policy = "write" }')
    token = run("acl token create --policy both").strip()
    run(f"kv put both/open.yaml pool: --token {token}", 1, "both/b")


def test_write_shows_only_new_warnings_of_the_parser() -> None:
    put("typed/a.yaml", "a: \u201cx\u201d")
    run("app set typed --layer typed/a.yaml --optional-layer typed/b.yaml", says="typographic")
    same(places(warnings("kv put typed/b.yaml -", "b: \u201cx\u201d")), ["typed/b.yaml: line 1"])
    same(warnings("kv put typed/b.yaml -", "c: 1\nb: \u201cx\u201d"), [])


def test_unreadable_layer_changes_no_warning() -> None:
    put("half/open.yaml", "{}")
    run("app set half --optional-layer half/hidden.yaml --layer half/open.yaml")
    run("acl policy create half -", stdin='app "half" { policy = "read" }\n'
        'key "half/open.yaml" { policy = "write" }')
    token = "--token " + run("acl token create --policy half").strip()
    for hidden in "{}", "pay: true\nmax-pool: 1\nlost:":
        put("half/open.yaml", "{}")
        put("half/hidden.yaml", hidden)
        written = warnings(f"kv put half/open.yaml - {token}", "pay: x\nmaxPool: 2\ngrpc:")
        listed = json.loads(run(f"app status half --json {token}"))["Warnings"]
        same(places(written + listed), 2 * ["half/open.yaml: line 3"])
    same(len(json.loads(run("app status half --json"))["Warnings"]), 4)


run_cases(cases_in(globals()))
