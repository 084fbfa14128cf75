/* Random commands on apps, compared with a simple model. The state passes through snapshots and restores. */
#include "apps_fixture.h"
#include "base/prng.h"
#include "support/run.h"

enum { APPS = 3, INSTANCES = 3, NAMES = 8, STEPS = 400 };

static const char *const app_names[APPS] = {"a", "a/b", "ab"};
static const char *const ids[INSTANCES] = {"i", "i1", "j"};
/* Each is used as a key, a prefix and a layer. A set of them is a bit mask. */
static const char *const names[NAMES] = {"c", "c/", "c/d", "c/d/", "c/d/e", "c/d0", "c/e/f", "d/"};

static struct model {
    uint32_t keys;
    struct model_app {
        uint32_t layers; /* 0: the app does not exist */
        bool is_stale;
        uint64_t served;
        uint32_t versions[STEPS + 1]; /* the layers of each number; 0: not stored */
    } apps[APPS];
    struct model_instance {
        bool exists;
        const struct model_app *app; /* NULL: no report */
        uint64_t applied;
    } instances[INSTANCES];
} model;
static struct rk_prng prng;

static uint32_t below(uint64_t limit)
{
    return (uint32_t)rk_prng_below(&prng, limit);
}

static bool begins(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Returns the layers that contain the key, or with is_prefix any key that could begin with it. */
static uint32_t layers_around(const char *key, bool is_prefix)
{
    uint32_t layers = 0;

    for (uint32_t i = 0; i < NAMES; i++) {
        const bool is_folder = names[i][strlen(names[i]) - 1] == '/';
        if (strcmp(key, names[i]) == 0 || (is_folder && begins(key, names[i])) ||
            (is_prefix && begins(names[i], key))) {
            layers |= 1U << i;
        }
    }
    return layers;
}

static uint64_t model_running(const struct model_app *app, uint64_t number)
{
    uint64_t count = 0;

    for (uint32_t i = 0; i < INSTANCES; i++) {
        count += model.instances[i].app == app && model.instances[i].applied == number;
    }
    return count;
}

/* -- steps; each returns the apps whose inputs it changed -- */

static uint32_t users_of(uint32_t layers)
{
    uint32_t users = 0;

    for (uint32_t i = 0; i < APPS; i++) {
        users |= (model.apps[i].layers & layers) != 0 ? 1U << i : 0;
    }
    return users;
}

static uint32_t step_keys(void)
{
    const uint32_t name = below(NAMES);
    uint32_t layers = 0;

    if (below(3) > 0) {
        put(names[name], "m");
        model.keys |= 1U << name;
        return users_of(layers_around(names[name], false));
    }
    delete_tree(names[name]);
    for (uint32_t i = 0; i < NAMES; i++) {
        if ((model.keys & 1U << i) != 0 && begins(names[i], names[name])) {
            model.keys &= ~(1U << i);
            layers |= layers_around(names[i], false);
        }
    }
    return users_of(layers);
}

static uint32_t step_define(uint32_t which)
{
    struct model_app *app = &model.apps[which];
    struct sm_app_definition definition = definition_of(app_names[which], "");
    uint32_t layers = 1U << below(NAMES);

    if (below(6) == 0) {
        quick_assert(undefine(app_names[which]) == (app->layers != 0 ? SM_DONE : SM_KEY_MISSING));
        *app = (struct model_app){.layers = 0};
        for (uint32_t i = 0; i < INSTANCES; i++) {
            model.instances[i].app = model.instances[i].app == app ? NULL : model.instances[i].app;
        }
        return 0;
    }
    layers |= 1U << below(NAMES);
    for (uint32_t i = 0; i < NAMES; i++) {
        if ((layers & 1U << i) != 0) {
            definition.layers.items[definition.layers.count++].name = bytes_of(names[i]);
        }
    }
    quick_assert(apply(set_command(&definition)) == SM_DONE);
    const bool is_new = layers != app->layers;
    app->layers = layers;
    return is_new ? 1U << which : 0;
}

static void step_merge(uint32_t which)
{
    struct model_app *app = &model.apps[which];

    if (app->layers == 0) {
        return;
    }
    put("elsewhere", NULL); /* a merge must be of a later state than the previous one */
    struct sm_app_merged merged = merged_of(app_names[which], app->served == 0 || below(2) == 0
                                                                  ? SM_APP_NEW_VERSION
                                                                  : (enum sm_app_change)below(2));
    merged.keep = (uint8_t)(below(8) == 0 ? below(4) : 6);
    (void)apply(merged_command(&merged));
    app->is_stale = false;
    app->served += merged.change == SM_APP_NEW_VERSION;
    if (merged.change != SM_APP_KEEP_VERSION) {
        app->versions[app->served] = app->layers;
    }
    for (uint64_t number = 1; number < app->served && number + merged.keep <= app->served;
         number++) {
        app->versions[number] = model_running(app, number) > 0 ? app->versions[number] : 0;
    }
}

static void step_instance(uint32_t which)
{
    const uint32_t i = below(INSTANCES);
    struct model_instance *instance = &model.instances[i];
    const struct model_app *app = &model.apps[which];
    const uint64_t applied = app->served - below(app->served < 3 ? app->served + 1 : 3);

    if (below(8) == 0) {
        (void)apply(deregister_command("n", ids[i]));
        *instance = (struct model_instance){.exists = false};
    } else if (below(3) == 0) {
        instance_add("n", ids[i], "web");
        instance->exists = true;
    } else if (report(app_names[which], "n", ids[i], applied) == SM_DONE) {
        quick_assert(instance->exists && app->layers != 0);
        *instance = (struct model_instance){.exists = true, .app = app, .applied = applied};
    } else {
        quick_assert(!instance->exists || app->layers == 0);
    }
}

static void step_forget(void)
{
    const char *key = names[below(NAMES)];
    const bool is_prefix = below(2) == 0;
    const uint32_t layers = layers_around(key, is_prefix);

    (void)forget(key, is_prefix);
    for (struct model_app *app = model.apps; app < model.apps + APPS; app++) {
        for (uint64_t number = 1; number < app->served; number++) {
            if ((app->versions[number] & layers) != 0 && model_running(app, number) == 0) {
                app->versions[number] = 0;
            }
        }
    }
}

/* -- comparisons -- */

static bool collect(void *context, struct rk_bytes name)
{
    uint32_t *apps = context;

    for (uint32_t i = 0; i < APPS; i++) {
        *apps |= rk_bytes_equal_text(name, app_names[i]) ? 1U << i : 0;
    }
    return true;
}

static void compare_app(const struct model_app *expected, const char *name)
{
    struct sm_app_version version = {.number = UINT64_MAX};
    struct sm_app app;

    quick_assert(sm_app_get(now(), bytes_of(name), &app) == (expected->layers != 0));
    quick_assert(expected->layers == 0 || (sm_app_is_stale(now(), &app) == expected->is_stale &&
                                           app.stable_number == expected->served));
    for (uint64_t number = expected->served; number > 0; number--) {
        if (expected->versions[number] != 0) {
            quick_assert(sm_app_version_before(now(), bytes_of(name), version.number, &version));
            quick_assert(version.number == number &&
                         running_count(name, number) == model_running(expected, number));
        }
    }
    quick_assert(!sm_app_version_before(now(), bytes_of(name), version.number, &version));
}

static void compare(void)
{
    const char *key = names[below(NAMES)];
    const bool is_prefix = below(2) == 0;
    struct sm_app_report stored;
    uint32_t users = 0;

    for (uint32_t i = 0; i < APPS; i++) {
        compare_app(&model.apps[i], app_names[i]);
    }
    for (uint32_t i = 0; i < INSTANCES; i++) {
        const struct model_app *app = model.instances[i].app;
        quick_assert(sm_app_report_get(now(), bytes_of("n"), bytes_of(ids[i]), &stored) ==
                     (app != NULL));
        quick_assert(app == NULL || rk_bytes_equal_text(stored.app, app_names[app - model.apps]));
    }
    quick_assert(sm_apps_visit_users(now(), bytes_of(key), is_prefix, collect, &users));
    quick_assert(users == users_of(layers_around(key, is_prefix)));
}

static void step(void)
{
    const raft_index before = replica.index;
    const raft_index topic_before = sm_apps_index(now());
    const uint32_t kind = below(40);
    const uint32_t which = below(APPS);
    uint32_t changed = 0;
    uint32_t visited = 0;

    if (kind < 10) {
        changed = step_keys();
    } else if (kind < 14) {
        changed = step_define(which);
    } else if (kind < 27) {
        step_merge(which);
    } else if (kind < 37) {
        step_instance(which);
    } else if (kind < 39) {
        step_forget();
    } else {
        replica_restore(&replica, &replica);
    }
    for (uint32_t i = 0; i < APPS; i++) {
        model.apps[i].is_stale |= (changed & 1U << i) != 0;
    }
    quick_assert(sm_apps_visit_changed(now(), before, collect, &visited));
    quick_assert(visited == (kind < 39 ? changed : users_of(UINT32_MAX)));
    quick_assert((sm_apps_input_index(now()) > before) == (changed != 0 || kind == 39));
    quick_assert(sm_apps_index(now()) >= topic_before);
    compare();
}

static uint64_t run(uint64_t seed, bool reloads)
{
    apps_open();
    rk_prng_seed(&prng, seed);
    memset(&model, 0, sizeof(model));
    (void)define("first", "x.json"); /* allows `kv forget` */
    for (uint32_t i = 0; i < STEPS; i++) {
        step();
        if (reloads && i % 7 == 0) {
            replica_reload(&replica);
        }
    }
    const uint64_t digest = sm_digest(now());
    apps_close();
    return digest;
}

START_TEST(apps_match_the_model_with_and_without_snapshots)
{
    const uint64_t replayed = run((uint64_t)_i + 1, false);

    ck_assert_uint_eq(run((uint64_t)_i + 1, true), replayed);
}
END_TEST

TEST_SUITE(apps_model)
{
    tcase_add_loop_test(tcase, apps_match_the_model_with_and_without_snapshots, 0, 20);
}
