#include "cli/service/service_row.h"

#include <string.h>

#include "cli/output.h"
#include "cli/reply.h"

enum { CELL_SIZE = 1024, WORDS_SIZE = 4096 + 1, STATUSES = 3 };

void service_row_tags_append(struct rk_buf *buf, const json_t *tags)
{
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const char *tag = json_string_value(json_array_get(tags, i));
        if (i > 0) {
            rk_buf_append_byte(buf, ',');
        }
        if (tag != NULL) {
            output_append_safe(buf, rk_bytes_of(tag));
        }
    }
    if (json_array_size(tags) == 0) {
        rk_buf_append_byte(buf, '-');
    }
}

static const char *const statuses[STATUSES] = {"passing", "warning", "critical"};

static uint32_t status_of(const json_t *check)
{
    char status[CELL_SIZE];
    uint32_t result = STATUSES - 1;

    reply_take_text(check, "Status", status, sizeof(status));
    while (result > 0 && strcmp(status, statuses[result]) != 0) {
        result--;
    }
    return result;
}

/* Falls back to Notes, because a maintenance check has its reason there and no output. */
static void words_take(const json_t *check, char *ret, size_t ret_size)
{
    reply_take_text(check, "Output", ret, ret_size);
    if (ret[0] == '\0') {
        reply_take_text(check, "Notes", ret, ret_size);
    }
}

/* Returns the worst status. Unless it is passing, `words` gets the first non-empty output with that
 * status. */
static const char *worst_of(const json_t *checks, char *words, size_t words_size)
{
    uint32_t worst = 0;

    words[0] = '\0';
    for (size_t i = 0; i < json_array_size(checks); i++) {
        const json_t *check = json_array_get(checks, i);
        const uint32_t status = status_of(check);
        if (status > worst || (status == worst && status > 0 && words[0] == '\0')) {
            worst = status;
            words_take(check, words, words_size);
        }
    }
    return statuses[worst];
}

static void address_append(struct rk_buf *buf, const json_t *node, const json_t *service)
{
    char address[CELL_SIZE];

    reply_take_text(service, "Address", address, sizeof(address));
    if (address[0] == '\0') {
        reply_take_text(node, "Address", address, sizeof(address));
    }
    const bool is_bare_ipv6 = address[0] != '[' && strchr(address, ':') != NULL;
    rk_buf_append_text(buf, is_bare_ipv6 ? "[" : "");
    rk_buf_append_text(buf, address);
    rk_buf_append_text(buf, is_bare_ipv6 ? "]:" : ":");
    rk_buf_append_u64(buf, reply_take_number(service, "Port"));
}

void service_row_append(struct rk_buf *buf, const json_t *instance)
{
    const json_t *node = json_object_get(instance, "Node");
    const json_t *service = json_object_get(instance, "Service");
    char cell[WORDS_SIZE];

    reply_take_text(service, "ID", cell, sizeof(cell));
    rk_buf_append_text(buf, cell);
    reply_take_text(node, "Node", cell, sizeof(cell));
    rk_buf_append_byte(buf, '\t');
    rk_buf_append_text(buf, cell);
    rk_buf_append_byte(buf, '\t');
    address_append(buf, node, service);
    rk_buf_append_byte(buf, '\t');
    rk_buf_append_text(buf, worst_of(json_object_get(instance, "Checks"), cell, sizeof(cell)));
    rk_buf_append_byte(buf, '\t');
    service_row_tags_append(buf, json_object_get(service, "Tags"));
    rk_buf_append_byte(buf, '\t');
    rk_buf_append_text(buf, cell[0] == '\0' ? "-" : cell);
    /* Scripts compare the other columns, and this one is free text. */
    reply_take_text(instance, "FailingSince", cell, sizeof(cell));
    if (cell[0] != '\0') {
        rk_buf_printf(buf, " (failing since %s)", cell);
    }
}
