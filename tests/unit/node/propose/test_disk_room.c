/* Which commands the leader admits while disks are nearly full. */
#include "node/propose/disk_room.h"

#include "unit/node/propose/leader_fixture.h"

enum {
    ROOM = WIRE_DISK_HAS_ROOM,
    UPKEEP = WIRE_DISK_TAKES_UPKEEP,
    DELETIONS = WIRE_DISK_TAKES_DELETIONS,
    FULL = WIRE_DISK_NEARLY_FULL,
    DOWN = 99, /* it had room when it last responded */
};

static const struct {
    uint8_t own_free; /* in sixteenths of the soft limit */
    uint8_t n2;
    uint8_t n3;
    uint8_t admitted_count;
} cases[] = {
    {16, FULL, ROOM, 3},   {16, FULL, WIRE_DISK_UNKNOWN, 3},
    {16, ROOM, DOWN, 3},   {16, UPKEEP, DOWN, 2},
    {16, UPKEEP, FULL, 2}, {16, FULL, DELETIONS, 1},
    {16, FULL, FULL, 0},   {9, ROOM, ROOM, 2},
    {8, ROOM, UPKEEP, 1},  {2, ROOM, ROOM, 0},
};

START_TEST(command_needs_room_on_the_leader_and_a_quorum)
{
    const struct sm_command commands[] = {
        {.type = SM_COMMAND_KV_DELETE_PREFIX},
        {.type = SM_COMMAND_SESSION_RENEW, .session.id.bytes = {1}},
        {.type = SM_COMMAND_KV_PUT, .put.key = {.data = (const uint8_t *)"k", .size = 1}},
    };
    struct node_log *log = &fixture.node->log;

    if (cases[_i].n3 != DOWN) {
        acknowledge("n3");
    }
    fixture_peer("n2")->disk = cases[_i].n2;
    fixture_peer("n3")->disk = cases[_i].n3 == DOWN ? ROOM : cases[_i].n3;
    log->space = (struct data_dir_space){.free_bytes = cases[_i].own_free, .soft_limit_bytes = 16};
    log->is_nearly_full = cases[_i].own_free < 16;
    for (uint32_t i = 0; i < 3; i++) {
        ck_assert_int_eq(add_command(&commands[i]), i < cases[_i].admitted_count ? RK_OK : RK_FULL);
    }
    proposals_flush(proposals);
}
END_TEST

START_TEST(only_a_lock_with_a_small_value_counts_as_upkeep)
{
    static const uint8_t value[8192];
    struct sm_command lock = {.type = SM_COMMAND_KV_OP,
                              .op = {.verb = SM_KV_LOCK,
                                     .key = {.data = (const uint8_t *)"k", .size = 1},
                                     .value = {.data = value, .size = sizeof(value)},
                                     .has_session = true,
                                     .session.bytes = {1}}};

    acknowledge("n3");
    fixture_peer("n2")->disk = fixture_peer("n3")->disk = UPKEEP;
    ck_assert_int_eq(add_command(&lock), RK_FULL);
    lock.op.value.size = 100;
    ck_assert_int_eq(add_command(&lock), RK_OK);
    proposals_flush(proposals);
}
END_TEST

TEST_SUITE(disk_room)
{
    tcase_add_checked_fixture(tcase, leader_open, fixture_close);
    tcase_add_loop_test(tcase, command_needs_room_on_the_leader_and_a_quorum, 0,
                        sizeof(cases) / sizeof(cases[0]));
    tcase_add_test(tcase, only_a_lock_with_a_small_value_counts_as_upkeep);
}
