/* Converts ACL tokens from and to JSON; see acl_json.h. */
#include <stdio.h>

#include "api/acl/acl_json.h"
#include "api/catalog/catalog_render.h"
#include "api/extra.h"
#include "api/timestamp.h"
#include "api/warning.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/le.h"
#include "base/text/parse.h"
#include "base/text/rfc3339.h"
#include "base/time_units.h"

/* Rejects the legacy Rules field. Ignoring it would give the token unexpected permissions. */
static bool legacy_rules_check(struct acl_form *form)
{
    const struct rk_json_value rules = record_pick(&form->body, "Rules", NULL);

    return acl_value_is_empty(&rules) ||
           record_fault(form->response, "Rules", "is not supported: use Policies instead");
}

static void field_copy(struct acl_form *form, const struct acl_item *from, enum acl_field field)
{
    rk_buf_append(&form->fields[field], from->fields[field].data, from->fields[field].size);
}

bool acl_form_rights_check(struct acl_form *form)
{
    struct acl_rights rights;

    acl_form_seal(form);
    acl_rights_of_token(form->call->access->root->registry.rows, &form->item, false, &rights);
    return !rights.has_too_many ||
           record_fault(form->response, "Roles", "must not give a token more than 128 policies");
}

/* --- fields that are fixed at creation --- */

static void time_put(struct rk_buf *field, uint64_t time_ms)
{
    rk_le_put_u64(rk_buf_extend(field, sizeof(time_ms)), time_ms);
}

/* Leaves *ret_ms unchanged if the body specifies no expiration. */
static bool expiry_read(struct acl_form *form, uint64_t *ret_ms)
{
    const struct rk_json_value ttl = record_pick(&form->body, "ExpirationTTL", NULL);
    const struct rk_json_value end = record_pick(&form->body, "ExpirationTime", NULL);
    char word[ACL_WORD_SIZE];
    int64_t ttl_ns = 0;

    if (!acl_value_is_empty(&ttl) &&
        ((rk_json_read_i64(&ttl, &ttl_ns) != RK_OK &&
          rk_parse_duration(acl_word_of(&ttl, word), &ttl_ns) != RK_OK) ||
         ttl_ns < 0)) {
        return record_fault(form->response, "ExpirationTTL", "must be a duration such as \"24h\"");
    }
    if (ttl_ns > 0) {
        *ret_ms = rk_wall_ms() + (uint64_t)ttl_ns / NS_PER_MS;
    }
    return acl_value_is_empty(&end) ||
           (ttl_ns == 0 && rk_rfc3339_parse(acl_word_of(&end, word), ret_ms) &&
            *ret_ms > rk_wall_ms()) ||
           record_fault(
               form->response, "ExpirationTime",
               "must be an RFC 3339 time in the future, and cannot be combined with ExpirationTTL");
}

void acl_form_issue(struct acl_form *form, const char *secret, uint64_t created_ms,
                    uint64_t expires_ms)
{
    if (secret == NULL) {
        (void)extra_id_generate(form->secret);
    } else {
        (void)snprintf(form->secret, sizeof(form->secret), "%s", secret);
    }
    form->call->access->guard->sha256(rk_bytes_of(form->secret),
                                      rk_buf_extend(&form->fields[ACL_HANDLE], ACL_DIGEST_SIZE));
    time_put(&form->fields[ACL_TOKEN_CREATED], created_ms);
    time_put(&form->fields[ACL_TOKEN_EXPIRES], expires_ms);
}

/* Accessors are shown to others and logged, so they cannot serve as secrets. */
static bool secret_check(struct acl_form *form, const char *member, const char *secret)
{
    struct acl_item other;

    if (acl_id_parse(rk_bytes_of(secret), &other.id)) {
        return (!rk_uuid_equal(&other.id, &form->item.id) &&
                !acl_get(form->call->access->root->registry.rows, ACL_TOKENS, other.id, &other)) ||
               record_fault(form->response, member, "must not be an AccessorID");
    }
    if (!form->call->parameters.keep_id) {
        return record_fault(form->response, member, "is not a valid UUID");
    }
    return acl_secret_is_valid(secret) ||
           record_fault(form->response, member,
                        "must have at most 512 bytes, no control characters and no spaces at "
                        "either end, and must not be \"anonymous\" or \"" ACL_HIDDEN "\"");
}

