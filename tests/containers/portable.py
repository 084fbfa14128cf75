"""The portable client works in an empty root and in a musl root, as an unprivileged user."""
import shutil
from pathlib import Path

from harness.cases import Failure, cases_in, check, run_cases, same
from harness.waiting import wait_for
from sandbox import BUILD, SOURCE, bundle_client, enter, run, spawn

CLIENT = "/any folder/raftkv"
NAME = "store.service.consul"
PRINT_ENVIRONMENT = """#include <stdio.h>
int main(int argc, char **argv, char **variables) { while (*variables) puts(*variables++); return 7; }"""


def start_node() -> None:
    """The node is also the name server."""
    run("raftkv", "tls", "init")
    run("raftkv", "tls", "cert", f"n1={NAME}")
    spawn("n1", "raftkvd", "--node-id=n1", "--data-dir=n1", "--initial-cluster=n1=127.0.0.1:8300",
          "--busy-poll=off", "--dns-listen=127.0.0.53:53", "--client-tls=require", "--tls-ca=ca.pem",
          "--tls-cert=n1.pem", "--tls-key=n1-key.pem")
    wait_for("the node", lambda: run("raftkv", "status", "--ca=ca.pem"), ignore=Failure)
    for command in ('kv put shop.json {"color":"blue"}', "kv put key value",
                    "app set shop/prod --layer shop.json",
                    "service register store --address 127.0.0.1 --port 8500"):
        run("raftkv", *command.split(), "--ca=ca.pem")


def create_root(name: str) -> Path:
    root = Path(name)
    shutil.copytree("client", root / "any folder")
    (root / "etc").mkdir()
    (root / "etc/resolv.conf").write_text("nameserver 127.0.0.53\n")
    (root / "etc/hosts").write_text("127.0.0.1 alias\n")
    shutil.copyfile("ca.pem", root / "ca.pem")
    return root


def inside(root: Path, *argv: str, status: int = 0) -> str:
    return run("env", "-i", "PATH=/usr/sbin:/bin", f"RAFTKV_ADDR=https://{NAME}:8500", "RAFTKV_CA=/ca.pem",
               "chroot", "--userspec=1000:1000", root, *argv, status=status)


def test_empty_root_has_dns_and_tls() -> None:
    root = create_root("empty")
    same(inside(root, CLIENT, "kv", "get", "key").strip(), "value")
    for flag in ("--addr=https://alias:8500", "--ca=/any folder/public-cas.pem"):
        error = inside(root, CLIENT, "kv", "get", "key", flag, status=1)
        check("certificate" in error, error)


def test_musl_program_gets_settings_and_no_loader_variables() -> None:
    root = create_root("musl")
    (root / "lib").mkdir()
    shutil.copy(next(Path("/lib").glob("ld-musl-*")), root / "lib")
    run("musl-gcc", "-xc", "-", "-o", root / "program", text=PRINT_ENVIRONMENT)
    # The image has a library with the same name as one of the client's.
    run("musl-gcc", "-shared", "-xc", "-", "-o", root / "lib/libz.so.1")
    printed = inside(root, CLIENT, "app", "run", "shop/prod", "--port=8080", "--no-restart", "--", "/program",
                     status=7)
    check("COLOR=blue\n" in printed and "LD_" not in printed, printed)


def test_link_on_the_path_works_and_a_lone_copy_names_the_cause() -> None:
    root = create_root("linked")
    (root / "bin").mkdir()
    (root / "bin/raftkv").symlink_to(CLIENT)
    same(inside(root, "raftkv", "--version"), run("raftkv", "--version"))
    shutil.copy("client/raftkv", root)
    error = inside(root, "/raftkv", status=127)
    check("copy the whole folder" in error, error)


