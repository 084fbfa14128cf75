/* Services and checks in the state machine: command encoding, watcher wake-ups and restores.
 * test_registry.c tests the catalog in isolation. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/heap.h"
#include "registry/check.h"
#include "registry/report.h"
#include "statemachine/image/image.h"
#include "statemachine/image/restore.h"
#include "statemachine/sm_internal.h"
#include "statemachine/watch/watch.h"
#include "support/registrations.h"
#include "support/run.h"
#include "unit/statemachine/sm_fixture.h"

static struct rk_buf buf;
static struct registration_parts parts;

static void setup(void)
{
    state_open();
    rk_buf_init(&buf, RK_COMMAND_SIZE_MAX);
    registration_parts_init(&parts);
}

static void teardown(void)
{
    sm_free(sm);
    rk_buf_done(&buf);
    registration_parts_done(&parts);
}

static struct sm_result put(const char *node, const char *id, const char *name)
{
    const struct sm_command command = register_command(&parts, node, id, name);

    return sm_do(sm, ++last_index, &command);
}

static struct sm_result drop(const char *node, const char *id)
{
    const struct sm_command command = deregister_command(node, id);

    return sm_do(sm, ++last_index, &command);
}

/* --- the commands, as bytes --- */

START_TEST(commands_are_encoded_as_in_version_1)
{
    struct sm_command command = register_command(&parts, "n1", "a", "web");

    ck_encoded(&command,
               "17010300"
               "020000006e31"           /* node */
               "04000000"               /* its record: */
               "01010068"               /*   address */
               "0100000061"             /* instance */
               "0b000000"               /* its record: */
               "0103007765620302000201" /*   name, port */
               "0100000063"             /* check */
               "0c000000"               /* its record: */
               "010100630201000105010061",
               &buf); /*   name, status, instance */
    command = deregister_command("n1", "a");
    ck_encoded(&command, "1801010001000000020000006e31010000006100000000", &buf);
}
END_TEST

START_TEST(commands_come_back_whole)
{
    struct sm_command command = register_command(&parts, "n1", "a", "web");
    struct rk_bytes id;
    struct rk_bytes record;

    sm_command_encode(&command, &buf);
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&buf), &command), RK_OK);
    ck_assert(command.registration.has_node);
    ck_assert(command.registration.keeps_status);
    ck_assert(!command.registration.replaces_checks);
    ck_assert_uint_eq(command.registration.service_id.size, 1);
    ck_assert(registry_check_next(&command.registration.checks, &id, &record));
    ck_assert_uint_eq(command.registration.checks.size, 0);
    rk_buf_reset(&buf);
    command = deregister_command("n1", "a");
    sm_command_encode(&command, &buf);
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&buf), &command), RK_OK);
    ck_assert_int_eq(command.deregister.kind, REGISTRY_SERVICE);
    ck_assert(command.deregister.must_exist);
}
END_TEST

/* Truncation is detected except between checks. The exact-size copy lets a sanitizer see overreads. */
START_TEST(command_that_is_cut_is_corrupt)
{
    struct sm_command command =
        _i == 0 ? register_command(&parts, "n1", "a", "web") : deregister_command("n1", "a");
    const size_t checks_size = command.type == SM_COMMAND_REGISTER ? parts.checks.size : 0;

    sm_command_encode(&command, &buf);
    for (uint32_t size = 0; size < buf.size; size++) {
        uint8_t *cut = rk_heap_alloc(size);
        memcpy(cut, buf.data, size);
        const enum rk_status status =
            sm_command_decode((struct rk_bytes){.data = cut, .size = size}, &command);
        ck_assert_int_eq(status,
                         checks_size > 0 && size == buf.size - checks_size ? RK_OK : RK_CORRUPT);
        rk_heap_free(cut);
    }
    rk_buf_append_byte(&buf, 0);
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&buf), &command), RK_CORRUPT);
}
END_TEST

static struct sm_command check_command(const char *check, enum registry_status status)
{
    return (struct sm_command){.type = SM_COMMAND_CHECK_SET,
                               .check = {.status = status,
                                         .node = bytes_of("n1"),
                                         .id = bytes_of(check),
                                         .output = bytes_of("ok")}};
}

