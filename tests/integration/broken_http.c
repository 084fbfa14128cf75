/* A preloaded library that stands in for a release of libmicrohttpd with which the server does not work. */
#include <microhttpd.h>

enum MHD_Result MHD_queue_response(struct MHD_Connection *connection, unsigned int status_code,
                                   struct MHD_Response *response)
{
    (void)connection;
    (void)status_code;
    (void)response;
    return MHD_NO;
}
