/* See tools/older.h. Thread: any. */
#include "tools/older.h"

#include "common/bytes.h"

static uint64_t
first_seq_of(const json_t *machine)
{
    return (uint64_t)json_integer_value(json_object_get(machine, "first_seq"));
}

/* Returns the lowest `first_seq` above `seq`, or UINT64_MAX. */
static uint64_t
next_first_seq(const json_t *machines, uint64_t seq)
{
    uint64_t next = UINT64_MAX;
    for (size_t i = 0; i < json_array_size(machines); i++) {
        uint64_t first = first_seq_of(json_array_get(machines, i));
        next = first > seq && first < next ? first : next;
    }
    return next;
}

uint64_t
older_select(const json_t *machines, uint64_t *from_seq, struct qo_request *read)
{
    uint64_t oldest = next_first_seq(machines, 0);
    *from_seq = oldest != UINT64_MAX && oldest > *from_seq ? oldest : *from_seq;
    uint64_t end_seq = next_first_seq(machines, *from_seq);
    if (end_seq == UINT64_MAX) {
        return end_seq;
    }
    const char **names = mem_alloc(json_array_size(machines) * sizeof *names);
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(machines); i++) {
        const json_t *machine = json_array_get(machines, i);
        if (first_seq_of(machine) <= *from_seq) {
            names[count++] = json_string_value(json_object_get(machine, "machine"));
        }
    }
    (void)qo_request_set_texts(read, "machines", names, count);
    mem_free(names);
    return end_seq;
}