START_TEST(word_of_a_check_is_encoded_as_in_version_1)
{
    struct sm_command command = check_command("c", REGISTRY_WARNING);

    ck_encoded(&command, "1a01000002000000020000006e310100000063020000006f6b", &buf);
    for (uint32_t size = 0; size < buf.size; size++) {
        ck_assert_int_eq(
            sm_command_decode((struct rk_bytes){.data = buf.data, .size = size}, &command),
            RK_CORRUPT);
    }
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&buf), &command), RK_OK);
    ck_assert_int_eq(command.check.status, REGISTRY_WARNING);
    ck_assert_uint_eq(command.check.output.size, 2);
    buf.data[4] = 4;
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&buf), &command), RK_CORRUPT);
}
END_TEST

START_TEST(transaction_with_a_service_is_encoded_as_in_version_1)
{
    static const uint8_t ops[] = {16, 2, 0, 0, 3, 0, 0, 0, 4, 0, 0,   0,   0,   0, 0, 0, 0,  0,
                                  0,  0, 7, 0, 0, 0, 0, 0, 0, 0, 'n', 'n', '1', 1, 1, 0, 'h'};
    struct sm_command command = {.type = SM_COMMAND_TXN_REGISTRY,
                                 .txn = {.count = 1, .ops = {.data = ops, .size = sizeof(ops)}}};
    struct sm_kv_op op;

    ck_encoded(&command,
               "1b01000001000000"
               "1002000003000000040000000000000000000000"
               "07000000000000006e6e3101010068",
               &buf);
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&buf), &command), RK_OK);
    struct rk_bytes rest = command.txn.ops;
    ck_assert(sm_kv_op_next(&rest, &op));
    ck_assert_int_eq(op.verb, SM_REGISTRY_CAS);
    ck_assert_uint_eq(op.index, 7);
    buf.data[0] = SM_COMMAND_TXN; /* the older command, which has no catalog verbs */
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&buf), &command), RK_CORRUPT);
    buf.data[0] = SM_COMMAND_TXN_REGISTRY;
    buf.data[buf.size - 7] = 'x'; /* invalid row kind */
    ck_assert_int_eq(sm_command_decode(rk_buf_bytes(&buf), &command), RK_CORRUPT);
}
END_TEST

/* --- results --- */

START_TEST(only_a_check_with_a_ttl_is_told_how_it_is)
{
    struct rk_buf record;
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &record};
    struct sm_command command = check_command("ttl", REGISTRY_PASSING);
    struct registry_item found;

    ck_assert_int_eq(sm_do(sm, ++last_index, &command).reason, SM_CHECK_UNKNOWN);
    (void)put("n1", "a", "web");
    command = check_command("c", REGISTRY_PASSING);
    ck_assert_int_eq(sm_do(sm, ++last_index, &command).reason, SM_CHECK_HAS_NO_TTL);
    rk_buf_init(&record, 64);
    ck_assert(registry_put_number(&writer, REGISTRY_CHECK_TTL, 1000));
    command = (struct sm_command){.type = SM_COMMAND_REGISTER,
                                  .registration = registration_begin(&parts, "n1", "h")};
    registry_check_put(&parts.checks, bytes_of("ttl"), rk_buf_bytes(&record));
    command.registration.checks = rk_buf_bytes(&parts.checks);
    ck_assert(sm_do(sm, ++last_index, &command).accepted);
    command = check_command("ttl", REGISTRY_PASSING);
    ck_assert(sm_do(sm, ++last_index, &command).accepted);
    ck_assert(sm_do(sm, ++last_index, &command).accepted); /* unchanged, so no new index */
    const struct sm_root root = sm_publish(sm);
    ck_assert(
        registry_get(&root.registry, REGISTRY_CHECK, bytes_of("n1"), bytes_of("ttl"), &found));
    ck_assert_uint_eq(registry_number(&found.record, REGISTRY_CHECK_STATUS), REGISTRY_PASSING);
    ck_assert_uint_eq(registry_number(&found.record, REGISTRY_CHECK_TTL), 1000);
    ck_assert_uint_eq(found.modify_index, last_index - 1);
    rk_buf_done(&record);
}
END_TEST

