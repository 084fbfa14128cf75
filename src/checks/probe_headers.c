#include "checks/probe_headers.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>

#include "base/assert.h"
#include "registry/record.h"

enum { LINE_SIZE = REGISTRY_LIST_SIZE_MAX };

bool probe_is_token(struct rk_bytes text)
{
    for (uint32_t i = 0; i < text.size; i++) {
        const uint8_t byte = text.data[i];
        if (byte <= ' ' || byte > '~' || strchr("\"(),/:;<=>?@[\\]{}", byte) != NULL) {
            return false;
        }
    }
    return text.size > 0;
}

static bool is_value(struct rk_bytes text)
{
    for (uint32_t i = 0; i < text.size; i++) {
        if (iscntrl(text.data[i]) && text.data[i] != '\t') {
            return false;
        }
    }
    return true;
}

static bool is_named(const char *line, const char *name)
{
    const size_t size = strlen(name);

    return strncasecmp(line, name, size) == 0 && (line[size] == ':' || line[size] == ';');
}

/* A user-supplied length would allow smuggling a second, unvalidated request in the body. */
static bool is_framing(const char *line)
{
    return is_named(line, "Content-Length") || is_named(line, "Transfer-Encoding") ||
           is_named(line, "Connection") || is_named(line, "Upgrade") || is_named(line, "Expect");
}

static void append(struct curl_slist **headers, const char *line)
{
    *headers = curl_slist_append(*headers, line);
    RK_ASSERT(*headers != NULL);
}

/* "Name;" is how libcurl is told to send an empty value. */
static void append_pair(struct curl_slist **headers, struct rk_bytes name, struct rk_bytes value)
{
    char line[LINE_SIZE];

    (void)snprintf(line, sizeof line, "%.*s%s%.*s", (int)name.size, (const char *)name.data,
                   value.size > 0 ? ": " : ";", (int)value.size,
                   value.size > 0 ? (const char *)value.data : "");
    if (!is_framing(line)) {
        append(headers, line);
    }
}

const char *probe_headers_read(struct curl_slist **headers, struct rk_bytes list)
{
    struct rk_bytes name;
    struct rk_bytes value;

    while (rk_list_next(&list, &name) && rk_list_next(&list, &value)) {
        if (!probe_is_token(name)) {
            return "a name in Header must be one word";
        }
        if (!is_value(value)) {
            return "a value in Header holds a control character";
        }
        append_pair(headers, name, value);
    }
    return NULL;
}

void probe_headers_default(struct curl_slist **headers, const char *name, const char *value)
{
    char line[LINE_SIZE];

    for (const struct curl_slist *at = *headers; at != NULL; at = at->next) {
        if (is_named(at->data, name)) {
            return;
        }
    }
    (void)snprintf(line, sizeof line, "%s: %s", name, value);
    append(headers, line);
}
