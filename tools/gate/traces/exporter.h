/*
 * exporter: sends spans to the collector that the environment names, from its own thread.
 *
 * Spans are dropped if the queue is full or the last attempt of an export fails, so no request
 * waits for a collector.
 *
 * Thread: any; exporter_start() and exporter_stop(): main, while no other thread makes spans.
 */
#ifndef GATE_TRACES_EXPORTER_H
#define GATE_TRACES_EXPORTER_H

#include "otlp.h"

/* Does nothing if traces are off. Returns false after printing the reason. */
bool exporter_start(void);
/* Sends the remaining spans, for up to GATE_EXPORT_LAST_MS. */
void exporter_stop(void);

bool exporter_is_on(void);
/* Queues a span that ends now. */
void exporter_add(const struct span *span, const char *name);
uint64_t exporter_count_dropped(void);

#endif
