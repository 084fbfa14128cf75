/* load.h -- internals of loading the configuration: first the file, then the environment, then flags.
 *
 * Thread: main. Functions return RK_OK, or RK_INVALID with the message filled in. */
#ifndef RK_OPTIONS_LOAD_H
#define RK_OPTIONS_LOAD_H

#include "base/buf.h"
#include "options/options.h"

struct options_loading {
    int argc;
    char **argv;
    struct options *options;
    const char *config; /* path of the configuration file, or NULL */
    char *message;
    size_t message_size;
};

/* As options_load(), but it reads no TLS files and makes no directory. Thread: any. */
RK_MUST_USE enum rk_status options_read(int argc, char **argv, struct options *ret, char *message,
                                        size_t message_size);

/* Refuses a client or peer port that is neither on loopback nor protected, unless `insecure` is set. Thread: any. */
RK_MUST_USE enum rk_status options_ports_check(const struct options *options, char *message,
                                               size_t message_size);

/* Writes the message, "PLACE: KEY = VALUE: WHY", and returns RK_INVALID. */
enum rk_status options_loading_refuse(const struct options_loading *loading, const char *place,
                                      const char *key, const char *value, const char *why);

/* The first pass checks the syntax of all flags and finds those that control loading, such as --config and
 * --dev. options_flags_apply() then reads the values. */
RK_MUST_USE enum rk_status options_flags_scan(struct options_loading *loading);
RK_MUST_USE enum rk_status options_flags_apply(const struct options_loading *loading);

/* Returns the value of the environment variable for `key`, or NULL. Stores its name in `name`. */
const char *options_variable(const char *key, char name[64]);
RK_MUST_USE enum rk_status options_variables_apply(const struct options_loading *loading);

/* Reads the file or pipe `path` into `text`. Fails if a pipe delivers no data for `silence_ms_max`.
 * Errors: RK_INVALID, with the reason in `why`. */
RK_MUST_USE enum rk_status options_file_read(const char *path, uint32_t silence_ms_max,
                                             struct rk_buf *text, char *why, size_t why_size);

#endif
