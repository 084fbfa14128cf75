#include "encryption/seal.h"

#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <string.h>

#include "base/assert.h"
#include "base/heap.h"
#include "base/le.h"

enum { SALT_OFFSET = 32, NONCE_OFFSET = 48, NONCE_SIZE = 12, TAG_SIZE = 16 };

/* With the kind, this reads as a size that no log entry has, and differs from the start of a snapshot. */
static const uint8_t magic[3] = {'R', 'K', 'E'};

static void header_write(const struct seal *seal, uint8_t header[SALT_OFFSET])
{
    memcpy(header, magic, sizeof(magic));
    header[3] = (uint8_t)seal->kind;
    rk_le_put_u32(header + 4, seal->key.number);
    rk_le_put_u64(header + 8, seal->key.fingerprint);
    rk_le_put_u64(header + 16, seal->container);
    rk_le_put_u64(header + 24, seal->position);
}

bool seal_peek(struct rk_bytes record, struct seal *ret)
{
    const uint8_t *header = record.data;

    if (record.size < SEAL_HEADER_SIZE || memcmp(header, magic, sizeof(magic)) != 0 ||
        header[3] < SEAL_LOG_ROW || header[3] > SEAL_BACKUP_BLOCK || rk_le_u32(header + 4) == 0) {
        return false;
    }
    *ret = (struct seal){.kind = header[3],
                         .key = {rk_le_u32(header + 4), rk_le_u64(header + 8)},
                         .container = rk_le_u64(header + 16),
                         .position = rk_le_u64(header + 24)};
    return true;
}

static gnutls_aead_cipher_hd_t cipher_new(const struct encryption_key *key, const uint8_t *header)
{
    uint8_t derived[KEY_SECRET_SIZE];
    gnutls_aead_cipher_hd_t cipher = NULL;

    key_derive(key, (struct rk_bytes){header, NONCE_OFFSET}, derived, sizeof(derived));
    const int code = gnutls_aead_cipher_init(&cipher, GNUTLS_CIPHER_AES_256_GCM,
                                             &(gnutls_datum_t){derived, sizeof(derived)});
    if (code == GNUTLS_E_MEMORY_ERROR) {
        rk_heap_exhausted("an allocation failed in GnuTLS");
    }
    RK_ASSERT(code == 0);
    return cipher;
}

void seal_append(const struct seal *seal, struct rk_bytes plain, struct rk_buf *out)
{
    const struct encryption_key *key = keyring_find(seal->key);
    size_t size = (size_t)plain.size + TAG_SIZE;
    uint8_t *header = rk_buf_extend(out, SEAL_HEADER_SIZE + size);

    RK_ASSERT(key != NULL && header != NULL && plain.size > 0);
    header_write(seal, header);
    int code = gnutls_rnd(GNUTLS_RND_RANDOM, header + SALT_OFFSET, SEAL_HEADER_SIZE - SALT_OFFSET);
    RK_ASSERT(code == 0);
    gnutls_aead_cipher_hd_t cipher = cipher_new(key, header);
    code = gnutls_aead_cipher_encrypt(cipher, header + NONCE_OFFSET, NONCE_SIZE, header,
                                      SEAL_HEADER_SIZE, TAG_SIZE, plain.data, plain.size,
                                      header + SEAL_HEADER_SIZE, &size);
    RK_ASSERT(code == 0);
    gnutls_aead_cipher_deinit(cipher);
}

enum rk_status seal_open(const struct seal *expected, struct rk_bytes record, struct rk_buf *out)
{
    const struct encryption_key *key = keyring_find(expected->key);
    uint8_t header[SALT_OFFSET];

    rk_buf_reset(out);
    header_write(expected, header);
    if (key == NULL || record.size <= SEAL_OVERHEAD ||
        memcmp(record.data, header, sizeof(header)) != 0) {
        return RK_CORRUPT;
    }
    size_t size = record.size - SEAL_OVERHEAD;
    uint8_t *plain = rk_buf_extend(out, size);
    if (plain == NULL) {
        return RK_CORRUPT;
    }
    gnutls_aead_cipher_hd_t cipher = cipher_new(key, record.data);
    const int code = gnutls_aead_cipher_decrypt(
        cipher, record.data + NONCE_OFFSET, NONCE_SIZE, record.data, SEAL_HEADER_SIZE, TAG_SIZE,
        record.data + SEAL_HEADER_SIZE, record.size - SEAL_HEADER_SIZE, plain, &size);
    gnutls_aead_cipher_deinit(cipher);
    if (code != 0) {
        rk_buf_reset(out);
    }
    return code == 0 ? RK_OK : RK_CORRUPT;
}
