/* settings.c -- documents, and their effects on a program. */
#include <string.h>

#include "base/assert.h"
#include "sim/rollouts/world.h"

uint32_t value_new(enum effect effect)
{
    RK_ASSERT(world.values_count + 1 < VALUES_MAX);
    world.values[++world.values_count].effect = effect;
    return world.values_count;
}

bool document_has(const struct document *document, uint32_t value)
{
    for (uint32_t i = 0; i < SETTINGS; i++) {
        if (document->values[i] == value) {
            return true;
        }
    }
    return false;
}

bool documents_are_equal(const struct document *a, const struct document *b)
{
    return memcmp(a, b, sizeof(*a)) == 0;
}

enum effect document_effect(const struct document *document)
{
    enum effect worst = EFFECT_NONE;

    for (uint32_t i = 0; i < SETTINGS; i++) {
        const struct value *value = &world.values[document->values[i]];
        const bool is_alone = value->partner != 0 && !document_has(document, value->partner);
        const enum effect effect = is_alone ? EFFECT_EXIT : value->effect;
        worst = effect > worst ? effect : worst;
    }
    return worst;
}

enum sharing document_sharing(const struct document *document)
{
    enum sharing worst = SHARING_FAIR;

    for (uint32_t i = 0; i < SETTINGS; i++) {
        const enum sharing sharing = world.values[document->values[i]].sharing;
        worst = sharing > worst ? sharing : worst;
    }
    return worst;
}

bool document_works(const struct document *document)
{
    return document_effect(document) <= EFFECT_SLOW_START && !traffic_fails_with(document);
}

struct document document_from_json(struct rk_bytes json)
{
    struct document document = {.values = {0}};
    uint32_t *value = document.values;

    for (uint32_t i = 0; i < json.size; i++) {
        const uint8_t byte = json.data[i];
        if (byte >= 'a' && byte < 'a' + SETTINGS) {
            value = &document.values[byte - 'a'];
        } else if (byte >= '0' && byte <= '9') {
            *value = *value * 10 + (uint32_t)(byte - '0');
        }
    }
    return document;
}

const char *document_json(const struct document *document)
{
    static char text[128];
    const uint32_t *values = document->values;

    (void)snprintf(text, sizeof(text), "{\"a\":%u,\"b\":%u,\"c\":%u,\"d\":%u,\"e\":%u}", values[0],
                   values[1], values[2], values[3], values[4]);
    return text;
}

const char *effect_text(enum effect effect)
{
    static const char *const texts[EFFECTS] = {"works",        "starts slowly",  "hangs late",
                                               "crashes late", "is killed late", "hangs",
                                               "exits",        "is invalid"};

    return texts[effect];
}
