"""The cases of settings_files_are_patched.sh. They share a node, so each uses its own keys."""
import concurrent.futures
import json
import random
import subprocess

from commands import definition, document, put, run, write
from harness.cases import cases_in, run_cases, same

PROFILES = "pool: 1\n---\nspring.config.activate.on-profile: dev\npool: 2\ndb:\n  host: h\n"
LISTS = "h=a,b\n#---\nspring.config.activate.on-profile=dev\nh[0]=x\nl[0].a=1\n"
SHARED = "x: &x {p: 1, tls: no, l: &l [1, no]}\ns:\n- <<: *x\n  p: 2\n- *x\n- p: 3\nt: *l\nu:\n  <<: *x\n"
SERVERS = "s:\n  - port: 80 # a\n    tls: no\n  - port: 81 # b\n"


def test_name_finds_the_stored_setting():
    for key, text, words, old, new in [
        ("a.yml", SERVERS, "s.0.port=90", "80", "90"),
        ("a.yml", SERVERS, "s[1].port=90", "81", "90"),
        ("a.yml", SERVERS, "s.0.tls=null s.0.via=x", "tls: no", "via: x"),
        ("a.yml", SHARED, "s.2.p=4", "3", "4"),
        ("a.yml", "l: [a, b, c]", "l.0=null l.2=d", "a, b, c", "b, d"),
        ("a.yml", "log:\n  com.shop: A\n", "log.com.shop=B", "A", "B"),
        ("a.yml", "log:\n  com.shop: A\n", "log.com.shop.db=B", "A", "A\n  com.shop.db: B"),
        ("a.yml", "log:\n  '[com.shop]': A\n", "log.com.shop=B", "A", "B"),
        ("a.yml", "a.b: 1\na: {b: 2}", "[a][b]=3", "2", "3"),
        ("a.yml", "a.b: 1\na: {b: 2}", "[a.b]=3", "1", "3"),
        ("a.yml", "v: 1.9.1", "v=1.10", "1.9.1", '"1.10"'),
        ("a.yml", "a: on\nb: 'on'", "a=false b=false", "on", "false"),
        ("a.yml", PROFILES, "db.host=k", ": h", ": k"),
        ("a.yml", PROFILES, "db.user=u", "1\n", "1\ndb:\n  user: u\n"),
        ("a.yml", PROFILES, "pool=3 --document 2", "2", "3"),
        ("a.json", '{"A.B": "1", /* c */}', "A.B=2", "1", "2"),
        ("a.properties", "s[0].port = 80\n", "s.0.port=90", "80", "90"),
        ("a.properties", "s[0].a=x\n", "s.0.b=y s.1.a=z t.0=w", "x", "x\ns[0].b=y\ns[1].a=z\nt.0=w"),
        ("a.properties", "c=x\nc[404]=a\n", "c=y", "x", "y"),
        ("a.properties", LISTS, "l.0.b=2", "a=1", "a=1\nl[0].b=2"),
        ("a.properties", LISTS, "l=[2,3]", "l[0].a=1", "l[0]=2\nl[1]=3"),
        ("a.json", '{"A": {"B.C": {"D": 1}}}', "A:B.C:D=2", "1", "2"),
        ("a.yml", "a:b: 1\na: {b: 2}", "a:b=3", "1", "3"),
        ("a.yml", "a: {b: 2}", "a:c=3", "}", "}\na:c: 3"),
        ("a.yml", "tls: false", "tls.cert=x", " false", "\n  cert: x"),
        ("a.json", '{"l": []}', "l.2fa=1", "[]", '{"2fa": 1}'),
        ("a.json", "[]", "a=1", "[]", '{"a": 1}'),
        (".env.local", "A=$B:1\n", "A=$B:2", "1", "2"),
        ("a.env", "A=1\n", "A=[2]", "1", "'[2]'"),
    ]:
        put(key, text)
        run(f"kv patch {key} {words}")
        same(run(f"kv get {key}"), text.replace(old, new))


