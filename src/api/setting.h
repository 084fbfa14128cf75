/* setting.h -- ?pointer: reads one setting of a key or an app with a JSON pointer (RFC 6901).
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_SETTING_H
#define RK_API_SETTING_H

#include "api/api.h"
#include "settings/value.h"

/* Returns false, with an error response, if the request has a malformed ?pointer. */
bool setting_pointer_check(const struct api_call *call, struct http_response *response);

/* Responds with the setting that ?pointer selects, as JSON, or with ?raw a string without its quotes. 
 * The status is 404 if there is no such setting, and 422 if the text cannot be parsed or several documents have it.
 * A large text may defer the call. */
void setting_render(struct api_call *call, const struct settings_source *source,
                    struct http_response *response);

#endif
