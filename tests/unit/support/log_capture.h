/* log_capture.h -- collects log lines in memory. The program must be linked with -Wl,--wrap=rk_log_write. */
#ifndef RK_TESTS_UNIT_SUPPORT_LOG_CAPTURE_H
#define RK_TESTS_UNIT_SUPPORT_LOG_CAPTURE_H

/* Returns the lines since the last call, each as "LEVEL EVENT NAME=VALUE ...\n". The next call overwrites them. */
const char *log_capture_take(void);

#endif
