/* Random patches of files that are assembled from the notations of each format. A model predicts the settings. */
#include "base/equal.h"
#include "base/prng.h"
#include "settings/patch.h"
#include "settings/quote.h"
#include "support/run.h"

enum { ROUNDS = 1000, NOTATIONS_COUNT = 5, STORED_COUNT = 6, NAMES_COUNT = 8 };

/* @ stands for the name, and each notation has the value "old". */
static const struct format {
    const char *key;
    const char *head;
    const char *tail;
    const char *comment;
    const char *separator; /* of documents */
    const char *notations[NOTATIONS_COUNT];
} formats[] = {
    {"a.properties",
     "",
     "z",
     "! \xe9 @\\\n",
     "x=1\n#---\ny=1\n",
     {"@=old\n", " @ : o\\\n  ld\n", "@ \\u006fld\n", "@=first\n@=old\n", "@\t=\told\n"}},
    {"a.env",
     "\xef\xbb\xbf",
     "z=1",
     "# é @\n",
     "",
     {"@=old\n", "export @='old' # c\n", "@ = \"old\"\n", "@=\"a\nb\"\n@=old\n", "@=old  # c\n"}},
    {"a.json",
     "// é\n{\n",
     "  \"z\": 1, // c\n}",
     "  /* é @\n  // \"a\": 1, */\n",
     "",
     {"  \"@\": \"old\",\n", "  \"@\": \"old\", // c, }\n",
      "  /* c */ \"@\" /* : */ : /**/ \"old\" /* , */,\n", "  \"@\": // c\n  \"old\"\n  ,\n",
      "  \"@\": \"old\", /* c\n */\n"}},
    {"a.yaml",
     "---\n",
     "---\n",
     "# é @\n",
     "---\n---\n",
     {"@: old\n", "@: 'old' # c\n", "@: |-\n  old\n", "@:\n  old\n", "\"@\": \"old\"\n"}},
};

static struct rk_prng prng;

static uint32_t below(uint32_t bound)
{
    return (uint32_t)rk_prng_below(&prng, bound);
}

static struct rk_bytes fragment_write(struct rk_buf *out, const char *fragment, uint32_t number,
                                      bool has_crlf)
{
    const size_t start = out->size;

    for (; *fragment != '\0'; fragment++) {
        rk_buf_append_text(out, *fragment == '\n' && has_crlf ? "\r" : "");
        rk_buf_append_byte(out, *fragment == '@' ? (uint8_t)('a' + number) : (uint8_t)*fragment);
    }
    return (struct rk_bytes){out->data + start, (uint32_t)(out->size - start)};
}

static struct rk_bytes string_write(struct rk_buf *out, bool is_env)
{
    static const char *const parts[] = {"a",  " ",  "\\", "'", "\"", "#",  "=", ":",
                                        "\n", "\t", "$",  "é", "😀", "/*", "1"};
    const size_t start = out->size;

    /* A .env file cannot hold a value that needs an escape. */
    const char *omitted = !is_env ? "" : below(2) == 0 ? "\\'" : "\\\"$";
    for (uint32_t count = below(5); count > 0; count--) {
        const char *part = parts[below(sizeof(parts) / sizeof(parts[0]))];
        rk_buf_append_text(out, strchr(omitted, *part) == NULL ? part : "");
    }
    return (struct rk_bytes){out->data + start, (uint32_t)(out->size - start)};
}

struct round {
    struct rk_buf text, strings, patch, out;
    struct rk_bytes values[NAMES_COUNT];   /* without data if the setting must be missing */
    struct rk_bytes kept[2 * NAMES_COUNT]; /* parts of the text that must stay */
};