def test_unclear_name_changes_nothing():
    for text, words, says in [
        ("a.b: 1\na: {b: 2}", "a.b=3", "[a.b] (line 1), [a][b] (line 2)"),
        (PROFILES, "pool=3", "[pool] --document 1 (line 1), [pool] --document 2 (line 4)"),
        (PROFILES, "pool=3 --document 3", "no document 3"),
        (SERVERS, "s.2.port=1", "no such item"),
        (SERVERS, "s.port=1", "no such item"),
        (SERVERS, "t[0]=1", "no such list"),
        *((SHARED, name + "=5", "anchor") for name in ("s.0.p", "s.1.p", "t.0", "u.l.0")),
        ("a: 1", "a.b=null", "would be lost"),
        ("- a: 1", "a=2", "not a mapping"),
    ]:
        put("unclear.yml", text)
        run(f"kv patch unclear.yml {words}", 1, says)
        same(run("kv get unclear.yml"), text)


def test_list_of_properties_in_two_documents_is_ambiguous():
    put("two.properties", LISTS)
    for value in "c", ["p", "q"]:
        write("patch.json", json.dumps({"h": value}))
        run("kv patch two.properties @patch.json", 1, "several documents")


def test_list_in_brackets_needs_no_extension():
    for first in "10.0.0.1", "1", "/a", "nullable", '"a"', "80:80":
        put("flow", f"[{first}, /b]")
        same(run("kv get flow --pointer /1").strip('"\n'), "/b")


def test_list_of_properties_gets_no_gap():
    text = "h[0]=a\nh[1]=b\nr[0].id=x\nr[0].l[0]=1\nr[1].id=y\n"
    put("gap.properties", text)
    for words in "h.0=null", "r[0]=null", "h.1=null h.2=c", "h=[1,null,2]":
        run(f"kv patch gap.properties {words}", 1, "gap")
    same(run("kv get gap.properties"), text)
    run("kv patch gap.properties r.1=null", says='r[1].id: "y" -> (not set)')
    run("kv patch gap.properties h=null", says='h[0]: "a" -> (not set)\nh[1]: "b" -> (not set)')
    same(run("kv get gap.properties"), "r[0].id=x\nr[0].l[0]=1\n")


def test_addition_does_not_hide_the_gap_of_a_removal():
    for text, words in [("h[0]=a\nh[1]=b\n", "h.1=null h.3=c"),
                        ("h[0]=a\nh[1]=b\nh[2]=c\n", "h.1=null h.2=null h.5=n"),
                        ("h[0]=a\n", "h.0=null h.2=c")]:
        put("hidden.properties", text)
        run(f"kv patch hidden.properties {words}", 1, "gap")
        same(run("kv get hidden.properties"), text)
    put("hidden.properties", "h[0]=a\nh[1]=b\nc[0]=ok\n")
    run("kv patch hidden.properties h.1=null c.137=killed", says="have a gap")


def test_removal_from_names_with_a_gap_is_reported():
    for text, words in [("h[0]=a\nh[1]=b\nh[5]=c", "h.1=null"), ("p[404]=a\np[500]=b", "p.404=null")]:
        put("map.properties", text)
        run(f"kv patch map.properties {words}", says="have a gap")


def test_second_spelling_is_refused():
    for key, text, words, says in [
        ("twin.yml", SERVERS, "s.1.Port=9", "line 4, column 5: /s/1/port"),
        ("twin.yml", "db.url: 1", "[db][url]=2", "line 1, column 1: /db.url"),
        ("twin.properties", "max-pool=1", "maxPool=2 --dry-run", "only in case"),
    ]:
        put(key, text)
        run(f"kv patch {key} {words}", 1, says)


