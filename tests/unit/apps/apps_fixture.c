#include "unit/apps/apps_fixture.h"
#include "base/feature_levels.h"

#include "base/equal.h"
#include "support/sm_commands.h"

struct fixture fixture;
static struct sm *sm;
static raft_index last_index;
static struct rk_buf string;

void fixture_open(void)
{
    sm = sm_new();
    last_index = 0;
    fixture = (struct fixture){.definition = {.name = bytes_of("shop")}};
    rk_buf_init(&fixture.text, 16 << 20);
    rk_buf_init(&string, 16 << 20);
}

void fixture_close(void)
{
    app_merge_done(&fixture.merge);
    rk_buf_done(&fixture.text);
    rk_buf_done(&string);
    sm_free(sm);
}

struct sm_root fixture_root(void)
{
    return sm_view(sm);
}

static void put(struct rk_bytes key, struct rk_bytes value)
{
    (void)sm_do_put(sm, ++last_index, &(struct sm_command_put){.key = key, .value = value});
}

void fixture_put(const char *key, struct rk_bytes value)
{
    put(bytes_of(key), value);
}

static void layer_add(struct rk_bytes name)
{
    struct sm_app_layers *layers = &fixture.definition.layers;
    const uint32_t skip = name.data[0] == '?' ? 1 : 0;

    name = (struct rk_bytes){.data = name.data + skip, .size = name.size - skip};
    if (layers->count == 0 || !rk_bytes_equal(layers->items[layers->count - 1].name, name)) {
        layers->items[layers->count++] =
            (struct sm_app_layer){.name = name, .is_optional = skip > 0};
    }
}

void fixture_layer(const char *name)
{
    layer_add(bytes_of(name));
}

void fixture_load(const char *const *items)
{
    for (; *items != NULL; items++) {
        const char *item = *items;
        const uint32_t end = (uint32_t)strcspn(item, "/=");
        layer_add((struct rk_bytes){.data = (const uint8_t *)item,
                                    .size = end + (item[end] == '/' ? 1 : 0)});
        item += *item == '?' ? 1 : 0;
        const char *equals = strchr(item, '=');
        if (equals != NULL) {
            put((struct rk_bytes){.data = (const uint8_t *)item, .size = (uint32_t)(equals - item)},
                bytes_of(equals + 1));
        }
    }
}

const char *fixture_string(struct rk_bytes bytes)
{
    rk_buf_reset(&string);
    rk_buf_append(&string, bytes.data, bytes.size);
    rk_buf_append_byte(&string, '\0');
    return (const char *)string.data;
}

const char *fixture_merge(void)
{
    struct sm_root root = sm_view(sm);
    struct app_merge *merge = &fixture.merge;

    root.feature_level = RK_FEATURE_LEVEL_MAX;
    app_merge_done(merge);
    app_merge(&root, &fixture.definition, merge);
    if (merge->fault == SM_APP_OK) {
        return fixture_string(rk_buf_bytes(&merge->document));
    }
    ck_assert_uint_eq(merge->document.size + merge->sources.size, 0);
    rk_buf_reset(&string);
    rk_buf_append_text(&string, sm_app_fault_text(merge->fault));
    rk_buf_append_text(&string, ": ");
    rk_buf_append(&string, merge->detail, strlen(merge->detail) + 1);
    return (const char *)string.data;
}
