#include "api/acl/acl_json.h"

#include "acl/identity.h"
#include "api/answer.h"
#include "api/body.h"
#include "api/extra.h"
#include "base/ascii.h"

enum { BODY_SIZE_MAX = 256 * 1024 };

void acl_form_init(struct acl_form *form, struct api_call *call, enum acl_table table,
                   struct http_response *response)
{
    *form = (struct acl_form){
        .call = call, .response = response, .item = {.table = table}, .secret = ACL_HIDDEN};
    for (uint32_t i = 0; i < ACL_FIELDS_COUNT; i++) {
        rk_buf_init(&form->fields[i], BODY_SIZE_MAX);
    }
}

void acl_form_done(struct acl_form *form)
{
    for (uint32_t i = 0; i < ACL_FIELDS_COUNT; i++) {
        rk_buf_done(&form->fields[i]);
    }
}

void acl_form_seal(struct acl_form *form)
{
    for (uint32_t i = 0; i < ACL_FIELDS_COUNT; i++) {
        form->item.fields[i] = rk_buf_bytes(&form->fields[i]);
    }
}

void acl_form_write(struct acl_form *form, struct rk_buf *record)
{
    acl_form_seal(form);
    acl_record_write(&form->item, record);
}

bool acl_form_fault(struct acl_form *form, const char *text)
{
    answer_text_begin(form->response, 500);
    rk_buf_append_text(&form->response->body, text);
    return false;
}

bool acl_form_body(struct acl_form *form)
{
    const uint32_t size = form->call->request->body.size;

    if (size > BODY_SIZE_MAX) {
        answer_text(form->response, 413, "Request body too large: at most 262144 bytes");
        return false;
    }
    return size == 0 || (body_read(form->call, form->response, &form->body) &&
                         (form->body.kind == RK_JSON_OBJECT || form->body.kind == RK_JSON_NULL ||
                          record_fault(form->response, "the body", "must be an object")));
}

bool acl_form_text(struct acl_form *form, const char *member, enum acl_field field,
                   uint32_t size_max)
{
    const struct rk_json_value value = record_pick(&form->body, member, NULL);

    if (!record_text_take(&value, member, &form->fields[field], form->response)) {
        return false;
    }
    if (form->fields[field].size > size_max) {
        (void)record_fault(form->response, member, "exceeds the maximum size in bytes: ");
        rk_buf_append_u64(&form->response->body, size_max);
        return false;
    }
    return true;
}

bool acl_value_is_empty(const struct rk_json_value *value)
{
    struct rk_json_walk walk;
    struct rk_json_value first;

    if (value->kind == RK_JSON_ARRAY) {
        rk_json_walk_begin(&walk, value);
        return !rk_json_walk_element(&walk, &first);
    }
    return value->kind == RK_JSON_NULL || (value->kind == RK_JSON_TEXT && value->text.size == 2);
}

bool acl_id_parse(struct rk_bytes text, struct rk_uuid *ret)
{
    char whole[RK_UUID_TEXT_SIZE] = "";

    for (uint32_t i = 0; text.size == sizeof(whole) - 1 && i < text.size; i++) {
        whole[i] = (char)rk_ascii_lower(text.data[i]);
    }
    return rk_uuid_parse(whole, ret) == RK_OK;
}

struct rk_uuid acl_id_generate(void)
{
    char text[RK_UUID_TEXT_SIZE];
    struct rk_uuid id;

    (void)acl_id_parse(extra_id_generate(text), &id);
    return id;
}

bool acl_form_uuid(struct acl_form *form, const char *member, struct rk_uuid *id)
{
    const struct rk_json_value value = record_pick(&form->body, member, NULL);

    return acl_value_is_empty(&value) ||
           (value.kind == RK_JSON_TEXT &&
            acl_id_parse(
                (struct rk_bytes){.data = value.text.data + 1, .size = value.text.size - 2}, id)) ||
           record_fault(form->response, member, "is not a valid UUID");
}

