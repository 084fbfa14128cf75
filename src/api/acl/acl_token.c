/* A token from JSON and to JSON: acl_json.h. */
#include "api/acl/acl_json.h"
#include "api/answer.h"
#include "api/catalog/catalog_render.h"
#include "api/extra.h"
#include "api/timestamp.h"
#include "base/clock.h"
#include "base/le.h"
#include "base/text/parse.h"

enum { WORD_SIZE = ACL_NAME_SIZE_MAX + 1, NS_PER_MS = 1000000 };

/* What a short text says; of anything else, nothing. */
static const char *word_of(const struct rk_json_value *value, char word[WORD_SIZE])
{
    struct rk_buf buf;

    rk_buf_init(&buf, WORD_SIZE - 1);
    rk_buf_lend(&buf, word, WORD_SIZE - 1);
    const bool is_read = rk_json_read_text(value, &buf) == RK_OK;
    word[is_read ? buf.size : 0] = '\0';
    return word;
}

/* --- policies --- */

static bool link_add(struct acl_form *form, const struct rk_uuid *id)
{
    struct rk_buf *links = &form->fields[ACL_POLICY_LINKS];

    for (size_t at = 0; at < links->size; at += RK_UUID_SIZE) {
        if (memcmp(links->data + at, id->bytes, RK_UUID_SIZE) == 0) {
            return true;
        }
    }
    rk_buf_append(links, id->bytes, RK_UUID_SIZE);
    return true;
}

static bool link_take(struct acl_form *form, const struct rk_json_value *link)
{
    const struct omap_node *rows = form->call->access->root->registry.rows;
    const struct rk_json_value id = record_pick(link, "ID", NULL);
    const struct rk_json_value name = record_pick(link, "Name", NULL);
    const bool is_by_name = acl_value_is_empty(&id);
    char word[WORD_SIZE];
    const struct rk_bytes text = extra_bytes(word_of(is_by_name ? &name : &id, word));
    struct acl_item policy;

    if (is_by_name
            ? acl_find(rows, ACL_POLICIES, text, &policy)
            : acl_id_parse(text, &policy.id) && acl_get(rows, ACL_POLICIES, policy.id, &policy)) {
        return link_add(form, &policy.id);
    }
    (void)acl_form_fault(form, is_by_name ? "No such ACL policy with name "
                                          : "No such ACL policy with ID ");
    answer_append_quoted(&form->response->body, word);
    return false;
}

static bool links_take(struct acl_form *form)
{
    const struct rk_json_value all = record_pick(&form->body, "Policies", NULL);
    struct rk_json_walk walk;
    struct rk_json_value link;
    bool is_good = true;

    if (all.kind != RK_JSON_ARRAY) {
        return all.kind == RK_JSON_NULL ||
               record_fault(form->response, "Policies", "must be an array");
    }
    rk_json_walk_begin(&walk, &all);
    for (uint32_t count = 0; is_good && rk_json_walk_element(&walk, &link); count++) {
        is_good = count < ACL_LINKS_MAX
                      ? link_take(form, &link)
                      : record_fault(form->response, "Policies", "must have at most 32 entries");
    }
    return is_good;
}

/* To pass them over would make a token with other rights than its maker thinks. */
static bool unsupported_check(struct acl_form *form)
{
    static const char *const members[] = {
        "Roles", "ServiceIdentities", "NodeIdentities", "TemplatedPolicies", "AuthMethod", "Rules"};

    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
        const struct rk_json_value value = record_pick(&form->body, members[i], NULL);
        if (!acl_value_is_empty(&value)) {
            return record_fault(form->response, members[i],
                                "is not supported: use Policies instead");
        }
    }
    return true;
}

/* --- what is settled when it is made --- */

static void time_put(struct rk_buf *field, uint64_t time_ms)
{
    rk_le_put_u64(rk_buf_extend(field, sizeof(time_ms)), time_ms);
}

/* *ret_ms stays as it is where the body names no end. */
static bool expiry_read(struct acl_form *form, uint64_t *ret_ms)
{
    const struct rk_json_value ttl = record_pick(&form->body, "ExpirationTTL", NULL);
    const struct rk_json_value end = record_pick(&form->body, "ExpirationTime", NULL);
    char word[WORD_SIZE];
    int64_t ttl_ns = 0;

    if (!acl_value_is_empty(&ttl) && ((rk_json_read_i64(&ttl, &ttl_ns) != RK_OK &&
                                       rk_parse_duration(word_of(&ttl, word), &ttl_ns) != RK_OK) ||
                                      ttl_ns < 0)) {
        return record_fault(form->response, "ExpirationTTL", "must be a duration such as \"24h\"");
    }
    if (ttl_ns > 0) {
        *ret_ms = rk_wall_ms() + (uint64_t)ttl_ns / NS_PER_MS;
    }
    return acl_value_is_empty(&end) ||
           (ttl_ns == 0 && timestamp_parse(word_of(&end, word), ret_ms) &&
            *ret_ms > rk_wall_ms()) ||
           record_fault(
               form->response, "ExpirationTime",
               "must be an RFC 3339 time in the future, and cannot be combined with ExpirationTTL");
}