START_TEST(refusal_says_which_service_is_missing_for_which_check)
{
    struct sm_command command = {.type = SM_COMMAND_REGISTER};
    struct sm_result result;

    command.registration = registration_begin(&parts, "n1", "h");
    registration_check(&parts, &command.registration, "c1", "web", REGISTRY_PASSING);
    sm_command_encode(&command, &buf);
    ck_assert_int_eq(
        sm_apply(sm, &(struct sm_place){.term = 1, .index = 11}, rk_buf_bytes(&buf), &result),
        RK_OK);
    ck_assert_int_eq(result.reason, SM_SERVICE_UNKNOWN);
    ck_assert_uint_eq(result.body.size, 6);
    ck_assert_int_eq(memcmp(result.body.data, "web\0c1", 6), 0);
    sm_result_done(&result);
}
END_TEST

static uint32_t said_of_address(const char *address, enum registry_status status)
{
    struct sm_command command = register_command(&parts, "n1", "a", "web");
    struct registry_writer writer = {.kind = REGISTRY_SERVICE, .buf = &parts.service};
    struct sm_result result;

    rk_buf_reset(&parts.service);
    ck_assert(registry_put_text(&writer, REGISTRY_SERVICE_NAME, bytes_of("web")));
    ck_assert(registry_put_text(&writer, REGISTRY_SERVICE_ADDRESS, bytes_of(address)));
    command.registration.service_record = rk_buf_bytes(&parts.service);
    rk_buf_reset(&parts.checks);
    registration_check(&parts, &command.registration, "c", "a", status);
    rk_buf_reset(&buf);
    sm_command_encode(&command, &buf);
    ck_assert_int_eq(sm_apply(sm, &(struct sm_place){.term = 1, .index = ++last_index},
                              rk_buf_bytes(&buf), &result),
                     RK_OK);
    ck_assert(result.accepted);
    const uint32_t size = (uint32_t)result.body.size;
    ck_assert(size == 0 || memcmp(result.body.data, "n1\0a\0h1\0h2", size) == 0);
    sm_result_done(&result);
    return size;
}

/* An address change of a passing instance is reported, because two machines may be sharing one host name. */
START_TEST(instance_that_works_is_told_of_when_it_gets_another_address)
{
    ck_assert_uint_eq(said_of_address("h1", REGISTRY_PASSING), 0);
    ck_assert_uint_eq(said_of_address("h1", REGISTRY_PASSING), 0);
    ck_assert_uint_eq(said_of_address("h2", REGISTRY_PASSING), 11);
    struct sm_command command = deregister_command("n1", "a");
    (void)sm_do(sm, ++last_index, &command);
    ck_assert_uint_eq(said_of_address("h1", REGISTRY_CRITICAL), 0);
    ck_assert_uint_eq(said_of_address("h2", REGISTRY_CRITICAL), 0);
}
END_TEST

START_TEST(members_need_no_registration_to_have_services)
{
    struct sm_command command = register_command(&parts, "n1", "a", "web");

    command.registration.has_node = false;
    ck_assert_int_eq(sm_do(sm, ++last_index, &command).reason, SM_NODE_UNKNOWN);
    const struct sm_command member = {
        .type = SM_COMMAND_NODE_SET,
        .node = {.term = 1, .name = bytes_of("n1"), .status = SM_CHECK_PASSING, .id = 7}};
    (void)sm_do(sm, ++last_index, &member);
    ck_assert(sm_do(sm, ++last_index, &command).accepted);
}
END_TEST

START_TEST(what_must_exist_and_does_not_is_unknown)
{
    struct sm_command command = deregister_command("n1", "a");

    ck_assert_int_eq(drop("n1", "a").reason, SM_SERVICE_UNKNOWN);
    command.deregister.must_exist = false;
    ck_assert(sm_do(sm, ++last_index, &command).accepted);
}
END_TEST

/* --- watchers --- */

struct waits {
    struct sm_watch_set *set;
    struct sm_root root;
};

static void publish(struct waits *waits)
{
    waits->root = sm_publish(sm);
    sm_watch_advance(waits->set, &waits->root);
}

static void watch(struct waits *waits, const char *service, struct sm_watcher *watcher)
{
    const struct sm_topic topic = {.kind = SM_TOPIC_SERVICE, .key = bytes_of(service)};

    *watcher = (struct sm_watcher){.group = NULL};
    ck_assert(
        sm_watch_add(waits->set, &topic, sm_topic_state(&waits->root, &topic).index, watcher));
}

