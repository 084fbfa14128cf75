/* Key operations of the model-based ACL test. The flags of a key identify the write that set it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "unit/api/acl/acl_model.h"

enum { KEY_SIZE_MAX = 6, PREFIXES = 16, TXN_OPS_MAX = 4, LOCKS = 4 };

/* All names of up to KEY_SIZE_MAX characters that match [abc][/ab]*, in order. */
char key_names[KEYS][REF_NAME_SIZE];

static uint32_t latest_flags;

static int name_compare(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void generate_names(void)
{
    uint32_t count = 3;

    for (uint32_t i = 0; i < count; i++) {
        (void)snprintf(key_names[i], REF_NAME_SIZE, "%c", "abc"[i]);
    }
    for (uint32_t parent = 0; count < KEYS; count++, parent += count % 3 == 0) {
        const size_t size = strlen(key_names[parent]);
        memset(key_names[count], 0, REF_NAME_SIZE);
        memcpy(key_names[count], key_names[parent], size);
        key_names[count][size] = "/ab"[count % 3];
    }
    qsort(key_names, KEYS, REF_NAME_SIZE, name_compare);
}

uint32_t key_index(const char *name)
{
    const char *found = bsearch(name, key_names, KEYS, REF_NAME_SIZE, name_compare);

    require(found != NULL, "unknown key '%s'", name);
    /* NOLINTNEXTLINE(clang-analyzer-core.NullPointerArithm): require() has ended the test */
    return (uint32_t)((found - key_names[0]) / REF_NAME_SIZE);
}

const char *random_prefix(uint32_t size_max)
{
    static char prefixes[PREFIXES][REF_NAME_SIZE];
    static uint32_t next;
    char *prefix = prefixes[next++ % PREFIXES];
    const uint32_t size = pick(size_max + 1);

    memset(prefix, 0, REF_NAME_SIZE);
    for (uint32_t i = 0; i < size; i++) {
        prefix[i] = (i == 0 ? "abc" : "/ab")[pick(3)];
    }
    return prefix;
}

/* Prefers short names, which exact rules can match. */
static uint32_t random_key(void)
{
    const char *name = random_prefix(KEY_SIZE_MAX);

    return *name == '\0' ? pick(KEYS) : key_index(name);
}

/* A full tree takes several slices of a listing or of a stream. */
static void fill_tree(const char *prefix)
{
    struct rk_buf body;

    rk_buf_init(&body, 1 << 20);
    rk_buf_append_byte(&body, '[');
    for (uint32_t key = 0; key < KEYS; key++) {
        if (ref_has_prefix(key_names[key], prefix) && model.key_flags[key] == 0 && chance(85)) {
            model.key_flags[key] = ++latest_flags;
            rk_buf_append_text(&body, body.size > 1 ? "," : "");
            rk_buf_append_text(&body,
                               text("{\"KV\":{\"Verb\":\"set\",\"Key\":\"%s\",\"Flags\":%u}}",
                                    key_names[key], latest_flags));
        }
    }
    rk_buf_append(&body, "]", 2);
    if (body.size > 3) {
        manage("PUT /v1/txn", (const char *)body.data);
    }
    rk_buf_done(&body);
}

void kv_open(void)
{
    latest_flags = 0;
    generate_names();
    fill_tree("");
}

/* --- single keys --- */

static void get_key(uint32_t token, uint32_t key)
{
    need(REF_KEY, REF_READ, REF_NAME, key_names[key]);
    if (request(token, text("GET /v1/kv/%s%s", key_names[key], chance(30) ? "?stale" : ""), "")) {
        if (model.key_flags[key] != 0) {
            expect_item(key_names[key], text("%u", model.key_flags[key]));
        }
        compare_items(model.json, "Key", "Flags");
    }
}

static void rename_key(uint32_t token, uint32_t from, uint32_t to)
{
    need(REF_KEY, REF_WRITE, REF_NAME, key_names[from]);
    need(REF_KEY, REF_WRITE, REF_NAME, key_names[to]);
    if (request(token, text("PUT /v1/kv/%s?rename=%s", key_names[from], key_names[to]), "") &&
        json_is_true(model.json)) {
        model.key_flags[to] = model.key_flags[from];
        model.key_flags[from] = 0;
    }
}

void op_key(uint32_t token)
{
    const uint32_t key = random_key();
    const uint32_t kind = pick(5);

    /* The rename of a folder is refused for another reason. */
    if (kind == 0 || (kind == 1 && key_names[key][strlen(key_names[key]) - 1] == '/')) {
        get_key(token, key);
    } else if (kind == 1) {
        const uint32_t other = random_key();
        rename_key(token, key, other != key ? other : (key + 1) % KEYS);
    } else if (kind == 2) {
        need(REF_KEY, REF_WRITE, REF_NAME, key_names[key]);
        if (request_ok(token, text("DELETE /v1/kv/%s", key_names[key]), "")) {
            model.key_flags[key] = 0;
        }
    } else {
        const uint32_t flags = ++latest_flags;
        const char *ttl = chance(20) ? "&ttl=1h" : "";
        need(REF_KEY, REF_WRITE, REF_NAME, key_names[key]);
        if (request_ok(token, text("PUT /v1/kv/%s?flags=%u%s", key_names[key], flags, ttl), "v")) {
            model.key_flags[key] = flags;
        }
    }
}

/* --- trees --- */

static bool is_listed(uint32_t token, const uint32_t *flags, uint32_t key, const char *prefix)
{
    return flags[key] != 0 && ref_has_prefix(key_names[key], prefix) &&
           may_read(token, REF_KEY, key_names[key]);
}

static void expect_tree(uint32_t token, const uint32_t *flags, const char *prefix)
{
    for (uint32_t key = 0; key < KEYS; key++) {
        if (is_listed(token, flags, key, prefix)) {
            expect_item(key_names[key], text("%u", flags[key]));
        }
    }
}

static void delete_tree(uint32_t *flags, const char *prefix)
{
    for (uint32_t key = 0; key < KEYS; key++) {
        flags[key] = ref_has_prefix(key_names[key], prefix) ? 0 : flags[key];
    }
}

static void require_listing_status(bool may_be_empty)
{
    require(model.status == (may_be_empty || json_array_size(model.json) > 0 ? 200 : 404),
            "unexpected status");
}

void list_keys(uint32_t token, const char *prefix)
{
    if (request(token, text("GET /v1/kv/%s?recurse", prefix), "")) {
        expect_tree(token, model.key_flags, prefix);
        compare_items(model.json, "Key", "Flags");
        require_listing_status(false);
    }
}

/* With a separator, a folder is listed only if a key in it may be read. */
static void list_names(uint32_t token, const char *prefix, bool has_separator)
{
    char previous[REF_NAME_SIZE] = "";
    char name[REF_NAME_SIZE];

    if (!request(token, text("GET /v1/kv/%s?keys%s", prefix, has_separator ? "&separator=/" : ""),
                 "")) {
        return;
    }
    for (uint32_t key = 0; key < KEYS; key++) {
        if (!is_listed(token, model.key_flags, key, prefix)) {
            continue;
        }
        memcpy(name, key_names[key], sizeof(name));
        char *separator = strchr(name + strlen(prefix), '/');
        if (has_separator && separator != NULL) {
            separator[1] = '\0';
        }
        if (strcmp(name, previous) != 0) {
            expect_item(name, "");
            memcpy(previous, name, sizeof(name));
        }
    }
    compare_items(model.json, NULL, NULL);
    /* As in Consul, the names at the top level are never 404. */
    require_listing_status(*prefix == '\0');
}

void op_tree(uint32_t token)
{
    char prefix[REF_NAME_SIZE];
    const uint32_t kind = pick(4);

    memcpy(prefix, random_prefix(4), sizeof(prefix));
    if (kind == 0) {
        list_keys(token, prefix);
    } else if (kind == 1) {
        list_names(token, prefix, chance(50));
    } else {
        need(REF_KEY, REF_WRITE, REF_ALL_BELOW, prefix);
        if (request_ok(token, text("DELETE /v1/kv/%s?recurse", prefix), "")) {
            delete_tree(model.key_flags, prefix);
            streams_advance();
            fill_tree(prefix);
        }
    }
}

/* Waiting reads with the same identity are sent one shared response. */
void op_shared_response(uint32_t token)
{
    const uint32_t tokens[] = {token, pick(REF_TOKENS)};
    struct rk_buf identities[2];
    struct exchange exchange;

    if (!ref_token_is_valid(&model.acls, tokens[0]) ||
        !ref_token_is_valid(&model.acls, tokens[1])) {
        return;
    }
    for (uint32_t i = 0; i < 2; i++) {
        rk_buf_init(&identities[i], SIZE_MAX);
        exchange_begin(&exchange, tokens[i], "GET /v1/kv/?recurse&index=1", "");
        /* A secret in the query would make the identities differ whatever the permissions are. */
        exchange.call.fields_count = 0;
        api_append_identity(&exchange.call, &identities[i]);
        exchange_end(&exchange);
    }
    const bool is_shared = identities[0].size == identities[1].size &&
                           memcmp(identities[0].data, identities[1].data, identities[0].size) == 0;
    for (uint32_t key = 0; is_shared && key < KEYS; key++) {
        require(may_read(tokens[0], REF_KEY, key_names[key]) ==
                    may_read(tokens[1], REF_KEY, key_names[key]),
                "tokens %u and %u share a response, but not their permissions", token, tokens[1]);
    }
    rk_buf_done(&identities[0]);
    rk_buf_done(&identities[1]);
}

/* --- transactions --- */

enum verb { GET, GET_TREE, CHECK_NOT_EXISTS, SET, DELETE, DELETE_TREE, VERBS };

static const struct {
    const char *word;
    enum ref_level level;
    enum ref_scope scope;
} verbs[VERBS] = {
    [GET] = {"get", REF_READ, REF_NAME},
    [GET_TREE] = {"get-tree", REF_READ, REF_SOME_BELOW},
    [CHECK_NOT_EXISTS] = {"check-not-exists", REF_READ, REF_NAME},
    [SET] = {"set", REF_WRITE, REF_NAME},
    [DELETE] = {"delete", REF_WRITE, REF_NAME},
    [DELETE_TREE] = {"delete-tree", REF_WRITE, REF_ALL_BELOW},
};

struct txn_op {
    enum verb verb;
    uint32_t key;
    uint32_t flags;
};

/* Applies the operation to `flags` and expects its results. Returns false if it fails. */
static bool simulate(uint32_t token, const struct txn_op *op, uint32_t *flags)
{
    const char *name = key_names[op->key];

    if (op->verb == GET_TREE) {
        expect_tree(token, flags, name);
    } else if (op->verb == DELETE_TREE) {
        delete_tree(flags, name);
    } else if (op->verb == CHECK_NOT_EXISTS) {
        return flags[op->key] == 0;
    } else if (op->verb == DELETE) {
        flags[op->key] = 0;
    } else {
        flags[op->key] = op->verb == SET ? op->flags : flags[op->key];
        expect_item(name, text("%u", flags[op->key]));
        return flags[op->key] != 0;
    }
    return true;
}

void op_transaction(uint32_t token)
{
    struct txn_op ops[TXN_OPS_MAX];
    uint32_t flags[KEYS];
    char body[TEXT_SIZE] = "[";
    const uint32_t count = 1 + pick(TXN_OPS_MAX);
    bool succeeds = true;

    for (uint32_t i = 0; i < count; i++) {
        const enum verb verb = (enum verb)pick(VERBS);
        ops[i] = (struct txn_op){.verb = verb, .key = random_key(), .flags = ++latest_flags};
        need(REF_KEY, verbs[verb].level, verbs[verb].scope, key_names[ops[i].key]);
        append(body,
               text("{\"KV\":{\"Verb\":\"%s\",\"Key\":\"%s\",\"Flags\":%u}}%s", verbs[verb].word,
                    key_names[ops[i].key], ops[i].flags, i + 1 < count ? "," : "]"));
    }
    if (!request(token, "PUT /v1/txn", body)) {
        return;
    }
    memcpy(flags, model.key_flags, sizeof(flags));
    for (uint32_t i = 0; succeeds && i < count; i++) {
        succeeds = simulate(token, &ops[i], flags);
    }
    require(model.status == (succeeds ? 200 : 409), "unexpected status");
    if (succeeds) {
        compare_items(json_object_get(model.json, "Results"), "KV.Key", "KV.Flags");
        memcpy(model.key_flags, flags, sizeof(flags));
    }
    discard_items();
}

/* --- locks --- */

static bool lock_request(uint32_t token, const char *verb, uint32_t key, const char *session)
{
    const uint32_t flags = ++latest_flags;

    need(REF_KEY, REF_WRITE, REF_NAME, key_names[key]);
    if (!request_ok(token,
                    text("PUT /v1/kv/%s?%s=%s&flags=%u", key_names[key], verb, session, flags),
                    "")) {
        return false;
    }
    require(json_is_true(model.json), "cannot %s the lock", verb);
    model.key_flags[key] = flags;
    return true;
}

void op_locks(uint32_t token)
{
    char session[ID_SIZE];
    uint32_t keys[LOCKS];
    bool is_held[LOCKS];

    manage("PUT /v1/session/create", "{\"Node\":\"a\",\"LockDelay\":\"0s\",\"NodeChecks\":[]}");
    (void)snprintf(session, sizeof(session), "%s", field(model.json, "ID"));
    for (uint32_t i = 0; i < LOCKS; i++) {
        keys[i] = i * (KEYS / LOCKS) + pick(KEYS / LOCKS);
        is_held[i] = lock_request(i == 0 ? token : MANAGEMENT, "acquire", keys[i], session);
    }
    is_held[1] = !lock_request(token, "release", keys[1], session);
    if (request_ok(token, "GET /v1/locks", "")) {
        for (uint32_t i = 0; i < LOCKS; i++) {
            if (is_held[i] && may_read(token, REF_KEY, key_names[keys[i]])) {
                expect_item(key_names[keys[i]], session);
            }
        }
        compare_items(model.json, "Key", "Session");
    }
    manage(text("PUT /v1/session/destroy/%s", session), "");
}
