#include "statemachine/journal/store.h"

#include "base/min.h"
#include "statemachine/journal/rows.h"

/* These affect the replicated state and must not change, except the last. */
enum {
    ACTION_SEQUENCE = 1,
    DOWN_SIZE_MAX = 1 << 20, /* of the rows of a ring's services or machines that are down */
    DOWN_SAMPLE_COUNT = 8,
    COPY_SLICE_COUNT = 1024,
};

static const struct rk_bytes nothing = {.data = NULL, .size = 0};

static void put(struct sm_journal *journal, raft_index index, struct omap_entry row)
{
    row.create_index = row.modify_index = index;
    omap_put(&journal->rows, &row);
}

static void dropped_raise(struct sm_journal *journal, raft_index index, enum journal_ring ring,
                          uint64_t wall_ms)
{
    struct journal_key key;

    if (wall_ms > journal_dropped_ms(journal->rows.root, ring)) {
        put(journal, index,
            (struct omap_entry){.key = journal_note_key(&key, JOURNAL_ROW_DROPPED, ring, nothing),
                                .flags = wall_ms});
    }
}

static void ring_trim(struct sm_journal *journal, raft_index index, enum journal_ring ring)
{
    const uint8_t first = (uint8_t)ring;
    const struct omap_cut end = {.key = {.data = &first, .size = 1}, .side = OMAP_AFTER_PREFIX};

    while (omap_prefix_total(journal->rows.root, end.key).size > JOURNAL_RING_SIZE_MAX) {
        const struct omap_item *oldest = omap_last_before(journal->rows.root, end).item;
        dropped_raise(journal, index, ring, journal_event_of(oldest).wall_ms);
        (void)omap_delete(&journal->rows, omap_item_key(oldest));
    }
}

/* -- what is down -- */

/* Services and machines that never return must not fill the map. The rows have no order by age, so the oldest of a few goes. */
static void down_trim(struct sm_journal *journal, struct rk_bytes added)
{
    const struct omap_node *rows = journal->rows.root;
    const struct rk_bytes prefix = {.data = added.data, .size = 2};
    struct omap_entry oldest = {.modify_index = UINT64_MAX};
    struct omap_entry row = {.key = added};

    for (uint32_t i = 0; i < DOWN_SAMPLE_COUNT; i++) {
        const struct omap_item *item =
            omap_first_after(rows, (struct omap_cut){row.key, OMAP_AFTER}).item;
        if (item == NULL || !rk_bytes_has_prefix(omap_item_key(item), prefix)) {
            item = omap_first_after(rows, (struct omap_cut){prefix, OMAP_BEFORE}).item;
        }
        omap_item_read(item, &row);
        oldest = row.modify_index < oldest.modify_index ? row : oldest;
    }
    (void)omap_delete(&journal->rows, oldest.key);
}

/* Returns false if the event is no news. A new leader may report an outage again, and a machine can die in several ways. */
static bool down_follow(struct sm_journal *journal, raft_index index,
                        const struct journal_event *event)
{
    struct journal_key room;
    const struct rk_bytes key =
        journal_note_key(&room, JOURNAL_ROW_DOWN, journal_actions[event->action].ring, event->name);

    if (event->action == JOURNAL_SERVICE_UP || event->action == JOURNAL_MACHINE_UP) {
        return omap_delete(&journal->rows, key);
    }
    if (event->action != JOURNAL_SERVICE_DOWN && event->action != JOURNAL_MACHINE_DOWN) {
        return true;
    }
    const struct omap_entry known = journal_row_find(journal->rows.root, key);
    if (known.modify_index != 0 && known.flags == event->numbers[1]) {
        return false;
    }
    put(journal, index, (struct omap_entry){.key = key, .flags = event->numbers[1]});
    while (omap_prefix_total(journal->rows.root, (struct rk_bytes){key.data, 2}).size >
           DOWN_SIZE_MAX) {
        down_trim(journal, key);
    }
    return true;
}

/* -- events -- */

static uint32_t sequence_take(struct sm_journal *journal, raft_index index)
{
    if (journal->last.index != index) {
        journal->last = (struct journal_place){.index = index, .sequence = ACTION_SEQUENCE};
    }
    return ++journal->last.sequence;
}

static void add(struct sm_journal *journal, const struct sm_place *place,
                struct journal_event *event, bool is_action)
{
    const struct journal_state state = journal_state_get(journal->rows.root);
    const enum journal_ring ring = journal_actions[event->action].ring;
    struct journal_key key;
    struct rk_buf value;

    if (state.began_ms == 0 || !down_follow(journal, place->index, event)) {
        return;
    }
    if (event->wall_ms == 0) {
        event->wall_ms = rk_min_u64(journal_wall_ms(&state, place->time_ms), SM_WALL_MS_MAX);
    }
    event->place.index = place->index;
    event->place.sequence = is_action ? ACTION_SEQUENCE : sequence_take(journal, place->index);
    if (event->place.sequence > ACTION_SEQUENCE + JOURNAL_ENTRY_EVENTS_MAX) {
        dropped_raise(journal, place->index, ring, event->wall_ms);
        return;
    }
    rk_buf_init(&value, RK_VALUE_SIZE_MAX);
    journal_event_write(&value, event);
    put(journal, place->index,
        (struct omap_entry){.key = journal_event_key(&key, ring, event->place),
                            .value = rk_buf_bytes(&value)});
    rk_buf_done(&value);
    ring_trim(journal, place->index, ring);
}

void journal_add(struct sm_journal *journal, const struct sm_place *place,
                 struct journal_event event)
{
    add(journal, place, &event, false);
}

void journal_add_action(struct sm_journal *journal, const struct sm_place *place,
                        struct journal_event event)
{
    add(journal, place, &event, true);
}

void journal_apply(struct sm_journal *journal, const struct sm_place *place,
                   const struct sm_command_journal *command)
{
    const struct journal_state before = journal_state_get(journal->rows.root);
    struct rk_reader in = {.rest = command->events};
    struct journal_key key;
    struct rk_buf state;

    rk_buf_init(&state, JOURNAL_STATE_SIZE);
    rk_write_u64(&state, before.began_ms != 0 ? before.began_ms : command->wall_ms);
    rk_write_u64(&state, command->wall_ms);
    rk_write_u64(&state, place->time_ms);
    rk_write_u64(&state, rk_max_u64(before.judged_index, command->judged_index));
    put(journal, place->index,
        (struct omap_entry){.key =
                                journal_note_key(&key, JOURNAL_ROW_STATE, JOURNAL_NO_RING, nothing),
                            .value = rk_buf_bytes(&state)});
    rk_buf_done(&state);
    if (command->lacks_outages) {
        dropped_raise(journal, place->index, JOURNAL_RING_SERVICE, command->wall_ms);
    }
    while (in.rest.size > 0) {
        journal_add(journal, place, journal_event_read(&in));
    }
}

bool journal_copy(struct sm_journal *to, const struct sm_journal *from)
{
    const struct omap_item *last =
        omap_last_before(to->rows.root, (struct omap_cut){.side = OMAP_AFTER_PREFIX}).item;
    const struct omap_cut cut = {last != NULL ? omap_item_key(last) : nothing, OMAP_AFTER};
    struct omap_place at = omap_first_after(from->rows.root, cut);
    struct omap_entry row;

    for (uint32_t i = 0; at.item != NULL && i < COPY_SLICE_COUNT; i++) {
        omap_item_read(at.item, &row);
        omap_put(&to->rows, &row);
        at = omap_next(from->rows.root, at);
    }
    return at.item != NULL;
}
