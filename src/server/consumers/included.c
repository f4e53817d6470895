/* See included.h. Thread: reader. */
#include "consumers/included.h"

#include "consumers/state.h"
#include "machine/machine.h"
#include "wire/writer.h"

static struct bytes
select_attributes(struct buf *out, const struct consumer_names *include, struct bytes all)
{
    struct attributes_iterator iterator = attributes_begin(all);
    struct attribute attribute;
    if (consumer_names_accept(include, bytes_text("*"))) {
        return all;
    }
    buf_clear(out);
    struct attributes_builder builder = attributes_build(out);
    while (attributes_next(&iterator, &attribute)) {
        if (consumer_names_accept(include, attribute.name)) {
            attributes_append(&builder, attribute.name, attribute.type, attribute.value);
        }
    }
    return attributes_built(&builder);
}

struct bytes
included_order(struct included *included, struct reading *reading,
               const struct consumer_names *include, const struct event_record *event)
{
    struct order_record record;
    if (!include->present) {
        return BYTES_NONE;
    }
    buf_clear(&included->order);
    if (consumer_read_order(reading->view, event, &reading->record, &record)) {
        const struct machine *machine = reading_definition(reading, record.definition)->machine;
        wire_put_included(&included->order, machine_state_name(machine, record.state),
                          record.version,
                          select_attributes(&included->attributes, include, record.attributes));
    } else {
        wire_put_nil(&included->order);
    }
    return buf_bytes(&included->order);
}

void
included_free(struct included *included)
{
    buf_free(&included->attributes);
    buf_free(&included->order);
}
