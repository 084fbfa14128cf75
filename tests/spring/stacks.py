"""Generates random stacks of Spring configuration for the types in Judge.java."""
import json
from collections.abc import Iterator
from dataclasses import dataclass, field
from random import Random
from typing import Any

Tree = dict[str, Any]  # its scalars are YAML source text

DB: Tree = {"url": str, "max-pool": str, "read-only": str, "replica-hosts": [str]}
LEVELS = (["com.shop", "com.shop.sql", "root", "format_sql", "[/a/**]", "[/a/*]", "[X.y]", "x-Trace"], str)
# A dict is a record, a list is a list, and a tuple has the keys and the value type of a map.
SHOP: Tree = {"name": str, "retry-delay": str, "main-db": DB, "allowed-hosts": [str], "grid": [[str]],
              "routes": [{"id": str, "path-rules": [str], "db": DB, "args": LEVELS}], "levels": LEVELS,
              "codes": (["404", "500", "1"], str), "tenants": (["eu-west", "us", "asia"], DB)}
SCALARS = ["", "~", "null", "''", "yes", "No", "ON", "off", "y", "True", "tRue", "'yes'", "010", "08", "0o10",
           "0x1F", "-0b101", "1_000", "1:30", "12:60", "1:30.5", "1.10", "1e3", "1.5E-5", ".5", "5.", "-0",
           "+7", "12345678.9", "0.001", "-.inf", ".NaN", "123456789012345678901234567890", "2026-01-02",
           "1.2.3", "!!str 010", '" a b "', '"caf\\u00e9 \\\\ \\n"', '"it\'s `x` $HOME"', "a,b", "a=b#c",
           "${shop.name:none}", "${UNSET:x}"]
PROFILES = ["prod", "eu", "dev", "prod-db", "default"]
# Each pair of imported files shares a setting, so the order of all imports shows in `shop.imported`.
IMPORTED = {f"imports/{name}.properties":
            "".join(f"shop.imported.{min(name, other)}{max(name, other)}={name}\n" for other in "abcdet")
            for name in "abcde"} | {f"imports/tree/shop/imported/{other}t": "t" for other in "abcdet"}
LOCATIONS = [*(f"file:imports/{name}.properties" for name in "abc"), "configtree:imports/tree/",
             "imports/d.properties", "file:${FOLDER:imports}/e.properties"]


@dataclass
class Stack:
    profile: str
    layers: list[str] = field(default_factory=list)
    keys: dict[str, str] = field(default_factory=dict)
    # The same input for Spring, which reads JSON as YAML, a folder as properties, and .env as variables.
    files: dict[str, str] = field(default_factory=dict)
    variables: dict[str, str] = field(default_factory=dict)


def spelled(rng: Random, name: str) -> str:
    first, *rest = name.split("-")
    return rng.choice([name] * 4 + [first + "".join(map(str.title, rest)), name.replace("-", "_")])


def scalar(rng: Random) -> str:
    number = rng.choice("0123456789") + "".join(rng.choices("00123789_.:exb-", k=rng.randrange(4))) + "1"
    return rng.choice([rng.choice(SCALARS), rng.choice(SCALARS), number, f"v{rng.randrange(100)}"])


