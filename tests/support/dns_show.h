/* dns_show.h -- an answer as text, a line for each record: "answer web.service.consul SRV 1 5 80 x.addr...". */
#ifndef RK_TESTS_SUPPORT_DNS_SHOW_H
#define RK_TESTS_SUPPORT_DNS_SHOW_H

#include <arpa/inet.h>
#include <check.h>
#include <stdio.h>
#include <string.h>

#include "dns/message.h"

enum { SHOWN_SIZE = 256 * 1024 };

struct shown {
    int code;
    bool is_cut;
    bool is_ours; /* authoritative */
    uint32_t counts[DNS_SECTIONS];
    char text[SHOWN_SIZE];
};

static uint32_t shown_u16(const uint8_t *at)
{
    return (uint32_t)(at[0] << 8 | at[1]);
}

/* Prints the name at offset `at` without its final dot. Returns the offset after the name. */
static uint32_t shown_name(FILE *file, const uint8_t *data, uint32_t size, uint32_t at)
{
    uint32_t end = 0;
    bool is_first = true;

    for (uint32_t steps = 0;; steps++) {
        ck_assert_uint_lt(at, size);
        ck_assert_uint_lt(steps, 200);
        if (data[at] >= 0xc0) {
            end = end == 0 ? at + 2 : end;
            at = shown_u16(data + at) & 0x3fff;
        } else if (data[at] == 0) {
            return end == 0 ? at + 1 : end;
        } else {
            ck_assert_uint_le(at + 1 + data[at], size);
            (void)fprintf(file, "%s%.*s", is_first ? "" : ".", data[at],
                          (const char *)data + at + 1);
            at += data[at] + 1U;
            is_first = false;
        }
    }
}

static const char *shown_type(uint32_t type)
{
    static const char *const types[] = {
        [DNS_A] = "A",       [DNS_NS] = "NS",   [DNS_CNAME] = "CNAME",
        [DNS_SOA] = "SOA",   [DNS_PTR] = "PTR", [DNS_TXT] = "TXT",
        [DNS_AAAA] = "AAAA", [DNS_SRV] = "SRV", [DNS_OPT] = "OPT"};

    ck_assert_uint_lt(type, sizeof(types) / sizeof(types[0]));
    return types[type];
}

static void shown_data(FILE *file, const uint8_t *data, uint32_t size, uint32_t type, uint32_t at)
{
    char text[INET6_ADDRSTRLEN];

    if (type == DNS_A || type == DNS_AAAA) {
        (void)fputs(inet_ntop(type == DNS_A ? AF_INET : AF_INET6, data + at, text, sizeof(text)),
                    file);
    } else if (type == DNS_SRV) {
        (void)fprintf(file, "%u %u %u ", shown_u16(data + at), shown_u16(data + at + 2),
                      shown_u16(data + at + 4));
        (void)shown_name(file, data, size, at + 6);
    } else if (type == DNS_TXT) {
        for (const uint32_t end = at + shown_u16(data + at - 2); at < end; at += data[at] + 1U) {
            (void)fprintf(file, "%.*s%s", data[at], (const char *)data + at + 1,
                          at + data[at] + 1U < end ? "|" : "");
        }
    } else if (type != DNS_OPT) {
        (void)shown_name(file, data, size, at);
    }
}

static uint32_t shown_record(FILE *file, const uint8_t *data, uint32_t size, uint32_t at)
{
    at = shown_name(file, data, size, at);
    const uint32_t type = shown_u16(data + at);
    const uint32_t length = shown_u16(data + at + 8);

    ck_assert_uint_le(at + 10 + length, size);
    (void)fprintf(file, " %s ", shown_type(type));
    shown_data(file, data, size, type, at + 10);
    (void)fputc('\n', file);
    return at + 10 + length;
}

/* Renders a response into *ret and asserts that all of it is well-formed. */
static void show(const uint8_t *data, uint32_t size, struct shown *ret)
{
    static const char *const sections[] = {"answer", "authority", "additional"};
    FILE *file = fmemopen(ret->text, SHOWN_SIZE, "w");
    FILE *nowhere = fopen("/dev/null", "we");
    uint32_t at = DNS_HEADER_SIZE;

    ck_assert(file != NULL && nowhere != NULL);
    ck_assert_uint_ge(size, DNS_HEADER_SIZE);
    ck_assert((data[2] & 0x80) != 0);
    ret->text[0] = '\0';
    ret->code = data[3] & 15;
    ret->is_cut = (data[2] & 2) != 0;
    ret->is_ours = (data[2] & 4) != 0;
    if (shown_u16(data + 4) == 1) {
        at = shown_name(nowhere, data, size, at) + 4;
    }
    for (uint32_t section = 0; section < DNS_SECTIONS; section++) {
        ret->counts[section] = shown_u16(data + 6 + 2 * (size_t)section);
        for (uint32_t i = 0; i < ret->counts[section]; i++) {
            (void)fprintf(file, "%s ", sections[section]);
            at = shown_record(file, data, size, at);
        }
    }
    ck_assert_uint_eq(at, size);
    (void)fclose(nowhere);
    ck_assert_int_eq(fclose(file), 0);
}

#endif
