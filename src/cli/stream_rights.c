#include "cli/stream_rights.h"

#include <string.h>

#include "cli/readable.h"

enum { NAMES_MAX = 65536 }; /* each costs a request when the rules change */

void stream_rights_done(struct stream_rights *rights)
{
    json_decref(rights->names);
    json_decref(rights->lost);
    rights->names = NULL;
    rights->lost = NULL;
    rights->has_overflowed = false;
}

static void name_add(struct stream_rights *rights, const char *name, const char *id)
{
    if (rights->names == NULL) {
        rights->names = json_object();
    }
    if (json_object_get(rights->names, name) == NULL) {
        if (json_object_size(rights->names) == NAMES_MAX) {
            rights->has_overflowed = true;
            return;
        }
        (void)json_object_set_new(rights->names, name, json_object());
    }
    (void)json_object_set_new(json_object_get(rights->names, name), id, json_true());
}

static void name_remove(struct stream_rights *rights, const char *name, const char *id)
{
    json_t *ids = json_object_get(rights->names, name);

    if (json_object_del(ids, id) == 0 && json_object_size(ids) == 0) {
        (void)json_object_del(rights->names, name);
    }
}

static void prefix_remove(struct stream_rights *rights, const char *prefix)
{
    for (void *at = json_object_iter(rights->names); at != NULL;) {
        const char *name = json_object_iter_key(at);
        at = json_object_iter_next(rights->names, at);
        if (strncmp(name, prefix, strlen(prefix)) == 0) {
            (void)json_object_del(rights->names, name);
        }
    }
}

void stream_rights_record(struct stream_rights *rights, const char *event, const json_t *data)
{
    const bool is_prefix = strcmp(event, "delete-prefix") == 0;
    struct rk_buf name;
    struct rk_buf id;

    if (strcmp(event, "reset") == 0) {
        stream_rights_done(rights);
    }
    if (!rights->is_of_service && rights->accepted.extent != CLIENT_READS_SOME) {
        return;
    }
    if (rights->is_of_service) {
        readable_name_take(&name, json_object_get(data, "Node"), "Node");
    } else {
        readable_name_take(&name, data, is_prefix ? "Prefix" : "Key");
    }
    readable_name_take(&id, json_object_get(data, "Service"), "ID");
    if (is_prefix) {
        prefix_remove(rights, (const char *)name.data);
    } else if (strcmp(event, "put") == 0) {
        name_add(rights, (const char *)name.data, (const char *)id.data);
    } else if (strcmp(event, "delete") == 0) {
        name_remove(rights, (const char *)name.data, (const char *)id.data);
    }
    rk_buf_done(&name);
    rk_buf_done(&id);
}

bool stream_rights_accept(struct stream_rights *rights, const struct client_readable *now)
{
    const bool is_first = rights->accepted.extent == CLIENT_READS_UNKNOWN;

    if (now->extent == CLIENT_READS_NONE || (now->extent == CLIENT_READS_SOME && !is_first &&
                                             strcmp(now->rules, rights->accepted.rules) != 0)) {
        return false;
    }
    if (now->extent != CLIENT_READS_UNKNOWN) {
        rights->accepted = *now;
    }
    return true;
}

bool stream_rights_verify(struct stream_rights *rights, const struct cli *cli, const char *name,
                          struct client_response *response)
{
    const struct client_readable now = response->readable;
    /* A stream of keys need not begin with a listing, so the reader may depend on any key. */
    const bool had_all_keys = !rights->is_of_service && rights->accepted.extent == CLIENT_READS_ALL;

    if (now.extent == CLIENT_READS_NONE || had_all_keys || rights->has_overflowed) {
        readable_deny(cli, name, response);
        if (now.extent != CLIENT_READS_NONE && rights->has_overflowed) {
            response->advice = "the token's rules have changed, and the command cannot recheck "
                               "more than 65536 names: restart the command";
        }
        return false;
    }
    /* While the right is missing, a retry should cost one request and not one for each name. */
    if (json_object_get(rights->names, json_string_value(rights->lost)) != NULL &&
        !readable_probe(cli, rights->is_of_service, json_string_value(rights->lost),
                        client_no_interrupts, response)) {
        return false;
    }
    json_decref(rights->lost);
    rights->lost = NULL;
    for (void *at = json_object_iter(rights->names); at != NULL;
         at = json_object_iter_next(rights->names, at)) {
        if (!readable_probe(cli, rights->is_of_service, json_object_iter_key(at),
                            client_no_interrupts, response)) {
            rights->lost = json_string(json_object_iter_key(at));
            return false;
        }
    }
    rights->accepted = now;
    return true;
}
