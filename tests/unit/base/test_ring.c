#include "base/ring.h"
#include "support/run.h"

/* Removing one item after every _i pushes makes the ring wrap at another position each time it grows. */
START_TEST(items_keep_their_order_when_a_wrapped_ring_grows)
{
    struct rk_ring ring;
    int first = 1;
    int last = 1000;

    rk_ring_init(&ring, sizeof(int));
    for (int item = first; item <= last; item++) {
        rk_ring_push(&ring, &item);
        if (item % _i == 0) {
            ck_assert_int_eq(*(const int *)rk_ring_first(&ring), first++);
            rk_ring_drop_first(&ring);
        }
    }
    for (; last >= first; last--) {
        ck_assert_int_eq(*(const int *)rk_ring_last(&ring), last);
        rk_ring_drop_last(&ring);
    }
    ck_assert_ptr_null(rk_ring_first(&ring));
    ck_assert_ptr_null(rk_ring_last(&ring));
    rk_ring_done(&ring);
}
END_TEST

TEST_SUITE(ring)
{
    tcase_add_loop_test(tcase, items_keep_their_order_when_a_wrapped_ring_grows, 1, 6);
}
