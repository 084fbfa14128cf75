#include "cli/setup/machine_name.h"

#include <sys/utsname.h>

#include "base/clock.h"
#include "base/net/http_status.h"
#include "cli/boot.h"
#include "cli/own_host.h"
#include "cli/setup/node_process.h"
#include "cli/setup/requests.h"

enum { HOLDER_WAIT_MS = PROXY_CHECK_TTL_MS + 3000 };

/* The machine whose proxy has its check under a name. */
enum holder { HOLDER_NONE, HOLDER_SELF, HOLDER_OTHER };

struct claim {
    struct site *site;
    struct machine_token *token;
    uint16_t proxy_port; /* of this machine's running proxy, or 0 */
    char previous[CREDENTIALS_TOKEN_SIZE];
    char name[RK_NODE_NAME_SIZE_MAX + 1]; /* that was granted */
    char reason[400];
};

static long claim_send(struct claim *claim, const char *node, const char *wanted)
{
    char url[NODES_URL_SIZE + 32];

    (void)snprintf(url, sizeof(url), "%s/v1/acl/machine", node);
    struct call call = call_begin(claim->site->cli, "PUT", url, NULL);
    (void)requests_send(&call,
                        json_pack("{ssss}", "Node", wanted, "PreviousToken", claim->previous));
    const long status = call.response.status;
    json_t *reply = reply_parse(&call.response);
    reply_take_text(reply, "Node", claim->name, sizeof(claim->name));
    json_decref(reply);
    requests_describe(&call, claim->reason, sizeof(claim->reason));
    call_done(&call);
    return status;
}

/* "" asks for the machine's address. Returns the final status, or 0 after an error. */
static long claim_run(struct claim *claim, const char *wanted)
{
    const struct nodes *nodes = &claim->site->cli->nodes;

    if (*wanted != '\0' && !proxy_name_is_valid(wanted)) {
        (void)snprintf(claim->reason, sizeof(claim->reason), "a name has " PROXY_NAME_RULE);
        return HTTP_STATUS_CONFLICT;
    }
    do {
        for (uint32_t i = 0; i < nodes->count; i++) {
            long status = PROXY_CLAIM_CONTINUES;
            for (int step = 0; step < 3 && status == PROXY_CLAIM_CONTINUES; step++) {
                status = claim_send(claim, nodes->urls[i], wanted);
            }
            if (status != 0 && status != PROXY_CLAIM_CONTINUES &&
                status < HTTP_STATUS_TOO_MANY_REQUESTS) {
                return status;
            }
        }
    } while (site_wait(claim->site, "the cluster to accept the machine's name: %s", claim->reason));
    return 0;
}

static bool choose(struct claim *claim, bool is_new, char name[RK_NODE_NAME_SIZE_MAX + 1])
{
    const struct cli *cli = claim->site->cli;
    const bool uses_host_name = is_new && *name == '\0';
    struct utsname host;

    (void)uname(&host);
    /* A proxy that stays without a name claims its address, so that its users cannot claim anything else. */
    long status = claim_run(claim, uses_host_name ? host.nodename : name);
    if (uses_host_name && status == HTTP_STATUS_CONFLICT) {
        cli_note(cli,
                 "warning: cannot use the host name %s (%s), so this machine is named after its "
                 "address. To choose a name, repeat the invitation with `cluster join --node NAME`",
                 host.nodename, claim->reason);
        status = claim_run(claim, "");
    }
    if (status == HTTP_STATUS_CONFLICT && *name != '\0') {
        cli_note(cli,
                 "another machine has the name %s; pass another --node, or deregister that catalog "
                 "node. If that machine is dead, it is enough to run `raftkv service deregister ID "
                 "--node %s` for its instances",
                 name, name);
        return false;
    }
    if (!is_new && *name == '\0') {
        cli_note(cli,
                 "this proxy has no name. For locks that follow the machine and services that "
                 "return by themselves, repeat the invitation with `cluster join --node %s`",
                 host.nodename);
    } else if (status == HTTP_STATUS_OK) {
        memcpy(name, claim->name, sizeof(claim->name));
    } else if (status != 0) {
        cli_note(cli,
                 "warning: the token gets no rights for this machine's name and sessions (%s). "
                 "Later, give a new invitation to `cluster join --node NAME`",
                 claim->reason);
    }
    return status != 0;
}

/* -- who has a name -- */