/* Returns the watcher that the latest changes woke, or NULL. Asserts that there is at most one. */
static struct sm_watcher *woken(struct waits *waits)
{
    uint32_t budget = 1000;

    publish(waits);
    struct sm_watcher *one = sm_watch_next(waits->set, &budget);
    ck_assert_ptr_null(sm_watch_next(waits->set, &budget));
    return one;
}

START_TEST(change_of_a_service_wakes_nobody_who_waits_for_another)
{
    struct waits waits = {.set = sm_watch_set_new()};
    struct sm_watcher web;
    struct sm_watcher api;
    struct sm_watcher absent;

    (void)put("n1", "a", "web");
    (void)put("n2", "b", "api");
    publish(&waits);
    watch(&waits, "web", &web);
    watch(&waits, "api", &api);
    watch(&waits, "absent", &absent);
    (void)put("n1", "a2", "web");
    ck_assert_ptr_eq(woken(&waits), &web);
    watch(&waits, "web", &web);
    (void)drop("n2", "b"); /* the last instance of `api` */
    ck_assert_ptr_eq(woken(&waits), &api);
    (void)put("n3", "c", "absent");
    ck_assert_ptr_eq(woken(&waits), &absent);
    (void)put("n3", "c", "absent");
    ck_assert_ptr_null(woken(&waits));
    sm_watch_remove(waits.set, &web);
    sm_watch_set_free(waits.set);
}
END_TEST

START_TEST(status_of_a_member_wakes_who_waits_for_a_service_on_it)
{
    struct waits waits = {.set = sm_watch_set_new()};
    struct sm_command member = {
        .type = SM_COMMAND_NODE_SET,
        .node = {.term = 1, .name = bytes_of("n1"), .status = SM_CHECK_PASSING, .id = 7}};
    struct sm_watcher web;
    struct sm_watcher api;

    (void)sm_do(sm, ++last_index, &member);
    (void)put("n1", "a", "web");
    (void)put("n2", "b", "api");
    publish(&waits);
    watch(&waits, "web", &web);
    watch(&waits, "api", &api);
    member.node.status = SM_CHECK_CRITICAL;
    (void)sm_do(sm, ++last_index, &member);
    ck_assert_ptr_eq(woken(&waits), &web);
    sm_watch_remove(waits.set, &api);
    sm_watch_set_free(waits.set);
}
END_TEST

/* --- on disk --- */

/* Stores the body of the serialized state's catalog record in `buf`. */
static void registry_record_of(const struct sm_root *root)
{
    struct sm_image_writer writer;
    uint8_t type = 0;

    sm_image_writer_init(&writer, root);
    do {
        rk_buf_reset(&buf);
        ck_assert(sm_image_write(&writer, &buf, &type));
    } while (type != SM_IMAGE_REGISTRY);
}

/* The first catalog format, with rows in key order, must stay readable. */
START_TEST(services_stand_in_an_image_as_in_the_fourth_feature_level)
{
    static const char *const keys[] = {
        "c"
        "n1\0c",
        "i"
        "web",
        "n"
        "n1",
        "s"
        "n1\0a",
    };
    static const uint32_t key_sizes[] = {5, 4, 3, 5};
    static const uint32_t value_sizes[] = {12, 0, 4, 11};
    struct omap_entry entry;

    (void)put("n1", "a", "web");
    const struct sm_root root = sm_publish(sm);
    registry_record_of(&root);
    struct rk_bytes rest = rk_buf_bytes(&buf);
    for (int i = 0; i < 4; i++) {
        ck_assert_int_eq(sm_image_entry_next(&rest, &entry), RK_OK);
        ck_assert_uint_eq(entry.key.size, key_sizes[i]);
        ck_assert_mem_eq(entry.key.data, keys[i], key_sizes[i]);
        ck_assert_uint_eq(entry.value.size, value_sizes[i]);
        ck_assert_uint_eq(entry.modify_index, 11);
    }
    ck_assert_uint_eq(rest.size, 0);
}
END_TEST

/* --- restore --- */