bool acl_form_common(struct acl_form *form, const char *id_member)
{
    const bool is_new = form->item.create_index == 0;
    struct rk_uuid id = is_new ? acl_id_generate() : form->item.id;

    if (!acl_form_uuid(form, id_member, &id)) {
        return false;
    }
    /* Later versions of Consul have more built-in objects, which a migration copies. */
    const bool is_copy = form->call->parameters.keep_id && id.bytes[RK_UUID_SIZE - 1] != 0;
    if (is_new && !is_copy && memcmp(id.bytes, acl_anonymous_id.bytes, RK_UUID_SIZE - 1) == 0) {
        return record_fault(form->response, id_member, "is reserved");
    }
    if (!is_new && !rk_uuid_equal(&id, &form->item.id)) {
        return record_fault(form->response, id_member, "in URL and payload do not match");
    }
    form->item.id = id;
    /* The subject and metadata of a login can exceed the limit, and an update must be able to keep them. */
    const uint32_t old_size = form->item.fields[ACL_DESCRIPTION].size;
    return acl_form_text(form, "Description", ACL_DESCRIPTION,
                         old_size > ACL_DESCRIPTION_SIZE_MAX ? old_size : ACL_DESCRIPTION_SIZE_MAX);
}

/* Links to a deleted object remain, so reusing its ID would restore the permissions that it granted. */
bool acl_form_id_check(struct acl_form *form)
{
    const struct rk_json_value id = record_pick(&form->body, "ID", NULL);

    if (form->item.create_index > 0 || form->call->parameters.keep_id || acl_value_is_empty(&id)) {
        return true;
    }
    (void)record_fault(form->response, "ID", "cannot be specified when creating a ");
    rk_buf_append_text(&form->response->body, acl_table_name(form->item.table));
    return false;
}

static bool datacenter_take(const struct rk_json_value *value, struct rk_buf *list)
{
    struct rk_buf name;

    rk_buf_init(&name, ACL_NAME_SIZE_MAX);
    const bool is_text = rk_json_read_text(value, &name) == RK_OK;
    rk_list_put(list, rk_buf_bytes(&name));
    rk_buf_done(&name);
    return is_text && list->size <= ACL_DATACENTERS_SIZE_MAX;
}

bool acl_form_datacenters(struct acl_form *form, const struct rk_json_value *object,
                          struct rk_buf *list)
{
    const struct rk_json_value all = record_pick(object, "Datacenters", NULL);
    bool is_good = all.kind == RK_JSON_NULL || all.kind == RK_JSON_ARRAY;
    struct rk_json_walk walk;
    struct rk_json_value one;

    if (all.kind == RK_JSON_ARRAY) {
        for (rk_json_walk_begin(&walk, &all); is_good && rk_json_walk_element(&walk, &one);) {
            is_good = datacenter_take(&one, list);
        }
    }
    return is_good || record_fault(form->response, "Datacenters", "must be a short array of names");
}

bool acl_name_is_valid(struct rk_bytes name)
{
    for (uint32_t i = 0; i < name.size; i++) {
        const uint32_t byte = rk_ascii_lower(name.data[i]);
        if (!(byte >= 'a' && byte <= 'z') && !(byte >= '0' && byte <= '9') && byte != '-' &&
            byte != '_') {
            return false;
        }
    }
    return name.size > 0;
}

const char *acl_word_of(const struct rk_json_value *value, char word[ACL_WORD_SIZE])
{
    struct rk_buf buf;

    rk_buf_init(&buf, ACL_WORD_SIZE - 1);
    rk_buf_lend(&buf, word, ACL_WORD_SIZE - 1);
    const bool is_read =
        rk_json_read_text(value, &buf) == RK_OK && memchr(word, '\0', buf.size) == NULL;
    word[is_read ? buf.size : 0] = '\0';
    return word;
}

/* A token's hash omits the digest of the secret, against which guesses could be tested. */
void acl_hash_render(struct rk_json *json, const struct api_guard *guard, struct acl_item item)
{
    uint8_t digest[ACL_DIGEST_SIZE];
    struct rk_buf record;

    if (item.table == ACL_TOKENS) {
        item.fields[ACL_HANDLE].size = 0;
    }
    rk_buf_init(&record, ACL_RECORD_SIZE_MAX);
    acl_record_write(&item, &record);
    guard->sha256(rk_buf_bytes(&record), digest);
    rk_buf_done(&record);
    rk_json_name(json, "Hash");
    rk_json_base64(json, (struct rk_bytes){.data = digest, .size = sizeof(digest)});
}

void acl_id_render(struct rk_json *json, const char *member, const struct rk_uuid *id)
{
    char text[RK_UUID_TEXT_SIZE];

    rk_uuid_format(id, text);
    rk_json_member_text(json, member, text);
}
