/* The steps that replace a member's state and log with a state that it has fetched from another
 * member. See install_steps.h. Thread: the loop's, before the loop runs. */
#include "install_steps.h"

#include "common/log.h"

bool
install_can_replace_log(const struct log_disk *disk, uint32_t members_count,
                        const struct log_failure *failure)
{
    uint64_t term, vote;
    struct log_failure other;
    return failure->reason == FATAL_CORRUPT && members_count > 1 &&
           log_read_vote(disk, &term, &vote, &other);
}

bool
install_read_old_log(const struct log_options *options, bool abstains, struct old_log *old_out,
                     struct log_failure *failure_out)
{
    struct log *log = abstains ? NULL : log_open(options, failure_out);
    *old_out = (struct old_log){.damaged = !abstains && log == NULL};
    if (log == NULL) {
        return (abstains || failure_out->reason == FATAL_CORRUPT) &&
               log_read_vote(options->disk, &old_out->term, &old_out->vote, failure_out);
    }
    const struct log_loaded *loaded = log_loaded(log);
    old_out->term = loaded->term;
    old_out->vote = loaded->vote;
    old_out->last_index = loaded->first_index + loaded->count - 1;
    log_free(log);
    return true;
}

/* Decodes where the new log starts. `manifest` in the result, the description of the log's
 * snapshot, points into `start`. */
static struct log_base
read_log_base(struct bytes start)
{
    struct cursor cursor = cursor_of(start);
    struct log_base base = {0};
    base.index = cursor_le64(&cursor);
    base.index_term = cursor_le64(&cursor);
    QO_ASSERT(!cursor.failed && base.index > 0);
    base.manifest = bytes_make(cursor.at, (size_t)(cursor.end - cursor.at));
    return base;
}

/* Creates the new log. Returns false if the member's old log has grown beyond the fetched state in
 * the meantime: then the member may have acknowledged entries that this state does not contain. */
static bool
prepare_new_log(const struct install_actions *actions)
{
    struct log_base base = read_log_base(actions->start(actions->context));
    struct old_log old = actions->old_log(actions->context);
    if (old.last_index > base.index) {
        log_line(LOG_INFO, "reborn_late", "index=%llu last_index=%llu",
                 (unsigned long long)base.index, (unsigned long long)old.last_index);
        return false;
    }
    /* If the state's term is higher than the member's, the member has not voted in that term. */
    bool keeps_vote = old.term >= base.index_term;
    base.term = keeps_vote ? old.term : base.index_term;
    base.vote = keeps_vote ? old.vote : 0;
    QO_ASSERT(base.term >= old.term && base.term >= base.index_term);
    actions->create_log(actions->context, &base);
    log_line(LOG_INFO, "reborn", "index=%llu term=%llu", (unsigned long long)base.index,
             (unsigned long long)base.term);
    return true;
}

void
install_run_steps(const struct install_actions *actions)
{
    void *context = actions->context;
    /* The old log is replaced last, because it stores the member's term and vote. */
    if (actions->is_ready(context, INSTALL_STATE) && !actions->is_ready(context, INSTALL_LOG) &&
        !prepare_new_log(actions)) {
        actions->put_back(context);
        return;
    }
    actions->replace(context, INSTALL_STATE);
    actions->replace(context, INSTALL_LOG);
    actions->finish(context);
}
