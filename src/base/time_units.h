/* time_units.h -- factors between units of time. They have the type int, so multiply them with a 64-bit value.
 *
 * Do not include this file in a header, because some files in scripts/unlinted define the same names. */
#ifndef RK_BASE_TIME_UNITS_H
#define RK_BASE_TIME_UNITS_H

enum {
    NS_PER_US = 1000,
    NS_PER_MS = 1000 * 1000,
    NS_PER_S = 1000 * 1000 * 1000,
    US_PER_MS = 1000,
    US_PER_S = 1000 * 1000,
};

#endif
