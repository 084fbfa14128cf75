/* array.h -- the number of elements in an array. */
#ifndef RK_BASE_ARRAY_H
#define RK_BASE_ARRAY_H

/* For a pointer, the compiler warns (-Wsizeof-pointer-div). */
#define RK_COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

#endif
