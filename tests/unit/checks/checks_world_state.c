/* checks_world_state.c -- the replicated state of checks_world.h. */
#include <stdio.h>

#include "registry/report.h"
#include "statemachine/catalog.h"
#include "unit/checks/checks_world.h"

enum { NAME_SIZE = 32, NS_PER_MS = 1000000 };

void member_set_alive(uint32_t number, bool is_alive)
{
    const struct node_record record = {.status = is_alive ? SM_CHECK_PASSING : SM_CHECK_CRITICAL,
                                       .id = number + 1};
    struct omap_entry row = {.key = bytes_of(world.members[number].name)};
    struct rk_buf value;

    rk_buf_init(&value, NODE_RECORD_SIZE_MAX);
    sm_node_record_encode(&record, &value);
    row.value = rk_buf_bytes(&value);
    omap_put(&world.catalog, &row);
    rk_buf_done(&value);
}

void member_doubt_all(uint32_t number)
{
    const struct registry_report doubt = {.verb = REGISTRY_REPORT_DOUBT,
                                          .node = bytes_of(world.members[number].name)};

    registry_report_apply(&world.registry, ++world.index, &doubt);
}

uint32_t doubts_count(void)
{
    const struct registry_root root = registry_view(&world.registry);
    struct rk_bytes name = {.data = NULL, .size = 0};
    uint32_t count = 0;

    while (registry_doubt_next(&root, name, &name) != 0) {
        count++;
    }
    return count;
}

/* --- registrations --- */

static void numbers_write(const struct world_check *check, struct rk_buf *buf)
{
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = buf};

    quick_assert(
        registry_put_number(&writer, REGISTRY_CHECK_STATUS,
                            check->status != 0 ? check->status : REGISTRY_CRITICAL) &&
        registry_put_number(&writer, REGISTRY_CHECK_INTERVAL, check->interval_ms * NS_PER_MS) &&
        registry_put_number(&writer, REGISTRY_CHECK_TIMEOUT, check->timeout_ms * NS_PER_MS) &&
        registry_put_number(&writer, REGISTRY_CHECK_SUCCESS_BEFORE_PASSING, check->successes) &&
        registry_put_number(&writer, REGISTRY_CHECK_FAILURES_BEFORE_WARNING, check->warning) &&
        registry_put_number(&writer, REGISTRY_CHECK_FAILURES_BEFORE_CRITICAL, check->critical));
}

static void texts_set(struct registry_record *record, const struct world_check *check,
                      const char *id, const char *tcp)
{
    record->fields[REGISTRY_CHECK_NAME] = bytes_of(id);
    if (!check->is_of_node) {
        record->fields[REGISTRY_CHECK_SERVICE_ID] = bytes_of(id);
    }
    if (check->is_of_catalog) {
        record->fields[REGISTRY_CHECK_SHOWS_DEFINITION] = REGISTRY_BYTES("\1");
        record->fields[REGISTRY_CHECK_OUTPUT] = REGISTRY_BYTES("registered");
    }
    if (check->tag != 0) {
        record->fields[check->tag] = check->text;
    } else {
        record->fields[REGISTRY_CHECK_TCP] = bytes_of(tcp);
        record->fields[REGISTRY_CHECK_ORIGIN] = REGISTRY_BYTES("192.0.2.2");
    }
}

static void check_put(struct rk_buf *checks, const char *id, const struct world_check *check)
{
    struct registry_record record;
    struct rk_buf numbers;
    struct rk_buf whole;
    char tcp[2 * NAME_SIZE];

    (void)snprintf(tcp, sizeof(tcp), "localhost:%s", id + 1);
    rk_buf_init(&numbers, REGISTRY_RECORD_SIZE_MAX);
    rk_buf_init(&whole, REGISTRY_RECORD_SIZE_MAX);
    numbers_write(check, &numbers);
    quick_assert(registry_record_read(REGISTRY_CHECK, rk_buf_bytes(&numbers), &record));
    texts_set(&record, check, id, tcp);
    registry_record_write(&record, &whole);
    registry_check_put(checks, bytes_of(id), rk_buf_bytes(&whole));
    rk_buf_done(&numbers);
    rk_buf_done(&whole);
}

