/* See oracle.h. Thread: the simulator has only one. */
#include "jobs/oracle.h"

#include "story.h"

enum { TAKES_MAX = 1 << 17 }; /* In one run. */
_Static_assert(JOBS <= 64, "a set of jobs is a uint64_t");

static struct job_take *takes[TAKES_MAX];
static uint32_t takes_count;
static struct list pending;

static bool
scan_for_take(struct job_take *take, int64_t time)
{
    bool has_eligible = false;
    for (uint32_t i = 0; i < JOBS; i++) {
        enum job_obstacle obstacle = naive_obstacle(naive_job(i), &take->query, time);
        bool is_polled = naive_job(i)->idle_until != 0;
        has_eligible |= obstacle == JOB_ELIGIBLE;
        if (is_polled || obstacle != JOB_ELIGIBLE) {
            take->always_eligible &= ~JOB_BIT(i);
        }
        if (is_polled || obstacle < JOB_OUT_OF_STOCK) {
            take->always_ready &= ~JOB_BIT(i);
        }
    }
    return has_eligible;
}

const struct job_take *
oracle_scan(int64_t time)
{
    const struct job_take *found = NULL;
    LIST_EACH (struct job_take, take, &pending, link) {
        found = scan_for_take(take, time) ? take : found;
    }
    return found;
}

struct job_take *
oracle_begin(const struct job_query *query)
{
    QO_PRE(takes_count < TAKES_MAX);
    struct job_take *take = mem_zalloc(sizeof *take);
    take->number = takes_count++;
    take->query = *query;
    take->first_seq = naive_seq() + 1;
    take->always_eligible = take->always_ready = UINT64_MAX >> (64 - JOBS);
    for (uint32_t i = 0; i < JOBS; i++) {
        take->first_obstacles[i] = naive_obstacle(naive_job(i), query, naive_time());
    }
    (void)scan_for_take(take, naive_time());
    takes[take->number] = take;
    list_append(&pending, &take->link);
    return take;
}

void
oracle_end(struct job_take *take)
{
    take->always_eligible = take->always_ready = 0;
    list_remove(&pending, &take->link);
}

struct job_take *
oracle_take_of(struct bytes trace)
{
    QO_PRE(trace.size > 0 && model_number_of(trace) < takes_count);
    return takes[model_number_of(trace)];
}

static bool
has_priority(const struct job_take *take, uint32_t number, const struct job *chosen)
{
    const struct job *job = naive_job(number);
    bool is_rival = job->article != 0 && job->article == chosen->article &&
                    job->edited_seq < take->first_seq && chosen->edited_seq < take->first_seq;
    return job->entered_seq < chosen->entered_seq &&
           ((is_rival ? take->always_ready : take->always_eligible) & JOB_BIT(number)) != 0 &&
           naive_obstacle(job, &take->query, naive_time()) == JOB_ELIGIBLE;
}

/* After an edit, the search may have seen another article or gate. */
static bool
may_compete(const struct job_take *take, const struct job *a, const struct job *b)
{
    return (a->article != 0 && a->article == b->article) || (a->gate != 0 && a->gate == b->gate) ||
           a->edited_seq >= take->first_seq || b->edited_seq >= take->first_seq;
}

static bool
may_pass_over(const struct job_take *take, uint32_t number, uint32_t chosen)
{
    uint64_t others = (take->reserved | take->candidates) & ~JOB_BIT(chosen) & ~JOB_BIT(number);
    for (uint32_t i = 0; i < JOBS; i++) {
        if ((others & JOB_BIT(i)) != 0 && may_compete(take, naive_job(i), naive_job(number))) {
            return true;
        }
    }
    return take->has_overflowed || (take->reserved & JOB_BIT(number)) != 0;
}

static void
count_choice(const struct job_take *take, uint32_t number)
{
    enum job_obstacle obstacle = take->first_obstacles[number];
    uint64_t *counts = story->counts.jobs;
    counts[JOBS_AFTER_CONDITION] += obstacle == JOB_HELD;
    counts[JOBS_AFTER_BACKOFF] += obstacle == JOB_IN_BACKOFF;
    counts[JOBS_AFTER_GATE] += obstacle == JOB_GATED;
    counts[JOBS_AFTER_STOCK] += obstacle == JOB_OUT_OF_STOCK;
    counts[JOBS_OTHER_NAME] += naive_job(number)->machine_version % 2 != take->query.names % 2;
}

void
oracle_check_choice(struct job_take *take, uint32_t number)
{
    const struct job *job = naive_job(number);
    EXPECT(naive_obstacle(job, &take->query, naive_time()) == JOB_ELIGIBLE,
           "take %u gets job-%u during its backoff, %lld us after failure %u", take->number, number,
           (long long)(naive_time() - job->failed_at), job->failures);
    for (uint32_t older = 0; older < JOBS; older++) {
        if (has_priority(take, older, job)) {
            EXPECT(may_pass_over(take, older, number),
                   "take %u gets job-%u, and passes over the older job-%u", take->number, number,
                   older);
            story->counts.jobs[JOBS_PASSED_OVER]++;
        }
    }
    count_choice(take, number);
    take->taken[take->taken_count].job = number;
    take->taken[take->taken_count].attempt = job->failures + 1;
    take->taken[take->taken_count++].version = job->version + 1;
}

void
oracle_check_response(struct job_take *take, const struct wire_order *orders, uint32_t count)
{
    EXPECT(count == take->taken_count, "take %u returns %u jobs, but has taken %u", take->number,
           count, take->taken_count);
    EXPECT(count > 0 || take->always_eligible == 0,
           "take %u is empty, although job-%d was eligible throughout", take->number,
           __builtin_ctzll(take->always_eligible));
    for (uint32_t i = 0; i < count; i++) {
        EXPECT(model_number_of(orders[i].id) == take->taken[i].job &&
                   orders[i].version == take->taken[i].version &&
                   orders[i].attempt == take->taken[i].attempt,
               "take %u returns %.*s in attempt %u, but has taken job-%u in attempt %u",
               take->number, BYTES_FORMAT(orders[i].id), (unsigned)orders[i].attempt,
               take->taken[i].job, take->taken[i].attempt);
    }
    take->is_answered = true;
    story->counts.taken += count;
    story->counts.jobs[JOBS_EMPTY] += count == 0;
}
