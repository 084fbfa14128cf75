#include "apps/redact.h"

#include <string.h>

#include "base/heap.h"
#include "base/min.h"
#include "base/text/parse.h"
#include "base/utf8.h"

enum {
    RUN_SIZE = 8,
    WORD_SIZE_MAX = 3,
    LOOKAHEAD_SIZE = 6 * RUN_SIZE, /* an escaped run that begins just before the text is cut */
};

void redactor_init(struct redactor *redactor)
{
    redactor->run_sizes = 0;
    rk_buf_init(&redactor->secrets, SIZE_MAX);
}

void redactor_done(struct redactor *redactor)
{
    rk_buf_done(&redactor->secrets);
}

void redactor_add(struct redactor *redactor, struct rk_bytes secret)
{
    if (secret.size > 0) {
        rk_buf_append(&redactor->secrets, &secret.size, sizeof(secret.size));
        rk_buf_append(&redactor->secrets, secret.data, secret.size);
        redactor->run_sizes |= 1U << rk_min_u64(secret.size, RUN_SIZE);
    }
}

/* -- views of the text -- */

struct view {
    uint8_t *bytes;
    uint32_t *starts; /* in the text, of each byte and of the end */
    uint32_t size;
};

static bool hex_read(struct rk_bytes text, uint32_t at, uint32_t size, uint64_t *ret)
{
    char digits[sizeof("ffff")] = "";

    if (at + size > text.size) {
        return false;
    }
    memcpy(digits, text.data + at, size);
    return strlen(digits) == size && rk_parse_hex64(digits, ret) == RK_OK;
}

/* Decodes the escape at `at` into up to three bytes. Returns its size in the text, or 0 if there is none. */
static uint32_t escape_read(struct rk_bytes text, uint32_t at, uint8_t *bytes, uint32_t *ret_count)
{
    static const char letters[] = "nrt\\\"'/";
    static const char meanings[] = "\n\r\t\\\"'/";
    const uint8_t kind = text.data[at] == '\\' && at + 1 < text.size ? text.data[at + 1] : 0;
    const char *letter = kind != 0 ? strchr(letters, kind) : NULL;
    uint64_t code = 0;

    *ret_count = 1;
    if (letter != NULL) {
        bytes[0] = (uint8_t)meanings[letter - letters];
        return 2;
    }
    if ((text.data[at] == '%' && hex_read(text, at + 1, 2, &code)) ||
        (kind == 'x' && hex_read(text, at + 2, 2, &code))) {
        bytes[0] = (uint8_t)code;
        return kind == 'x' ? 4 : 3;
    }
    if (kind == 'u' && hex_read(text, at + 2, 4, &code)) {
        *ret_count = rk_utf8_encode((uint32_t)code, bytes);
        return 6;
    }
    return 0;
}

static void view_fill(struct view *view, struct rk_bytes text, bool decodes)
{
    view->size = 0;
    for (uint32_t at = 0; at < text.size;) {
        uint32_t count = 1;
        const uint32_t size = decodes ? escape_read(text, at, view->bytes + view->size, &count) : 0;
        if (size == 0) {
            view->bytes[view->size] = text.data[at];
        }
        for (uint32_t i = 0; i < count; i++) {
            view->starts[view->size++] = at;
        }
        at += size > 0 ? size : 1;
    }
    view->starts[view->size] = text.size;
}

/* -- the search -- */

/* A hash set of the runs of one size in a view. */
struct runs {
    struct run {
        uint64_t bytes;
        bool is_used;
        bool is_secret;
    } *slots;
    uint32_t capacity; /* a power of two, and more than twice their number */
    uint32_t size;     /* of a run */
};

/* Returns the slot of the run, which is unused if the set lacks it. */
static struct run *run_find(const struct runs *runs, const uint8_t *data)
{
    uint64_t bytes = 0;

    memcpy(&bytes, data, runs->size);
    const uint64_t hash = (bytes ^ (bytes >> 32)) * UINT64_C(0x9e3779b97f4a7c15);
    for (uint64_t place = hash >> 32;; place++) {
        struct run *run = &runs->slots[place & (runs->capacity - 1)];
        if (!run->is_used || run->bytes == bytes) {
            run->bytes = bytes;
            return run;
        }
    }
}

