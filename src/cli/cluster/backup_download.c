#include "cli/cluster/backup_download.h"

#include <errno.h>

#include "cli/progress.h"

enum { SILENCE_S = 30 };

struct download {
    struct backup_disk *disk;
    struct progress progress;
    enum rk_status status;
    int error; /* the errno that belongs to `status` */
};

static bool on_bytes(void *context, struct rk_bytes bytes)
{
    struct download *download = context;

    download->status = backup_disk_append(download->disk, bytes);
    download->error = errno;
    progress_show(&download->progress, download->disk->size);
    return download->status == RK_OK;
}

enum rk_status backup_download(const struct cli *cli, const char *url, const char *verb,
                               struct backup_disk *disk, struct client_response *response)
{
    struct download download = {.disk = disk, .status = RK_OK};

    progress_begin(&download.progress, cli->err, verb, NULL, 0);
    client_stream(&(struct client_stream){.url = url,
                                          .last_event_id = "",
                                          .silence_s = SILENCE_S,
                                          .on_bytes = on_bytes,
                                          .context = &download},
                  response);
    progress_end(&download.progress);
    response->status = response->error[0] != '\0' ? 0 : response->status;
    errno = download.error;
    return download.status;
}
