/* How the server calls MHD_queue_response(), and how it behaves if the library changes what that accepts. */
#include <microhttpd.h>
#include <string.h>

#include "http/self_test.h"
#include "support/run.h"
#include "unit/http/http_session.h"

static uint32_t refusals_left;
static unsigned forced_status;
static _Thread_local bool is_in_run;
static _Thread_local uint32_t queued_outside_count;

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker prescribes the names */
__typeof__(MHD_queue_response) __real_MHD_queue_response, __wrap_MHD_queue_response;
/* NOLINTNEXTLINE(bugprone-reserved-identifier) */
__typeof__(MHD_run) __real_MHD_run, __wrap_MHD_run;

enum MHD_Result __wrap_MHD_run(struct MHD_Daemon *daemon)
{
    is_in_run = true;
    const enum MHD_Result result = __real_MHD_run(daemon);
    is_in_run = false;
    return result;
}

enum MHD_Result __wrap_MHD_queue_response(struct MHD_Connection *connection, unsigned status,
                                          struct MHD_Response *response)
{
    queued_outside_count += !is_in_run;
    if (refusals_left > 0) {
        refusals_left--;
        return MHD_NO;
    }
    return __real_MHD_queue_response(connection, forced_status != 0 ? forced_status : status,
                                     response);
}

START_TEST(self_test_passes_with_the_installed_library)
{
    char message[256] = "";

    ck_assert_msg(http_self_test(true, message, sizeof message) == RK_OK, "%s", message);
}
END_TEST

START_TEST(self_test_names_the_version_of_a_library_that_fails)
{
    char message[256] = "";

    forced_status = _i == 0 ? 431 : 0;
    refusals_left = _i == 0 ? 0 : UINT32_MAX;
    ck_assert_int_eq(http_self_test(false, message, sizeof message), RK_INVALID);
    ck_assert_ptr_nonnull(strstr(message, MHD_get_version()));
    forced_status = 0;
    refusals_left = 0;
}
END_TEST

START_TEST(response_to_a_held_request_is_queued_by_the_handler)
{
    hold_one();
    (void)complete_suspended(&fixture);
    await_text(&fixture, client, "PUT /later 2 hi.\n");
    ck_assert_uint_eq(queued_outside_count, 0);
}
END_TEST

TEST_SUITE(http_library)
{
    tcase_add_checked_fixture(tcase, session_init, session_end);
    tcase_add_test(tcase, self_test_passes_with_the_installed_library);
    tcase_add_loop_test(tcase, self_test_names_the_version_of_a_library_that_fails, 0, 2);
    tcase_add_test(tcase, response_to_a_held_request_is_queued_by_the_handler);
}
