/*
 * target: the callbacks with which libmicrohttpd parses the path and the query of a request.
 *
 * They also work around a bug in version 1.0.1, which writes through a NULL pointer if a long
 * request has no headers, and its last query argument has no `=`. No handler runs before that. So
 * target_prepare() replaces the last character by `=`, and target_leave_encoded() restores it once
 * the library has split the argument there. The argument gets an empty value instead of NULL.
 *
 * Thread: the loop of the connection.
 */
#ifndef GATE_HTTP_TARGET_H
#define GATE_HTTP_TARGET_H

#include <microhttpd.h>

/* For MHD_OPTION_URI_LOG_CALLBACK. Returns NULL. */
void *target_prepare(void *context, const char *target, struct MHD_Connection *connection);

/* For MHD_OPTION_UNESCAPE_CALLBACK. Prevents decoding: the gateway splits a path before it decodes
 * the parts, because an id may contain an encoded slash. */
size_t target_leave_encoded(void *context, struct MHD_Connection *connection, char *text);

#endif
