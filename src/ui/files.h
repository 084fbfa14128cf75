/* files.h -- the web UI's files and openapi.yaml, which embed.sh compiles into the program.
 *
 * Thread: any; the data is constant. */
#ifndef RK_UI_FILES_H
#define RK_UI_FILES_H

struct ui_file {
    const char *name; /* without a directory */
    const char *type; /* its Content-Type */
    const char *etag; /* with its quotes; changes with the content */
    const unsigned char *data;
    unsigned long size; /* bytes */
};

/* Both end with an entry whose name is NULL. */
extern const struct ui_file ui_files[];
extern const struct ui_file openapi_files[];

#endif
