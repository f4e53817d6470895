/*
 * url: splits the URL of a webhook.
 *
 * Thread: any; pure. Memory: the parts point into the URL.
 */
#ifndef CONSUMERS_URL_H
#define CONSUMERS_URL_H

#include <stdbool.h>

#include "common/bytes.h"

struct consumer_url {
    struct bytes scheme;    /* With "://". */
    struct bytes host;      /* An IPv6 address has its brackets. */
    struct bytes host_port; /* The host, and the port if the URL has one. */
};

/* Returns false unless `text` is an http or https URL with a host. */
bool consumer_url_parse(struct bytes text, struct consumer_url *url_out);

#endif