def value(rng: Random, kind: Any, is_item: bool = False) -> Any:
    if kind is str:
        return scalar(rng)
    if isinstance(kind, list):
        if kind == [str] and not is_item and rng.random() < 0.2:
            return rng.choice(["", "x", "x, y"])
        return [value(rng, kind[0], True) for _ in range(rng.randint(is_item, 3))]
    if isinstance(kind, tuple):
        return {spelled(rng, key): value(rng, kind[1]) for key in rng.sample(kind[0], rng.randint(1, 3))}
    return {spelled(rng, name): f"n{rng.randrange(100)}" if name == "name" else value(rng, kind[name])
            for name in rng.sample(list(kind), rng.randint(1, len(kind) // 2))}


def expression(rng: Random, depth: int = 0) -> str:
    negation = rng.choice(["", "", "!"])
    if depth == 2 or rng.random() < 0.6:
        return negation + rng.choice(PROFILES)
    text = rng.choice([" & ", " | ", "&"]).join(expression(rng, depth + 1) for _ in range(rng.randint(2, 3)))
    return f"{negation}({text})" if depth or negation else text


def listed(rng: Random, items: list[str]) -> Any:
    return rng.choice([[json.dumps(item) for item in items], json.dumps(", ".join(items))])


def imports(rng: Random) -> Any:
    locations = [rng.choice(["", "optional:"]) + location
                 for location in rng.choices(LOCATIONS, k=rng.choice([0, 1, 1, 2, 2, 3]))]
    if rng.random() < 0.2:
        locations.insert(rng.randint(0, len(locations)), "optional:file:imports/missing.yml")
    if not locations and rng.random() < 0.5:
        return json.dumps(rng.choice(["${EXTRA:}", "optional:${EXTRA:}"]))
    return listed(rng, locations)


def document(rng: Random, is_conditional: bool) -> Tree:
    def profiles() -> Any:
        return listed(rng, rng.sample(PROFILES[:-1], rng.randint(1, 2)))

    tree = {"shop": value(rng, SHOP)}
    if is_conditional:
        conditions = listed(rng, [expression(rng) for _ in range(rng.choice([1, 1, 2]))])
        tree["spring.config"] = {"activate": {spelled(rng, "on-profile"): conditions}}
    if rng.random() < 0.3:
        tree["spring.config.import"] = imports(rng)
    if rng.random() < 0.1:  # each of these groups contains the next
        chain = rng.sample(PROFILES[:-1], 4)
        tree["spring.profiles"] = {f"group.{group}": json.dumps(member)
                                   for group, member in zip(chain, chain[1:])}
    for name in ("active", "include", "default", f"group.{rng.choice(PROFILES)}"):
        is_mistake = is_conditional and name == "include"
        if rng.random() < (0.01 if is_mistake else 0.12):
            tree.setdefault("spring.profiles", {})[name] = profiles()
    return tree


def joined(name: str, key: str, separator: str = ".") -> str:
    return name + key if not name or key.startswith("[") else name + separator + key


def yaml_lines(rng: Random, node: Any, prefix: str = "", is_in_list: bool = False) -> Iterator[str]:
    is_list = isinstance(node, list)
    may_merge = not (is_list or is_in_list or prefix)  # Spring fails on this form of << in a list
    for key, child in [("", item) for item in node] if is_list else node.items():
        name = joined(prefix, key)
        head = "-" if is_list else f'"{name}":' if "[" in name else f"{name}:"
        if isinstance(child, str) or not child:
            if may_merge and rng.random() < 0.05:
                may_merge, head = False, f"  {head}"
                yield "<<:"
            yield f"{head} {child}"
        elif isinstance(child, dict) and not is_list and rng.random() < 0.3:
            yield from yaml_lines(rng, child, name, is_in_list)
        else:
            yield head
            yield from ("  " + line for line in yaml_lines(rng, child, "", is_list or is_in_list))


def text_of(source: str) -> str:
    return str(json.loads(source)) if source.startswith('"') else source


def flat(node: Any, name: str = "", separator: str = ".") -> Iterator[tuple[str, str]]:
    if isinstance(node, str) or not node:
        yield name, text_of(node or "")
    else:
        children = node if isinstance(node, dict) else {f"[{i}]": item for i, item in enumerate(node)}
        for key, child in children.items():
            yield from flat(child, joined(name, key, separator), separator)


def json_text(node: Any) -> str:
    if isinstance(node, dict):
        return "{" + ", ".join(f'"{key}": {json_text(child)}' for key, child in node.items()) + "}"
    if isinstance(node, list):
        return "[" + ", ".join(map(json_text, node)) + "]"
    return str(node) if node in ("null", "1.10", "1e3", "-0") else json.dumps(text_of(node))


def properties(settings: Iterator[tuple[str, str]]) -> str:
    return "".join(name + "=" + json.dumps(text)[1:-1].replace(" ", "\\u0020") + "\n"
                   for name, text in settings)


def add_layer(rng: Random, stack: Stack, name: str) -> None:
    kind = rng.choice([".yml", ".yml", ".yml", ".properties", ".properties", ".json", "/"])
    trees = [document(rng, rng.random() < (0.8 if i else 0.1)) for i in range(rng.randint(1, 3))]
    stack.layers.append(name + kind)
    if kind == "/":
        pairs = sorted(zip(flat(trees[0], separator="/"), flat(trees[0])))
        stack.keys |= {f"{name}/{key}": text for (key, text), _ in pairs}
        stack.files[f"{name}.properties"] = properties(dotted for _, dotted in pairs)
        return
    if kind == ".yml":
        text = "---\n".join("\n".join(yaml_lines(rng, tree)) + "\n" for tree in trees)
    elif kind == ".properties":
        text = "#---\n".join(properties(flat(tree)) for tree in trees)
    else:
        text = json_text(trees[0])
    stack.keys[name + kind] = stack.files[name + kind.replace("json", "yml")] = text


def generate(seed: int) -> Stack:
    rng = Random(seed)
    stack = Stack(",".join(rng.sample(PROFILES[:-1], rng.randrange(3))))
    for i in range(rng.randint(1, 4)):
        add_layer(rng, stack, f"{seed}-{i}")
    if rng.random() < 0.2:
        names = ["SHOP_NAME", "SHOP_MAINDB_MAXPOOL", "SHOP_ALLOWEDHOSTS", "SHOP_ROUTES_0_ID", "UNSET"]
        stack.variables = {name: f"e{rng.randrange(100)}" for name in rng.sample(names, 2)}
        stack.layers.append(f"{seed}.env")
        stack.keys[f"{seed}.env"] = "".join(f"{name}={text}\n" for name, text in stack.variables.items())
    return stack
