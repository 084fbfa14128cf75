/* raftkv tls init, cert and renew: create a private CA and issue certificates, without contacting a node. */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "cli/security/certificate_files.h"

enum {
    DATE_SIZE = 32,
    NAME_SIZE_MAX = 64 /* X.509 common name */
};

/* A parsed NAME[=HOST,...] operand. */
struct order {
    char text[4096];
    struct certificate_request request; /* points into `text` */
    struct certificate_files files;
};

static const char *expiry_text(const struct certificate *made, char ret[DATE_SIZE])
{
    const time_t end = gnutls_x509_crt_get_expiration_time(made->crt);
    struct tm parts;

    (void)strftime(ret, DATE_SIZE, "%Y-%m-%d", gmtime_r(&end, &parts));
    return ret;
}

static void created_print(const struct cli *cli, const struct order *order,
                          const struct certificate *made)
{
    static const char *const kinds[] = {[CERTIFICATE_CA] = "a CA",
                                        [CERTIFICATE_NODE] = "a node",
                                        [CERTIFICATE_CLIENT] = "a client"};
    char date[DATE_SIZE];

    fprintf(cli->out, "%s, %s: %s, valid until %s\n", order->files.crt, order->files.key,
            kinds[order->request.kind], expiry_text(made, date));
}

static enum cli_exit issue(const struct cli *cli, const struct order *order,
                           const struct certificate_ca *ca)
{
    struct certificate made;
    const char *fault = certificate_make(&order->request, ca, &made);
    const bool is_written = fault == NULL && certificate_files_write(cli, &order->files, &made, ca);

    if (is_written) {
        created_print(cli, order, &made);
    } else if (fault != NULL) {
        fprintf(cli->err, "raftkv: tls: %s: %s\n", order->files.crt, fault);
    }
    certificate_done(&made);
    return is_written ? CLI_DONE : CLI_REFUSED;
}

enum cli_exit cmd_tls_init(struct cli *cli, const struct args *args)
{
    struct order order = {.request = {.kind = CERTIFICATE_CA, .days = args->days}};

    if (args->dir != NULL && mkdir(args->dir, 0755) != 0 && errno != EEXIST) {
        fprintf(cli->err, "raftkv: tls: cannot make %s: %s\n", args->dir, strerror(errno));
        return CLI_REFUSED;
    }
    certificate_files_name(args->dir, "ca", &order.files);
    return certificate_files_are_free(cli, &order.files) ? issue(cli, &order, NULL) : CLI_REFUSED;
}

static const char *hosts_parse(char *hosts, struct certificate_request *request)
{
    if (hosts != NULL && request->kind == CERTIFICATE_CLIENT) {
        return "a client certificate cannot have host names";
    }
    while (hosts != NULL) {
        const char *host = strsep(&hosts, ",");
        if (!certificate_is_host(host)) {
            return "a host must be a name or an IP address, without port or brackets";
        }
        if (request->hosts_count == CERTIFICATE_HOSTS_MAX) {
            return "more than 32 hosts";
        }
        request->hosts[request->hosts_count++] = host;
    }
    return NULL;
}

/* Returns an error message, or NULL on success. */
static const char *order_parse(const struct args *args, const char *word, struct order *ret)
{
    char *rest = ret->text;

    if (snprintf(ret->text, sizeof(ret->text), "%s", word) >= (int)sizeof(ret->text)) {
        return "too long";
    }
    const char *name = strsep(&rest, "=");
    if (!certificate_is_host(name) || strpbrk(name, "*:") != NULL || strlen(name) > NAME_SIZE_MAX) {
        return "a name must be 1 to 64 letters, digits, dots, dashes and underscores";
    }
    ret->request = (struct certificate_request){
        .kind = args_has(args, ARGS_CLIENT) ? CERTIFICATE_CLIENT : CERTIFICATE_NODE,
        .name = name,
        .days = args->days};
    certificate_files_name(args->dir, name, &ret->files);
    return hosts_parse(rest, &ret->request);
}

/* Issues a certificate for each operand. If `ca` is NULL, only validates the operands. */
static enum cli_exit orders_run(const struct cli *cli, const struct args *args,
                                const struct certificate_ca *ca)
{
    for (uint32_t i = 2; i < args->words_count; i++) {
        struct order order;
        const char *fault = order_parse(args, args->words[i], &order);
        if (fault != NULL) {
            return cli_fail(cli, CLI_USAGE, "%.200s: %s", args->words[i], fault);
        }
        if (!certificate_files_are_free(cli, &order.files) ||
            (ca != NULL && issue(cli, &order, ca) != CLI_DONE)) {
            return CLI_REFUSED;
        }
    }
    return CLI_DONE;
}

/* Validates all names before writing any file, so that a corrected command can simply be run again. */
enum cli_exit cmd_tls_cert(struct cli *cli, const struct args *args)
{
    struct certificate_ca ca;
    enum cli_exit result = orders_run(cli, args, NULL);

    if (result == CLI_DONE) {
        result = certificate_files_read_ca(cli, args->dir, &ca) ? orders_run(cli, args, &ca)
                                                                : CLI_REFUSED;
        certificate_ca_done(&ca);
    }
    return result;
}

/* `replaces` false: only checks that each certificate can be renewed. */
static bool renew_all(const struct cli *cli, const struct args *args,
                      const struct certificate_ca *ca, bool replaces)
{
    bool is_done = true;

    for (uint32_t i = 2; is_done && i < args->words_count; i++) {
        struct certificate_files files;
        struct certificate made;
        char date[DATE_SIZE];
        certificate_files_name(args->dir, args->words[i], &files);
        is_done = certificate_files_renew(cli, &files, args->days, ca, &made) &&
                  (!replaces || certificate_files_replace(cli, &files, &made, ca));
        if (is_done && replaces) {
            fprintf(cli->out, "%s: renewed, valid until %s\n", files.crt, expiry_text(&made, date));
        }
        certificate_done(&made);
    }
    return is_done;
}

enum cli_exit cmd_tls_renew(struct cli *cli, const struct args *args)
{
    struct certificate_ca ca;
    const bool is_done = certificate_files_read_ca(cli, args->dir, &ca) &&
                         renew_all(cli, args, &ca, false) && renew_all(cli, args, &ca, true);

    certificate_ca_done(&ca);
    return is_done ? CLI_DONE : CLI_REFUSED;
}
