/* Observes each slice of the real search, through the linker. It records the only excuses for
 * passing over a job (oracle.h), and counts evictions and overflows. It never decides whether a job
 * is eligible. Thread: the simulator has only one. */
#include "jobs/oracle.h"
#include "member.h"
#include "scan.h" /* In src/queues. */
#include "story.h"

static uint64_t
candidates_of(const struct seeker *seeker)
{
    uint64_t jobs = 0;
    for (uint32_t i = 0; i < seeker_count(seeker); i++) {
        const struct candidate *candidate = seeker_candidate(seeker, i);
        jobs |= JOB_BIT(model_number_of(bytes_make(candidate->id, candidate->id_size)));
    }
    return jobs;
}

static uint64_t
reserved_by_others(const struct slice *slice, const struct seeker *seeker)
{
    uint64_t jobs = 0;
    for (uint32_t i = 0; i < slice->holders_count; i++) {
        jobs |= candidates_of(slice->holders[i]);
    }
    for (uint32_t i = 0; i < slice->seekers_count; i++) {
        jobs |= slice->seekers[i] != seeker ? candidates_of(slice->seekers[i]) : 0;
    }
    return jobs;
}

static bool
has_untracked_orders(const struct search *search, const struct seeker *seeker)
{
    LIST_EACH (const struct filter, filter, &search->skips.filters, link) {
        if (memcmp(&filter->key, &seeker->query.key, sizeof filter->key) == 0) {
            return !polling_covers(&filter->polling, UINT64_MAX);
        }
    }
    return false;
}

/* The linker chooses these names. NOLINTBEGIN(readability-identifier-naming) */
__typeof__(search_run) __real_search_run, __wrap_search_run;
__typeof__(skips_trim) __real_skips_trim, __wrap_skips_trim;
__typeof__(skips_block) __real_skips_block, __wrap_skips_block;
/* NOLINTEND(readability-identifier-naming) */

void
__wrap_search_run(struct search *search, struct store_view *view, struct slice *slice)
{
    __real_search_run(search, view, slice);
    story->counts.jobs[JOBS_UNFINISHED_SLICES] += slice->is_unfinished;
    for (uint32_t i = 0; i < slice->seekers_count; i++) {
        const struct seeker *seeker = slice->seekers[i];
        /* Only the takes of queue runs have a trace. */
        if (seeker->result == SEARCH_FOUND && seeker->query.take.trace.size > 0) {
            struct job_take *take = oracle_take_of(seeker->query.take.trace);
            /* The search's own claim is no excuse unless the cache has really been full. */
            take->has_overflowed =
                story->counts.jobs[JOBS_OVERFLOWS] > 0 && has_untracked_orders(search, seeker);
            take->reserved = reserved_by_others(slice, seeker);
            take->candidates = candidates_of(seeker);
            story->counts.jobs[JOBS_FOLLOWER_WAKES] += !member_leads(member_running());
            story_add(member_running(), "finds jobs %llx for take %u after event %llu",
                      (unsigned long long)take->candidates, take->number,
                      (unsigned long long)search->seq);
        }
    }
}

void
__wrap_skips_trim(struct skips *skips, const struct slice *slice)
{
    uint64_t before = skips->filters.count;
    __real_skips_trim(skips, slice);
    story->counts.jobs[JOBS_EVICTIONS] += before - skips->filters.count;
}

struct blocker *
__wrap_skips_block(struct skips *skips, struct filter *filter, const struct blocker_key *key,
                   struct range range)
{
    struct blocker *blocker = __real_skips_block(skips, filter, key, range);
    story->counts.jobs[JOBS_OVERFLOWS] += blocker == NULL;
    return blocker;
}
