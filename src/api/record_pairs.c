/* record_pairs.c -- parses JSON objects into record maps, sorted by key. */
#include "api/answer.h"
#include "api/name.h"
#include "api/record_taking.h"
#include "base/le.h"

enum { PORT_SIZE = 2, PAIRS_MAX = 64, META_KEY_SIZE_MAX = 128, META_VALUE_SIZE_MAX = 512 };

struct pair {
    struct rk_bytes key;
    struct rk_bytes value;
};

struct pairs {
    uint32_t count;
    struct pair pair[PAIRS_MAX];
    struct rk_buf text[PAIRS_MAX]; /* storage for each pair's key and value */
};

/* Inserts in sorted order. For duplicate keys, the last one wins. */
static void pair_insert(struct pairs *pairs, struct pair pair)
{
    uint32_t at = pairs->count;

    while (at > 0 && rk_bytes_compare(pairs->pair[at - 1].key, pair.key) > 0) {
        at--;
    }
    if (at > 0 && rk_bytes_compare(pairs->pair[at - 1].key, pair.key) == 0) {
        pairs->pair[at - 1] = pair;
        return;
    }
    memmove(&pairs->pair[at + 1], &pairs->pair[at], (pairs->count - at) * sizeof(pair));
    pairs->pair[at] = pair;
    pairs->count++;
}

static const char *meta_fault(const struct pair *pair)
{
    for (uint32_t i = 0; i < pair->key.size; i++) {
        const uint8_t byte = pair->key.data[i];
        const bool is_letter = (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z');
        if (!is_letter && !(byte >= '0' && byte <= '9') && byte != '-' && byte != '_') {
            return "Key contains invalid characters";
        }
    }
    if (pair->key.size == 0) {
        return "Key cannot be blank";
    }
    if (pair->key.size > META_KEY_SIZE_MAX) {
        return "Key is too long (limit: 128 characters)";
    }
    return pair->value.size > META_VALUE_SIZE_MAX ? "Value is too long (limit: 512 characters)"
                                                  : NULL;
}

static bool meta_check(const struct taking *taking, const struct pair *pair)
{
    const char *why = meta_fault(pair);
    struct rk_buf *body = &taking->response->body;

    if (why == NULL) {
        return true;
    }
    answer_text_begin(taking->response, 400);
    rk_buf_append_text(body, taking->writer->kind == REGISTRY_NODE ? "Invalid Node Meta: "
                                                                   : "Invalid Service Meta: ");
    rk_buf_append_text(body, "Couldn't load metadata pair ('");
    rk_buf_append(body, pair->key.data, pair->key.size);
    rk_buf_append_text(body, "', '");
    rk_buf_append(body, pair->value.data, pair->value.size);
    rk_buf_append_text(body, "'): ");
    rk_buf_append_text(body, why);
    return false;
}

/* Validates a tagged address. For a service, the stored value starts with the port. */
static bool place_check(const struct taking *taking, const struct pair *pair)
{
    const uint32_t skipped = taking->field.type == REGISTRY_ENDPOINTS ? PORT_SIZE : 0;
    const char *fault = address_fault(
        (struct rk_bytes){.data = pair->value.data + skipped, .size = pair->value.size - skipped});

    return fault == NULL || record_taking_fault(taking, fault);
}

static bool address_read(const struct rk_json_value *value, struct rk_buf *ret)
{
    const struct rk_json_value address = record_pick(value, "Address", NULL);
    const struct rk_json_value port = record_pick(value, "Port", NULL);
    uint8_t bytes[PORT_SIZE];
    uint64_t number = 0;

    if (value->kind != RK_JSON_OBJECT ||
        (port.kind != RK_JSON_NULL && rk_json_read_u64(&port, &number) != RK_OK) ||
        number > UINT16_MAX) {
        return false;
    }
    rk_le_put_u16(bytes, (uint16_t)number);
    rk_buf_append(ret, bytes, sizeof(bytes));
    return record_text_read(&address, ret);
}

/* Initializes `text` as the storage that *ret points into. */
static bool pair_read(struct taking *taking, struct rk_bytes name,
                      const struct rk_json_value *value, struct rk_buf *text, struct pair *ret)
{
    const struct rk_json_value quoted = {.kind = RK_JSON_TEXT, .text = name};

    rk_buf_init(text, RECORD_TEXT_SIZE_MAX);
    if (!record_text_read(&quoted, text)) {
        return record_taking_fault(taking, "has a name that is too long or contains a NUL byte");
    }
    const uint32_t key_size = (uint32_t)text->size;
    const bool is_good = taking->field.type == REGISTRY_ENDPOINTS ? address_read(value, text)
                                                                  : record_text_read(value, text);
    ret->key = (struct rk_bytes){.data = text->data, .size = key_size};
    ret->value =
        (struct rk_bytes){.data = text->data + key_size, .size = (uint32_t)text->size - key_size};
    if (!is_good) {
        return record_taking_fault(taking, taking->field.type == REGISTRY_ENDPOINTS
                                               ? "must hold objects with Address and Port"
                                               : "must contain only strings");
    }
    return taking->field.type == REGISTRY_META ? meta_check(taking, ret) : place_check(taking, ret);
}

static bool pairs_read(struct taking *taking, const struct rk_json_value *value,
                       struct pairs *pairs, uint32_t *ret_texts)
{
    struct rk_json_walk walk;
    struct rk_json_value member;
    struct rk_bytes name;
    struct pair pair = {.key = {.size = 0}};

    rk_json_walk_begin(&walk, value);
    while (rk_json_walk_member(&walk, &name, &member)) {
        if (*ret_texts == PAIRS_MAX) {
            return record_taking_fault(taking, "cannot contain more than 64 key/value pairs");
        }
        if (!pair_read(taking, name, &member, &pairs->text[(*ret_texts)++], &pair)) {
            return false;
        }
        pair_insert(pairs, pair);
    }
    return true;
}

bool record_pairs_take(struct taking *taking, const struct rk_json_value *value)
{
    struct pairs pairs = {.count = 0};
    uint32_t texts_count = 0;

    const bool is_good = pairs_read(taking, value, &pairs, &texts_count);
    for (uint32_t i = 0; is_good && i < pairs.count; i++) {
        rk_list_put(&taking->text, pairs.pair[i].key);
        rk_list_put(&taking->text, pairs.pair[i].value);
    }
    for (uint32_t i = 0; i < texts_count; i++) {
        rk_buf_done(&pairs.text[i]);
    }
    return is_good && record_text_put(taking);
}
