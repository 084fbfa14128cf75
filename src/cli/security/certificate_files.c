#include "cli/security/certificate_files.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/durable_file.h"
#include "cli/input.h"

void certificate_files_name(const char *dir, const char *name, struct certificate_files *ret)
{
    const char *slash = dir != NULL && dir[strlen(dir) - 1] != '/' ? "/" : "";

    dir = dir != NULL ? dir : "";
    (void)snprintf(ret->crt, sizeof(ret->crt), "%s%s%s.pem", dir, slash, name);
    (void)snprintf(ret->key, sizeof(ret->key), "%s%s%s-key.pem", dir, slash, name);
}

/* Prints `fault` and returns false, unless `fault` is NULL. */
static bool is_fine(const struct cli *cli, const char *path, const char *fault)
{
    if (fault != NULL) {
        fprintf(cli->err, "raftkv: tls: %s: %s\n", path, fault);
    }
    return fault == NULL;
}

static bool is_free(const struct cli *cli, const char *path)
{
    struct stat found;

    return lstat(path, &found) != 0 ||
           is_fine(cli, path, "exists, and is not overwritten; move it away, or use another --dir");
}

bool certificate_files_are_free(const struct cli *cli, const struct certificate_files *files)
{
    return is_free(cli, files->crt) && is_free(cli, files->key);
}

static bool is_written(const struct cli *cli, const char *path, int error)
{
    return is_fine(cli, path, error != 0 ? strerror(error) : NULL);
}

static bool create(const struct cli *cli, const char *path, mode_t mode, const struct rk_buf *pem)
{
    return is_written(cli, path, durable_file_create(path, mode, rk_buf_bytes(pem)));
}

bool certificate_files_write(const struct cli *cli, const struct certificate_files *files,
                             const struct certificate *certificate, const struct certificate_ca *ca)
{
    struct rk_buf crt;
    struct rk_buf key;

    rk_buf_init(&crt, CERTIFICATE_PEM_SIZE_MAX);
    rk_buf_init(&key, CERTIFICATE_PEM_SIZE_MAX);
    const bool has_key = is_fine(cli, files->crt, certificate_export(certificate, ca, &crt)) &&
                         is_fine(cli, files->key, certificate_export_key(certificate, &key)) &&
                         create(cli, files->key, 0600, &key);
    const bool has_both = has_key && create(cli, files->crt, 0644, &crt);
    if (has_key && !has_both) {
        (void)unlink(files->key);
    }
    rk_buf_done(&crt);
    rk_buf_done(&key);
    return has_both;
}

bool certificate_files_renew(const struct cli *cli, const struct certificate_files *files,
                             uint64_t days, const struct certificate_ca *ca,
                             struct certificate *ret)
{
    gnutls_datum_t old;

    *ret = (struct certificate){.crt = NULL};
    const bool is_made =
        is_fine(cli, files->crt, tls_pem_read_file(files->crt, &old)) &&
        is_fine(cli, files->crt,
                certificate_renew((struct rk_bytes){old.data, old.size}, days, ca, ret));
    tls_pem_free(&old);
    return is_made;
}

bool certificate_files_replace(const struct cli *cli, const struct certificate_files *files,
                               const struct certificate *certificate,
                               const struct certificate_ca *ca)
{
    const char *path = files->crt;
    struct rk_buf pem;

    rk_buf_init(&pem, CERTIFICATE_PEM_SIZE_MAX);
    const bool is_replaced = is_fine(cli, files->crt, certificate_export(certificate, ca, &pem)) &&
                             is_written(cli, path, durable_file_replace(path, rk_buf_bytes(&pem)));
    rk_buf_done(&pem);
    return is_replaced;
}

static bool ca_read(const struct cli *cli, const char *path, struct rk_buf *pem)
{
    if (access(path, F_OK) != 0 && errno == ENOENT) {
        return is_fine(
            cli, path,
            "no such file; create a CA with `raftkv tls init`, or name its directory with --dir");
    }
    return input_read(cli, "tls", path, pem) == RK_OK;
}

bool certificate_files_read_ca(const struct cli *cli, const char *dir, struct certificate_ca *ret)
{
    struct certificate_files files;
    struct rk_buf crt;
    struct rk_buf key;

    *ret = (struct certificate_ca){.crt = NULL};
    certificate_files_name(dir, "ca", &files);
    rk_buf_init(&crt, CERTIFICATE_PEM_SIZE_MAX);
    rk_buf_init(&key, CERTIFICATE_PEM_SIZE_MAX);
    const bool is_read =
        ca_read(cli, files.crt, &crt) && ca_read(cli, files.key, &key) &&
        is_fine(cli, files.crt, certificate_read_ca(rk_buf_bytes(&crt), rk_buf_bytes(&key), ret));
    rk_buf_done(&crt);
    rk_buf_done(&key);
    return is_read;
}