/* Counts and digests the restorable records. Unless `count` is 0, applies them to `to` after `index`. */
static uint32_t restore_parts(const struct sm_root *root, struct sm *to, raft_index index,
                              uint32_t count, uint64_t *digest)
{
    struct sm_command command = {.type = SM_COMMAND_RESTORE_RECORD, .restore = {.id = 7}};
    struct sm_image_writer writer;
    struct rk_buf body;
    uint8_t type = 0;

    sm_image_writer_init(&writer, root);
    rk_buf_init(&body, SM_IMAGE_RECORD_SIZE_MAX);
    while (sm_image_write(&writer, &body, &type)) {
        if (sm_restore_takes(type)) {
            command.restore.number++;
            command.restore.record_type = type;
            command.restore.body = rk_buf_bytes(&body);
            *digest = sm_restore_digest(*digest, type, rk_buf_bytes(&body));
            ck_assert(count == 0 || sm_do(to, index + command.restore.number, &command).accepted);
        }
        rk_buf_reset(&body);
    }
    rk_buf_done(&body);
    return (uint32_t)command.restore.number;
}

/* Restores the state of `sm` into `to` and returns the successor. *ret_index is the last entry's index. */
static struct sm *restore_into(struct sm *to, raft_index *ret_index)
{
    const struct sm_root root = sm_publish(sm);
    uint64_t digest = 0;
    const uint32_t count = restore_parts(&root, NULL, 0, 0, &digest);
    struct sm_command command = {.type = SM_COMMAND_RESTORE_BEGIN_REGISTRY,
                                 .restore = {.id = 7, .number = count, .digest = digest}};

    ck_assert(sm_do(to, 20, &command).accepted);
    (void)restore_parts(&root, to, 20, count, &digest);
    command = (struct sm_command){.type = SM_COMMAND_RESTORE_END, .restore = {.id = 7}};
    *ret_index = 21 + count;
    ck_assert(sm_do(to, *ret_index, &command).accepted);
    struct sm *successor = sm_take_successor(to);
    ck_assert_ptr_nonnull(successor);
    return successor;
}

START_TEST(restore_brings_services_back_and_no_index_falls)
{
    struct sm *to = sm_new();
    struct registry_walk walk;
    struct registry_item item;
    bool is_absent = false;
    raft_index index = 0;
    const struct sm_command old = register_command(&parts, "n9", "z", "old");

    (void)sm_do(to, 1, &old);
    (void)put("n1", "a", "web");
    struct sm *successor = restore_into(to, &index);
    const struct sm_root restored = sm_publish(successor);
    registry_walk_service(&walk, &restored.registry, bytes_of("web"));
    ck_assert(registry_walk_next(&walk, &item));
    ck_assert_uint_eq(item.modify_index, index);
    ck_assert_uint_eq(sm_service_index(&restored, bytes_of("old"), &is_absent), index);
    ck_assert(is_absent);
    sm_free(successor);
    sm_free(to);
}
END_TEST

/* --- members, and what is registered on them --- */

static void member_set(struct sm *of, raft_index index, const char *address,
                       enum sm_check_status status, raft_node_id id)
{
    const struct sm_command command = {.type = SM_COMMAND_NODE_SET,
                                       .node = {.term = 1,
                                                .name = bytes_of("n1"),
                                                .status = status,
                                                .id = id,
                                                .address = bytes_of(address)}};

    (void)sm_do(of, index, &command);
}

static void expect_address(struct sm *of, const char *address)
{
    const struct sm_root root = sm_publish(of);
    struct registry_item node;

    ck_assert(registry_get(&root.registry, REGISTRY_NODE, bytes_of("n1"), bytes_of(""), &node));
    const struct rk_bytes found = registry_text(&node.record, REGISTRY_NODE_ADDRESS);
    ck_assert_uint_eq(found.size, strlen(address));
    ck_assert_mem_eq(found.data, address, found.size);
}

/* Registers an instance without a check on the node n1. */
static void put_unchecked(void)
{
    struct sm_command command = {.type = SM_COMMAND_REGISTER};

    command.registration = registration_begin(&parts, "n1", "h");
    command.registration.has_node = false;
    registration_service(&parts, &command.registration, "b", "api", 1);
    ck_assert(sm_do(sm, ++last_index, &command).accepted);
}

