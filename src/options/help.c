/* help.c -- the output of `raftkvd --help`. scripts/cli_docs.py turns it into etc/raftkv.conf and the
 * reference pages, so it must not depend on the machine or on the configuration. */
#include <inttypes.h>

#include "base/text/wrap.h"
#include "options/table.h"

struct unit {
    const char *suffix;
    uint64_t factor;
};

/* Each list runs from the largest unit down to a factor of 1. */
static const struct unit time_units[] = {{"h", 3600000}, {"m", 60000}, {"s", 1000}, {"ms", 1}};
static const struct unit size_units[] = {
    {"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {" bytes", 1}};
static const struct unit percent_units[] = {{"%", 1}};
static const struct unit count_units[] = {{"", 1}};

static const struct {
    const char *placeholder;  /* NULL for choices, which list their words instead */
    const struct unit *units; /* NULL unless the value is a number */
} kinds[] = {
    [OPTIONS_NAME] = {"NAME", NULL},
    [OPTIONS_PATH] = {"PATH", NULL},
    [OPTIONS_SECRET] = {"SECRET", NULL},
    [OPTIONS_ADDRESS] = {"HOST:PORT", NULL},
    [OPTIONS_CLUSTER] = {"NAME=HOST:PORT,...", NULL},
    [OPTIONS_NETWORKS] = {"NETWORK,...", NULL},
    [OPTIONS_DNS_SERVERS] = {"IP[:PORT],...", NULL},
    [OPTIONS_ORIGINS] = {"ORIGIN,...", NULL},
    [OPTIONS_HOSTS] = {"HOST,...", NULL},
    [OPTIONS_DURATION] = {"DURATION", time_units},
    [OPTIONS_TIME] = {"DURATION", time_units},
    [OPTIONS_COUNT] = {"COUNT", count_units},
    [OPTIONS_SIZE] = {"SIZE", size_units},
    [OPTIONS_PERCENT] = {"PERCENT", percent_units},
    [OPTIONS_CHOICE] = {NULL, NULL},
    [OPTIONS_SWITCH] = {NULL, NULL},
};

/* Uses the largest unit that represents the number exactly. */
static void number_print(FILE *file, uint64_t number, const struct unit *unit)
{
    while (unit->factor > 1 && (number == 0 || number % unit->factor != 0)) {
        unit++;
    }
    fprintf(file, "%" PRIu64 "%s", number / unit->factor, unit->suffix);
}

static void setting_print(FILE *file, const struct options_row *row)
{
    const struct unit *units = kinds[row->kind].units;

    if (row->section != NULL) {
        fprintf(file, "\n%s:\n", row->section);
    }
    fprintf(file, "  --%s %s\n", row->key,
            row->words != NULL ? row->words : kinds[row->kind].placeholder);
    rk_wrap_print(file, RK_WRAP_INDENT, row->help);
    fprintf(file, "%*sDefault: %s\n", RK_WRAP_INDENT, "",
            row->derived != NULL ? row->derived : row->value);
    if (units != NULL) {
        fprintf(file, "%*sRange: ", RK_WRAP_INDENT, "");
        number_print(file, row->min, units);
        fputs(" to ", file);
        number_print(file, row->max, units);
        fputc('\n', file);
    }
    if (row->example != NULL) {
        fprintf(file, "%*sExample: %s\n", RK_WRAP_INDENT, "", row->example);
    }
}

static void flags_print(FILE *file)
{
    fputs("\nFlags:\n", file);
    rk_wrap_entry(file, "--config FILE",
                  "Read settings from FILE, which has one `setting = value` per line. The default "
                  "is the file named by `RAFTKV_CONFIG`, if that variable is set.");
    rk_wrap_entry(file, "--check-config",
                  "Validate the flags, environment variables and configuration file, then exit. "
                  "The check changes nothing, so it is safe while the node is running.");
    rk_wrap_entry(file, "--dev",
                  "Run a single-node cluster for development. The node uses a temporary data "
                  "directory and deletes it on exit. This implies `--insecure`.");
    rk_wrap_entry(file, "--help", "Print the flags and settings. The short form is `-h`.");
    rk_wrap_entry(file, "--version", "Print the version.");
}

static void exit_statuses_print(FILE *file)
{
    fputs("\nExit status:\n", file);
    rk_wrap_entry(file, "0", "The node shut down cleanly, or `--check-config` found no errors.");
    rk_wrap_entry(file, "1",
                  "The configuration is invalid, the node could not start, or the node cannot take "
                  "part in this cluster. Standard error gives the reason.");
    rk_wrap_entry(file, "3", "A disk operation failed, or the disk is completely full.");
    rk_wrap_entry(file, "4", "The node detected corruption in data that it stored or received.");
}

void options_help(FILE *file)
{
    uint32_t count = 0;
    const struct options_row *rows = options_rows(&count);

    fputs("usage: raftkvd [--config FILE] [--SETTING VALUE]...\n"
          "       raftkvd --check-config [--config FILE] [--SETTING VALUE]...\n"
          "       raftkvd --dev | --help | --version\n\n",
          file);
    rk_wrap_print(file, 0,
                  "Run one node of a RaftKV cluster. Each setting can be given as a flag "
                  "(`--node-id n1`), as an environment variable (`RAFTKV_NODE_ID=n1`) or in the "
                  "configuration file (`node-id = n1`). Flags override environment variables, "
                  "which override the file.");
    flags_print(file);
    for (uint32_t i = 0; i < count; i++) {
        setting_print(file, &rows[i]);
    }
    exit_statuses_print(file);
}
