/* docs/internals/proxy.md has the format. */
#include "cli/proxy/lookups_file.h"

#include <limits.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/codec.h"
#include "base/crc32c.h"
#include "base/equal.h"
#include "base/le.h"
#include "base/min.h"
#include "base/net/http_status.h"
#include "cli/input.h"

enum {
    FILE_SIZE_MAX = 16 << 20,
    ENTRY_OVERHEAD = 128,
    /* The pause between writes doubles, so that a new proxy is protected soon, and a busy one spares the disk. */
    PAUSE_MS_MIN = 1000,
    PAUSE_MS_MAX = 60000,
    BYTES_PER_PAUSE_MS = 16, /* a large file gets a longer one */
    AGES_PAUSE_MS = 3600000, /* if the answers were only confirmed */
    RETRY_MS = 10000,
};

static const char magic[] = "raftkv-lookups 1\n";

static void bytes_write(struct rk_buf *out, struct rk_bytes bytes)
{
    rk_write_u32(out, bytes.size);
    rk_buf_append(out, bytes.data, bytes.size);
}

static struct rk_bytes bytes_read(struct rk_reader *in)
{
    return rk_read_bytes(in, rk_read_u32(in, 0, FILE_SIZE_MAX));
}

/* The most recently used answers come first, and so are those that fit. */
static void file_write(struct proxy_lookups_file *file)
{
    struct proxy_lookups *lookups = &file->proxy->lookups;
    struct rk_buf out;

    rk_buf_init(&out, FILE_SIZE_MAX);
    rk_buf_append_text(&out, magic);
    bytes_write(&out, rk_bytes_of(file->proxy->members.cluster));
    rk_write_u64(&out, rk_wall_ms());
    for (const struct proxy_lookup *at = TAILQ_FIRST(&lookups->entries); at != NULL;
         at = TAILQ_NEXT(at, link)) {
        const struct proxy_answer *answer = at->answer;
        const uint64_t age_ms = proxy_lookup_age_ms(at);
        if (!at->is_former && age_ms < PROXY_SAVED_AGE_MS_MAX &&
            out.size + ENTRY_OVERHEAD + answer->head.size + answer->body.size <= FILE_SIZE_MAX) {
            rk_write_u64(&out, age_ms);
            rk_buf_append_byte(&out, at->id.has_default_token);
            rk_buf_append_byte(&out, at->id.is_dns_query);
            rk_buf_append(&out, at->id.token, sizeof(at->id.token));
            rk_buf_append(&out, at->id.key, sizeof(at->id.key));
            bytes_write(&out, rk_buf_bytes(&answer->head));
            bytes_write(&out, rk_buf_bytes(&answer->body));
        }
    }
    rk_write_u32(&out, rk_crc32c(0, out.data, out.size));
    file->pause_ms =
        rk_max_u64(rk_min_u64(2 * file->pause_ms, PAUSE_MS_MAX), out.size / BYTES_PER_PAUSE_MS);
    lookups->is_changed = lookups->is_confirmed = false;
    proxy_saver_write_bytes(file->saver, out.data, out.size);
}

static void entry_read(struct proxy_lookups *lookups, struct rk_reader *in, uint64_t elapsed_ms)
{
    const uint64_t age_ms = rk_read_u64(in, 0, PROXY_SAVED_AGE_MS_MAX) + elapsed_ms;
    struct proxy_lookup_id id = {.has_default_token = rk_read_u8(in, 0, 1) != 0};
    struct proxy_answer *answer = proxy_answer_new();

    id.is_dns_query = rk_read_u8(in, 0, 1) != 0;
    rk_bytes_copy(id.token, rk_read_bytes(in, sizeof(id.token)));
    rk_bytes_copy(id.key, rk_read_bytes(in, sizeof(id.key)));
    const struct rk_bytes head = bytes_read(in);
    rk_buf_append(&answer->head, head.data, head.size);
    answer->status = HTTP_STATUS_OK;
    if (proxy_answer_add_body(answer, bytes_read(in)) && !in->has_failed &&
        age_ms < PROXY_SAVED_AGE_MS_MAX) {
        proxy_lookups_add_saved(lookups, &id, answer, age_ms);
    }
    proxy_answer_release(answer);
}