/* Accessors are shown to others and logged. */
static bool secret_take(struct acl_form *form, const char *member)
{
    const struct api_access *access = form->call->access;
    struct rk_uuid secret = acl_id_draw();
    struct acl_item other;

    if (!acl_form_uuid(form, member, &secret)) {
        return false;
    }
    rk_uuid_format(&secret, form->secret);
    access->guard->sha256(extra_bytes(form->secret),
                          rk_buf_extend(&form->fields[ACL_HANDLE], ACL_DIGEST_SIZE));
    time_put(&form->fields[ACL_TOKEN_CREATED], rk_wall_ms());
    return (!rk_uuid_equal(&secret, &form->item.id) &&
            !acl_get(access->root->registry.rows, ACL_TOKENS, secret, &other)) ||
           record_fault(form->response, member, "must not be an AccessorID");
}

static bool new_take(struct acl_form *form, uint64_t expires_ms)
{
    const struct rk_json_value local = record_pick(&form->body, "Local", NULL);

    if (local.kind == RK_JSON_BOOL && *local.text.data == 't') {
        rk_buf_append_byte(&form->fields[ACL_TOKEN_LOCAL], 1);
    }
    time_put(&form->fields[ACL_TOKEN_EXPIRES], expires_ms);
    return secret_take(form, "SecretID");
}

/* Clients send back what they read. */
static bool secret_stays(const struct acl_form *form)
{
    const struct rk_json_value given = record_pick(&form->body, "SecretID", NULL);
    uint8_t digest[ACL_DIGEST_SIZE];
    char word[WORD_SIZE];

    form->call->access->guard->sha256(extra_bytes(word_of(&given, word)), digest);
    return acl_value_is_empty(&given) || strcmp(word, ACL_HIDDEN) == 0 ||
           catalog_bytes_compare(form->item.fields[ACL_HANDLE],
                                 (struct rk_bytes){.data = digest, .size = sizeof(digest)}) == 0;
}

static bool old_keep(struct acl_form *form, uint64_t expires_ms)
{
    static const enum acl_field kept[] = {ACL_HANDLE, ACL_TOKEN_CREATED, ACL_TOKEN_EXPIRES,
                                          ACL_TOKEN_LOCAL};

    for (size_t i = 0; i < sizeof(kept) / sizeof(kept[0]); i++) {
        const struct rk_bytes old = form->item.fields[kept[i]];
        rk_buf_append(&form->fields[kept[i]], old.data, old.size);
    }
    if (expires_ms / 1000 != acl_token_ms(&form->item, ACL_TOKEN_EXPIRES) / 1000) {
        return acl_form_fault(form, "Cannot change expiration time of a token");
    }
    return secret_stays(form) ||
           acl_form_fault(form, "Changing a tokens SecretID is not permitted");
}

bool acl_form_token(struct acl_form *form)
{
    uint64_t expires_ms = acl_token_ms(&form->item, ACL_TOKEN_EXPIRES);

    return acl_form_common(form, "AccessorID") && unsupported_check(form) && links_take(form) &&
           expiry_read(form, &expires_ms) &&
           (form->item.create_index == 0 ? new_take(form, expires_ms) : old_keep(form, expires_ms));
}

bool acl_form_first_token(struct acl_form *form)
{
    form->item.id = acl_id_draw();
    rk_buf_append_text(&form->fields[ACL_DESCRIPTION], "Bootstrap Token (Global Management)");
    return link_add(form, &acl_management_id) && secret_take(form, "BootstrapSecret");
}

/* --- out --- */

static void link_render(struct rk_json *json, const struct rk_uuid *id, struct rk_bytes name)
{
    rk_json_object_begin(json);
    acl_id_render(json, "ID", id);
    catalog_member_bytes(json, "Name", name);
    rk_json_object_end(json);
}

static void links_render(struct rk_json *json, const struct omap_node *rows, struct rk_bytes links)
{
    struct acl_item policy;

    rk_json_name(json, "Policies");
    rk_json_array_begin(json);
    if (acl_mark_index(rows, ACL_BOOTSTRAPPED) == 0) { /* it comes with the first token */
        link_render(json, &acl_management_id, extra_bytes(ACL_MANAGEMENT_NAME));
    }
    while (acl_link_next(rows, ACL_POLICIES, &links, &policy)) {
        link_render(json, &policy.id, policy.fields[ACL_HANDLE]);
    }
    rk_json_array_end(json);
}

/* Not of the secret: guesses could be tried against it. */
static void hash_render(struct rk_json *json, const struct api_guard *guard, struct acl_item token)
{
    uint8_t digest[ACL_DIGEST_SIZE];
    struct rk_buf record;

    token.fields[ACL_HANDLE].size = 0;
    rk_buf_init(&record, ACL_RECORD_SIZE_MAX);
    acl_record_write(&token, &record);
    guard->sha256(rk_buf_bytes(&record), digest);
    rk_buf_done(&record);
    rk_json_name(json, "Hash");
    rk_json_base64(json, (struct rk_bytes){.data = digest, .size = sizeof(digest)});
}

void acl_token_render(struct rk_json *json, const struct api_guard *guard,
                      const struct omap_node *rows, const struct acl_item *token,
                      const char *secret)
{
    acl_id_render(json, "AccessorID", &token->id);
    rk_json_member_text(json, "SecretID", secret);
    catalog_member_bytes(json, "Description", token->fields[ACL_DESCRIPTION]);
    links_render(json, rows, token->fields[ACL_POLICY_LINKS]);
    rk_json_member_bool(json, "Local", token->fields[ACL_TOKEN_LOCAL].size > 0);
    if (acl_token_ms(token, ACL_TOKEN_EXPIRES) != 0) {
        timestamp_render(json, "ExpirationTime", acl_token_ms(token, ACL_TOKEN_EXPIRES));
    }
    timestamp_render(json, "CreateTime", acl_token_ms(token, ACL_TOKEN_CREATED));
    hash_render(json, guard, *token);
}
