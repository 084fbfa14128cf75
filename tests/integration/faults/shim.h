/* shim.h -- the control file shared by the runner and one node's preloaded shim. The runner fills the
 * inactive setting and then switches to it. Fields are in host byte order (little-endian). */
#ifndef RK_TESTS_FAULTS_SHIM_H
#define RK_TESTS_FAULTS_SHIM_H

#include <stdatomic.h>
#include <stdint.h>

struct shim_setting {
    int64_t wall_us;      /* offset added to CLOCK_REALTIME */
    int64_t steady_us;    /* offset of CLOCK_MONOTONIC and CLOCK_BOOTTIME at since_us */
    int64_t since_us;     /* a time on the real CLOCK_MONOTONIC */
    int64_t rate_ppm;     /* drift of those two clocks from since_us on */
    int64_t sync_wait_us; /* delay of each fsync and fdatasync while this is set */
};

struct shim_control {
    _Atomic uint64_t used; /* counts the switches; settings[used & 1] holds */
    struct shim_setting settings[2];
};

#endif
