"""The cases of settings_reach_programs_intact.sh. Each case uses its own keys."""
import json
import os
import random
import subprocess
from pathlib import Path
from typing import Any

from harness.cases import cases_in, check, run_cases, same
from harness.client import request
from harness.waiting import wait_for, wait_for_value
from key_commands import live, run, store

WORDS = {"true": True, "on": True, "yes": True, "false": False, "off": False, "no": False}


def status_of(method: str, path: str, body: object) -> int:
    headers = {"Content-Type": "application/merge-patch+json"} if method == "PATCH" else {}
    return int(request(os.environ["RAFTKV_ADDR"], method, "/v1/" + path, body, headers,
                       token=os.environ["RAFTKV_TOKEN"]).status)


def served(app: str) -> Any:
    return json.loads(run("app", "get", app))


def layers_of(app: str) -> list[str]:
    return [layer["Name"] for layer in json.loads(run("app", "show", app, "--json"))["Layers"]]


def test_random_changes_keep_a_switch_a_boolean() -> None:
    dice = random.Random(1)
    store({"s/base.yaml": "sale: true\n", "s/own.json": "{}"})
    run("app", "set", "s", "--layer", "s/base.yaml", "--layer", "s/own.json",
        "--optional-layer", "s/one/", "--optional-layer", "s/two/")
    values = {0: True}  # by layer
    for _ in range(40):
        layer, word = dice.randrange(4), dice.choice(list(WORDS))
        text = "".join(dice.choice((letter, letter.upper())) for letter in word)
        file, key = ("s/base.yaml", "s/own.json")[layer % 2], ("s/one/sale", "s/two/sale")[layer % 2]
        if layer > 0 and layer in values and dice.random() < 0.6:
            run(*(("kv", "patch", file, "sale=null") if layer == 1 else ("kv", "delete", key)))
            del values[layer]
        else:
            run(*(("kv", "patch", file, f"sale={text}") if layer < 2 else ("kv", "put", key, text + "\n")))
            values[layer] = WORDS[word]
        check(served("s")["sale"] is values[max(values)], f"{text} in layer {layer}: {served('s')}, {values}")


def test_other_words_do_not_replace_a_boolean() -> None:
    store({"w.yaml": "sale: true\nmode: fast\n"})
    for word in "disabled", "0", "":
        run("kv", "patch", "w.yaml", f"sale={word}", status=1, says="the setting is a boolean")
    same(live()["w.yaml"], "sale: true\nmode: fast\n")
    run("kv", "patch", "w.yaml", 'sale="auto"', "mode=off", "log=off")
    same(json.loads(run("kv", "get", "w.yaml", "--pointer", "", "--json")),
         {"sale": "auto", "mode": "off", "log": "off"})


def test_word_over_an_unquoted_word_is_ambiguous() -> None:
    store({"y.yaml": "a: on\nb: 'on'\ncountry: no\n"})
    run("kv", "patch", "y.yaml", "a=off", status=1, says="YAML 1.1")
    run("kv", "patch", "y.yaml", "a=false", "b=off", "country=se")
    same(live()["y.yaml"], "a: false\nb: 'off'\ncountry: se\n")


def test_only_a_word_that_overrides_a_boolean_is_converted() -> None:
    store({"f.json": '{"a": true, "b": true, "c": "on", "d": true, "e": true}', "f.env": "e=no\n",
           "f/a": "off", "f/b": "never", "f/c": "off", "f/d": "off", "f/new": "off"})
    Path("f.schema").write_text('{"properties": {"d": {"enum": [true, "off"]}}}')
    run("app", "set", "f", "--layer", "f.json", "--layer", "f.env", "--layer", "f/", "--schema", "f.schema")
    same(served("f"), {"a": False, "b": "never", "c": "off", "d": "off", "e": False, "new": "off"})


def test_hotfix_of_a_folder_gives_a_boolean() -> None:
    store({"h.yaml": "sale: true\n"})
    run("app", "set", "h", "--layer", "h.yaml", "--optional-layer", "h/", "--steps", "1,100%")
    served("h")
    run("kv", "put", "h/sale", "off", "--now")
    check(served("h")["sale"] is False, served("h"))


def test_second_spelling_is_refused() -> None:
    store({"t.yaml": "db:\n  max-pool: 5\n", "t.env": "DB_URL=a\n"})
    for key, patch in (("t.yaml", {"db": {"maxPool": 9}}), ("t.yaml", {"db.max-pool": 9}),
                       ("t.env", {"db_url": "b"})):
        same(status_of("PATCH", f"kv/{key}", patch), 422, patch)
        for flags in [], ["--dry-run"]:
            run("kv", "patch", key, json.dumps(patch), *flags, status=1, says="differs from this one only")
    same((live()["t.yaml"], live()["t.env"]), ("db:\n  max-pool: 5\n", "DB_URL=a\n"))
    run("kv", "patch", "t.yaml", '{"db": {"max-pool": null, "maxPool": 9}}')
    same(live()["t.yaml"], "db:\n  maxPool: 9\n")


