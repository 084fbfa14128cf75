"""The cases of spring_apps_work.sh. They share a node, so each uses its own app."""
import json
import socket
import subprocess
from pathlib import Path

from commands import definition, document, put, run, write
from harness.cases import cases_in, run_cases, same
from harness.processes import free_port
from harness.waiting import wait_for

ON = "\n---\nspring.config.activate.on-profile: "
IMPORT = "spring.config.import: "
PORT = free_port()


def define(app: str, text: str, flags: str = "--merge spring", says: str = "") -> None:
    put(f"{app}.yml", text)
    run(f"app set {app} --layer {app}.yml --optional-layer {app}/ {flags}", says=says)
    document(app)


def change(app: str, text: str) -> object:
    put(f"{app}.yml", text)
    return document(app)


def environment(app: str, flags: str = "") -> str:
    return str(run(f"app run {app} --port {PORT} --no-restart --pristine {flags} -- /usr/bin/env"))


def test_flags_and_manifest_give_the_same_definition() -> None:
    define("both", f"a: 1{ON}prod & eu\na: 2", "--profile prod --merge spring --profile eu")
    same(document("both"), {"spring.profiles.active": "prod,eu", "a": 2})
    manifest = "apps: {both: {layers: [both.yml, optional: both/], %s}}"
    write("apps.yaml", manifest % "merge: spring, profile: [prod, eu], keep-order: false")
    run("app apply apps.yaml --check")
    run("app set both --merge helm", 1, "patch or spring")
    run("app set both --keep-order", 1, "cannot be combined")
    change("both", "a: 1")
    write("apps.yaml", manifest % "merge: patch, keep-order: true")
    diff = run("app apply apps.yaml --yes")
    assert "-merge: spring" in diff and "+keep-order: true" in diff, diff
    run("app set both --no-keep-order --profile a --profile b", says="only the last --profile")
    assert not {"Merge", "KeepOrder"} & set(definition("both"))


def test_nested_schema_is_refused_even_before_the_keys_exist() -> None:
    write("nested.yaml", "properties: {db: {properties: {url: {type: string}}}}")
    run("app set nested --merge spring --layer none.yml --schema nested.yaml", 1, "would check nothing")


def test_doubtful_layers_get_warnings() -> None:
    define("gap", "l[0]: a\nl[2]: b", says="an earlier index is missing")
    define("twice", "a-b: 1\naB: 2", says="sets this name twice")
    define("map", "m: {0: a, 1: b}\n---\nm: {0: c}", says="replaced whole")
    define("typo", f"a: 1{ON}prod\na: 2", "--merge spring --profile prd", "prd selects no document")
    define("clean", f"a-b: [1, 2]\nc:{ON}prod\naB: [3]", "--merge spring --profile prod")
    same(json.loads(run("app status clean --json")).get("Warnings"), None)


def test_imports_get_warnings() -> None:
    def warnings(text: str) -> str:
        change("import", text)
        return str(json.loads(run("app status import --json")).get("Warnings"))

    define("import", f"a: 1\n{IMPORT}/a.yml", says="line 2: spring.config.import is left to the program")
    for location in "a.yml", "optional:./a.yml", "etc/", "a-${B:c}.yml", "[/a.yml;b.yml, /c.yml]":
        assert "a relative import" in warnings(IMPORT + location), location
    for location in "/a.yml", "optional:file:a.yml", "classpath:a.yml", "${A:b,c}/d.yml", "aws-sm:a":
        assert "a relative import" not in warnings(IMPORT + location), location
    same(warnings(f"{IMPORT}''{ON}other\n{IMPORT}a.yml"), "None")
    assert "line 3: as in Spring Boot, an empty" in warnings(f"{IMPORT}/a.yml\n---\n{IMPORT}")
    assert "must name a single" in warnings(f"{IMPORT}${{A}}\n---\n{IMPORT}['s:a,b']")


