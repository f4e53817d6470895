/* page: serves the gateway's web page. The build combines its HTML, style and scripts into one
 * file. Thread: main, except that page_get() runs on the thread of the HTTP request. */
#ifndef GATE_PAGE_PAGE_H
#define GATE_PAGE_PAGE_H

#include "http/exchange.h"

/* Returns the Content-Security-Policy of the page, which the caller frees with mem_free(). The
 * policy allows the page's own style and script, which it identifies by their hashes. It also lets
 * the page send requests to this gateway. */
char *page_make_policy(void);

enum MHD_Result page_get(struct exchange *exchange);

#endif
