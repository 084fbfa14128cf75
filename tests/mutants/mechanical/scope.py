"""The code that is mutated, and the tests that are run against it."""
from dataclasses import dataclass
from pathlib import Path

from operators import Mutant, mutants_of

WHOLE_FILE = ""
AUTHORIZATION = r"access|ACL_|acl_|rights|is_guarded|judge|authoriz"
ACL_SCRIPTS = "acl/routes_by_tokens.sh integration/acl/acls_*.sh integration/acl/tokens_*.sh"
TTL = r"(?<![a-z])ttl|TTL|deadline|renew|expir"


@dataclass(frozen=True)
class Area:
    name: str
    sources: dict[str, str]  # from globs below src/ to the pattern that selects statements and functions
    scripts: str  # globs below tests/ of the tests with real nodes


# A file belongs to the first glob that matches it.
AREAS = [
    Area("acl", {"acl/*.c": WHOLE_FILE}, ACL_SCRIPTS),
    Area("dns", {"dns/*.c": WHOLE_FILE}, "integration/dns/*dns_token*.sh integration/dns/*_by_dns.sh"),
    Area("tls", {"tls/*.c": WHOLE_FILE}, "integration/tls/*.sh"),
    Area("ttl", {
        "statemachine/**/*_ttl*.c statemachine/sm_deadline.c": WHOLE_FILE,
        "statemachine/**/command_expire.c node/**/check_*.c": WHOLE_FILE,
        "node/**/expire.c node/**/host_liveness.c node/**/ttl_updates.c": WHOLE_FILE,
        "node/**/confirmed_writes.c": WHOLE_FILE,
        "statemachine/**/command_put.c statemachine/**/command_rename.c": TTL,
        "statemachine/**/command_check.c statemachine/**/txn_check.c": TTL,
        "statemachine/kv.c statemachine/session.c statemachine/sm_session.c statemachine/sm_lock.c": TTL,
    }, "integration/kv/keys_end_by_themselves.sh integration/services/heartbeats_*.sh"),
    Area("authorization", {
        "api/access*.c api/acl/*.c server/gateway_acl.c": WHOLE_FILE,
        "api/browser.c api/readable.c statemachine/readable.c node/**/acl_bootstrap.c": WHOLE_FILE,
        "statemachine/**/authorize*.c statemachine/**/command_acl.c": WHOLE_FILE,
        "statemachine/**/command_guarded.c": WHOLE_FILE,
        "api/**/*.c statemachine/**/*.c": AUTHORIZATION,
    }, ACL_SCRIPTS),
]

# Globs of the unit test programs in tests/unit.
UNIT_PROGRAMS = ("api_tests dns_tests node_tests secured_tests "
                 "server_tests statemachine_tests tls_tests whole_node_tests "
                 "test_acl_* test_check_* test_dns_*")
# The programs that the scripts run. Only the first is mutated.
SCRIPT_PROGRAMS = ["raftkvd", "raftkv", "tests/acl/list_routes", "tests/integration/kvload"]


def expand(directory: Path, globs: str) -> list[Path]:
    return [path for glob in globs.split() for path in sorted(directory.glob(glob))]


def population(root: Path) -> dict[Mutant, Area]:
    """Returns all mutants of the source tree at `root`, in a reproducible order."""
    mutants: dict[Mutant, Area] = {}
    seen: set[Path] = set()
    for area in AREAS:
        for globs, pattern in area.sources.items():
            for path in expand(root / "src", globs):
                if path not in seen:
                    seen.add(path)
                    file = str(path.relative_to(root))
                    mutants.update(dict.fromkeys(mutants_of(file, path.read_text(), pattern), area))
    return mutants