/* Returns why the contents are of no use, or NULL. */
static const char *contents_take(const struct proxy_lookups_file *file, struct rk_bytes contents)
{
    const char *cluster = file->proxy->members.cluster;
    struct rk_reader in = {.rest = contents};
    const uint64_t now_ms = rk_wall_ms();

    if (!rk_bytes_equal_text(rk_read_bytes(&in, sizeof(magic) - 1), magic) ||
        in.rest.size < sizeof(uint32_t)) {
        return "it is damaged";
    }
    in.rest.size -= (uint32_t)sizeof(uint32_t);
    if (rk_le_u32(in.rest.data + in.rest.size) !=
        rk_crc32c(0, contents.data, contents.size - sizeof(uint32_t))) {
        return "it is damaged";
    }
    if (cluster[0] == '\0') {
        return "no members are saved for these addresses, so it may be from another cluster";
    }
    if (!rk_bytes_equal_text(bytes_read(&in), cluster)) {
        return "it is from another cluster";
    }
    /* After a power failure, when the answers are needed most, the clock may be behind. */
    const uint64_t written_ms = rk_read_u64(&in, 0, UINT64_MAX);
    while (in.rest.size > 0 && !in.has_failed) {
        entry_read(&file->proxy->lookups, &in, now_ms - rk_min_u64(written_ms, now_ms));
    }
    return NULL;
}

void proxy_lookups_file_init(struct proxy_lookups_file *file, struct proxy *proxy,
                             const char *members_file)
{
    char path[PATH_MAX];
    struct stat status;
    struct rk_buf contents;

    (void)snprintf(path, sizeof(path), "%s.lookups", members_file);
    *file = (struct proxy_lookups_file){.proxy = proxy,
                                        .saver = proxy_saver_new(proxy->cli, path, 0600),
                                        .pause_ms = PAUSE_MS_MIN / 2};
    if (stat(path, &status) != 0) {
        return;
    }
    rk_buf_init(&contents, FILE_SIZE_MAX);
    const char *fault =
        S_ISREG(status.st_mode) && input_read(proxy->cli, "proxy", path, &contents) == RK_OK
            ? contents_take(file, rk_buf_bytes(&contents))
            : "it cannot be read";
    if (fault != NULL) {
        cli_note(proxy->cli, "ignoring the saved lookups in %s: %s", path, fault);
    } else {
        cli_note(proxy->cli, "loaded the saved lookups from %s", path);
    }
    rk_buf_done(&contents);
}

/* Without an ID, the next start would ignore the file. */
static bool is_outdated(const struct proxy_lookups_file *file)
{
    const struct proxy *proxy = file->proxy;

    return file->saver != NULL && proxy->members.cluster[0] != '\0' &&
           (proxy->lookups.is_changed || proxy->lookups.is_confirmed);
}

void proxy_lookups_file_tick(struct proxy_lookups_file *file, uint64_t now_ms)
{
    if (file->saver == NULL) {
        return;
    }
    struct proxy *proxy = file->proxy;
    const bool is_ready = proxy->members.current->health == PROXY_READY;
    /* What has stopped the cluster may stop this machine next. */
    const bool is_outage = file->was_ready && !is_ready;

    file->was_ready = is_ready;
    if (now_ms >= file->retry_ms) {
        file->retry_ms = now_ms + RETRY_MS;
        proxy_saver_retry(file->saver);
    }
    if (is_outdated(file) &&
        (is_outage || now_ms >= file->written_ms +
                                    (proxy->lookups.is_changed ? file->pause_ms : AGES_PAUSE_MS))) {
        file->written_ms = now_ms;
        file_write(file);
    }
}

void proxy_lookups_file_leave_cluster(struct proxy_lookups_file *file)
{
    if (file->saver != NULL) {
        cli_note(file->proxy->cli, "dropping the saved lookups: they are from another cluster");
        proxy_lookups_leave_cluster(&file->proxy->lookups);
    }
}

void proxy_lookups_file_done(struct proxy_lookups_file *file)
{
    if (is_outdated(file)) {
        file_write(file);
    }
    proxy_saver_free(file->saver);
}