START_TEST(services_of_a_member_stand_where_it_is)
{
    member_set(sm, ++last_index, "10.0.0.1:8300", SM_CHECK_PASSING, 7);
    put_unchecked();
    expect_address(sm, "10.0.0.1");
    (void)put("n1", "a", "web");
    expect_address(sm, "10.0.0.1");
    member_set(sm, ++last_index, "[fd00::1]:8300", SM_CHECK_PASSING, 7);
    expect_address(sm, "fd00::1");
}
END_TEST

/* Below level 15, removing a healthy member (whose ID is cleared first) keeps all of its services. Removing an unreachable
 * one keeps only the services that have a check. */
START_TEST(services_outlive_a_member_as_they_were)
{
    const struct sm_command gone = {.type = SM_COMMAND_NODE_CLEAR,
                                    .node = {.term = 1, .name = bytes_of("n1"), .is_gone = true}};
    struct registry_item found;

    member_set(sm, ++last_index, "10.0.0.1:8300", SM_CHECK_PASSING, 7);
    put_unchecked();
    (void)put("n1", "a", "web");
    member_set(sm, ++last_index, "10.0.0.1:8300", SM_CHECK_CRITICAL, _i == 0 ? 0 : 7);
    (void)sm_do(sm, ++last_index, &gone);
    expect_address(sm, "10.0.0.1");
    const struct sm_root root = sm_publish(sm);
    ck_assert(
        registry_get(&root.registry, REGISTRY_SERVICE, bytes_of("n1"), bytes_of("a"), &found));
    ck_assert_int_eq(
        registry_get(&root.registry, REGISTRY_SERVICE, bytes_of("n1"), bytes_of("b"), &found),
        _i == 0);
}
END_TEST

START_TEST(machine_of_a_removed_member_becomes_a_host_that_has_answered)
{
    const struct sm_command gone = {.type = SM_COMMAND_NODE_CLEAR,
                                    .node = {.term = 1, .name = bytes_of("n1"), .is_gone = true}};
    struct registry_item found;

    sm->feature_level = 15;
    member_set(sm, ++last_index, "10.0.0.1:8300", SM_CHECK_PASSING, 7);
    put_unchecked();
    member_set(sm, ++last_index, "10.0.0.1:8300", SM_CHECK_CRITICAL, _i == 0 ? 0 : 7);
    (void)sm_do(sm, ++last_index, &gone);
    const struct sm_root root = sm_publish(sm);
    ck_assert(
        registry_get(&root.registry, REGISTRY_SERVICE, bytes_of("n1"), bytes_of("b"), &found));
    const uint64_t port = registry_number(&found.record, REGISTRY_SERVICE_PORT);
    ck_assert(port != 0 && registry_host_check_get(&root.registry, bytes_of("n1"), &found));
    ck_assert_int_eq(registry_check_status(&found), _i == 0 ? REGISTRY_PASSING : REGISTRY_CRITICAL);
    ck_assert_uint_eq(registry_output_read(registry_check_output(&found.record)).port,
                      _i == 0 ? port : 8300);
}
END_TEST

START_TEST(restore_accepts_stamps_and_drops_them)
{
    struct registry_item found;
    raft_index index = 0;

    sm->feature_level = 15;
    (void)put("n1", "a", "web");
    const struct sm_root root = sm_publish(sm);
    ck_assert(
        registry_get(&root.registry, REGISTRY_SERVICE, bytes_of("n1"), bytes_of("a"), &found));
    ck_assert_uint_gt(found.stamp_ms, 1);
    struct sm *to = sm_new();
    struct sm *successor = restore_into(to, &index);
    const struct registry_root restored = sm_publish(successor).registry;
    ck_assert(registry_get(&restored, REGISTRY_SERVICE, bytes_of("n1"), bytes_of("a"), &found));
    ck_assert_uint_eq(found.stamp_ms, 0);
    sm_free(successor);
    sm_free(to);
}
END_TEST

START_TEST(restored_services_stand_where_the_member_was_or_is)
{
    struct sm *to = sm_new();
    raft_index index = 0;

    member_set(sm, ++last_index, "10.0.0.1:8300", SM_CHECK_PASSING, 7);
    put_unchecked();
    if (_i == 1) {
        member_set(to, 1, "10.0.0.2:8300", SM_CHECK_PASSING, 8);
    }
    struct sm *successor = restore_into(to, &index);
    expect_address(successor, _i == 0 ? "10.0.0.1" : "10.0.0.2");
    sm_free(successor);
    sm_free(to);
}
END_TEST

