#include "cli/loopback_hosts.h"

#include <string.h>

#include "base/equal.h"
#include "cli/call.h"

static bool has_instances(const struct cli *cli, const char *node)
{
    struct call call = call_begin(cli, "GET", "/v1/catalog/node/", node);
    const json_t *services =
        call_send(&call) ? json_object_get(call_json(&call), "Services") : NULL;
    const bool has_any =
        json_object_size(services) > (json_object_get(services, "consul") != NULL ? 1U : 0U);

    call_done(&call);
    return has_any;
}

void loopback_hosts_warn(const struct cli *cli)
{
    const char *url = cli->nodes.urls[0];
    char name[512];

    if (strcmp(nodes_scheme(url), "https://") != 0 || strstr(url, "//127.0.0.1:") != NULL ||
        strstr(url, "//localhost:") != NULL || strstr(url, "//[::1]:") != NULL) {
        return;
    }
    struct call call = call_begin(cli, "GET", "/v1/catalog/nodes", NULL);
    const json_t *nodes = call_send(&call) ? call_json(&call) : NULL;
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const struct rk_bytes address = reply_bytes(json_array_get(nodes, i), "Address");
        reply_take_text(json_array_get(nodes, i), "Node", name, sizeof(name));
        if ((rk_bytes_equal_text(address, "127.0.0.1") || rk_bytes_equal_text(address, "::1")) &&
            has_instances(cli, name)) {
            cli_note(cli,
                     "warning: the catalog node %s has a loopback address, at which other machines "
                     "cannot reach its instances; remove each with `raftkv service deregister ID "
                     "--node %s`, and register it again",
                     name, name);
        }
    }
    call_done(&call);
}