def test_program_is_warned_that_the_variable_overrides_imports() -> None:
    define("override", f"{IMPORT}optional:configtree:/run/secrets/")
    for flags, is_warned in ("", True), ("--file o.env", True), ("--file o.yaml", False):
        command = f"raftkv app run override --port {PORT} --no-restart {flags} -- true"
        said = subprocess.run(command.split(), capture_output=True, text=True, check=True).stderr
        same(said.count("SPRING_APPLICATION_JSON overrides"), int(is_warned), said)


def test_joined_imports_reveal_no_secret_or_hidden_layer() -> None:
    run("secret add vault/ --yes")
    put("vault/spring/config/import", "configserver:https://me:hush@config")
    put("site.yml", f"{IMPORT}/site.yml")
    run("app set site --merge spring --layer vault/ --layer site.yml")
    same(document("site"), {"spring.config.import": "configserver:https://me:hush@config,/site.yml"})
    run("acl policy create site -",
        stdin='key "site.yml" { policy = "read" }\napp "site" { policy = "read" }')
    write("site.token", json.loads(run("acl token create --policy site --json"))["SecretID"])
    put("site.yml", f"{IMPORT}/moved.yml")
    shown = run("app get site --explain") + run("app diff site@1 site")
    assert "/moved.yml" in shown and "hush" not in shown, shown
    assert "hush" not in run("app get site --explain --json --token-file site.token")


def test_program_gets_the_form_of_its_version() -> None:
    define("form", "l: [it's]", "")
    run("app set form --merge spring")
    same(run("app get form --format env"), """SPRING_APPLICATION_JSON='{"l":["it\\u0027s"]}'\n""")
    expected = """SPRING_APPLICATION_JSON={"l":["it's"]}\n"""
    same(environment("form"), expected)
    command = f"raftkv app run form --port {PORT} --cache cache --min-uptime 1s -- tail -f /dev/null"
    with subprocess.Popen(command.split()) as wrapper:
        try:
            wait_for("the cache", Path("cache").exists)
        finally:
            wrapper.terminate()
    with socket.socket() as refusing:
        refusing.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{refusing.getsockname()[1]}"
        same(environment("form", f"--cache cache --addr {address}"), expected)
    run("app rollback form --yes")
    same(environment("form"), """L=["it's"]\n""")


def test_large_document_needs_a_file() -> None:
    define("large", "a: " + "x" * 140000)
    run(f"app run large --port {PORT} --no-restart -- true", 1, "use --file")
    assert "RAFTKV_APP_FILE" in environment("large", "--file large.yaml")


def test_list_is_held_whole() -> None:
    define("list", "z: 1\nl[0]: a\nl[1]: b")
    change("list", "z: 1\nl[0]: bad")
    run("app rollback list --yes")
    put("list.yml", "z: 2\nl[0]: bad", says="stay held back: l\n")
    same(document("list"), {"z": 2, "l": ["a", "b"]})
    same(list(document("list")), ["z", "l"])
    same(change("list", "z: 2\nl[0]: good"), {"z": 2, "l": ["good"]})


def test_wait_names_only_the_held_keys_of_a_folder() -> None:
    define("wait", "z: 1")
    write("held/l[0]", "a")
    write("held/l[1]", "b")
    run("kv sync held wait/a --yes --wait")
    run("app rollback wait --yes")
    run("kv sync held wait/a --yes --wait", 3, "wait/a/l[0]")
    run("kv sync held wait/b --yes --wait")


def test_held_spelling_never_competes_with_another() -> None:
    define("spelled", "max-pool: 2")
    change("spelled", "maxPool: 50")
    run("app rollback spelled --yes")
    same(change("spelled", "maxPool: 60"), {"max-pool": 2})
    same(change("spelled", "maxPool: 60\nb: 1"), {"max-pool": 2, "b": 1})
    run("app retry spelled")
    same(document("spelled"), {"maxPool": 60, "b": 1})


