#include "schema/format.h"

/* RFC 3339 */
#define LEAP_YEAR "(\\d\\d(0[48]|[2468][048]|[13579][26])|([02468][048]|[13579][26])00)"
#define MONTH_DAY \
    "((0[1-9]|1[0-2])-(0[1-9]|1\\d|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31)"
#define DATE        "(\\d{4}-" MONTH_DAY "|" LEAP_YEAR "-02-29)"
#define HOUR_MINUTE "([01]\\d|2[0-3]):[0-5]\\d"
#define TIME        HOUR_MINUTE ":([0-5]\\d|60)(\\.\\d+)?(z|[-+]" HOUR_MINUTE ")"

/* RFC 1123 and RFC 5322 */
#define LABEL    "[a-z\\d]([-a-z\\d]{0,61}[a-z\\d])?"
#define HOSTNAME LABEL "(\\." LABEL ")*"
#define ATOM     "[-\\w!#$%&'*+/=?^`{|}~]+"

/* RFC 3986 */
#define OCTET        "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)"
#define IPV4         OCTET "(\\." OCTET "){3}"
#define H16          "[a-f\\d]{1,4}"
#define H16_COLON    "(" H16 ":)"
#define UP_TO(count) "(" H16_COLON "{0," #count "}" H16 ")?::"
#define IPV6_HEAD                                                                    \
    H16_COLON "{6}|::" H16_COLON "{5}|" UP_TO(0) H16_COLON "{4}|" UP_TO(1) H16_COLON \
        "{3}|" UP_TO(2) H16_COLON "{2}|" UP_TO(3) H16_COLON "|" UP_TO(4)
#define IPV6 "((" IPV6_HEAD ")(" H16_COLON H16 "|" IPV4 ")|" UP_TO(5) H16 "|" UP_TO(6) ")"
#define URI_BYTE(others) "([-\\w.~!$&'()*+,;=" others "]|%[a-f\\d]{2})"
#define SCHEME           "[a-z][-a-z\\d+.]*:"
#define AUTHORITY        "//(" URI_BYTE(":") "*@)?(\\[[a-f\\d:.]+\\]|" URI_BYTE("") "*)(:\\d*)?"
#define SEGMENTS         "(/" URI_BYTE(":@/") "*)?"
#define PATH(first) \
    "(" AUTHORITY SEGMENTS "|/?|(/" URI_BYTE(":@") "+|" URI_BYTE(first) "+)" SEGMENTS ")"
#define QUERY_FRAGMENT "(\\?" URI_BYTE(":@/?") "*)?(#" URI_BYTE(":@/?") "*)?"

#define WHOLE(pattern) "(?i)^(" pattern ")$"

const struct format format_table[FORMATS_COUNT] = {
    {"date", WHOLE(DATE), 0, "2024-12-31"},
    {"time", WHOLE(TIME), 0, "23:59:00Z"},
    {"date-time", WHOLE(DATE "t" TIME), 0, "2024-12-31T23:59:00Z"},
    {"email", WHOLE(ATOM "(\\." ATOM ")*@" HOSTNAME), 254, "name@example.com"},
    {"hostname", WHOLE(HOSTNAME), 253, "db1.example.com"},
    {"ipv4", WHOLE(IPV4), 0, "192.0.2.1"},
    {"ipv6", WHOLE(IPV6), 0, "2001:db8::1"},
    {"uri", WHOLE(SCHEME PATH(":@") QUERY_FRAGMENT), 0, "https://example.com/path"},
    {"uri-reference", WHOLE("(" SCHEME PATH(":@") "|" PATH("@") ")" QUERY_FRAGMENT), 0, "../path"},
    {"uuid", WHOLE("[a-f\\d]{8}(-[a-f\\d]{4}){3}-[a-f\\d]{12}"), 0,
     "123e4567-e89b-12d3-a456-426614174000"},
    {"json-pointer", WHOLE("(/([^~]|~[01])*)?"), 0, "/servers/0"},
    [FORMAT_REGEX] = {"regex", NULL, 0, "^[a-z]+$"},
};

bool format_is_regex(struct rk_bytes text)
{
    int64_t depth = 0;
    bool is_in_class = false;
    uint8_t previous = '|';
    uint32_t at = 0;

    for (; at < text.size && depth >= 0; at += previous == '\\' ? 2 : 1) {
        const uint8_t byte = text.data[at];
        if (is_in_class || byte == '[') {
            is_in_class = byte != ']';
        } else if (byte == '(' || byte == ')') {
            depth += byte == '(' ? 1 : -1;
        } else if ((byte == '?' && previous == '|') ||
                   ((byte == '*' || byte == '+') && previous != '\0' &&
                    strchr("|(*+?", previous) != NULL)) {
            return false;
        }
        previous = byte;
    }
    return at == text.size && depth == 0 && !is_in_class;
}