def test_surprising_result_is_reported():
    for key, text, words, says in [
        ("say.yml", PROFILES, "db.host=k n=1", '1 (document 1)\ndb.host: "h" -> "k" (document 2)'),
        ("say.yml", SERVERS, "s.1.port=9", "s[1].port: 81 -> 9"),
        ("say.yml", "tls: false", "tls.cert=x", 'tls: false -> {"cert":"x"}'),
        ("say.yml", "a: auto", "a=false", "stored as a string"),
        ("say.yml", "a: 1", "b[c]=1", "nested setting"),
        ("say.yml", "a: 1", "b=null", "no setting has changed"),
        ("say.properties", "h[0]=a", "h=c", 'h: (list) -> "c"\nh[0]: "a" -> (not set)'),
        ("say.properties", "a=1", "page[404]=x", "do not start at 0"),
        ("say.properties", "c[0]=ok\nc[404]=x", "c[500]=y", "have a gap"),
        ("say.properties", "c[0]=ok", "c[137]=killed", "have a gap"),
        ("say.properties", "r[0].l[0]=1", "r.0.l.2=1", "have a gap"),
        ("say.properties", "a=1", "n=[1,null,2]", "have a gap"),
        ("say.properties", "c=a,b", 'c=[1]', "stored as text"),
        ("say.json", '{"A": {"B": {}}}', "A:B:C.D=1", "not at its colons"),
        ("say.yml", "a: 1", "b.c=null", "b: (new) -> {}"),
        ("say.yml", "b:", "b.c.d=null", 'b: null -> {"c":{}}'),
        ("say.env", "A=pa$word", "A=new$pass", "now literal"),
        ("say.env", "A=1", "A=a&b", "--env-file"),
        ("say.env", "A=1", "A=${B}", "python-dotenv"),
        ("say.env", "A=1", "A='dir\\'", "backslash escapes"),
        ("say.env", "A=1", "2FA=on", "begins with a digit"),
        ("say.env", "A=~/a", "A=~/a&b", "does not expand"),
        ("say.env", "A=/a", "A=/a:~/b", "does not expand"),
    ]:
        put(key, text)
        run(f"kv patch {key} {words}", says=says)


def test_shell_reads_random_passwords_exactly():
    chance = random.Random(1)
    parts = [*"aZ7'\"\\$ #!&;(){}~*=é\n", "$HOME", "${HOME}", "$(echo ran)", "`echo ran`"]
    names = [f"P{number}" for number in range(400)]
    put("random.env", "".join(name + chance.choice(["=old\n", "='old'\n", '="old"\n']) for name in names))
    for _ in range(3):
        wanted = {name: "".join(chance.choices(parts, k=chance.randint(1, 6))) for name in names}
        for name, text in wanted.items():
            # A backtick needs single quotes.
            if "'" in text or "\\\\" in text or text.endswith("\\"):
                wanted[name] = text.replace("`", "")
        write("random.json", json.dumps(wanted))
        run("kv patch random.env @random.json")
        same(json.loads(run("kv get random.env --pointer ''")), wanted)
        script = run("kv get random.env") + "printf '%s\\0' " + " ".join(f'"${name}"' for name in names)
        read = subprocess.run(["sh", "-ec", script], capture_output=True, text=True, check=True).stdout
        same(dict(zip(names, read.split("\0"))), wanted)


def test_shell_reads_a_line_break_among_escapes():
    for old, wanted in [(r"C:\\new", "it's\n$x"), (r"x\ny", "it's\n$x"), (r"C:\\new", "it's\nx")]:
        put("lines.env", f'A="{old}"\n')
        write("lines.json", json.dumps({"A": wanted}))
        run("kv patch lines.env @lines.json", says="several lines")
        script = run("kv get lines.env") + 'printf %s "$A"'
        same(subprocess.check_output(["sh", "-ec", script], text=True), wanted)


def test_server_and_command_choose_the_same_document():
    text = "spring.config.activate.on-profile: dev\nd: {a: 1}\n---\nb: 2\n---\nd: {c: 3}\n---\nd: {e: 4}\n"
    write("choice.json", '{"d": {"k": 5}, "m": 6}')
    for patches in ["@choice.json"], ["d.k=5", "m=6"]:
        put("choice.yml", text)
        for words in patches:
            run(f"kv patch choice.yml {words}")
        same(run("kv get choice.yml"), text.replace("3", "3, k: 5").replace("2", "2\nm: 6"))


def test_changes_are_printed_without_secrets():
    run("secret add vault/ --yes")
    for key, says in [("open.yml", 'a: 1 -> 2\nb: "x" -> (not set)\nc: (new) -> 3\n'),
                      ("vault/a.yml", "(secret)\nb: (secret) -> (not set)\nc: (new) -> (secret)")]:
        put(key, "a: 1\nb: x\n")
        same(run(f"kv patch {key} a=2 b=null c=3", says=says), "")


