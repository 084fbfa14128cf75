#include "statemachine/journal/rows.h"

#include "base/assert.h"
#include "base/min.h"

enum { EVENT_KEY_SIZE = 1 + 8 + 4 };

#define ACTION_ROW(action, text, ring, resource) \
    [JOURNAL_##action] = {text, JOURNAL_RING_##ring, ACL_##resource},
const struct journal_action_info journal_actions[JOURNAL_ACTIONS_END] = {
    JOURNAL_ACTIONS(ACTION_ROW)};

#define RING_ROW(ring, kind) [JOURNAL_RING_##ring] = (kind),
const char *const journal_kinds[JOURNAL_RINGS_END] = {JOURNAL_RINGS(RING_ROW)};

/* -- events -- */

static void text_write(struct rk_buf *out, struct rk_bytes text)
{
    RK_ASSERT(text.size <= RK_KEY_SIZE_MAX);
    rk_write_u16(out, (uint16_t)text.size);
    rk_buf_append(out, text.data, text.size);
}

static struct rk_bytes text_read(struct rk_reader *in)
{
    return rk_read_bytes(in, rk_read_u16(in, 0, RK_KEY_SIZE_MAX));
}

void journal_event_write(struct rk_buf *out, const struct journal_event *event)
{
    rk_buf_append_byte(out, (uint8_t)event->action);
    rk_buf_append_byte(out, event->is_prefix);
    rk_write_u64(out, event->wall_ms);
    rk_write_u64(out, event->numbers[0]);
    rk_write_u64(out, event->numbers[1]);
    text_write(out, event->name);
    text_write(out, event->node);
    text_write(out, event->id);
    text_write(out, event->cause);
    text_write(out, event->holder);
    sm_author_encode(&event->author, out);
}

struct journal_event journal_event_read(struct rk_reader *in)
{
    struct journal_event event = {
        .action = (enum journal_action)rk_read_u8(in, 1, JOURNAL_ACTIONS_END - 1)};

    event.is_prefix = rk_read_u8(in, 0, 1) != 0;
    event.wall_ms = rk_read_u64(in, 0, SM_WALL_MS_MAX);
    event.numbers[0] = rk_read_u64(in, 0, UINT64_MAX);
    event.numbers[1] = rk_read_u64(in, 0, UINT64_MAX);
    event.name = text_read(in);
    event.node = text_read(in);
    event.id = text_read(in);
    event.cause = text_read(in);
    event.holder = text_read(in);
    in->has_failed |= sm_author_decode(in->rest, &event.author) != RK_OK;
    (void)rk_read_bytes(in, sm_author_size(&event.author));
    return event;
}

/* -- keys -- */

static void descending_put(uint8_t *to, uint32_t size, uint64_t number)
{
    for (; size > 0; size--, number >>= 8) {
        to[size - 1] = (uint8_t)~number;
    }
}

static uint64_t descending_get(const uint8_t *from, uint32_t size)
{
    uint64_t number = 0;

    for (uint32_t i = 0; i < size; i++) {
        number = number << 8 | (uint8_t)~from[i];
    }
    return number;
}

struct rk_bytes journal_event_key(struct journal_key *key, enum journal_ring ring,
                                  struct journal_place place)
{
    key->bytes[0] = (uint8_t)ring;
    descending_put(&key->bytes[1], 8, place.index);
    descending_put(&key->bytes[9], 4, place.sequence);
    return (struct rk_bytes){.data = key->bytes, .size = EVENT_KEY_SIZE};
}

struct rk_bytes journal_note_key(struct journal_key *key, uint8_t row, enum journal_ring ring,
                                 struct rk_bytes name)
{
    name.size = rk_min_u32(name.size, REGISTRY_NAME_SIZE_MAX);
    key->bytes[0] = row;
    key->bytes[1] = (uint8_t)ring;
    rk_bytes_copy(&key->bytes[2], name);
    return (struct rk_bytes){.data = key->bytes, .size = 2 + name.size};
}

/* -- rows -- */

struct omap_entry journal_row_find(const struct omap_node *rows, struct rk_bytes key)
{
    const struct omap_item *item = omap_find(rows, key);
    struct omap_entry row = {.flags = 0};

    if (item != NULL) {
        omap_item_read(item, &row);
    }
    return row;
}

struct journal_event journal_event_of(const struct omap_item *item)
{
    struct omap_entry row;

    omap_item_read(item, &row);
    struct journal_event event = journal_event_read(&(struct rk_reader){.rest = row.value});
    event.place.index = descending_get(&row.key.data[1], 8);
    event.place.sequence = (uint32_t)descending_get(&row.key.data[9], 4);
    return event;
}

bool journal_row_is_legal(const struct omap_entry *row)
{
    struct rk_reader in = {.rest = row->value};

    if (row->key.size < 2) {
        return false;
    }
    switch (*row->key.data) {
    case JOURNAL_ROW_STATE:
        return row->key.size == 2 && row->value.size == JOURNAL_STATE_SIZE;
    case JOURNAL_ROW_DOWN:
        return row->key.size <= sizeof(struct journal_key) && row->value.size == 0;
    case JOURNAL_ROW_DROPPED:
        return row->key.size == 2 && row->value.size == 0 && row->flags <= SM_WALL_MS_MAX;
    default:
        break;
    }
    const struct journal_event event = journal_event_read(&in);
    return rk_read_end(&in) == RK_OK && row->key.size == EVENT_KEY_SIZE &&
           *row->key.data == journal_actions[event.action].ring;
}
