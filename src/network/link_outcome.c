#include "network/link_outcome.h"

#include <errno.h>

#include "base/assert.h"
#include "network/link_tls.h"

bool link_outcome_has_sent(CURL *easy)
{
    long sent = 0;
    const CURLcode code = curl_easy_getinfo(easy, CURLINFO_REQUEST_SIZE, &sent);

    return code != CURLE_OK || sent > 0;
}

/* A response without a length ends with its connection, so a truncated one would look complete. Peers always
 * send a length. */
static bool is_complete(CURL *easy, struct rk_bytes body)
{
    curl_off_t size = -1;
    const CURLcode code = curl_easy_getinfo(easy, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &size);

    return body.size == 0 || (code == CURLE_OK && size == (curl_off_t)body.size);
}

static bool is_refused(CURL *easy, CURLcode code)
{
    long error = 0;

    return code == CURLE_COULDNT_CONNECT &&
           curl_easy_getinfo(easy, CURLINFO_OS_ERRNO, &error) == CURLE_OK && error == ECONNREFUSED;
}

void link_outcome_fill(CURL *easy, CURLcode code, struct rk_bytes body, struct link_result *ret)
{
    long http_status = 0;

    if (code != CURLE_OK) {
        ret->status = link_outcome_has_sent(easy) ? RK_UNKNOWN : RK_NOT_FOUND;
        ret->is_refused = ret->status == RK_NOT_FOUND && is_refused(easy, code);
        ret->is_timed_out = code == CURLE_OPERATION_TIMEDOUT;
        return;
    }
    if (!is_complete(easy, body)) {
        ret->status = RK_UNKNOWN;
        return;
    }
    code = curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &http_status);
    RK_ASSERT(code == CURLE_OK);
    if (http_status == TLS_PEER_REFUSED_STATUS) {
        link_tls_report_refusal(easy, body);
        ret->status = RK_NOT_FOUND;
        return;
    }
    ret->status = RK_OK;
    ret->http_status = (uint32_t)http_status;
    ret->body = body;
}