static struct registry_registration node_begin(struct registration_parts *parts)
{
    struct registry_registration it = registration_begin(parts, "h", world.address);
    struct registry_writer writer = {.kind = REGISTRY_NODE, .buf = &parts->node};

    quick_assert(registry_put_number(&writer, REGISTRY_NODE_IS_HOST, world.is_host));
    it.node_record = rk_buf_bytes(&parts->node);
    return it;
}

static void meta_add(struct rk_buf *service)
{
    struct registry_record record;
    struct rk_buf meta;
    struct rk_buf whole;

    rk_buf_init(&meta, REGISTRY_META_SIZE_MAX);
    rk_buf_init(&whole, REGISTRY_RECORD_SIZE_MAX);
    rk_list_put(&meta, bytes_of("raftkv-host-check"));
    rk_list_put(&meta, bytes_of(world.host_check));
    quick_assert(registry_record_read(REGISTRY_SERVICE, rk_buf_bytes(service), &record));
    record.fields[REGISTRY_SERVICE_META] = rk_buf_bytes(&meta);
    registry_record_write(&record, &whole);
    rk_buf_done(service);
    rk_buf_done(&meta);
    *service = whole;
}

void world_register(uint32_t number, const struct world_check *check)
{
    struct registration_parts parts;
    struct registry_fault fault;
    char id[NAME_SIZE];

    (void)snprintf(id, sizeof(id), "c%u", number);
    registration_parts_init(&parts);
    struct registry_registration it = node_begin(&parts);
    struct registry_writer writer = {.kind = REGISTRY_SERVICE, .buf = &parts.service};
    quick_assert(
        registry_put_text(&writer, REGISTRY_SERVICE_NAME, bytes_of("web")) &&
        (world.instance_address == NULL ||
         registry_put_text(&writer, REGISTRY_SERVICE_ADDRESS, bytes_of(world.instance_address))) &&
        registry_put_number(&writer, REGISTRY_SERVICE_PORT, number));
    if (world.host_check != NULL) {
        meta_add(&parts.service);
    }
    it.service_id = bytes_of(id);
    it.service_record = rk_buf_bytes(&parts.service);
    if (check != NULL) {
        check_put(&parts.checks, id, check);
        it.checks = rk_buf_bytes(&parts.checks);
        it.keeps_status = !check->replaces_status;
    }
    quick_assert(registry_register(&world.registry, ++world.index, &it, &fault));
    registration_parts_done(&parts);
}

void world_fill(uint32_t count, uint64_t interval_ms)
{
    for (uint32_t i = 0; i < count; i++) {
        REGISTER(i, .interval_ms = interval_ms);
    }
    world_run(600);
    ck_assert_uint_eq(count_with(REGISTRY_PASSING), count);
}

void world_deregister(uint32_t number)
{
    char id[NAME_SIZE];

    (void)snprintf(id, sizeof(id), "c%u", number);
    ck_assert(registry_deregister(&world.registry, ++world.index, REGISTRY_SERVICE,
                                  REGISTRY_BYTES("h"), bytes_of(id)));
}

void targets_set(uint32_t count, enum probe_connection connection)
{
    for (uint32_t i = 0; i < count; i++) {
        world.targets[i].connection = connection;
    }
}

/* --- what a client sees --- */

const char *shown(const char *id)
{
    static const char *const names[] = {"", "passing", "warning", "critical"};
    static char text[2 * REGISTRY_TEXT_SIZE_MAX];
    const struct registry_root root = registry_view(&world.registry);
    struct registry_item check;

    ck_assert(registry_get(&root, REGISTRY_CHECK, REGISTRY_BYTES("h"), bytes_of(id), &check));
    memset(text, 0, sizeof(text));
    const int size = snprintf(text, sizeof(text), "%s: ", names[registry_check_status(&check)]);
    rk_bytes_copy(text + size, registry_text(&check.record, REGISTRY_CHECK_OUTPUT));
    return text;
}

uint32_t count_with(enum registry_status status)
{
    const struct registry_root root = registry_view(&world.registry);
    struct registry_walk walk;
    struct registry_item check;
    uint32_t count = 0;

    registry_walk_all(&walk, &root, REGISTRY_CHECK, REGISTRY_BYTES("h"));
    while (registry_walk_next(&walk, &check)) {
        count += registry_check_status(&check) == status;
    }
    return count;
}