static bool secret_take(struct acl_form *form, const char *member, uint64_t created_ms,
                        uint64_t expires_ms)
{
    const struct rk_json_value given = record_pick(&form->body, member, NULL);
    char word[ACL_WORD_SIZE];
    const char *secret = acl_value_is_empty(&given) ? NULL : acl_word_of(&given, word);

    if (secret != NULL && !secret_check(form, member, secret)) {
        return false;
    }
    acl_form_issue(form, secret, created_ms, expires_ms);
    return true;
}

static bool is_local(const struct acl_form *form)
{
    const struct rk_json_value local = record_pick(&form->body, "Local", NULL);

    return local.kind == RK_JSON_BOOL && *local.text.data == 't';
}

/* Parses AuthMethod, which requires ?keep-id. The token is linked to the method only if that exists. */
static bool method_take(struct acl_form *form)
{
    struct acl_item method;

    if (!acl_form_text(form, "AuthMethod", ACL_TOKEN_METHOD, ACL_NAME_SIZE_MAX)) {
        return false;
    }
    const struct rk_bytes name = rk_buf_bytes(&form->fields[ACL_TOKEN_METHOD]);
    if (name.size > 0 && !form->call->parameters.keep_id) {
        return acl_form_fault(form, "AuthMethod field is disallowed outside of Login");
    }
    if (acl_find(form->call->access->root->registry.rows, ACL_METHODS, name, &method)) {
        rk_buf_append(&form->fields[ACL_TOKEN_METHOD_ID], method.id.bytes, RK_UUID_SIZE);
    }
    return true;
}

static bool new_take(struct acl_form *form, uint64_t expires_ms)
{
    const struct rk_json_value created = record_pick(&form->body, "CreateTime", NULL);
    char word[ACL_WORD_SIZE];
    uint64_t created_ms = 0;

    if (!form->call->parameters.keep_id ||
        !rk_rfc3339_parse(acl_word_of(&created, word), &created_ms) || created_ms > rk_wall_ms()) {
        created_ms = rk_wall_ms();
    }
    if (is_local(form)) {
        rk_buf_append_byte(&form->fields[ACL_TOKEN_LOCAL], 1);
    }
    return method_take(form) && secret_take(form, "SecretID", created_ms, expires_ms);
}

/* Returns true if the update keeps the secret. ACL_HIDDEN is accepted because clients send back what they
 * read. */
static bool secret_stays(const struct acl_form *form)
{
    const struct rk_json_value given = record_pick(&form->body, "SecretID", NULL);
    uint8_t digest[ACL_DIGEST_SIZE];
    char word[ACL_WORD_SIZE];

    form->call->access->guard->sha256(rk_bytes_of(acl_word_of(&given, word)), digest);
    return acl_value_is_empty(&given) || strcmp(word, ACL_HIDDEN) == 0 ||
           rk_bytes_compare(form->item.fields[ACL_HANDLE],
                            (struct rk_bytes){.data = digest, .size = sizeof(digest)}) == 0;
}