static void secrets_flag(const struct redactor *redactor, const struct runs *runs)
{
    uint32_t size = 0;

    for (size_t at = 0; at < redactor->secrets.size; at += sizeof(size) + size) {
        memcpy(&size, redactor->secrets.data + at, sizeof(size));
        for (uint32_t i = 0; rk_min_u64(size, RUN_SIZE) == runs->size && i + runs->size <= size;
             i++) {
            struct run *run = run_find(runs, redactor->secrets.data + at + sizeof(size) + i);
            run->is_secret = run->is_used;
        }
    }
}

static bool is_in_word(const struct view *view, uint32_t at)
{
    const uint8_t byte = at < view->size ? view->bytes[at] : 0;

    return (byte >= '0' && byte <= '9') || (byte >= 'a' && byte <= 'z') ||
           (byte >= 'A' && byte <= 'Z');
}

static void runs_mark(const struct redactor *redactor, const struct view *view, uint32_t size,
                      bool *marks)
{
    struct runs runs = {.capacity = 2, .size = size};

    while (runs.capacity <= 2 * view->size) {
        runs.capacity *= 2;
    }
    runs.slots = rk_heap_zalloc(runs.capacity, sizeof(struct run));
    for (uint32_t at = 0; at + size <= view->size; at++) {
        run_find(&runs, view->bytes + at)->is_used = true;
    }
    secrets_flag(redactor, &runs);
    for (uint32_t at = 0; at + size <= view->size; at++) {
        const bool is_word = (at == 0 || !is_in_word(view, at - 1)) && !is_in_word(view, at + size);
        if ((size > WORD_SIZE_MAX || is_word) && run_find(&runs, view->bytes + at)->is_secret) {
            memset(marks + view->starts[at], true, view->starts[at + size] - view->starts[at]);
        }
    }
    rk_heap_free(runs.slots);
}

static void text_mark(const struct redactor *redactor, struct rk_bytes text, bool *marks)
{
    struct view view = {.bytes = rk_heap_alloc(text.size),
                        .starts = rk_heap_zalloc(text.size + 1, sizeof(uint32_t))};

    for (uint32_t pass = 0; pass < 2; pass++) {
        view_fill(&view, text, pass == 1);
        for (uint32_t size = 1; size <= RUN_SIZE && (pass == 0 || view.size < text.size); size++) {
            if ((redactor->run_sizes & (1U << size)) != 0) {
                runs_mark(redactor, &view, size, marks);
            }
        }
    }
    rk_heap_free(view.bytes);
    rk_heap_free(view.starts);
}

void redactor_append(const struct redactor *redactor, struct rk_bytes text, uint32_t size_max,
                     struct rk_buf *out)
{
    const uint32_t size = rk_utf8_prefix_size(text.data, text.size, size_max);
    struct rk_buf redacted;
    bool was_secret = false;

    if (redactor->run_sizes == 0 || size == 0) {
        rk_buf_append(out, text.data, size);
        return;
    }
    text.size = (uint32_t)rk_min_u64(text.size, (uint64_t)size + LOOKAHEAD_SIZE);
    bool *marks = rk_heap_zalloc(text.size, sizeof(bool));
    text_mark(redactor, text, marks);
    rk_buf_init(&redacted, SIZE_MAX);
    for (uint32_t start = 0, end = 0; start < size; start = end) {
        bool is_secret = false;
        do { /* a run can begin or end inside a character */
            is_secret |= marks[end++];
        } while (end < size && (text.data[end] & 0xc0) == 0x80);
        if (!is_secret) {
            rk_buf_append(&redacted, text.data + start, end - start);
        } else if (!was_secret) {
            rk_buf_append_text(&redacted, "(secret)");
        }
        was_secret = is_secret;
    }
    rk_buf_append(out, redacted.data,
                  rk_utf8_prefix_size(redacted.data, (uint32_t)redacted.size, size_max));
    rk_buf_done(&redacted);
    rk_heap_free(marks);
}
