"""The cases of app_commands_work.sh. They share a node, so each uses its own names."""
import json
import subprocess
from pathlib import Path

from commands import definition, document, put, run, write
from harness.cases import cases_in, run_cases, same


def changed_lines(diff):
    return [line for line in diff.splitlines() if line[0] in "+-"]


def test_layers_keep_the_order_of_their_flags():
    for name in "abc":
        put(f"order/{name}.yaml", f"last: {name}")
    run("app set order --layer order/a.yaml --optional-layer order/b.yaml --layer order/c.yaml")
    same(document("order"), {"last": "c"})
    run("app set order --layer order/c.yaml --layer order/a.yaml --optional-layer order/b.yaml")
    same(document("order"), {"last": "b"})


def test_set_changes_only_what_is_given():
    put("keep/port", "80")
    write("keep.json", '{"properties": {"port": {"type": "integer"}}}')
    write("empty.json", "")
    run("app set keep --service web", 1, "pass --layer")
    run("app set keep --layer keep/ --bake 1s", 2, "pass --steps")
    run("app set keep --layer keep/ --schema keep.json --service web --steps 1,50%,100% --bake 7s")
    run("app set keep --max-failures 2")
    run("app set keep --schema empty.json", 2, "empty")
    write("typo.json", '{"tpye": "object"}')
    run("app set keep --schema typo.json", 2, "app set: invalid schema: typo.json")
    run("app set keep --steps ''", 2)
    run("app set keep --steps 1,,100%", 1)
    same(document("keep"), {"port": 80})
    shown = set(run("app show keep").split("\n"))
    assert {"service: web", "steps: 1,50%,100%", "bake: 7s", "max-failures: 2"} < shown
    put("keep/port", "eighty", status=1, says="would break")
    run("app set keep --steps none --schema none")
    same(run("app show keep"), "layer: keep/\nservice: web\n")
    same(document("keep"), {"port": "80"})
    run("app delete keep", 1, "--yes")
    run("app delete keep --yes")
    run("app get keep", 1, "404")


def test_set_does_not_drop_a_hidden_schema():
    put("hidden/a.yaml", "a: 1")
    put("open/a.yaml", "a: 1")
    write("hidden.json", '{"required": ["a"]}')
    run("app set hidden --layer hidden/a.yaml --layer open/a.yaml --schema hidden.json")
    run("acl policy create team -",
        stdin='app "hidden" { policy = "write" }\nkey_prefix "open/" { policy = "read" }')
    token = run("acl token create --policy team").strip()
    run(f"app set hidden --layer open/a.yaml --token {token}", 1, "may not read all layers")
    run(f"app set hidden --schema none --token {token}", 1, "may not read all layers")
    run(f"app set hidden --profile other --token {token}", 1, "is hidden")
    run(f"app set hidden --steps 1,100% --token {token}")
    same(definition("hidden")["Policy"]["Steps"], ["1", "100%"])
    assert "required" in definition("hidden")["Schema"]


def test_set_grants_a_service_only_if_it_is_named():
    put("claim/a", "1")
    run("acl policy create claim -",
        stdin='app "claim" { policy = "write" }\nkey_prefix "claim/" { policy = "read" }')
    team = run("acl token create --policy claim").strip()
    run("acl role create claim --app other")
    run("acl role update claim --app claim")
    run("acl role update claim --description programs")
    assert "builtin/app:claim" in run("acl role read claim").split()
    register = f"service register bank --port 1 --token {run('acl token create --role claim')}"
    run(f"app set claim --layer claim/ --service bank --token {team}")
    run(f"app set claim --service bank --token {team}")
    run("app set claim --steps 1,100%")
    run(register, 1, "has not been granted its service")
    run("app set claim --service bank")
    run(register)


MANIFEST = """
defaults:
  bake: 1s
  layers:
    - many/shared.yaml
    - optional: many/{app}/{env}.yaml
environments:
  dev:
  prod: {steps: [1, 100%], bake: 2s}
apps:
  shop: {schema: "{app}.json"}
  mail: {bake: 3s, environments: [prod]}
  chat: {bake: 3s, environments: {prod: {bake: 4s}}}
"""