def test_concurrent_changes_of_one_list_all_take_effect():
    put("list.json", json.dumps({"l": [0] * 8}))
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda at: run(f"kv patch list.json l.{at}={at + 1}"), range(8)))
    same(json.loads(run("kv get list.json"))["l"], list(range(1, 9)))


def test_pointer_reads_the_document_that_has_the_setting():
    put("read.yml", PROFILES)
    same(run("kv get read.yml --pointer /db/host"), "h")
    run("kv get read.yml --pointer /pool", 1, "1 (line 1), 2 (line 4)")
    same(run("kv get read.yml --pointer /pool --document 2"), "2")


def test_hotfix_passes_a_freeze_in_every_format():
    for number, (kind, merge, text, words, expected) in enumerate([
        ("properties", "patch", "d.a=1\nl[0]=1\n", "d.a=2 l.0=2", {"d": {"a": "2"}, "l": ["2"]}),
        ("properties", "spring", "d.a=1\nl[0]=1\n", "d.a=2 l.0=2", {"d.a": "2", "l": ["2"]}),
        ("env", "patch", "D_A=1\n", "D_A=2", {"D_A": "2"}),
        ("env", "spring", "D_A=1\n", "D_A=2", {"D_A": "2", "d.a": "2"}),
        ("json", "patch", '// c\n{"a": 1}', "a=2", {"a": 2}),
        ("yaml", "spring", "l: [1, 1]\nd:\n  a.b: 1\n", "l.1=2 d.a.b=2", {"l": [1, 2], "d.a.b": 2}),
        ("yaml", "spring", "l: [on, 1_000, 1]\n", "l.2=2", {"l": [True, 1000, 2]}),
        ("yaml", "patch", PROFILES, "pool=3 --document 1", {"pool": 3}),
    ]):
        app = f"hot{number}"
        put(f"{app}/data", text)
        run(f"app set {app} --layer {app}/data:{kind} --merge {merge}")
        same(definition(app)["Layers"][0]["Format"], kind)
        document(app)
        run(f"app freeze {app} -m incident")
        run(f"kv patch {app}/data pending=1")
        run(f"kv patch {app}/data {words} --now")
        same(document(app), expected)


def test_hotfix_fails_unless_the_app_serves_its_values():
    put("idle.yml", PROFILES)
    run("app set idle --layer idle.yml")
    document("idle")
    run("kv patch idle.yml pool=9 --document 2 --now", 3, "not active")
    run("kv patch idle.yml pool=null --document 2 --now", 3)
    same(document("idle"), {"pool": 1})
    assert "only some" in run("kv patch idle.yml size=5 db.host=k --now", 3)
    same(document("idle"), {"pool": 1, "size": 5})


def test_schema_reads_its_format():
    write("schema.json", '{"required": ["a"], "properties": {"a": {"enum": ["x", "z"]}}}')
    for kind, valid, invalid in [("json", '{"a": "x"}', '{"a": "x"} // c'),
                                 ("jsonc", '{"a": "x",} // c', '{"a": "w"} // c'),
                                 ("yaml", "a: x\n---\nb: 1\n", "a: x\n---\na: w\n"),
                                 ("properties", "a x", "a w"), ("env", "export a='x'", "b=x")]:
        run(f"schema set {kind}/ schema.json --format {kind}")
        put(f"{kind}/data", valid)
        put(f"{kind}/data", invalid, status=1)
        run(f"kv patch {kind}/data a=w", 1)
        run(f"kv patch {kind}/data a=z")
        same(run(f"kv get {kind}/data --pointer /a"), "z")


def test_yaml_schema_allows_braces_and_keeps_json():
    write("any.json", "{}")
    run("schema set flow/ any.json --format yaml")
    for text, expected in ("{a: 1}", "{a: x}"), ('{"a": 1}', '{"a": "x"}'):
        put("flow/data", text)
        run("kv patch flow/data a=x")
        same(run("kv get flow/data"), expected)


def test_broken_file_is_stored_with_a_warning():
    for key, text in [("w.json", '{"a": 1 "b": 2}'), ("w.yml", "a: [1"), ("w.env", "A='1")]:
        put(key, text, says="cannot be read as")
        same(run(f"kv get {key}"), text)


run_cases(cases_in(globals()))
