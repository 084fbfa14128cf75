/* raftkv kv grep: prints the lines of values that match a regular expression. */
#include <string.h>

#include "base/limits.h"
#include "base/text/json_write.h"
#include "base/utf8.h"
#include "cli/kv/key_source.h"
#include "cli/output.h"
#include "filter/regexp.h"

/* As in grep(1), status 1 means that nothing matched, so every error has status 2. */
static const enum cli_exit no_match = CLI_REFUSED;
static const enum cli_exit failed = CLI_USAGE;

enum { JSON_SIZE_MAX = 8 * (RK_KEY_SIZE_MAX + RK_VALUE_SIZE_MAX) };

struct search {
    const struct cli *cli;
    const struct args *args;
    struct regexp *regexp;
    struct rk_bytes word; /* the pattern, if it matches only itself; else empty */
    struct secrets secrets;
    uint64_t matches_count;
};

struct match {
    struct rk_bytes key;
    uint32_t line; /* 0: only the key is reported */
    struct rk_bytes text;
    bool is_secret;
};

static void match_print_json(const struct search *search, const struct match *match)
{
    struct rk_buf buf;
    struct rk_json json;

    rk_buf_init(&buf, JSON_SIZE_MAX);
    rk_json_init(&json, &buf, false);
    rk_json_object_begin(&json);
    rk_json_member_bytes(&json, "Key", "KeyBytes", match->key);
    if (match->line > 0) {
        rk_json_member_u64(&json, "Line", match->line);
        rk_json_name(&json, "Text");
        (void)rk_json_bytes(&json, match->text);
    }
    if (match->is_secret) {
        rk_json_member_bool(&json, "Secret", true);
    }
    rk_json_object_end(&json);
    fputc(search->matches_count == 0 ? '[' : ',', search->cli->out);
    output_bytes(search->cli->out, rk_buf_bytes(&buf));
    rk_buf_done(&buf);
}

static void match_print(const struct search *search, const struct match *match)
{
    FILE *out = search->cli->out;

    output_escaped(out, match->key);
    if (match->line > 0) {
        fprintf(out, ":%u:", match->line);
        output_escaped(out, match->text);
    } else if (!args_has(search->args, ARGS_KEYS_ONLY)) {
        fputs(match->is_secret ? ": secret value matches" : ": binary value matches", out);
    }
    fputc('\n', out);
}

/* Removes the first line from *rest, and returns it without its LF or CRLF. */
static struct rk_bytes line_take(struct rk_bytes *rest)
{
    const uint8_t *end = rest->size > 0 ? memchr(rest->data, '\n', rest->size) : NULL;
    struct rk_bytes line = *rest;

    if (end == NULL) {
        rest->size = 0;
        return line;
    }
    line.size = (uint32_t)(end - line.data);
    *rest = (struct rk_bytes){.data = end + 1, .size = rest->size - line.size - 1};
    line.size -= line.size > 0 && end[-1] == '\r' ? 1 : 0;
    return line;
}

/* Removes the lines before the first one that contains the word, and counts them. Returns false if there is none. */
static bool word_seek(struct rk_bytes word, struct rk_bytes *rest, uint32_t *line)
{
    const uint8_t *found =
        rest->size > 0 ? memmem(rest->data, rest->size, word.data, word.size) : NULL;

    for (struct rk_bytes next = *rest; found != NULL; ++*line) {
        const struct rk_bytes text = line_take(&next);
        if (found < text.data + text.size) {
            break;
        }
        *rest = next;
    }
    return found != NULL;
}

static bool on_key(void *context, const struct key_record *record)
{
    struct search *search = context;
    const bool is_word = search->word.size > 0;
    struct match match = {.key = record->key,
                          .is_secret = secrets_hide(&search->secrets, record->key)};
    struct rk_bytes rest = record->value;

    for (uint32_t line = 1;
         is_word ? word_seek(search->word, &rest, &line) : line == 1 || rest.size > 0; line++) {
        match.text = line_take(&rest);
        if (!is_word && !regexp_matches(search->regexp, match.text)) {
            continue;
        }
        const bool has_lines =
            match.line > 0 || (!match.is_secret && !args_has(search->args, ARGS_KEYS_ONLY) &&
                               rk_utf8_is_text(record->value));
        match.line = has_lines ? line : 0;
        (search->args->json ? match_print_json : match_print)(search, &match);
        search->matches_count++;
        if (!has_lines) {
            break;
        }
    }
    return ferror(search->cli->out) == 0;
}

static struct rk_bytes word_of(const struct args *args)
{
    const struct rk_bytes pattern = rk_bytes_of(args_operand(args, 0));
    bool is_word = !args_has(args, ARGS_IGNORE_CASE);

    for (uint32_t i = 0; is_word && i < pattern.size; i++) {
        const uint8_t byte = pattern.data[i];
        is_word = byte >= ' ' && byte <= '~' && strchr("\\.+*?()|[]{}^$", byte) == NULL;
    }
    return is_word ? pattern : (struct rk_bytes){.size = 0};
}

static struct regexp *pattern_compile(const struct cli *cli, const struct args *args)
{
    char pattern[REGEXP_PATTERN_SIZE_MAX + 2]; /* a truncated pattern is still too long */
    const char *reason = NULL;

    (void)snprintf(pattern, sizeof(pattern), "%s%s", args_has(args, ARGS_IGNORE_CASE) ? "(?i)" : "",
                   args_operand(args, 0));
    struct regexp *regexp = regexp_new(rk_bytes_of(pattern), &reason);
    if (regexp == NULL) {
        cli_note(cli, "invalid regular expression: %s", reason);
    }
    return regexp;
}

enum cli_exit cmd_kv_grep(struct cli *cli, const struct args *args)
{
    struct search search = {
        .cli = cli, .args = args, .regexp = pattern_compile(cli, args), .word = word_of(args)};
    struct key_source source = {.prefix = args_operand(args, 1),
                                .on_key = on_key,
                                .context = &search,
                                .secrets = &search.secrets};

    if (search.regexp == NULL) {
        return failed;
    }
    const enum cli_exit result = key_source_read(cli, args, &source);
    regexp_free(search.regexp);
    secrets_done(&search.secrets);
    if (result == CLI_DONE && args->json) {
        fputs(search.matches_count > 0 ? "]\n" : "[]\n", cli->out);
    }
    if (fflush(cli->out) != 0 || ferror(cli->out) != 0) {
        cli_note(cli, "cannot write the output");
        return failed;
    }
    if (result != CLI_DONE) {
        return failed;
    }
    return search.matches_count > 0 ? CLI_DONE : no_match;
}
