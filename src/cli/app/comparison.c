#include "cli/app/comparison.h"

#include <string.h>

#include "apps/json.h"
#include "base/assert.h"
#include "base/equal.h"
#include "base/net/http_status.h"
#include "cli/diff.h"
#include "cli/secrets.h"
#include "settings/quote.h"

bool app_reference_parse(const struct cli *cli, const char *operand, struct app_reference *ret)
{
    const size_t size = strcspn(operand, "@");
    const char *version = operand + size + (operand[size] == '@');

    if (size == 0 || size >= sizeof(ret->name) || strlen(version) >= sizeof(ret->version) ||
        (operand[size] == '@' && *version == '\0')) {
        cli_note(cli, "expected NAME or NAME@VERSION: %s", operand);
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

struct document_node app_field_of(const struct document_node *object, const char *name,
                                  enum document_kind kind)
{
    const struct document_member *member =
        object->kind == DOCUMENT_OBJECT ? document_find(object, rk_bytes_of(name)) : NULL;

    return member != NULL && member->value.kind == kind ? member->value
                                                        : (struct document_node){.kind = kind};
}

/* Reports a failure, unless the request is denied. */
static bool whole_request(struct call *call, bool *ret_is_denied)
{
    const bool is_ok = call_send(call);

    *ret_is_denied = call->response.status == HTTP_STATUS_FORBIDDEN;
    if (!is_ok && !*ret_is_denied) {
        (void)call_refused(call);
    }
    return is_ok;
}

static struct document *response_parse(const struct call *call)
{
    struct document *document = app_json_parse(rk_buf_bytes(&call->response.body));

    if (document == NULL) {
        cli_note(call->cli, "%s: cannot parse the response", call->response.node);
    }
    return document;
}

static struct document *partial_fetch(struct call *call)
{
    url_query(&call->url, "partial");
    return call_require(call) == CLI_DONE ? response_parse(call) : NULL;
}

struct document *app_explanation_fetch(struct call *call)
{
    bool is_denied = false;

    url_query(&call->url, "explain");
    if (whole_request(call, &is_denied)) {
        return response_parse(call);
    }
    return is_denied ? partial_fetch(call) : NULL;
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
        quote_json(path, name);
    }
}

struct side {
    char label[sizeof(struct app_reference) + 1];
    struct rk_buf lines;
    struct rk_buf path;       /* of the current setting, as it is printed */
    struct rk_buf plain_path; /* the same as in an explanation, after a leading dot */
    json_t *is_public;        /* by plain path; NULL if nothing is masked */
    json_t *masked_values;    /* by path; shared by both sides */
    json_t *is_omitted;       /* by plain path; also shared */
    bool is_partial;
};

static const char *terminated(struct rk_buf *buf)
{
    rk_buf_append_byte(buf, '\0');
    RK_ASSERT(rk_buf_status(buf) == RK_OK);
    buf->size--;
    return (const char *)buf->data;
}

static void setting_append(struct side *side, const struct document_node *value)
{
    struct rk_buf *lines = &side->lines;

    rk_buf_append(lines, side->path.data, side->path.size);
    rk_buf_append_text(lines, ": ");
    const size_t start = lines->size;
    app_json_node(lines, value);
    if (side->is_public != NULL &&
        !reply_is_true(side->is_public, terminated(&side->plain_path) + 1)) {
        json_t *text = json_stringn_nocheck((const char *)lines->data + start, lines->size - start);
        const json_t *before = json_object_get(side->masked_values, terminated(&side->path));
        lines->size = start;
        rk_buf_append_text(lines, before == NULL || json_equal(before, text) ? SECRETS_MASK
                                                                             : "(secret, changed)");
        (void)json_object_set_new(side->masked_values, terminated(&side->path), text);
    }
    rk_buf_append_byte(lines, '\n');
}

static void settings_append(struct side *side, const struct document_node *object)
{
    const size_t parent_size = side->path.size;
    const size_t plain_size = side->plain_path.size;

    for (uint32_t i = 0; i < object->count; i++) {
        const struct rk_bytes name = object->members[i].key.text;
        const struct document_node *value = &object->members[i].value;
        name_append(&side->path, name);
        rk_buf_append_byte(&side->plain_path, '.');
        rk_buf_append(&side->plain_path, name.data, name.size);
        if (!reply_is_true(side->is_omitted, terminated(&side->plain_path) + 1)) {
            (value->kind == DOCUMENT_OBJECT && value->count > 0 ? settings_append
                                                                : setting_append)(side, value);
        }
        side->path.size = parent_size;
        side->plain_path.size = plain_size;
    }
}

/* Fills side->is_public, and pins the reference to the version that was explained. Two settings can have the same plain
 * path, which is then public only if both are. */
static bool sources_fetch(const struct cli *cli, const struct secrets *secrets,
                          struct app_reference *reference, struct side *side)
{
    struct call call = app_reference_call(cli, reference);

    url_query(&call.url, "explain");
    const bool is_ok = whole_request(&call, &side->is_partial);
    const json_t *settings = json_object_get(call_json(&call), "Settings");
    side->is_public = json_object();
    for (size_t i = 0; i < json_array_size(settings); i++) {
        const json_t *setting = json_array_get(settings, i);
        const char *path = json_string_value(json_object_get(setting, "Path"));
        if (!json_is_false(json_object_get(side->is_public, path))) {
            (void)json_object_set_new(
                side->is_public, path,
                json_boolean(!secrets_hide(secrets, reply_bytes(setting, "Key"))));
        }
    }
    if (settings != NULL) {
        reply_take_text(json_object_get(call.json, "Version"), "ID", reference->version,
                        sizeof(reference->version));
    }
    call_done(&call);
    return is_ok;
}

static bool whole_side_fetch(const struct cli *cli, const struct secrets *secrets,
                             struct app_reference *reference, struct side *side)
{
    if (secrets_hide_any(secrets) && !sources_fetch(cli, secrets, reference, side)) {
        return false;
    }
    struct call call = app_reference_call(cli, reference);
    struct document *document =
        whole_request(&call, &side->is_partial) ? response_parse(&call) : NULL;
    call_done(&call);
    if (document == NULL) {
        return false;
    }
    settings_append(side, document_root(document));
    document_free(document);
    return true;
}

/* Sets the side's paths from a JSON pointer. Returns false if that setting is omitted. */
static bool pointer_follow(struct side *side, struct rk_bytes pointer)
{
    struct rk_buf *plain = &side->plain_path;

    rk_buf_reset(&side->path);
    rk_buf_reset(plain);
    for (uint32_t i = 0; i < pointer.size;) {
        rk_buf_append_byte(plain, '.');
        const size_t start = plain->size;
        for (i++; i < pointer.size && pointer.data[i] != '/'; i++) {
            uint8_t byte = pointer.data[i];
            if (byte == '~' && i + 1 < pointer.size) {
                byte = pointer.data[++i] == '1' ? '/' : '~';
            }
            rk_buf_append_byte(plain, byte);
        }
        name_append(&side->path,
                    (struct rk_bytes){plain->data + start, (uint32_t)(plain->size - start)});
        if (reply_is_true(side->is_omitted, terminated(plain) + 1)) {
            return false;
        }
    }
    return pointer.size > 0;
}

static void explained_append(struct side *side, const struct secrets *secrets,
                             const struct document_node *setting)
{
    if (!pointer_follow(side, app_field_of(setting, "Pointer", DOCUMENT_STRING).text)) {
        return;
    }
    const struct document_member *value = document_find(setting, rk_bytes_of("Value"));
    if (value != NULL) {
        json_decref(side->is_public);
        side->is_public = secrets_hide_value_of(secrets, setting) ? json_object() : NULL;
        (value->value.kind == DOCUMENT_OBJECT ? settings_append : setting_append)(side,
                                                                                  &value->value);
    }
}

/* The server has no partial documents, so the lines come from the explanation. */
static bool partial_side_fetch(const struct cli *cli, const struct secrets *secrets,
                               const struct app_reference *reference, struct side *side)
{
    struct call call = app_reference_call(cli, reference);

    url_query(&call.url, "explain");
    struct document *explanation = partial_fetch(&call);
    call_done(&call);
    if (explanation == NULL) {
        return false;
    }
    const struct document_node settings =
        app_field_of(document_root(explanation), "Settings", DOCUMENT_ARRAY);
    for (uint32_t i = 0; i < settings.count; i++) {
        explained_append(side, secrets, &settings.items[i]);
    }
    document_free(explanation);
    return true;
}

static bool side_fetch(const struct cli *cli, const struct secrets *secrets,
                       struct app_reference *reference, struct side *side)
{
    (void)snprintf(side->label, sizeof(side->label), "%s%s%s", reference->name,
                   *reference->version != '\0' ? "@" : "", reference->version);
    rk_buf_init(&side->path, CLIENT_BODY_SIZE_MAX);
    rk_buf_init(&side->plain_path, CLIENT_BODY_SIZE_MAX);
    const bool is_ok = whole_side_fetch(cli, secrets, reference, side) ||
                       (side->is_partial && partial_side_fetch(cli, secrets, reference, side));
    rk_buf_done(&side->path);
    rk_buf_done(&side->plain_path);
    return is_ok;
}

enum cli_exit comparison_print(const struct cli *cli, FILE *file, struct app_reference before,
                               struct app_reference after, const json_t *omitted)
{
    struct secrets secrets = secrets_fetch(cli, NULL, NULL);
    struct side from = {.masked_values = json_object(), .is_omitted = json_object()};
    struct side to = {.masked_values = from.masked_values, .is_omitted = from.is_omitted};

    for (size_t i = 0; i < json_array_size(omitted); i++) {
        (void)json_object_set_new(from.is_omitted, json_string_value(json_array_get(omitted, i)),
                                  json_true());
    }
    rk_buf_init(&from.lines, CLIENT_BODY_SIZE_MAX);
    rk_buf_init(&to.lines, CLIENT_BODY_SIZE_MAX);
    const bool is_ok =
        side_fetch(cli, &secrets, &before, &from) && side_fetch(cli, &secrets, &after, &to);
    if (is_ok && !rk_bytes_equal(rk_buf_bytes(&from.lines), rk_buf_bytes(&to.lines))) {
        diff_print(file, (struct diff_side){rk_bytes_of(from.label), rk_buf_bytes(&from.lines)},
                   (struct diff_side){rk_bytes_of(to.label), rk_buf_bytes(&to.lines)});
    }
    if (is_ok && (from.is_partial || to.is_partial)) {
        fputs("Partial: " APP_PARTIAL_TEXT ". Other settings may differ too.\n", file);
    }
    rk_buf_done(&from.lines);
    rk_buf_done(&to.lines);
    json_decref(from.is_public);
    json_decref(to.is_public);
    json_decref(from.masked_values);
    json_decref(from.is_omitted);
    secrets_done(&secrets);
    return is_ok ? CLI_DONE : CLI_REFUSED;
}
