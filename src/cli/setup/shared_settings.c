#include "cli/setup/shared_settings.h"

#include <string.h>

#include "base/heap.h"
#include "cli/settings_text.h"
#include "cli/setup/member_files.h"
#include "cli/setup/requests.h"
#include "options/table.h"

enum { VALUE_SIZE = 8192 };

/* A setting on which the members differ is null. */
static json_t *agreed_fetch(const struct cli *cli, const json_t *members)
{
    json_t *agreed = json_object();
    char address[NODES_URL_SIZE];
    char url[NODES_URL_SIZE + 32];

    for (size_t i = 0; i < json_array_size(members); i++) {
        reply_take_text(json_array_get(members, i), "client_address", address, sizeof(address));
        (void)snprintf(url, sizeof(url), "https://%s/v1/status/settings", address);
        struct call call = call_begin(cli, "GET", url, NULL);
        json_t *settings =
            address[0] != '\0' && requests_send(&call, NULL) ? call_json(&call) : NULL;
        for (void *at = json_object_iter(settings); at != NULL;
             at = json_object_iter_next(settings, at)) {
            const char *key = json_object_iter_key(at);
            json_t *value = json_object_iter_value(at);
            const json_t *seen = json_object_get(agreed, key);
            (void)json_object_set(agreed, key,
                                  seen == NULL || json_equal(seen, value) ? value : json_null());
        }
        call_done(&call);
    }
    return agreed;
}

static bool is_per_member(const struct options_row *row)
{
    return row->kind == OPTIONS_PATH || row->kind == OPTIONS_SECRET ||
           row->kind == OPTIONS_ADDRESS || row->kind == OPTIONS_CLUSTER ||
           strcmp(row->key, "node-id") == 0;
}

static bool is_list(const struct options_row *row)
{
    return row->kind == OPTIONS_NETWORKS || row->kind == OPTIONS_DNS_SERVERS ||
           row->kind == OPTIONS_ORIGINS || row->kind == OPTIONS_HOSTS;
}

/* Whether both values are valid and mean the same, as 1s and 1000ms do. */
static bool are_equal(const struct options_row *row, const char *one, const char *other)
{
    void *first = rk_heap_zalloc(1, sizeof(struct options));
    void *second = rk_heap_zalloc(1, sizeof(struct options));
    char why[512];
    const bool is_equal = options_row_set(row, one, first, why, sizeof(why)) == RK_OK &&
                          options_row_set(row, other, second, why, sizeof(why)) == RK_OK &&
                          memcmp(first, second, sizeof(struct options)) == 0;

    rk_heap_free(first);
    rk_heap_free(second);
    return is_equal;
}

/* A node shows neither the items of a list nor whether it has derived a value from its hardware. Such settings come from
 * `local`, the value in this member's raftkv.conf. An empty string stands for no setting. */
static const char *value_choose(const struct options_row *row, const char *live, const char *local,
                                const char *stored)
{
    if (is_list(row)) {
        return live[0] == '\0' ? "" : local[0] != '\0' ? local : stored;
    }
    if (!are_equal(row, live, live) ||
        are_equal(row, live, stored[0] != '\0' ? stored : row->value)) {
        return stored;
    }
    if (are_equal(row, live, local)) {
        return local;
    }
    /* A node lowers max-connections to fit its limit of open files. */
    return row->value[0] != '\0' && strcmp(row->key, "max-connections") != 0 ? live : stored;
}

void shared_settings_adopt(const struct site *site, const json_t *members,
                           struct invitation *invitation)
{
    const bool is_local =
        member_files_exist(site) && member_files_trust(site, invitation->fields[INVITATION_CA]);
    json_t *agreed = agreed_fetch(site->cli, members);
    uint32_t count = 0;
    const struct options_row *rows = options_rows(&count);
    struct rk_buf text;

    rk_buf_init(&text, SETTINGS_TEXT_SIZE_MAX);
    rk_buf_append_text(&text, invitation->fields[INVITATION_SETTINGS]);
    for (const struct options_row *row = rows; row < rows + count; row++) {
        const char *live = json_string_value(json_object_get(agreed, row->key));
        char local[VALUE_SIZE] = "";
        char stored[VALUE_SIZE];
        if (live == NULL || is_per_member(row)) {
            continue;
        }
        if (is_local) {
            (void)site_setting(site, "raftkv.conf", row->key, local, sizeof(local));
        }
        (void)settings_text_get(rk_buf_bytes(&text), row->key, stored, sizeof(stored));
        const char *value = value_choose(row, live, local, stored);
        if (strcmp(value, stored) != 0) {
            settings_text_set(&text, row->key, " = ", value[0] != '\0' ? value : NULL);
            fprintf(site->cli->err, "As on the live members, %s is %s.\n", row->key,
                    value[0] != '\0' ? value : "not set");
        } else if (is_list(row) && live[0] != '\0' && value[0] == '\0') {
            cli_note(site->cli,
                     "warning: the members set %s, but do not show its value; add it to "
                     "shared.conf in the private folder",
                     row->key);
        }
    }
    invitation_set(invitation, INVITATION_SETTINGS, rk_buf_bytes(&text));
    rk_buf_done(&text);
    json_decref(agreed);
}
