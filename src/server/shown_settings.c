#include "server/shown_settings.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "options/table.h"

static uint64_t number_of(const struct options_row *row, const void *field)
{
    if (row->kind == OPTIONS_SWITCH) {
        return *(const bool *)field;
    }
    return row->max > UINT32_MAX ? *(const uint64_t *)field : *(const uint32_t *)field;
}

static void number_render(struct rk_json *json, uint64_t number, const char *unit)
{
    char text[32];

    (void)snprintf(text, sizeof(text), "%" PRIu64 "%s", number, unit);
    rk_json_text(json, text);
}

static void word_render(struct rk_json *json, const char *words, uint64_t place)
{
    for (; place > 0 && strchr(words, '|') != NULL; place--) {
        words = strchr(words, '|') + 1;
    }
    rk_json_bytes(json, (struct rk_bytes){.data = (const uint8_t *)words,
                                          .size = (uint32_t)strcspn(words, "|")});
}

static void presence_render(struct rk_json *json, bool is_set)
{
    rk_json_text(json, is_set ? "(set)" : "");
}

/* There is no default case, so that a new kind of setting needs a decision. */
static void value_render(struct rk_json *json, const struct options_row *row,
                         const struct options *options)
{
    const void *field = (const char *)options + row->offset;

    switch (row->kind) {
    case OPTIONS_NAME:
    case OPTIONS_ADDRESS:
        rk_json_text(json, field);
        break;
    case OPTIONS_PATH:
    case OPTIONS_SECRET:
    case OPTIONS_ORIGINS:
    case OPTIONS_HOSTS:
        presence_render(json, *(const char *)field != '\0');
        break;
    case OPTIONS_CLUSTER:
        presence_render(json, options->initial_cluster_count > 1);
        break;
    case OPTIONS_NETWORKS:
        presence_render(json, ((const struct rk_networks *)field)->count > 0);
        break;
    case OPTIONS_DNS_SERVERS:
        presence_render(json, ((const struct rk_ip_ports *)field)->count > 0);
        break;
    case OPTIONS_DURATION:
    case OPTIONS_TIME:
        number_render(json, number_of(row, field), "ms");
        break;
    case OPTIONS_COUNT:
    case OPTIONS_SIZE:
    case OPTIONS_PERCENT:
        number_render(json, number_of(row, field), row->kind == OPTIONS_PERCENT ? "%" : "");
        break;
    case OPTIONS_CHOICE:
    case OPTIONS_SWITCH:
        word_render(json, row->words, number_of(row, field));
        break;
    }
}

void shown_settings_render(const void *options, struct rk_json *json)
{
    uint32_t count = 0;
    const struct options_row *rows = options_rows(&count);

    rk_json_object_begin(json);
    for (uint32_t i = 0; i < count; i++) {
        rk_json_name(json, rows[i].key);
        value_render(json, &rows[i], options);
    }
    rk_json_object_end(json);
}