def test_held_switch_of_rules_mixes_nothing() -> None:
    define("switch", "db: {url: a, pool: 1}", "")
    run("app set switch --merge spring")
    document("switch")
    run("app rollback switch --yes")
    change("switch", "db: {url: b, pool: 1}")
    same(run("app get switch --format env"), "DB_POOL=1\nDB_URL=a\n")


def test_secrets_inside_a_folder_are_masked_and_kept() -> None:
    for key in ("db/pin", "users[1]/pin"):
        run(f"secret add safe/{key} --yes")
        put(f"safe/{key}", "hush1")
    put("safe/users[0]/name", "ann")
    put("safe/db/user", "public")
    define("safe", "mode: good", "--merge spring --profile prod")
    change("safe", "mode: bad")
    for key in ("db/pin", "users[1]/pin"):
        put(f"safe/{key}", "hush2")
        document("safe")
    run("app rollback safe --to 1 --yes", says="current values of secrets: db.pin, users")
    same(document("safe")["users"], [{"name": "ann"}, {"pin": "hush2"}])
    write("safe/users[1]/pin", "hush3")
    shown = run("app get safe --explain") + run("app diff safe@1 safe") + run("kv sync safe safe --dry-run")
    assert "hush" not in shown, shown
    assert all(text in shown for text in ("safe/db/pin", '"public"', '"prod"', "secret, changed")), shown


def test_partial_view_masks_a_secret_that_a_hidden_layer_overrides() -> None:
    run("secret add part/db/ --yes")
    put("part/db/pin", "hush")
    put("hidden.yml", "db.pin: hidden-value")
    define("part", "a: 1", "--merge spring --profile prod --layer hidden.yml")
    rules = [f'{kind} {{ policy = "read" }}' for kind in
             ('key_prefix "part"', 'key_prefix "part/db/"', 'app "part"')]
    run("acl policy create part -", stdin="\n".join(rules))
    write("token", json.loads(run("acl token create --policy part --json"))["SecretID"])
    shown = run("app get part --explain --token-file token")
    assert "part/db/pin" in shown and '"prod"' in shown, shown
    assert "hush" not in shown and "hidden-value" not in shown, shown


def test_partial_view_has_no_spelling_or_profile_of_a_hidden_layer() -> None:
    put("open.yml", "z: 1\nmax-pool: 2\nmin-pool: 1\nspring.profiles.include: a")
    run("app set open --merge spring --optional-layer under.yml --layer open.yml --optional-layer over.yml")
    run("acl policy create open -",
        stdin='key "open.yml" { policy = "read" }\napp "open" { policy = "read" }')
    write("open.token", json.loads(run("acl token create --policy open --json"))["SecretID"])

    def view() -> object:
        document("open")
        return json.loads(run("app get open --explain --json --token-file open.token"))["Settings"]

    alone = view()
    assert "max-pool" in str(alone), alone
    put("under.yml", "minPool: 0\nspring.profiles.include: unannounced")
    same(view(), alone)
    put("over.yml", "maxPool: 9\nmin-pool: 3")
    same(view(), alone)


def test_preview_shows_flat_names_and_a_switch_of_rules() -> None:
    define("plan", "a: 1", "")
    write("plan.yaml", "apps: {plan: {layers: [plan.yml, optional: plan/], merge: spring}}")
    shown = run("app apply plan.yaml --dry-run --json")
    assert '"changed"' in shown, shown
    run("app apply plan.yaml --yes")
    write("plan/db/hosts[0]", "x")
    shown = run("kv sync plan plan --dry-run")
    assert "db.hosts" in shown and '["x"]' in shown, shown


def test_job_gets_the_document_or_its_files() -> None:
    define("job", "tls: {cert: text}")
    same(run("app run job --job -- printenv SPRING_APPLICATION_JSON"), '{"tls.cert":"text"}\n')
    same(run("app run job --job --write tls.cert=cert.pem --file a.properties -- cat a.properties cert.pem"),
         "tls.cert=text\ntext")


run_cases(cases_in(globals()))
