/* fuzz_http_head.c -- a request head that passes validation is unambiguous.
 *
 * Input: the first line is the request target, and each further line is a header, split at its first
 * colon. */
#include <string.h>
#include <strings.h>

#include "base/assert.h"
#include "base/heap.h"
#include "base/limits.h"
#include "fuzz/fuzz.h"
#include "http/head.h"

/* Returns *rest up to the first `end`, or all of it, and advances *rest. */
static char *cut(char **rest, char end)
{
    char *text = *rest;
    char *at = strchr(text, end);

    *rest = at == NULL ? text + strlen(text) : at + 1;
    if (at != NULL) {
        *at = '\0';
    }
    return text;
}

static uint32_t count_of(const struct http_head *head, const char *name, const char **ret_value)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < head->fields_count; i++) {
        if (strcasecmp(head->fields[i].name, name) == 0) {
            *ret_value = head->fields[i].value;
            count++;
        }
    }
    return count;
}

static void check_names(const struct http_head *head)
{
    static const char delimiters[] = " \t\"(),/:;<=>?@[\\]{}";

    for (uint32_t i = 0; i < head->fields_count; i++) {
        RK_ASSERT(head->fields[i].name[0] != '\0');
        RK_ASSERT(strpbrk(head->fields[i].name, delimiters) == NULL);
    }
}

static void check_taken(const struct http_head *head, const struct http_verdict *verdict)
{
    const char *length = "0";
    const char *coding = "chunked";
    const char *host = NULL;
    const uint32_t lengths_count = count_of(head, "Content-Length", &length);
    const uint32_t codings_count = count_of(head, "Transfer-Encoding", &coding);

    RK_ASSERT(lengths_count + codings_count <= 1 && strcasecmp(coding, "chunked") == 0);
    RK_ASSERT(count_of(head, "Host", &host) == 1 && strpbrk(host, " \t,/?#@") == NULL);
    RK_ASSERT(length[0] != '\0' && length[strspn(length, "0123456789")] == '\0');
    const char *digits = length + strspn(length, "0");
    uint64_t left = verdict->content_length;
    for (size_t i = strlen(digits); i > 0; i--, left /= 10) {
        RK_ASSERT(left % 10 == (uint64_t)(digits[i - 1] - '0'));
    }
    RK_ASSERT(left == 0);
    RK_ASSERT(verdict->has_body == (codings_count == 1 || verdict->content_length > 0));
    check_names(head);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct http_field fields[RK_HEADERS_MAX];
    struct http_head head = {.version = "HTTP/1.1", .fields = fields};
    char *text = rk_heap_alloc(size + 1);
    char *rest = text;

    if (size > 0) {
        memcpy(text, data, size);
    }
    text[size] = '\0';
    head.target = cut(&rest, '\n');
    while (*rest != '\0' && head.fields_count < RK_HEADERS_MAX) {
        char *value = cut(&rest, '\n');
        const char *name = cut(&value, ':');
        fields[head.fields_count++] = (struct http_field){.name = name, .value = value};
    }
    const struct http_verdict verdict = http_head_judge(&head);
    RK_ASSERT((verdict.status == 0) == (verdict.text == NULL));
    if (verdict.status == 0) {
        check_taken(&head, &verdict);
    }
    rk_heap_free(text);
    return 0;
}