static bool old_keep(struct acl_form *form, uint64_t expires_ms)
{
    static const enum acl_field kept[] = {ACL_HANDLE,      ACL_TOKEN_CREATED, ACL_TOKEN_EXPIRES,
                                          ACL_TOKEN_LOCAL, ACL_TOKEN_METHOD,  ACL_TOKEN_METHOD_ID,
                                          ACL_TOKEN_SECRET};
    const struct rk_json_value method = record_pick(&form->body, "AuthMethod", NULL);
    char word[ACL_WORD_SIZE];

    for (size_t i = 0; i < RK_COUNT_OF(kept); i++) {
        field_copy(form, &form->item, kept[i]);
    }
    if (is_local(form) && form->item.fields[ACL_TOKEN_LOCAL].size == 0) {
        warning_add(form->call, "field \"Local\" cannot be changed");
    }
    if (expires_ms / 1000 != acl_token_ms(&form->item, ACL_TOKEN_EXPIRES) / 1000) {
        return acl_form_fault(form, "Cannot change expiration time of a token");
    }
    if (!acl_value_is_empty(&method) &&
        rk_bytes_compare(rk_bytes_of(acl_word_of(&method, word)),
                         form->item.fields[ACL_TOKEN_METHOD]) != 0) {
        return acl_form_fault(form, "Cannot change AuthMethod of a token");
    }
    return secret_stays(form) ||
           acl_form_fault(form, "Changing a tokens SecretID is not permitted");
}

bool acl_form_token(struct acl_form *form)
{
    const bool is_new = form->item.create_index == 0;
    uint64_t expires_ms = acl_token_ms(&form->item, ACL_TOKEN_EXPIRES);

    return acl_form_common(form, "AccessorID") && legacy_rules_check(form) &&
           acl_form_grants(form) && expiry_read(form, &expires_ms) &&
           (is_new ? new_take(form, expires_ms) : old_keep(form, expires_ms)) &&
           acl_form_rights_check(form);
}

bool acl_form_first_token(struct acl_form *form)
{
    form->item.id = acl_id_generate();
    rk_buf_append_text(&form->fields[ACL_DESCRIPTION], "Bootstrap Token (Global Management)");
    rk_buf_append(&form->fields[ACL_POLICY_LINKS], acl_management_id.bytes, RK_UUID_SIZE);
    return secret_take(form, "BootstrapSecret", rk_wall_ms(), 0);
}

bool acl_form_clone(struct acl_form *form, const struct acl_item *original)
{
    static const enum acl_field copied[] = {ACL_POLICY_LINKS, ACL_TOKEN_ROLES, ACL_IDENTITIES,
                                            ACL_IDENTITY_RULES, ACL_TOKEN_LOCAL};

    if (original->fields[ACL_TOKEN_METHOD].size > 0) {
        return acl_form_fault(form, "Cannot clone a token created from an auth method");
    }
    if (!acl_form_text(form, "Description", ACL_DESCRIPTION, ACL_DESCRIPTION_SIZE_MAX)) {
        return false;
    }
    if (form->fields[ACL_DESCRIPTION].size == 0) {
        field_copy(form, original, ACL_DESCRIPTION);
    }
    for (size_t i = 0; i < RK_COUNT_OF(copied); i++) {
        field_copy(form, original, copied[i]);
    }
    form->item.id = acl_id_generate();
    acl_form_issue(form, NULL, rk_wall_ms(), acl_token_ms(original, ACL_TOKEN_EXPIRES));
    return acl_form_rights_check(form);
}

/* --- rendering --- */

void acl_token_render(struct rk_json *json, const struct api_guard *guard,
                      const struct omap_node *rows, const struct acl_item *token,
                      struct rk_bytes secret)
{
    acl_id_render(json, "AccessorID", &token->id);
    catalog_member_bytes(json, "SecretID", secret);
    catalog_member_bytes(json, "Description", token->fields[ACL_DESCRIPTION]);
    acl_grants_render(json, rows, token);
    rk_json_member_bool(json, "Local", token->fields[ACL_TOKEN_LOCAL].size > 0);
    if (token->fields[ACL_TOKEN_METHOD].size > 0) {
        catalog_member_bytes(json, "AuthMethod", token->fields[ACL_TOKEN_METHOD]);
    }
    if (acl_token_ms(token, ACL_TOKEN_EXPIRES) != 0) {
        timestamp_render(json, "ExpirationTime", acl_token_ms(token, ACL_TOKEN_EXPIRES));
    }
    timestamp_render(json, "CreateTime", acl_token_ms(token, ACL_TOKEN_CREATED));
    acl_hash_render(json, guard, *token);
}
