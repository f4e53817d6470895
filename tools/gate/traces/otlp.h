/* otlp: encodes spans in Protocol Buffers, as opentelemetry/proto/trace/v1/trace.proto defines
 * them. Thread: any. */
#ifndef GATE_TRACES_OTLP_H
#define GATE_TRACES_OTLP_H

#include <jansson.h>

#include "common/bytes.h"

enum span_kind { SPAN_SERVER = 2, SPAN_CLIENT = 3 };
enum { TRACEPARENT_SIZE = 56 }; /* Of version 00, with a NUL. */

struct span {
    char traceparent[TRACEPARENT_SIZE]; /* Names the trace and this span. */
    char parent[17];                    /* In hexadecimal. */
    enum span_kind kind;
    int64_t began_us; /* By the monotonic clock. */
    bool has_failed;
    struct buf attributes;
};

/* The positions of the parts of a traceparent. */
enum { TRACEPARENT_TRACE = 3, TRACEPARENT_SPAN = 36, TRACEPARENT_FLAGS = 53 };

/* Ignores a `value` that is NULL. It must be UTF-8. */
void otlp_add_text(struct span *span, const char *key, const char *value);
void otlp_add_number(struct span *span, const char *key, uint64_t value);

/* Appends a span that ends now. */
void otlp_put_span(struct buf *out, const struct span *span, const char *name);
/* Appends an ExportTraceServiceRequest with the results of otlp_put_span(). `attributes` is an
 * object of strings that describes the resource. */
void otlp_put_request(struct buf *out, json_t *attributes, struct bytes spans);

#endif