def test_misspelled_keyword_is_refused() -> None:
    typo = '{"properties": {"port": {"maximun": 9}}}'
    Path("typo.json").write_text(typo)
    store({"m.json": '{"port": 1}'})
    run("schema", "set", "m/", "typo.json", status=1, says='did you mean "maximum"')
    same(status_of("PUT", "schema/m/", typo), 422)
    run("schema", "get", "m/", status=1)
    run("app", "set", "m", "--layer", "m.json", "--schema", "typo.json", status=2, says="invalid schema")
    run("app", "set", "m", "--layer", "m.json")
    run("app", "set", "m", "--schema", "typo.json", status=2, says="invalid schema")
    Path("own.json").write_text('{"x-maximun": 9, "example": 1, "markdownDescription": "a"}')
    run("schema", "set", "m/", "own.json")
    run("app", "set", "m", "--schema", "own.json")


def test_app_set_drops_no_layer_unasked() -> None:
    store({"l/a.json": '{"a": 1}', "l/b.json": '{"b": 1}'})
    run("app", "set", "l", "--layer", "l/a.json", "--layer", "l/b.json")
    run("app", "set", "l", "--optional-layer", "l/c/", status=1, says="lose the layer l/b.json")
    same(layers_of("l"), ["l/a.json", "l/b.json"])
    run("app", "set", "l", "--layer", "l/b.json", "--optional-layer", "l/a.json", "--optional-layer", "l/c/")
    same(layers_of("l"), ["l/b.json", "l/a.json", "l/c/"])
    run("app", "set", "l", "--layer", "l/a.json", "--overwrite")
    same(layers_of("l"), ["l/a.json"])


def variables(*words: str, status: int = 0, says: str = "") -> list[str]:
    return sorted(run("env", *words, "--once", "--pristine", "--", "env", status=status, says=says).split())


def test_later_prefix_wins() -> None:
    store({"p/A": "1", "p/B": "1", "p/in/A": "3", "q/B": "2"})
    same(variables("p", "p/in", "absent", "q"), ["A=3", "B=2"])
    same(variables("q", "p/in", "p", "p"), ["A=1", "B=1"])


def test_empty_prefix_starts_nothing() -> None:
    store({"ROOT": "1"})
    for prefixes in [""], ["/"], ["p", ""]:
        same(variables(*prefixes, status=2, says="--all"), [])
    same(run("kv", "watch", "", "--", "echo", "ran", status=2, says="--all"), "")
    check("ROOT=1" in variables("", "--all"), "--all gives the whole store")
    same(variables("absent", "missing", status=1, says="--no-require-keys"), [])
    same(run("env", "absent", "--no-require-keys", "--once", "--", "echo", "ran"), "ran\n")


def test_hidden_key_starts_nothing() -> None:
    store({"v/A": "1", "u/B": "1"})
    run("secret", "add", "v/secret/", "--yes")
    run("acl", "policy", "create", "staff", "-", stdin=b'key_prefix "" { policy = "read" }')
    staff = "--token", run("acl", "token", "create", "--policy", "staff").strip()
    same(variables("u", *staff), ["B=1"])
    store({"v/secret/PASSWORD": "x"})
    for prefixes in ["v"], ["v", "u"], ["u", "v"]:
        same(variables(*prefixes, *staff, status=1, says="--no-require-keys"), [])
    same(run("kv", "watch", "v/", *staff, "--", "echo", "ran", status=1, says="--no-require-keys"), "")
    same(variables("v", "u", "--no-require-keys", *staff), ["A=1", "B=1"])


def test_program_follows_each_prefix_and_outlasts_their_deletion() -> None:
    def starts() -> list[str]:
        return Path("starts").read_text().split()

    store({"r1/A": "1", "r2/B": "1"})
    Path("starts").touch()
    with open("log", "w") as log, subprocess.Popen(
            ["raftkv", "env", "r1", "r2", "--debounce=10ms", "--cache=cache", "--", "sh", "-c",
             'echo "$A,$B" >>starts; exec tail -f /dev/null'], stderr=log) as env:
        try:
            wait_for_value("starts", starts, ["1,1"])
            store({"r2/B": "2"})
            wait_for_value("starts", starts, ["1,1", "1,2"])
            same(status_of("DELETE", "kv/r?recurse", None), 200)
            wait_for("the refusal", lambda: "keeps running" in Path("log").read_text())
            store({"r1/A": "3"})
            wait_for_value("starts", starts, ["1,1", "1,2", "3,"])
        finally:
            env.terminate()
    same(variables("r1", "r2", "--cache=cache", "--addr=127.0.0.1:1"), ["A=3"])


run_cases(cases_in(globals()))