def test_cas_of_the_system_are_trusted() -> None:
    root = create_root("trusting")
    command = ["/usr/sbin/chroot", str(root), CLIENT, "kv", "get", "key", f"--addr=https://{NAME}:8500"]
    run("env", "-i", *command, status=1)
    same(run("env", "-i", "SSL_CERT_FILE=/ca.pem", *command).strip(), "value")
    for path in root / "etc/pki/tls/certs/ca-bundle.crt", root / "etc/ssl/ca-bundle.pem":
        run("install", "-D", "ca.pem", path)
        same(run("env", "-i", *command).strip(), "value")
        path.unlink()


def test_both_programs_form_a_cluster_in_a_root_without_libraries() -> None:
    def raftkv(words: str, text: str = "") -> str:
        return run("env", "-i", "/usr/sbin/chroot", "bare", "/opt/raftkv", *words.split(), text=text)

    run(SOURCE / "deploy/portable/bundle.sh", BUILD / "raftkv", "bare/opt", BUILD / "raftkvd")
    check("libmicrohttpd" in Path("bare/opt/LIBRARIES").read_text(), "a library is not listed")
    run("mkdir", "bare/dev", "bare/proc", "bare/tmp")
    run("mknod", "bare/dev/null", "c", "1", "3")
    run("mount", "-t", "proc", "proc", "bare/proc")
    raftkv("cluster init n1=127.0.0.11 --dir /n1")
    for n in 2, 3:
        raftkv(f"cluster join --dir /n{n}", raftkv(f"cluster invite n{n}=127.0.0.1{n} --dir /n1"))
    access = "--ca /n1/ca.pem --token-file /n1/private/management.token"
    raftkv(f"kv put color blue --addr 127.0.0.12 {access}")
    same(raftkv(f"kv get color --addr 127.0.0.13 {access}").strip(), "blue")


def host_create() -> None:
    run("rm", "-rf", "host/etc", "host/run", "host/usr/local")
    if Path("host").exists():
        return
    run(SOURCE / "deploy/portable/bundle.sh", BUILD / "raftkv", "host/opt", BUILD / "raftkvd")
    tools = [f"/bin/{name}" for name in "sh chmod cp dirname id ln mkdir mv rm seq".split()]
    for file in {word.rstrip(":") for word in run("ldd", *tools).split() if word.startswith("/")}:
        run("install", "-D", file, f"host{file}")


def install(status: int = 0) -> str:
    return run("env", "-i", "PATH=/bin", "/usr/sbin/chroot", "host", "/opt/install.sh", status=status)


def test_installer_waits_until_a_restarted_node_is_ready() -> None:
    def fake(name: str, script: str = "") -> None:
        run("install", "/dev/stdin", f"host/bin/{name}", text=f"#!/bin/sh\n{script}\n")

    host_create()
    run("mkdir", "-p", "host/run/systemd/system", "host/dev")
    fake("useradd")
    fake("sleep")
    fake("systemctl", "echo inactive")
    install()
    fake("systemctl", """case $1 in
        is-active) echo active ;;
        show) [ -e /ready ] && echo StatusText=ready || echo StatusText=waiting: no leader ;;
        esac""")
    check("(waiting: no leader)" in install(status=1), "the failure does not name its cause")
    fake("sleep", ": >/ready")
    install()


def test_installer_respects_existing_configurations() -> None:
    host_create()
    run("install", "-D", "/dev/null", "host/etc/raftkv/raftkv.conf")
    check("another installation" in install(status=1), "the refusal does not name its cause")
    shutil.rmtree("host/etc/raftkv")
    install()
    config = Path("host/usr/local/etc/raftkv/raftkv.conf")
    check(config.exists(), "there is no configuration")
    config.write_text("node-id = mine\n")
    install()
    same(config.read_text(), "node-id = mine\n")
    config.rename(f"{config}.before-setup")
    install()
    check(not config.exists(), "a node can start during an interrupted set-up")


enter("musl-gcc", "dpkg-query")
bundle_client("client")
start_node()
run_cases(cases_in(globals()))