def test_apply_defines_each_app_for_each_environment():
    put("many/shared.yaml", "a: 1")
    put("many/shop/prod.yaml", "a: 2")
    write("repo/shop.json", '{"required": ["a"]}\n')
    write("repo/apps.yaml", MANIFEST)
    assert "4 to create, 0 to update" in run("app apply repo/apps.yaml --check", 3)
    run("app apply repo/apps.yaml --dry-run")
    run("app apply repo/apps.yaml", 1, "--yes")
    assert "shop" not in run("app list")
    same(json.loads(run("app apply repo/apps.yaml --yes --json"))["Applied"], 4)
    same(run("app apply repo/apps.yaml --check"), "No changes.\n")
    same([definition(f"{app}/prod")["Policy"]["Bake"] for app in ("shop", "mail", "chat")],
         ["2s", "3s", "4s"])
    same(definition("shop/dev")["Policy"], None)
    same(changed_lines(run("app diff shop/dev shop/prod")),
         ["--- shop/dev", "+++ shop/prod", "-a: 1", "+a: 2"])
    write("repo/apps.yaml", MANIFEST.replace("4s", "5s").replace("  mail:", "  #"))
    same(changed_lines(run("app apply repo/apps.yaml --yes"))[2:], ["-bake: 4s", "+bake: 5s"])
    same(document("mail/prod"), {"a": 1})


def test_apply_with_a_weaker_token_finds_no_change_and_keeps_the_guard():
    manifest = "apps: {guarded: {layers: [guarded.json]}}"
    put("guarded.json", "{}")
    run("app apply - --yes", stdin=manifest)
    run("acl policy create weak -",
        stdin='app "guarded" { policy = "write" }\nkey "guarded.json" { policy = "read" }')
    token = run("acl token create --policy weak")
    same(run(f"app apply - --yes --token {token}", stdin=manifest), "No changes.\n")
    put("guarded.json", "[]", status=1, says="would break")
    for ending in ", {optional: more/}]", "], service: web", "], profile: eu":
        run("app apply - --check", 3, stdin=manifest.replace("]", ending))
    run(f"app list --token {token}", says="omitted")


def test_apply_writes_nothing_if_any_app_is_wrong():
    for fields, status, cause in [
            ("{step: 1}", 2, "unknown field: step"), ("{steps: }", 2, "expected a string"),
            ("{layers: []}", 2, "1 to 32 layers"), ("{layers: [{optinal: a/}]}", 2, "optional: LAYER"),
            ("{service: '{name}'}", 2, "placeholders"),
            ("{environments: [prd]}", 2, "unknown environment: prd"),
            ("{environments: [prod, prod]}", 2, "twice"), ("{schema: gone.json}", 2, "gone.json"),
            ("{layers: ['optional:a/']}", 2, "ordinary space"),
            ("{bake: 5s}", 2, "no effect without `steps`"),
            ('{service: "a\\0b"}', 2, "NUL"), ("{steps: [often]}", 1, "cannot define wrong/prod")]:
        for apps in (f"wrong: {fields}, right: {{}}", f"right: {{}}, wrong: {fields}"):
            text = f"defaults: {{layers: [a/]}}\nenvironments: {{prod: {{}}}}\napps: {{{apps}}}"
            run("app apply - --yes", status, cause, text)
    run("app apply - --yes", 2, "unknown environment: prd",
        "environments: [dev, prod]\napps: {right: {layers: [a/], environments: [prod, prd]}}")
    run("app apply - --yes", 2, "at least one app", "")
    assert "right" not in run("app list")


def test_apply_does_not_release_a_change_by_omitting_the_policy():
    manifest = "apps: {first: {layers: [omit/]}, omit: {layers: [omit/]%s}}"
    put("omit/a", "1")
    run("app set omit --layer omit/ --steps 1,100%")
    document("omit")
    put("omit/a", "2")
    for flag in "--yes", "--dry-run":
        run(f"app apply - {flag}", 1, "omit while a change is being rolled out", manifest % "")
    run("app apply - --check", 3, stdin=manifest % "")
    run("app show first", 1, "404")
    run("app abort omit")
    run("app apply - --yes", 1, "held back", manifest % "")
    run("app retry omit")
    same(document("omit"), {"a": "1"})
    run("app apply - --yes", stdin=manifest % ", steps: none")
    same(document("omit"), {"a": "2"})
    run("app set omit --steps 1,100%")
    run("app apply - --yes", stdin=manifest % "")
    same(definition("omit")["Policy"], None)


