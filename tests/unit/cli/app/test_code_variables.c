/* The variables of the dynamic loader in the environment of `app run`. */
#include "cli/app/run/code_variables.h"

#include "support/bytes.h"
#include "support/run.h"

static const char *const documents[] = {
    "{\"LD_PRELOAD\":\"a.so\"}",
    "{\"ld_preload\":\"a.so\"}",
    "{\"ld\":{\"preload\":\"a.so\"}}",
    "{\"LD_PRELOAD\":{\"x\":1},\"ld\":{\"preload\":\"a.so\"}}",
};

START_TEST(loader_variable_is_kept_only_if_a_setting_spells_it_exactly)
{
    json_t *variables = json_pack("{ssss}", "LD_PRELOAD", "a.so", "LD_SDK_KEY", "key");

    code_variables_filter(variables, bytes_of(documents[_i]), NULL);
    ck_assert((json_object_get(variables, "LD_PRELOAD") != NULL) == (_i == 0));
    ck_assert_ptr_nonnull(json_object_get(variables, "LD_SDK_KEY"));
    json_decref(variables);
}
END_TEST

TEST_SUITE(code_variables)
{
    tcase_add_loop_test(tcase, loader_variable_is_kept_only_if_a_setting_spells_it_exactly, 0,
                        sizeof(documents) / sizeof(documents[0]));
}
