/* Whether a command uses the name of the machine's proxy, or its address. */
#include <check.h>

#include "base/array.h"
#include "cli/own_name.h"
#include "support/run.h"

#define ADDRESS "10.0.0.1"
#define HERE    "10.0.0.1 via 10.0.0.1, "
#define THERE   "10.0.0.1 via 10.0.0.11, "
#define OWN     "boot a, network 1. cookie 7."
#define OTHER   "boot b, network 1. cookie 7."

enum choice { NAME, BY_ADDRESS, NAME_IF_GIVEN };

static const struct {
    const char *notes;
    const char *source;
    enum choice no_proxy, pending, taken, free;
} rows[] = {
    {HERE OWN, ADDRESS, NAME, NAME, NAME, NAME},
    {THERE OWN, ADDRESS, NAME, NAME, NAME, NAME},
    {THERE OTHER, "", NAME, NAME, NAME, NAME},
    {"", ADDRESS, NAME, NAME, BY_ADDRESS, NAME},
    {HERE OTHER, ADDRESS, NAME, NAME, BY_ADDRESS, NAME},
    {THERE OTHER, ADDRESS, NAME_IF_GIVEN, BY_ADDRESS, BY_ADDRESS, NAME},
};

static void expect(enum own_name_holder holder, enum own_name_verdict verdict, enum choice choice)
{
    for (int bits = 0; bits < 4; bits++) {
        const struct own_name_facts facts = {holder, verdict, (bits & 1) != 0, (bits & 2) != 0};
        const bool keeps_name =
            choice == NAME || (choice == NAME_IF_GIVEN && facts.is_given && !facts.was_taken);
        ck_assert_msg(own_name_is_taken(facts) != keeps_name, "verdict %d, bits %d", (int)verdict,
                      bits);
    }
}

START_TEST(name_is_given_up_only_on_evidence_of_another_machine)
{
    const struct boot boot = boot_notes_parse(HERE OWN).boot;
    const enum own_name_holder holder = own_name_holder_of(boot, rows[_i].notes, rows[_i].source);

    expect(holder, OWN_NAME_NO_PROXY, rows[_i].no_proxy);
    expect(holder, OWN_NAME_PENDING, rows[_i].pending);
    expect(holder, OWN_NAME_TAKEN, rows[_i].taken);
    expect(holder, OWN_NAME_FREE, rows[_i].free);
}

TEST_SUITE(own_name)
{
    tcase_add_loop_test(tcase, name_is_given_up_only_on_evidence_of_another_machine, 0,
                        (int)RK_COUNT_OF(rows));
}