def test_versions_are_explained_compared_and_rolled_back():
    put("log/base.yaml", "db: {url: a, pool: 1.10}\nold: 1")
    put("log/top.json", '{"db": {"url": "b"}, "old": null}')
    run("app set log --layer log/base.yaml --layer log/top.json")
    same(run("app get log --explain").splitlines()[1:], [
        "db.pool\t1.10\tlog/base.yaml\t-", 'db.url\t"b"\tlog/top.json\t"a" from log/base.yaml',
        "old\t(removed)\tlog/top.json\t1 from log/base.yaml"])
    run("app diff log", 1, "no earlier version")
    put("log/top.json", '{"db": {"url": "c"}, "old": null}', "-m 'move the database'")
    assert run("app log log").splitlines()[1].endswith("\tmove the database")
    same(changed_lines(run("app diff log")), ["--- log@1", "+++ log@2", '-db.url: "b"', '+db.url: "c"'])
    same(run("app get log@1 --format env"), "DB_POOL=1.10\nDB_URL=b\n")
    assert '+db.url: "b"' in run("app rollback log", 1, "--yes")
    same(document("log")["db"]["url"], "c")
    run("app rollback log --yes")
    same(document("log")["db"]["url"], "b")
    assert "Held back:  db.url" in run("app status log --wait", 3)


def test_wait_reports_a_broken_app_in_any_position():
    for app in "abc":
        write(f"waited/{app}.yaml", "a: 1")
    run("kv sync waited waited --yes --wait", 1, "no app")
    for app in "abc":
        run(f"app set waited/{app} --layer waited/{app}.yaml")
    for app in "abc":
        Path(f"waited/{app}.yaml").unlink()
        run("kv sync waited waited --delete --yes --wait --no-strict", 3,
            f"waited/{app}: broken: missing-layer")
        write(f"waited/{app}.yaml", "a: 1")
        run("kv sync waited waited --yes --wait")
    run("app set waited/b --steps 1,100%")
    write("waited/b.yaml", "a: 2")
    run("kv sync waited waited --yes --wait --timeout 500ms", 1, "timed out")


def test_wait_does_not_pass_if_an_app_may_be_hidden():
    write("gate/a.yaml", "a: 1")
    run("app set gate/dev --layer gate/a.yaml")
    run("app set gate/prod --layer gate/a.yaml --layer vault/")
    run("acl policy create gate -", stdin='key_prefix "gate/" { policy = "write" }')
    run("acl policy create apps -", stdin='app_prefix "" { policy = "read" }')
    sync = "kv sync gate gate --yes --wait --token "
    run(sync + run("acl token create --policy gate"), 1, "ACLs may hide apps")
    token = run("acl token create --policy gate --policy apps")
    run(sync + token, 3, "gate/prod: broken")
    put("vault/password", "a")
    run(sync + token, 0, "gate/prod: version 1 is stable (no rollout policy")


def test_wait_ends_when_the_policy_is_removed():
    put("freed/a", "1")
    run("app set freed --layer freed/ --steps 1,100%")
    document("freed")
    put("freed/a", "2")
    with subprocess.Popen("raftkv app status freed --wait --timeout 2m".split(), text=True,
                          stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as waiting:
        assert "version 2 is" in waiting.stderr.readline()
        run("app set freed --steps none")
        assert "version 3 is stable" in waiting.stderr.read()
    same(waiting.returncode, 0)


def test_forget_names_the_version_that_it_keeps_also_without_history():
    run("history disable --yes")
    put("leak/a.env", "PASSWORD=old")
    run("app set leak --layer leak/a.env")
    document("leak")
    run("kv delete leak/a.env --no-strict")
    run("kv forget leak/a.env --yes", 3, "leak@1")
    put("leak/a.env", "PASSWORD=new")
    document("leak")
    run("kv forget leak --yes", 1, "--recurse")
    run("kv forget leak/a.env --yes")
    run("app get leak@1", 1, "404")


run_cases(cases_in(globals()))
