/* certificate_files.h -- NAME.pem and NAME-key.pem in a directory. Only renewal replaces a file.
 *
 * What returns false has said why on cli->err.
 * Thread: the main one.
 */
#ifndef RK_CLI_SECURITY_CERTIFICATE_FILES_H
#define RK_CLI_SECURITY_CERTIFICATE_FILES_H

#include "cli/cli.h"
#include "cli/security/certificate.h"

/* A path that is cut to this size is still too long for the system, and refused. */
enum { CERTIFICATE_PATH_SIZE = 4200 };

struct certificate_files {
    char crt[CERTIFICATE_PATH_SIZE];
    char key[CERTIFICATE_PATH_SIZE];
};

/* `dir` NULL: the working directory. */
void certificate_files_name(const char *dir, const char *name, struct certificate_files *ret);

bool certificate_files_are_free(const struct cli *cli, const struct certificate_files *files);

/* Writes both or neither; only its owner may read the key. */
bool certificate_files_write(const struct cli *cli, const struct certificate_files *files,
                             const struct certificate *certificate,
                             const struct certificate_ca *ca);

/* Makes the successor of the certificate in files->crt. certificate_done() frees *ret, also after a failure. */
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
