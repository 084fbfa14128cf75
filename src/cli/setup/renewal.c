#include "cli/setup/renewal.h"

#include <curl/curl.h>
#include <string.h>
#include <time.h>

#include "base/text/rfc3339.h"
#include "cli/input.h"
#include "cli/setup/member_files.h"
#include "cli/setup/node_process.h"
#include "cli/setup/requests.h"

enum { REASON_SIZE = 400 };

static struct rk_buf installed_read(const struct site *site)
{
    struct rk_buf pem;

    rk_buf_init(&pem, CERTIFICATE_PEM_SIZE_MAX);
    (void)input_try_text(site_path(site, "node.pem").text, &pem);
    return pem;
}

/* The certificate may have expired, so the caller verifies it. Nothing is sent after the handshake. */
static struct rk_buf served_read(const char *address)
{
    static const char label[] = "Cert:";
    char url[INVITATION_ADDRESS_SIZE + 16];
    struct curl_certinfo *chain = NULL;
    CURL *easy = curl_easy_init();
    struct rk_buf pem;

    rk_buf_init(&pem, CERTIFICATE_PEM_SIZE_MAX);
    (void)snprintf(url, sizeof(url), "https://%s", address);
    (void)curl_easy_setopt(easy, CURLOPT_URL, url);
    (void)curl_easy_setopt(easy, CURLOPT_PROXY, "");
    (void)curl_easy_setopt(easy, CURLOPT_CONNECT_ONLY, 1L);
    (void)curl_easy_setopt(easy, CURLOPT_CERTINFO, 1L);
    (void)curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
    (void)curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    (void)curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)REQUESTS_TIMEOUT_MS);
    if (curl_easy_perform(easy) == CURLE_OK &&
        curl_easy_getinfo(easy, CURLINFO_CERTINFO, &chain) == CURLE_OK && chain->num_of_certs > 0) {
        for (const struct curl_slist *at = chain->certinfo[0]; at != NULL; at = at->next) {
            if (strncmp(at->data, label, strlen(label)) == 0) {
                rk_buf_append_text(&pem, at->data + strlen(label));
            }
        }
    }
    curl_easy_cleanup(easy);
    return pem;
}

struct certificate_names renewal_installed_names(const struct site *site)
{
    struct rk_buf pem = installed_read(site);
    const struct certificate_names names = certificate_names(rk_buf_bytes(&pem));

    rk_buf_done(&pem);
    return names;
}

struct certificate_names renewal_served_names(const struct invitation *invitation)
{
    char *const *fields = invitation->fields;
    char address[INVITATION_ADDRESS_SIZE];

    invitation_address(fields[INVITATION_HOST], INVITATION_CLIENT_PORT, address);
    struct rk_buf pem = served_read(address);
    const struct certificate_names names = certificate_names(rk_buf_bytes(&pem));
    const bool is_own =
        strcmp(names.node, fields[INVITATION_NAME]) == 0 &&
        certificate_is_trusted(rk_buf_bytes(&pem), rk_bytes_of(fields[INVITATION_CA]));
    rk_buf_done(&pem);
    return is_own ? names : (struct certificate_names){.node = ""};
}

bool renewal_is_needed(const struct site *site, const struct invitation *invitation)
{
    const struct rk_bytes offered = rk_bytes_of(invitation->fields[INVITATION_CERTIFICATE]);
    struct rk_buf pem = installed_read(site);
    const struct certificate_names old = certificate_names(rk_buf_bytes(&pem));
    const struct certificate_names names = certificate_names(offered);
    const bool is_needed = certificate_expiry(offered) != certificate_expiry(rk_buf_bytes(&pem)) ||
                           strcmp(old.host, names.host) != 0 ||
                           strcmp(old.further, names.further) != 0;

    rk_buf_done(&pem);
    return is_needed;
}

/* node.pem holds both the certificate and the key, so that the two change atomically. */
static bool install(const struct site *site, struct rk_bytes offered)
{
    const struct path path = site_path(site, "node.pem");
    struct rk_buf pem = installed_read(site);
    const int64_t installed_s = certificate_activation(rk_buf_bytes(&pem));
    const struct certificate_names old = certificate_names(rk_buf_bytes(&pem));
    const struct certificate_names names = certificate_names(offered);

    rk_buf_done(&pem);
    /* A certificate that is not valid yet must remain replaceable. */
    if (installed_s > certificate_activation(offered) && installed_s <= time(NULL)) {
        cli_note(site->cli, "the invitation is older than the certificate in %s; create a new one",
                 path.text);
        return false;
    }
    if (old.further[0] != '\0' && names.further[0] == '\0') {
        cli_note(
            site->cli,
            "the invitation lacks names of the current certificate; invite this member as %s=%s%s",
            names.node, names.host, old.further);
        return false;
    }
    if (old.further[0] != '\0' && strcmp(old.further, names.further) != 0) {
        fprintf(site->cli->out, "The certificate's further names change from %s to %s.\n",
                old.further + 1, names.further + 1);
    }
    return site_write(site, path.text, SITE_NODE_SECRET, offered);
}

/* Certificates that last as long as their CA cannot be told apart by their expiry. */
static bool is_served(const struct site *site, const char *address, struct rk_bytes offered)
{
    struct path other;

    if (site_setting(site, "raftkv.conf", "client-tls-cert", other.text, PATH_MAX)) {
        return true;
    }
    struct rk_buf pem = served_read(address);
    const bool is_same = certificate_is_same(rk_buf_bytes(&pem), offered);
    rk_buf_done(&pem);
    return is_same;
}

/* Does not wait for readiness: if several certificates have expired, there is no quorum until the next is renewed. */
bool renewal_run(struct site *site, const struct invitation *invitation,
                 char ret_expires[RENEWAL_TIME_SIZE])
{
    const struct rk_bytes offered = rk_bytes_of(invitation->fields[INVITATION_CERTIFICATE]);
    const uint64_t expires_ms = 1000 * (uint64_t)certificate_expiry(offered);
    char address[INVITATION_ADDRESS_SIZE];
    char reason[REASON_SIZE];
    bool is_reloaded = false;

    if (!install(site, offered) || !node_process_start(site)) {
        return false;
    }
    member_files_address(site, address);
    do {
        /* Only a node that this command started is known to have read the new file. */
        if (!is_reloaded && site->child == 0) {
            if (!node_process_reload(site)) {
                return false;
            }
            is_reloaded = true;
        }
        json_t *status = requests_node_status(site->cli, address, reason, sizeof(reason));
        uint64_t served_ms = 0;
        reply_take_text(json_object_get(status, "tls"), "expires", ret_expires, RENEWAL_TIME_SIZE);
        if (status != NULL) {
            (void)snprintf(reason, sizeof(reason), "its log may have event=reload_refused");
        }
        json_decref(status);
        if (rk_rfc3339_parse(ret_expires, &served_ms) && served_ms == expires_ms &&
            is_served(site, address, offered)) {
            return true;
        }
    } while (node_process_check(site) &&
             site_wait(site, "the node to use the new certificate: %s", reason));
    return false;
}
