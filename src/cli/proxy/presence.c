#include "cli/proxy/presence.h"

#include <inttypes.h>
#include <sys/stat.h>

#include "base/net/http_status.h"
#include "cli/reply.h"

enum { RENEW_MS = 3000, RETRY_MS = 500, READ_MS = 14000, KNOWN_MS = 10000, PLACE_SIZE = 128 };

void proxy_presence_init(struct proxy_presence *presence, struct proxy *proxy)
{
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    struct stat network = {.st_ino = 0};
    char id[40] = "";

    if (file != NULL) {
        id[fread(id, 1, sizeof(id) - 1, file)] = '\0';
        id[strcspn(id, "\n")] = '\0';
        (void)fclose(file);
    }
    (void)stat("/proc/self/ns/net", &network); /* containers share the boot ID */
    *presence = (struct proxy_presence){.proxy = proxy, .epoch = UINT32_MAX};
    (void)snprintf(presence->boot, sizeof(presence->boot), "boot %s, network %" PRIu64 ".", id,
                   (uint64_t)network.st_ino);
}

/* Takes over `body`, which is NULL for a GET. */
static void ask(struct proxy_presence *presence, const char *target, json_t *body)
{
    proxy_errand_start(presence->proxy, &presence->errand,
                       json_pack("{ssso*}", "target", target, "body", body), false);
}

static void check_renew(struct proxy_presence *presence)
{
    presence->step = PRESENCE_RENEWING;
    ask(presence, "/v1/agent/check/pass/" PROXY_CHECK, json_string(""));
}

/* The leader uses PROXY_CHECK_TTL_MS instead of this TTL. */
static void check_register(struct proxy_presence *presence, const char *place)
{
    presence->step = PRESENCE_REGISTERING;
    ask(presence, "/v1/agent/check/register",
        json_sprintf("{\"ID\": \"" PROXY_CHECK
                     "\", \"Name\": \"Local proxy\", \"TTL\": \"87600h\", "
                     "\"Status\": \"passing\", \"Notes\": \"%s%s\"}",
                     place, presence->boot));
}

static void name_set_taken(struct proxy *proxy, bool is_taken, const char *notes)
{
    if (is_taken && !proxy->is_name_taken) {
        cli_note(proxy->cli,
                 "another machine has the name %s, so this one goes by its address. Give one of "
                 "them another name. The other is at %.*s",
                 proxy->name, (int)strspn(notes, "0123456789abcdef.: via"), notes);
    } else if (!is_taken && proxy->is_name_taken) {
        cli_note(proxy->cli, "the name %s is free again", proxy->name);
    }
    proxy->is_name_taken = is_taken;
}

/* A check from this address but from another boot is replaced only after a start or a restore. Otherwise two machines that look
 * alike would take turns. */
static void check_judge(struct proxy_presence *presence, const struct proxy_answer *answer,
                        uint64_t now_ms)
{
    struct proxy *proxy = presence->proxy;
    json_t *checks = proxy_answer_json(answer);
    const char *notes = reply_text(json_object_get(checks, PROXY_CHECK), "Notes");
    const bool is_ours = strstr(notes, presence->boot) != NULL;
    char place[PLACE_SIZE];

    (void)snprintf(proxy->address, sizeof(proxy->address), "%s",
                   proxy_answer_header(answer, "X-Raftkv-Source"));
    (void)snprintf(place, sizeof(place), "%s via %s, ", answer->local_address, proxy->address);
    proxy_registrations_follow(&proxy->registrations, proxy->members.cluster, answer);
    const bool is_former =
        presence->epoch != proxy->registrations.epoch && strncmp(notes, place, strlen(place)) == 0;
    name_set_taken(proxy, *notes != '\0' && !is_ours && !is_former, notes);
    if (is_ours) {
        presence->read_due_ms = now_ms + READ_MS;
        check_renew(presence);
    } else if (is_former) {
        presence->step = PRESENCE_REMOVING;
        ask(presence, "/v1/agent/check/deregister/" PROXY_CHECK, json_string(""));
    } else if (*notes == '\0' && now_ms >= presence->register_due_ms) {
        check_register(presence, place);
    }
    if (presence->step != PRESENCE_REMOVING) {
        presence->epoch = proxy->registrations.epoch;
    }
    json_decref(checks);
}

static void answer_take(struct proxy_presence *presence, const struct proxy_answer *answer,
                        uint64_t now_ms)
{
    struct proxy *proxy = presence->proxy;
    const char *warning = proxy_answer_header(answer, "X-Raftkv-Warning");

    presence->due_ms = now_ms + RENEW_MS;
    if (answer->status == 0 || answer->status == HTTP_STATUS_NOT_FOUND) {
        presence->due_ms = now_ms + RETRY_MS;
        presence->read_due_ms = proxy->present_until_ms = 0;
        return;
    }
    if (answer->status != HTTP_STATUS_OK) {
        if (presence->register_due_ms == 0) {
            cli_note(
                proxy->cli,
                "the cluster cannot watch this machine, nor notice another one with its name: %.*s",
                proxy_answer_line_size(answer), (const char *)answer->body.data);
        }
        presence->register_due_ms = now_ms + (presence->step == PRESENCE_REGISTERING ? READ_MS : 0);
        presence->read_due_ms = 0;
    } else if (presence->step == PRESENCE_READING) {
        check_judge(presence, answer, now_ms);
    } else if (presence->step == PRESENCE_REMOVING) {
        presence->due_ms = presence->read_due_ms = 0;
        return;
    } else if (presence->step == PRESENCE_REGISTERING) {
        cli_note(proxy->cli, "this machine is %s%s%s", proxy->name,
                 *warning != '\0' ? "; warning: " : "", warning);
        presence->register_due_ms = 0;
    }
    if (presence->errand.relay == NULL) {
        proxy->present_until_ms = now_ms + KNOWN_MS;
        proxy->confirmed_ms = presence->began_ms;
    }
}

void proxy_presence_tick(struct proxy_presence *presence, uint64_t now_ms)
{
    struct proxy_answer *answer = proxy_errand_take(&presence->errand);
    const struct proxy *proxy = presence->proxy;

    if (answer != NULL) {
        answer_take(presence, answer, now_ms);
        proxy_answer_release(answer);
    }
    if (presence->errand.relay != NULL ||
        (now_ms < presence->due_ms && proxy->session_ms <= presence->began_ms)) {
        return;
    }
    presence->began_ms = now_ms;
    if (now_ms < presence->read_due_ms && presence->epoch == proxy->registrations.epoch) {
        check_renew(presence);
    } else {
        presence->step = PRESENCE_READING;
        presence->read_due_ms = 0;
        ask(presence, "/v1/agent/checks?consistent", NULL);
    }
}
