#include "statemachine/apps/chain.h"

#include "base/equal.h"

struct sm_app_chain sm_app_chain_of(const struct sm_root *root,
                                    const struct sm_app_definition *definition)
{
    struct sm_app_chain chain = {.count = 0};
    struct rk_bytes name = definition->after;
    struct sm_app app;

    while (name.size > 0 && chain.count < SM_APP_CHAIN_MAX &&
           !rk_bytes_equal(name, definition->name)) {
        chain.names[chain.count++] = name;
        name = sm_app_get(root, name, &app) ? app.definition.after : (struct rk_bytes){.size = 0};
    }
    chain.is_valid = name.size == 0;
    return chain;
}

raft_index sm_app_chain_index(const struct sm_root *root, const struct sm_app *app)
{
    raft_index latest = 0;

    /* A fault can be due to an inherited hold. */
    if (!app->hold.is_waiting && !app->hold.inherits && app->unpromoted_number == 0 &&
        app->fault == SM_APP_OK) {
        return 0;
    }
    const struct sm_app_chain chain = sm_app_chain_of(root, &app->definition);
    for (uint32_t i = 0; i < chain.count; i++) {
        const struct sm_topic topic = {.kind = SM_TOPIC_APP, .key = chain.names[i]};
        const raft_index index = sm_app_topic_state(root, &topic).index;
        latest = index > latest ? index : latest;
    }
    return latest;
}
