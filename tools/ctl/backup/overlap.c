/* See overlap.h. Thread: main. */
#include "backup/overlap.h"

#include "tools/results.h"

static enum tip_verdict
compare_directory(struct ctl *ctl, const struct segment *segment, struct tip *tip_out,
                  const char **sign_out)
{
    struct series series;
    char why[ARCHIVE_WHY_MAX];
    *tip_out = (struct tip){0};
    if (!series_open(segment->directory, &series, why)) {
        return TIP_PRESENT; /* The scrub reports that (keep.h). */
    }
    tip_read(tip_out, &series, segment->epoch);
    series_close(&series);
    enum tip_verdict verdict = tip_compare(ctl, tip_out, sign_out);
    if (verdict == TIP_PRESENT && tip_out->was_lost) {
        tip_record_revert(segment, false);
    }
    return verdict == TIP_UNKNOWN ? TIP_PRESENT : verdict;
}

enum tip_verdict
overlap_check_gap(struct ctl *ctl, const struct segment *segment, const char **sign_out)
{
    struct tip tip;
    enum tip_verdict verdict = compare_directory(ctl, segment, &tip, sign_out);
    return verdict == TIP_OTHER_EPOCH ? TIP_PRESENT : verdict;
}

enum tip_verdict
overlap_check(struct overlap *overlap, struct ctl *ctl, const struct segment *segment,
              const struct qo_result *log, const char **sign_out)
{
    struct qo_value value;
    bool is_new_node = qo_result_value(log, "previous", &value);
    uint32_t previous = (uint32_t)integer_of_key(log, "previous");
    bool has_entries = (uint64_t)integer_of_key(log, "index") >= segment->next;
    if (overlap->next != segment->next) {
        *overlap = (struct overlap){.next = segment->next};
    }
    bool is_comparable = previous != 0 && overlap->previous != 0;
    if (!overlap->is_compared || (is_new_node && has_entries && !is_comparable)) {
        struct tip tip;
        enum tip_verdict verdict = compare_directory(ctl, segment, &tip, sign_out);
        if (verdict != TIP_PRESENT) {
            return verdict;
        }
        overlap->is_compared = true;
        overlap->previous =
            tip.next == segment->next && tip.checksum != 0 ? tip.checksum : previous;
    }
    if (previous == 0 || overlap->previous == 0 || previous == overlap->previous) {
        return TIP_PRESENT;
    }
    /* Just after a restore or a recovery, a node may still report the old epoch. */
    struct tip_point point;
    enum tip_verdict verdict = tip_request_point(ctl, segment->epoch, &point);
    *sign_out = TIP_SIGN_OTHER_ENTRY;
    return verdict == TIP_PRESENT ? TIP_LOST : verdict == TIP_UNKNOWN ? TIP_FAILED : verdict;
}

void
overlap_advance(struct overlap *overlap, const struct journal_entry *entry)
{
    overlap->next = entry->index + 1;
    if (entry->bytes.size > 0) {
        overlap->previous = journal_checksum(entry);
        overlap->entry_index = entry->index;
    }
}
