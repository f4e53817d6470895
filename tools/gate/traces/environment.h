/*
 * environment: reads OpenTelemetry's variables, as its specification defines them. Prints a warning
 * for an invalid value, and ignores it.
 *
 * Thread: main; environment_endpoint_name(): any.
 */
#ifndef GATE_TRACES_ENVIRONMENT_H
#define GATE_TRACES_ENVIRONMENT_H

#include <curl/curl.h>
#include <jansson.h>

/* Returns the name of the variable with the collector's address. */
const char *environment_endpoint_name(void);
/* Returns the URL for spans, which the caller frees with mem_free(), or NULL if traces are off. */
char *environment_url(void);
/* Returns the file with the collector's authority, or NULL. */
const char *environment_ca_file(void);
/* Appends the headers for the collector, and returns the list. */
struct curl_slist *environment_add_headers(struct curl_slist *headers);
/* Returns the attributes of the resource, which describe this process, as an object of strings. */
json_t *environment_resource(void);

#endif
