#include "cli/app/comparison.h"

#include <string.h>

#include "apps/json.h"
#include "base/equal.h"
#include "cli/diff.h"
#include "cli/output.h"

bool app_reference_parse(const struct cli *cli, const char *operand, struct app_reference *ret)
{
    const size_t size = strcspn(operand, "@");
    const char *version = operand + size + (operand[size] == '@');

    if (size == 0 || size >= sizeof(ret->name) || strlen(version) >= sizeof(ret->version) ||
        (operand[size] == '@' && *version == '\0')) {
        fprintf(cli->err, "raftkv: %s: expected NAME or NAME@VERSION: %s\n", cli->what, operand);
        return false;
    }
    *ret = (struct app_reference){.name = ""};
    memcpy(ret->name, operand, size);
    memcpy(ret->version, version, strlen(version) + 1);
    return true;
}

struct app_reference app_reference_of(const char *name, uint64_t number)
{
    struct app_reference reference;

    (void)snprintf(reference.name, sizeof(reference.name), "%s", name);
    (void)snprintf(reference.version, sizeof(reference.version), "%llu",
                   (unsigned long long)number);
    return reference;
}

struct call app_reference_call(const struct cli *cli, const struct app_reference *reference)
{
    struct call call = call_begin(cli, "GET", "/v1/app/", reference->name);

    url_parameter(&call.url, "version", *reference->version != '\0' ? reference->version : NULL);
    return call;
}

/* Quotes a name where that is needed to tell {"a.b": 1} from {"a": {"b": 1}}. */
static void name_append(struct rk_buf *path, struct rk_bytes name)
{
    bool is_plain = name.size > 0;

    for (uint32_t i = 0; is_plain && i < name.size; i++) {
        is_plain = name.data[i] > ' ' && name.data[i] != '.' && name.data[i] != '"';
    }
    rk_buf_append_text(path, path->size > 0 ? "." : "");
    if (is_plain) {
        rk_buf_append(path, name.data, name.size);
    } else {
        app_json_string(path, name);
    }
}

static void settings_append(struct rk_buf *lines, struct rk_buf *path,
                            const struct document_node *object)
{
    const size_t parent_size = path->size;

    for (uint32_t i = 0; i < object->count; i++) {
        const struct document_node *value = &object->members[i].value;
        name_append(path, object->members[i].key.text);
        if (value->kind == DOCUMENT_OBJECT && value->count > 0) {
            settings_append(lines, path, value);
        } else {
            rk_buf_append(lines, path->data, path->size);
            rk_buf_append_text(lines, ": ");
            app_json_node(lines, value);
            rk_buf_append_byte(lines, '\n');
        }
        path->size = parent_size;
    }
}

struct side {
    char label[sizeof(struct app_reference) + 1];
    struct rk_buf lines;
};

static bool side_fetch(const struct cli *cli, const struct app_reference *reference,
                       struct side *side)
{
    struct call call = app_reference_call(cli, reference);
    struct document *document = app_document_fetch(&call);
    struct rk_buf path;

    call_done(&call);
    if (document == NULL) {
        return false;
    }
    (void)snprintf(side->label, sizeof(side->label), "%s%s%s", reference->name,
                   *reference->version != '\0' ? "@" : "", reference->version);
    rk_buf_init(&path, CLIENT_BODY_SIZE_MAX);
    settings_append(&side->lines, &path, document_root(document));
    rk_buf_done(&path);
    document_free(document);
    return true;
}

struct document *app_document_fetch(struct call *call)
{
    if (call_require(call) != CLI_DONE) {
        return NULL;
    }
    struct document *document = app_json_parse(rk_buf_bytes(&call->response.body));
    if (document == NULL) {
        fprintf(call->cli->err, "raftkv: %s: %s: cannot parse the response\n", call->what,
                call->response.node);
    }
    return document;
}

enum cli_exit comparison_print(const struct cli *cli, FILE *file, struct app_reference before,
                               struct app_reference after)
{
    struct side from;
    struct side to;

    rk_buf_init(&from.lines, CLIENT_BODY_SIZE_MAX);
    rk_buf_init(&to.lines, CLIENT_BODY_SIZE_MAX);
    const bool is_ok = side_fetch(cli, &before, &from) && side_fetch(cli, &after, &to);
    if (is_ok && !rk_bytes_equal(rk_buf_bytes(&from.lines), rk_buf_bytes(&to.lines))) {
        diff_print(file, (struct diff_side){output_text(from.label), rk_buf_bytes(&from.lines)},
                   (struct diff_side){output_text(to.label), rk_buf_bytes(&to.lines)});
    }
    rk_buf_done(&from.lines);
    rk_buf_done(&to.lines);
    return is_ok ? CLI_DONE : CLI_REFUSED;
}
