#include "cli/defaults_refresh.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/net/origin.h"
#include "cli/call.h"
#include "cli/durable_file.h"
#include "cli/input.h"
#include "cli/settings_text.h"

enum {
    DAY_S = 24 * 3600,
    TIMEOUT_MS = 3000,
    LOOKUP_MS = 1000,
    LIST_SIZE = NODES_MAX * NODES_URL_SIZE
};

/* The file's time records the attempt, so that an outage does not delay every command. */
static bool is_due(const char *path, const char *command)
{
    static const char *const commands[] = {"status", "doctor", "reload", "member"};
    struct stat status;

    for (size_t i = 0; i < RK_COUNT_OF(commands); i++) {
        if (strcmp(command, commands[i]) == 0) {
            return true;
        }
    }
    return stat(path, &status) == 0 && status.st_mtime + DAY_S < (int64_t)(rk_wall_ms() / 1000) &&
           utimensat(AT_FDCWD, path, NULL, 0) == 0;
}

/* The address is written to a file that shells read, and must lead to the member. */
static bool is_usable(const char *address)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-[]:";

    return address != NULL && address[strspn(address, allowed)] == '\0' &&
           !rk_address_is_wildcard(address);
}

/* Begins with the member at `first_url`, which keeps this machine's preference, or else with the one that responded.
 * Fails if that is no member, because the user then reaches the cluster through a balancer or a tunnel. */
static bool list_make(const json_t *addresses, const char *first_url, const char *responder_url,
                      struct rk_buf *list)
{
    const size_t count = json_array_size(addresses);
    size_t first = count;
    size_t responder = count;

    for (size_t i = 0; i < count; i++) {
        const char *address = json_string_value(json_array_get(addresses, i));
        char url[NODES_URL_SIZE];
        if (!is_usable(address)) {
            return false;
        }
        (void)snprintf(url, sizeof(url), "https://%s", address);
        first = strcmp(url, first_url) == 0 ? i : first;
        responder = strcmp(url, responder_url) == 0 ? i : responder;
    }
    first = first < count ? first : responder;
    for (size_t i = 0; i < count && i < NODES_MAX; i++) {
        rk_buf_printf(list, "%s%s", i > 0 ? "," : "",
                      json_string_value(json_array_get(addresses, (first + i) % count)));
    }
    rk_buf_append_byte(list, '\0');
    return responder < count && rk_buf_status(list) == RK_OK;
}

static void list_store(const struct defaults *defaults, const char *list)
{
    char path[PATH_MAX];
    struct rk_buf text;

    rk_buf_init(&text, SETTINGS_TEXT_SIZE_MAX);
    if (input_try_text(defaults->source, &text)) {
        settings_text_set(&text, "RAFTKV_ADDR", "=", list);
        if (rk_buf_status(&text) == RK_OK) {
            (void)durable_file_replace(defaults->source, rk_buf_bytes(&text));
        }
    }
    if (defaults_find_file(NULL, "private/addresses", path)) {
        (void)durable_file_replace(path, rk_bytes_of(list));
    }
    rk_buf_done(&text);
}

/* Asks cli->nodes for the members' addresses. A node that is not ready may have an outdated list. */
static bool list_fetch(const struct cli *cli, uint64_t timeout_ms, bool needs_ready,
                       struct rk_buf *list)
{
    struct call call = call_begin(cli, "GET", "/v1/status/node", NULL);

    client_set_deadline(rk_monotonic_ms() + timeout_ms);
    const json_t *status = call_send(&call) ? call_json(&call) : NULL;
    client_clear_deadline();
    const bool is_made = (!needs_ready || reply_is_true(status, "ready")) &&
                         list_make(json_object_get(status, "client_addresses"), cli->nodes.urls[0],
                                   call.response.node, list);
    call_done(&call);
    return is_made;
}

void defaults_refresh(struct cli *cli, const struct defaults *defaults, const char *command)
{
    struct nodes members;
    struct rk_buf list;

    /* Only the file's own CA proves that the response comes from the file's cluster. */
    if (cli->credentials.ca == NULL || strcmp(cli->credentials.ca, defaults->ca) != 0 ||
        !is_due(defaults->source, command)) {
        return;
    }
    rk_buf_init(&list, LIST_SIZE);
    if (list_fetch(cli, TIMEOUT_MS, true, &list) &&
        strcmp((const char *)list.data, defaults->addr) != 0 &&
        nodes_parse((const char *)list.data, true, &members) == RK_OK) {
        cli->nodes = members;
        list_store(defaults, (const char *)list.data);
    }
    rk_buf_done(&list);
}

void defaults_extend(struct cli *cli, const char *addr, struct defaults *defaults)
{
    static struct defaults all; /* the credentials point into it */
    struct rk_buf list;

    /* A command for the local proxy must not wait for members that are down. */
    if (strstr(addr, "http://") != NULL || defaults_are_listed(addr, "localhost,127.0.0.1") ||
        !defaults_load(NULL, &all) || all.ca[0] == '\0' ||
        nodes_parse(all.addr, true, &cli->nodes) != RK_OK) {
        return;
    }
    cli->credentials = (struct credentials){.ca = all.ca};
    client_choose(&cli->nodes, &cli->credentials);
    rk_buf_init(&list, LIST_SIZE);
    if (list_fetch(cli, LOOKUP_MS, false, &list) &&
        defaults_are_listed(addr, (const char *)list.data)) {
        *defaults = all;
    }
    rk_buf_done(&list);
}
