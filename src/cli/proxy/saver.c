#include "cli/proxy/saver.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/heap.h"
#include "base/thread.h"
#include "cli/durable_file.h"

struct job {
    char *text; /* or NULL */
    size_t size;
    bool outdates;
    uint64_t date_ms; /* or 0 */
};

struct proxy_saver {
    const struct cli *cli;
    char *path;
    unsigned mode;
    pthread_t thread;
    int error; /* of the last write; belongs to the thread */

    pthread_mutex_t mutex;
    pthread_cond_t changed;
    struct job next;
    bool has_next;
    bool is_writing;
    bool is_stopping;
};

/* A full disk has no room for a second file, but the old one has its blocks. Spaces after the JSON cover the rest of it, so that
 * one write suffices. */
static bool overwrite(const char *path, const char *text)
{
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    struct stat old;

    if (fd < 0) {
        return false;
    }
    const int size = fstat(fd, &old) == 0 && old.st_size < INT_MAX ? (int)old.st_size : 0;
    const bool is_written = dprintf(fd, "%-*s", size, text) > 0 && fdatasync(fd) == 0;
    (void)close(fd);
    return is_written;
}

/* Leaves the text in the job if it must be written again. */
static void job_run(struct proxy_saver *saver, struct job *job)
{
    if (job->text != NULL) {
        const int error =
            durable_file_write(saver->path, saver->mode, (uid_t)-1, (gid_t)-1,
                               (struct rk_bytes){(const uint8_t *)job->text, (uint32_t)job->size});
        if (error != 0 && error != saver->error) {
            cli_note(saver->cli, "cannot write %s: %s", saver->path, strerror(error));
        }
        saver->error = error;
        if (error != 0 && job->outdates && (error == ENOSPC || error == EDQUOT)) {
            job->outdates = !overwrite(saver->path, job->text) && unlink(saver->path) != 0;
        }
        if (error != 0) {
            return;
        }
        rk_heap_free(job->text);
        *job = (struct job){.date_ms = job->date_ms};
    }
    if (job->date_ms != 0) {
        const struct timespec date = {.tv_sec = (time_t)(job->date_ms / 1000)};
        (void)utimensat(AT_FDCWD, saver->path, (const struct timespec[]){date, date}, 0);
    }
}

static void *thread_main(void *context)
{
    struct proxy_saver *saver = context;
    struct job job = {.text = NULL};

    (void)pthread_mutex_lock(&saver->mutex);
    while (saver->has_next || !saver->is_stopping) {
        if (!saver->has_next) {
            (void)pthread_cond_wait(&saver->changed, &saver->mutex);
            continue;
        }
        saver->is_writing = saver->next.text != NULL;
        if (saver->is_writing) {
            rk_heap_free(job.text);
            job.text = saver->next.text;
            job.size = saver->next.size;
        }
        job.outdates |= saver->next.outdates;
        job.date_ms = saver->next.date_ms;
        saver->next = (struct job){.date_ms = job.date_ms};
        saver->has_next = false;
        (void)pthread_mutex_unlock(&saver->mutex);
        job_run(saver, &job);
        (void)pthread_mutex_lock(&saver->mutex);
        saver->is_writing = false;
    }
    (void)pthread_mutex_unlock(&saver->mutex);
    rk_heap_free(job.text);
    return NULL;
}

struct proxy_saver *proxy_saver_new(const struct cli *cli, const char *path, unsigned mode)
{
    struct proxy_saver *saver = rk_heap_alloc(sizeof(*saver));

    *saver = (struct proxy_saver){.cli = cli,
                                  .path = rk_heap_text(path),
                                  .mode = mode,
                                  .mutex = PTHREAD_MUTEX_INITIALIZER,
                                  .changed = PTHREAD_COND_INITIALIZER};
    rk_thread_need(&saver->thread, "rk-saver", thread_main, saver);
    return saver;
}

static void wake_and_unlock(struct proxy_saver *saver)
{
    saver->has_next = true;
    (void)pthread_cond_signal(&saver->changed);
    (void)pthread_mutex_unlock(&saver->mutex);
}

void proxy_saver_free(struct proxy_saver *saver)
{
    if (saver != NULL) {
        (void)pthread_mutex_lock(&saver->mutex);
        saver->is_stopping = true;
        wake_and_unlock(saver);
        (void)pthread_join(saver->thread, NULL);
        rk_heap_free(saver->path);
        rk_heap_free(saver);
    }
}

static void job_set(struct proxy_saver *saver, char *data, size_t size, bool outdates)
{
    (void)pthread_mutex_lock(&saver->mutex);
    rk_heap_free(saver->next.text);
    saver->next.text = data;
    saver->next.size = size;
    saver->next.outdates |= outdates;
    wake_and_unlock(saver);
}

void proxy_saver_write(struct proxy_saver *saver, char *text, bool outdates)
{
    job_set(saver, text != NULL ? rk_heap_text(text) : NULL, text != NULL ? strlen(text) : 0,
            outdates);
    free(text);
}

void proxy_saver_write_bytes(struct proxy_saver *saver, void *data, size_t size)
{
    job_set(saver, data, size, false);
}

void proxy_saver_date(struct proxy_saver *saver, uint64_t unix_ms)
{
    (void)pthread_mutex_lock(&saver->mutex);
    saver->next.date_ms = unix_ms;
    wake_and_unlock(saver);
}

void proxy_saver_retry(struct proxy_saver *saver)
{
    (void)pthread_mutex_lock(&saver->mutex);
    wake_and_unlock(saver);
}

bool proxy_saver_is_busy(struct proxy_saver *saver)
{
    (void)pthread_mutex_lock(&saver->mutex);
    const bool is_busy = saver->is_writing || saver->next.text != NULL;
    (void)pthread_mutex_unlock(&saver->mutex);
    return is_busy;
}
