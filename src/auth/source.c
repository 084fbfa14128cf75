#include "auth/source.h"

#include "auth/jose.h"

void auth_source_write(const struct auth_config *config, enum auth_document document,
                       const struct rk_json_value *url, struct rk_bytes header,
                       struct rk_bytes form, struct rk_buf *source)
{
    const enum auth_setting ca =
        auth_config_has(config, AUTH_JWKS_URL) ? AUTH_JWKS_CA : AUTH_DISCOVERY_CA;

    rk_buf_append_byte(source, (uint8_t)document);
    jose_string_append(url, source);
    if (document == AUTH_DISCOVERY) {
        rk_buf_append_text(source, source->data[source->size - 1] == '/' ? "" : "/");
        rk_buf_append_text(source, ".well-known/openid-configuration");
    }
    rk_buf_append_byte(source, '\0');
    rk_buf_append(source, header.data, header.size);
    rk_buf_append_byte(source, '\0');
    rk_buf_append(source, form.data, form.size);
    rk_buf_append_byte(source, '\0');
    jose_string_append(&config->settings[ca], source);
}

void auth_source_write_public(const struct auth_config *config, enum auth_document document,
                              const struct rk_json_value *url, struct rk_buf *source)
{
    const struct rk_bytes none = {.data = NULL, .size = 0};

    auth_source_write(config, document, url, none, none, source);
}

struct auth_source auth_source_read(struct rk_bytes source)
{
    struct auth_source it = {.document = (enum auth_document)source.data[0],
                             .url = (const char *)source.data + 1};

    it.header = it.url + strlen(it.url) + 1;
    it.form = it.header + strlen(it.header) + 1;
    it.ca_pem.data = (const uint8_t *)it.form + strlen(it.form) + 1;
    it.ca_pem.size = source.size - (uint32_t)(it.ca_pem.data - source.data);
    return it;
}
