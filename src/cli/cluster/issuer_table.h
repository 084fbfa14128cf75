/* issuer_table.h -- shows which CAs signed the members' certificates, and which CAs the members trust.
 *
 * Thread: the main one. */
#ifndef RK_CLI_CLUSTER_ISSUER_TABLE_H
#define RK_CLI_CLUSTER_ISSUER_TABLE_H

#include "cli/member_status.h"

/* Appends a table with a row for every member, and then the name of each CA in it. */
void issuer_table_render(struct rk_buf *buf, const struct survey *survey);

#endif
