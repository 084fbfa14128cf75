#include "cli/migrate/legacy_rules.h"

#include <string.h>

static const char whitespace[] = " \t\r\n";
static const char word_bytes[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";

static const char *const named_resources[] = {"agent", "event",   "key",     "node",
                                              "query", "service", "session", NULL};
static const char *const plain_resources[] = {"keyring", "operator", NULL};

static bool is_among(const char *const *resources, const char *word, size_t size)
{
    for (; *resources != NULL; resources++) {
        if (strlen(*resources) == size && strncasecmp(word, *resources, size) == 0) {
            return true;
        }
    }
    return false;
}

/* The size of the comment, string, word or single byte at `text`, which is not empty. */
static size_t token_size(const char *text)
{
    size_t size = 1;

    if (*text == '#' || strncmp(text, "//", 2) == 0) {
        return strcspn(text, "\n");
    }
    if (strncmp(text, "/*", 2) == 0) {
        const char *end = strstr(text + 2, "*/");
        return end != NULL ? (size_t)(end - text) + 2 : strlen(text);
    }
    if (*text != '"') {
        size = strspn(text, word_bytes);
        return size > 0 ? size : 1;
    }
    while (text[size] != '\0' && text[size] != '"') {
        size += text[size] == '\\' && text[size + 1] != '\0' ? 2 : 1;
    }
    return text[size] == '"' ? size + 1 : size;
}

bool legacy_rules_translate(const char *rules, struct rk_buf *ret)
{
    int depth = rules[strspn(rules, whitespace)] == '{' ? -1 : 0; /* JSON has outer braces */
    bool expects_resource = true;
    bool expects_value = false;

    for (const char *at = rules; *at != '\0';) {
        const size_t size = token_size(at);
        const size_t quote_size = *at == '"' && size >= 2 ? 1 : 0;
        const bool is_word = *at == '"' || strchr(word_bytes, *at) != NULL;

        rk_buf_append(ret, at, size - quote_size);
        if (*at == '{' || *at == '[') {
            depth++;
        } else if (*at == '}' || *at == ']') {
            depth--;
            expects_resource = true;
            expects_value = false;
        } else if (depth == 0 && (*at == '=' || *at == ':')) {
            expects_value = true;
        } else if (depth == 0 && is_word) {
            const char *word = at + quote_size;
            const size_t word_size = size - 2 * quote_size;
            if (expects_resource && is_among(named_resources, word, word_size)) {
                rk_buf_append_text(ret, "_prefix");
            } else if (expects_resource && !is_among(plain_resources, word, word_size)) {
                return false;
            }
            expects_resource = expects_value;
            expects_value = false;
        }
        rk_buf_append(ret, at + size - quote_size, quote_size);
        at += size;
    }
    return true;
}
