/* The registry's commands of feature levels 5 and 6 keep their encoding. */
#include <stdio.h>

#include "support/registrations.h"
#include "support/run.h"
#include "support/sm_commands.h"

static struct rk_buf buf;
static struct registration_parts parts;

static void setup(void)
{
    rk_buf_init(&buf, RK_COMMAND_SIZE_MAX);
    registration_parts_init(&parts);
}

static void teardown(void)
{
    rk_buf_done(&buf);
    registration_parts_done(&parts);
}

START_TEST(commands_of_level_5_are_encoded_as_in_version_1)
{
    struct sm_command command = register_command(&parts, "n1", "a", "web");

    command.type = SM_COMMAND_REGISTER_DISPLACING;
    ck_encoded(&command,
               "29010300020000006e31040000000101006801000000610b000000"
               "010300776562030200020101000000630c000000010100630201000105010061",
               &buf);
    command = deregister_command("n1", "a");
    command.type = SM_COMMAND_DEREGISTER_IF;
    command.deregister.notes = bytes_of("r");
    ck_encoded(&command, "2a01010001000000020000006e310100000061000000000100000072", &buf);
    command =
        (struct sm_command){.type = SM_COMMAND_SESSION_CREATE_REMOTE,
                            .session.record = {.node = bytes_of("n1"), .host = bytes_of("h")}};
    ck_encoded(&command,
               "2b01000000000000000000000000000000000000" /* head, ID */
               "0200000000000000000000000000000000000000" /* fixed part of the record */
               "0000000002006e31010068000000000000",
               &buf);
}
END_TEST

START_TEST(commands_of_level_6_keep_their_encoding)
{
    struct sm_command command = register_command(&parts, "n1", "a", "web");

    command.type = SM_COMMAND_CATALOG_REGISTER;
    ck_encoded(&command,
               "3e010300020000006e31040000000101006801000000610b000000"
               "010300776562030200020101000000630c000000010100630201000105010061",
               &buf);
    command = deregister_command("n1", "a");
    command.type = SM_COMMAND_CATALOG_DEREGISTER;
    ck_encoded(&command, "3f01010001000000020000006e31010000006100000000", &buf);
    ck_encoded(&(struct sm_command){.type = SM_COMMAND_TXN_NODES}, "4001000000000000", &buf);
}
END_TEST

TEST_SUITE(registry_encoding)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, commands_of_level_5_are_encoded_as_in_version_1);
    tcase_add_test(tcase, commands_of_level_6_keep_their_encoding);
}