static void round_make(struct round *it, const struct format *format)
{
    const bool has_crlf = below(3) == 0;

    (void)fragment_write(&it->text, format->head, 0, has_crlf);
    rk_buf_append_text(&it->patch, "{\"missing\":null");
    for (uint32_t i = 0; i < NAMES_COUNT; i++) {
        if (i < STORED_COUNT) {
            (void)fragment_write(&it->text, below(4) == 0 ? format->separator : "", i, has_crlf);
            it->kept[NAMES_COUNT + i] =
                fragment_write(&it->text, below(2) == 0 ? format->comment : "", i, has_crlf);
            it->kept[i] =
                fragment_write(&it->text, format->notations[below(NOTATIONS_COUNT)], i, has_crlf);
            it->values[i] = rk_bytes_of("old");
        }
        if (below(2) == 0) {
            continue;
        }
        it->kept[i].size = 0;
        it->values[i] = below(3) == 0
                            ? (struct rk_bytes){.data = NULL}
                            : string_write(&it->strings, strcmp(format->key, "a.env") == 0);
        (void)fragment_write(&it->patch, it->values[i].data == NULL ? ",\"@\":null" : ",\"@\":", i,
                             false);
        if (it->values[i].data != NULL) {
            quote_json(&it->patch, it->values[i]);
        }
    }
    (void)fragment_write(&it->text, format->tail, 0, has_crlf);
    rk_buf_append_text(&it->patch, "}");
}

static bool round_holds(struct round *it, const struct format *format)
{
    struct settings_source source = {.key = rk_bytes_of(format->key),
                                     .text = rk_buf_bytes(&it->text)};
    struct schema_budget budget = {SETTINGS_PATCH_STEPS};
    struct schema_violation violation;
    struct settings_value value = {.count = 0};
    struct document *patch = NULL;
    bool holds =
        document_parse(rk_buf_bytes(&it->patch), DOCUMENT_JSON, &budget, &patch, &violation) ==
            RK_OK &&
        settings_patch(&source, document_root(patch), &budget, &it->out, &violation) == RK_OK;

    source.text = rk_buf_bytes(&it->out);
    holds = holds && settings_patch_gives(&source, document_root(patch), source.text) &&
            settings_value_parse(&source, &budget, &value, &violation) == RK_OK;
    for (uint32_t i = 0; holds && i < NAMES_COUNT; i++) {
        const uint8_t pointer[] = {'/', (uint8_t)('a' + i)};
        const struct document_node *node = NULL;
        holds = settings_value_find(&value, 0, &(struct rk_bytes){pointer, 2}, &node, &violation) ==
                    RK_OK &&
                (node == NULL) == (it->values[i].data == NULL) &&
                (node == NULL || rk_bytes_equal(node->text, it->values[i]));
    }
    for (uint32_t i = 0; holds && i < 2 * NAMES_COUNT; i++) {
        holds = it->kept[i].size == 0 ||
                memmem(it->out.data, it->out.size, it->kept[i].data, it->kept[i].size) != NULL;
    }
    settings_value_done(&value);
    document_free(patch);
    return holds;
}

START_TEST(random_patch_keeps_the_other_lines)
{
    for (uint32_t seed = 0; seed < ROUNDS; seed++) {
        struct round it = {.text = {.size = 0}};
        struct rk_buf *buffers[] = {&it.text, &it.strings, &it.patch, &it.out};
        for (size_t i = 0; i < 4; i++) {
            rk_buf_init(buffers[i], 4096);
            rk_buf_reserve(buffers[i], 4096); /* so that their contents do not move */
        }
        rk_prng_seed(&prng, seed);
        round_make(&it, &formats[_i]);
        if (!round_holds(&it, &formats[_i])) {
            ck_abort_msg("seed %u:\n%.*s\n%.*s\n%.*s", seed, (int)it.text.size, it.text.data,
                         (int)it.patch.size, it.patch.data, (int)it.out.size, it.out.data);
        }
        for (size_t i = 0; i < 4; i++) {
            rk_buf_done(buffers[i]);
        }
    }
}
END_TEST

TEST_SUITE(settings_patch_formats)
{
    tcase_add_loop_test(tcase, random_patch_keeps_the_other_lines, 0,
                        sizeof(formats) / sizeof(formats[0]));
}
