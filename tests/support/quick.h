/* quick.h -- an assertion that records nothing when it passes, even in a file that does not include run.h. */
#ifndef RK_TESTS_SUPPORT_QUICK_H
#define RK_TESTS_SUPPORT_QUICK_H

#include <check.h>

#define quick_assert(condition)             \
    do {                                    \
        if (!(condition)) {                 \
            ck_abort_msg("%s", #condition); \
        }                                   \
    } while (0)

#endif