/* --- reports, maintenance, sessions --- */

static struct sm_command maintenance_of_1_ms(void)
{
    static const uint8_t record[] = {REGISTRY_CHECK_LASTS, 1, 0, 1};

    return (struct sm_command){.type = SM_COMMAND_MAINTENANCE,
                               .maintenance = {.service = bytes_of("web"),
                                               .record = {.data = record, .size = sizeof(record)}}};
}

START_TEST(report_maintenance_and_tied_session_are_encoded_as_in_version_1)
{
    const struct sm_command maintenance = maintenance_of_1_ms();
    const struct sm_command session = {.type = SM_COMMAND_SESSION_CREATE_TIED,
                                       .session = {.needs_node = true,
                                                   .record = {.node = bytes_of("n"),
                                                              .host = bytes_of("h"),
                                                              .checks_count = 1,
                                                              .checks = {bytes_of("c")},
                                                              .in_registry = 1}}};
    struct rk_buf items;

    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    registry_report_put(&items, &(struct registry_report){REGISTRY_REPORT_STATUS, bytes_of("n"),
                                                          bytes_of("c"), 7, REGISTRY_WARNING,
                                                          bytes_of("o")});
    ck_encoded(
        &(struct sm_command){.type = SM_COMMAND_CHECK_REPORT, .reports = rk_buf_bytes(&items)},
        "1c01000001020700000000000000010000006e0100000063010000006f", &buf);
    rk_buf_done(&items);
    ck_encoded(&maintenance, "1d010000030000007765620400000024010001", &buf);
    ck_encoded(&session,
               "1e01010000000000000000000000000000000000"
               "0200000100000000000000000000000000000000"
               "0000000001006e010063010068000001000000",
               &buf);
}
END_TEST

START_TEST(restored_maintenance_lasts_for_what_was_left_of_it)
{
    const struct sm_command maintenance = maintenance_of_1_ms();
    struct sm *to = sm_new();
    raft_index index = 0;

    (void)put("n1", "a", "web");
    ck_assert(sm_do(sm, ++last_index, &maintenance).accepted);
    sm_now_ms += 5000;
    struct sm *successor = restore_into(to, &index);
    ck_assert_uint_eq(sm_next_deadline_ms(successor), sm_now_ms + 1);
    sm_free(successor);
    sm_free(to);
}
END_TEST

TEST_SUITE(sm_registry)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, commands_are_encoded_as_in_version_1);
    tcase_add_test(tcase, commands_come_back_whole);
    tcase_add_loop_test(tcase, command_that_is_cut_is_corrupt, 0, 2);
    tcase_add_test(tcase, transaction_with_a_service_is_encoded_as_in_version_1);
    tcase_add_test(tcase, word_of_a_check_is_encoded_as_in_version_1);
    tcase_add_test(tcase, only_a_check_with_a_ttl_is_told_how_it_is);
    tcase_add_test(tcase, refusal_says_which_service_is_missing_for_which_check);
    tcase_add_test(tcase, instance_that_works_is_told_of_when_it_gets_another_address);
    tcase_add_test(tcase, members_need_no_registration_to_have_services);
    tcase_add_test(tcase, what_must_exist_and_does_not_is_unknown);
    tcase_add_test(tcase, change_of_a_service_wakes_nobody_who_waits_for_another);
    tcase_add_test(tcase, status_of_a_member_wakes_who_waits_for_a_service_on_it);
    tcase_add_test(tcase, services_stand_in_an_image_as_in_the_fourth_feature_level);
    tcase_add_test(tcase, restore_brings_services_back_and_no_index_falls);
    tcase_add_test(tcase, services_of_a_member_stand_where_it_is);
    tcase_add_loop_test(tcase, services_outlive_a_member_as_they_were, 0, 2);
    tcase_add_loop_test(tcase, machine_of_a_removed_member_becomes_a_host_that_has_answered, 0, 2);
    tcase_add_test(tcase, restore_accepts_stamps_and_drops_them);
    tcase_add_loop_test(tcase, restored_services_stand_where_the_member_was_or_is, 0, 2);
    tcase_add_test(tcase, report_maintenance_and_tied_session_are_encoded_as_in_version_1);
    tcase_add_test(tcase, restored_maintenance_lasts_for_what_was_left_of_it);
}
