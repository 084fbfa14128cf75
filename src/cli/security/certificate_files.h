/* certificate_files.h -- NAME.pem and NAME-key.pem in a directory. Only renewal replaces a file.
 *
 * Functions that return false have printed an error on cli->err.
 * Thread: the main one. */
#ifndef RK_CLI_SECURITY_CERTIFICATE_FILES_H
#define RK_CLI_SECURITY_CERTIFICATE_FILES_H

#include "cli/cli.h"
#include "cli/security/certificate.h"

/* Larger than PATH_MAX, so that the system rejects a truncated path. */
enum { CERTIFICATE_PATH_SIZE = 4200 };

struct certificate_files {
    char crt[CERTIFICATE_PATH_SIZE];
    char key[CERTIFICATE_PATH_SIZE];
};

/* A NULL `dir` means the working directory. */
void certificate_files_name(const char *dir, const char *name, struct certificate_files *ret);

bool certificate_files_are_free(const struct cli *cli, const struct certificate_files *files);

/* Writes both files or neither. The key is readable only by its owner. */
bool certificate_files_write(const struct cli *cli, const struct certificate_files *files,
                             const struct certificate *certificate,
                             const struct certificate_ca *ca);

/* Creates a renewal of the certificate in files->crt. Call certificate_done(ret) even after a failure. */
bool certificate_files_renew(const struct cli *cli, const struct certificate_files *files,
                             uint64_t days, const struct certificate_ca *ca,
                             struct certificate *ret);
/* Replaces files->crt atomically, or the file that it links to, and keeps its mode and owner. */
bool certificate_files_replace(const struct cli *cli, const struct certificate_files *files,
                               const struct certificate *certificate,
                               const struct certificate_ca *ca);

/* Reads ca.pem and ca-key.pem. certificate_ca_done() frees *ret, also after a failure. */
bool certificate_files_read_ca(const struct cli *cli, const char *dir, struct certificate_ca *ret);

#endif