/* In a system container, commands see the container's boot ID, and the proxy in its sandbox sees the kernel's. */
static bool is_own_check(const struct claim *claim, const char *name, const char *notes)
{
    return boot_equal(boot_read(), boot_notes_parse(notes).boot) ||
           (claim->proxy_port != 0 && own_host_proxy_has_name(claim->proxy_port, name));
}

static bool holder_read(const struct claim *claim, const char *name, enum holder *ret)
{
    char path[RK_NODE_NAME_SIZE_MAX + 48];

    (void)snprintf(path, sizeof(path), "/v1/agent/checks?consistent&node=%s", name);
    json_t *checks = requests_fetch(claim->site, "GET", path, NULL);
    const char *notes = reply_text(json_object_get(checks, PROXY_CHECK), "Notes");
    *ret = *notes == '\0'                     ? HOLDER_NONE
           : is_own_check(claim, name, notes) ? HOLDER_SELF
                                              : HOLDER_OTHER;
    json_decref(checks);
    return checks != NULL;
}

/* The check may be this machine's from before a reboot, so only one that outlasts its TTL shows another live machine. */
static bool holder_wait(const struct claim *claim, const char *name, enum holder *holder)
{
    const uint64_t end_ms = rk_monotonic_ms() + HOLDER_WAIT_MS;

    while (*holder == HOLDER_OTHER && rk_monotonic_ms() < end_ms) {
        if (!site_wait(claim->site,
                       "up to %d s, to see whether another live machine has the name %s",
                       HOLDER_WAIT_MS / 1000, name) ||
            !holder_read(claim, name, holder)) {
            return false;
        }
    }
    return true;
}

/* The machine's token stays only if it covers the same name as before. */
static bool token_confirm(struct claim *claim, const char *old, const char *name)
{
    if (!claim->token->is_kept) {
        return true;
    }
    const long status = strcmp(old, name) == 0 ? claim_run(claim, name) : HTTP_STATUS_FORBIDDEN;
    if (status == 0 || (status != HTTP_STATUS_OK && !machine_token_replace(claim->token))) {
        return false;
    }
    credentials_set_token(&claim->site->cli->credentials, machine_token_secret(claim->token));
    return true;
}

static bool name_settle(struct claim *claim, const char *wanted,
                        char name[RK_NODE_NAME_SIZE_MAX + 1])
{
    struct site *site = claim->site;
    enum holder holder = HOLDER_NONE;
    char old[sizeof(claim->name)];
    bool is_new = !process_read_line(site_path(site, "proxy.token").text, claim->previous,
                                     sizeof(claim->previous)) ||
                  site_setting(site, "proxy.env", "RAFTKV_PROXY_PREFIX", old, sizeof(old));

    (void)site_setting(site, "proxy.env", "RAFTKV_PROXY_NODE", old, sizeof(old));
    (void)snprintf(name, sizeof(old), "%s", wanted != NULL ? wanted : old);
    if (proxy_name_is_valid(old) && !holder_read(claim, old, &holder)) {
        return false;
    }
    if (strcmp(old, name) == 0 && !holder_wait(claim, old, &holder)) {
        return false;
    }
    if (strcmp(old, name) == 0 && holder == HOLDER_OTHER) {
        cli_note(site->cli, "another live machine has the name %s, so this one needs another%s",
                 old, wanted != NULL ? " --node" : "");
        if (wanted != NULL) {
            return false;
        }
        claim->previous[0] = *name = '\0';
        is_new = true;
    }
    if (!token_confirm(claim, old, name) || !choose(claim, is_new, name)) {
        return false;
    }
    /* Without this machine's check, the instances may be those of the machine that it was copied from. */
    if (strcmp(old, name) != 0 && holder == HOLDER_SELF) {
        cli_note(site->cli,
                 "warning: this machine was named %s. Sessions that depend on that name end in "
                 "about 15 s, so restart the programs that hold locks. Its instances stay listed "
                 "until you run `raftkv service deregister ID --node %s` for each",
                 old, old);
    } else if (strcmp(old, name) != 0 && *old != '\0') {
        cli_note(site->cli, "what is registered under the previous name %s stays listed", old);
    }
    return true;
}

bool machine_name_claim(struct machine_token *token, const char *wanted, uint16_t proxy_port,
                        char name[RK_NODE_NAME_SIZE_MAX + 1])
{
    struct claim claim = {.site = token->site, .token = token, .proxy_port = proxy_port};

    credentials_set_token(&token->site->cli->credentials, machine_token_secret(token));
    return name_settle(&claim, wanted, name);
}
