#include "api/catalog/replacement.h"

#include <stdio.h>

#include "api/caller.h"
#include "api/propose.h"
#include "api/warning.h"
#include "base/equal.h"
#include "base/net/origin.h"
#include "registry/check_owner.h"

/* An instance without an address has that of its host. */
static struct rk_bytes address_of(const struct registry_record *service, struct rk_bytes of_host)
{
    const struct rk_bytes address = registry_text(service, REGISTRY_SERVICE_ADDRESS);

    return address.size > 0 ? address : of_host;
}

static bool has_same_text(const struct registry_record *a, const struct registry_record *b,
                          uint8_t tag)
{
    return rk_bytes_equal(registry_text(a, tag), registry_text(b, tag));
}

/* An instance that registers again may change its tags, metadata and checks, but not where it listens. */
static bool replaces_another(const struct sm_root *root, const struct registry_registration *it,
                             const char *origin)
{
    struct registry_item old;
    struct registry_record service;
    struct registry_record host;

    if (!registry_get(&root->registry, REGISTRY_SERVICE, it->node, it->service_id, &old) ||
        !registry_record_read(REGISTRY_SERVICE, it->service_record, &service) ||
        !registry_record_read(REGISTRY_NODE, it->node_record, &host)) {
        return false;
    }
    const struct rk_bytes of_node = registry_text(&host, REGISTRY_NODE_ADDRESS);
    const struct rk_bytes of_host = of_node.size > 0 ? of_node : rk_bytes_of(origin);
    return !has_same_text(&old.record, &service, REGISTRY_SERVICE_NAME) ||
           !has_same_text(&old.record, &service, REGISTRY_SERVICE_SOCKET_PATH) ||
           registry_number(&old.record, REGISTRY_SERVICE_PORT) !=
               registry_number(&service, REGISTRY_SERVICE_PORT) ||
           !rk_host_equal(address_of(&old.record, of_host), address_of(&service, of_host));
}

static bool takes_check(const struct sm_root *root, struct registry_registration it)
{
    struct registry_record check;
    struct registry_item owner;
    struct rk_bytes id;
    struct rk_bytes bytes;

    it.guards_checks = true;
    it.time_ms = root->time_ms;
    for (struct rk_bytes rest = it.checks; registry_check_next(&rest, &id, &bytes) &&
                                           registry_record_read(REGISTRY_CHECK, bytes, &check);) {
        if (registry_check_move(&root->registry, &it, id, &check, &owner) ==
            REGISTRY_MOVE_ALLOWED) {
            return true;
        }
    }
    return false;
}

bool replacement_warn(struct api_call *call, const struct registration *registration,
                      const struct sm_command *command)
{
    const bool has_proxy_as_host = !registration->is_of_catalog && call->parameters.host == NULL &&
                                   caller_is_behind_unlisted_proxy(call);

    if (takes_check(call->root, command->registration) && propose_is_authorized(call, command)) {
        warning_add(call, "this registration takes the check of another instance, which leaves "
                          "lookups: give each check its own ID");
    }
    if (registration->service_id.size == 0 ||
        !(has_proxy_as_host || registration->has_default_id) ||
        !replaces_another(call->root, &command->registration, registration->origin)) {
        return true;
    }
    /* A warning would reveal the instance to a caller who may not replace it. */
    if (!propose_is_authorized(call, command)) {
        return true;
    }
    /* This node may not have applied the old instance's deregistration. */
    if (api_waits_for_refresh(call)) {
        return false;
    }
    if (has_proxy_as_host) {
        warning_add(
            call,
            "this registration replaces another instance, because all clients of an unlisted proxy "
            "count as one host: add the proxy to trusted-proxies and have it send X-Forwarded-For");
    }
    if (registration->has_default_id) {
        warning_add(call,
                    "this registration has no ID and replaces another instance on the same host: "
                    "give each instance its own ID");
    }
    return true;
}

void replacement_warn_displaced(struct api_call *call, const char *node, const char *id)
{
    char text[WARNINGS_SIZE_MAX];

    /* The token could have deregistered the instance, but may lack the right to read its host. */
    (void)snprintf(text, sizeof(text), "displaced the failed instance \"%.255s%s%.128s\"", id,
                   call->access == NULL ? "\" of host \"" : "", call->access == NULL ? node : "");
    for (char *at = text; *at != '\0'; at++) {
        if (*at < ' ' || *at > '~' || *at == ';') {
            *at = '?';
        }
    }
    warning_add(call, text);
}
