/* Reads the rows of the queue. See scan.h. Thread: one at a time. */
#include "bounds.h"
#include "scan.h"

enum { STEPS_PER_SEEK = 64 }; /* Passing this many rows takes about as long as a seek. */

static bool
step(struct scan *scan)
{
    struct store_listed listed;
    bool found = store_list_next_row(scan->list, &listed);
    scan->row.range =
        (struct range){scan->row.range.last + 1, found ? listed.entered_seq : scan->search->seq};
    scan->row.id = found ? listed.id : BYTES_NONE;
    scan->row.is_loaded = false;
    return found;
}

bool
rows_move_to(struct scan *scan, uint64_t position)
{
    if (scan->list != NULL) {
        for (uint32_t i = 0; i < STEPS_PER_SEEK && scan->row.range.last < position; i++) {
            bool found = step(scan);
            if (scan->row.range.last >= position) {
                return found;
            }
        }
        store_list_end(scan->list);
    }
    scan->list =
        store_list_begin(scan->view, scan->search->machine, scan->search->list, position - 1);
    scan->row.range.last = position - 1;
    scan->work += WORK_OF_READ;
    return step(scan);
}

bool
rows_load(struct scan *scan)
{
    struct row *row = &scan->row;
    if (!row->is_loaded) {
        buf_clear(&scan->encoded);
        bool exists = store_view_get_order(scan->view, row->id, &scan->encoded);
        if (exists && !order_record_decode(buf_bytes(&scan->encoded), &row->record)) {
            qo_fatal(FATAL_CORRUPT, "the record of order %.*s does not decode",
                     BYTES_FORMAT(row->id));
        }
        row->is_loaded = true;
        row->is_waiting = exists && row->record.entered_seq == row->range.last;
        scan->work += WORK_OF_READ + scan->encoded.size;
    }
    return row->is_waiting;
}

bool
rows_load_order(struct scan *scan, struct bytes id, uint64_t position)
{
    QO_PRE(scan->list == NULL);
    scan->row.range = (struct range){position, position};
    scan->row.id = id;
    scan->row.is_loaded = false;
    return rows_load(scan);
}
