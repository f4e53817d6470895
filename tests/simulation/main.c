/*
 * simulation: simulates a cluster for each seed, and prints the seeds that fail. Each such run is a
 * separate process. See README.md.
 * Thread: main.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <malloc.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/log.h"
#include "distance/cases.h"
#include "outages/clocks.h"
#include "outages/scenarios.h"
#include "run.h"
#include "story.h"

enum {
    /* The limit for one run, in real time. A run that takes longer is in an endless loop. */
    SEED_SECONDS_MAX = 300,
    /* The number of lines printed from the end of a failed run's log (its story, see story.h).
     * --replay prints all lines that were kept. */
    STORY_SHOWN = 60,
    PROGRESS_US = 10000000,
    /* This is only address space: a page takes memory once a run touches it. */
    HEAP_BYTES = 512 << 20,
    HUGE_PAGE_BYTES = 2 << 20,
};

struct campaign {
    uint64_t first, seeds; /* The first seed, and the number of seeds or 0 for no limit. */
    int64_t time_us;       /* The time limit, or 0 for no limit. */
    bool replay, expect_finding, quiet, queues, ledger;
    struct world_rules rules;
    const char *without; /* The argument of --without, or NULL if all rules (run.h) are on. */
    uint64_t members;    /* The number of members, or 0 if each seed determines it. */
    enum run_changes changes;
    const char *round_trips; /* The argument of --round-trips, or NULL for runs with faults. */
    bool outages, clocks;
    char directory[64];
    /* The results so far. */
    int64_t begun_us;
    uint64_t done, failed;
    struct story_counts counts;
};

static const char *program;

/* Each run is a new process. With small pages, its page faults take longer than the simulation
 * itself on some computers. So the heap uses huge pages, and never returns freed memory to the
 * kernel. */
static void
reserve_heap(void)
{
    (void)mallopt(M_MMAP_MAX, 0);
    (void)mallopt(M_TRIM_THRESHOLD, INT_MAX);
    char *heap = malloc(HEAP_BYTES);
    if (heap != NULL) {
        char *begin = heap + HUGE_PAGE_BYTES - (uintptr_t)heap % HUGE_PAGE_BYTES;
        (void)madvise(begin, HEAP_BYTES - HUGE_PAGE_BYTES, MADV_HUGEPAGE);
    }
    free(heap);
}

static void
remove_files(const struct campaign *campaign)
{
    char path[128];
    (void)snprintf(path, sizeof path, "%s/log", campaign->directory);
    (void)unlink(path);
}

static _Noreturn void
run_in_child(const struct campaign *campaign, uint64_t seed)
{
    char path[128];
    (void)snprintf(path, sizeof path, "%s/log", campaign->directory);
    int log = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND, 0600);
    if (log >= 0) {
        (void)dup2(log, STDERR_FILENO);
    }
    log_set_level(campaign->replay ? LOG_INFO : LOG_ERROR);
    (void)alarm(SEED_SECONDS_MAX);
    if (campaign->round_trips != NULL) {
        distance_run_case(campaign->round_trips, seed, &campaign->rules);
        _exit(0);
    }
    if (campaign->outages || campaign->clocks) {
        (campaign->clocks ? clocks_run_seed : outage_run_seed)(seed, &campaign->rules);
        _exit(0);
    }
    run_seed(seed, &(struct run_options){
                       .rules = &campaign->rules,
                       .members_count = (unsigned)campaign->members,
                       .changes = campaign->changes,
                       .queues = campaign->queues,
                       .ledger = campaign->ledger,
                   });
    _exit(0);
}

/* Runs one seed. Returns true if no fault was found. Otherwise story->finding describes the
 * fault. */
static bool
run_one(const struct campaign *campaign, uint64_t seed)
{
    int status = 0;
    memset(story, 0, sizeof *story);
    remove_files(campaign);
    pid_t child = fork();
    if (child == 0) {
        run_in_child(campaign, seed);
    }
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    if (child < 0) {
        (void)snprintf(story->finding, sizeof story->finding, "cannot fork: %s", strerror(errno));
    } else if (WIFSIGNALED(status)) {
        (void)snprintf(story->finding, sizeof story->finding, "the run ended by signal %d%s",
                       WTERMSIG(status), WTERMSIG(status) == SIGALRM ? " (it took too long)" : "");
    } else if (WEXITSTATUS(status) != 0 && story->finding[0] == '\0') {
        (void)snprintf(story->finding, sizeof story->finding, "the run ended with status %d",
                       WEXITSTATUS(status));
    }
    return story->finding[0] == '\0';
}

static void
show_story(uint64_t lines_max)
{
    uint64_t kept = story->lines_count < STORY_LINES ? story->lines_count : STORY_LINES;
    uint64_t shown = kept < lines_max ? kept : lines_max;
    for (uint64_t at = story->lines_count - shown; at < story->lines_count; at++) {
        (void)printf("  %s\n", story->lines[at % STORY_LINES]);
    }
}

static void
show_log(const struct campaign *campaign)
{
    char path[128], line[512];
    (void)snprintf(path, sizeof path, "%s/log", campaign->directory);
    FILE *log = fopen(path, "r");
    while (log != NULL && fgets(line, sizeof line, log) != NULL) {
        (void)printf("  | %s", line);
    }
    if (log != NULL) {
        (void)fclose(log);
    }
}

static void
add_counts(struct campaign *campaign)
{
    union {
        struct story_counts counts;
        uint64_t each[sizeof(struct story_counts) / sizeof(uint64_t)];
    } all = {campaign->counts}, one = {story->counts};
    for (size_t i = 0; i < sizeof all.each / sizeof all.each[0]; i++) {
        all.each[i] += one.each[i];
    }
    campaign->counts = all.counts;
}

static void
show_failure(const struct campaign *campaign, uint64_t seed)
{
    (void)printf("seed %" PRIu64 " failed: %s\n", seed, story->finding);
    show_story(STORY_SHOWN);
    show_log(campaign);
    (void)printf("replay with: tests/simulation/run%s%s",
                 campaign->without != NULL ? " --without " : "",
                 campaign->without != NULL ? campaign->without : "");
    if (campaign->changes != RUN_CHANGES_DRAWN) {
        (void)printf(campaign->changes == RUN_CHANGES ? " --changes" : " --no-changes");
    }
    if (campaign->outages || campaign->clocks) {
        (void)printf(campaign->clocks ? " --clocks" : " --outages");
    }
    if (campaign->round_trips != NULL) {
        (void)printf(" --round-trips %s", campaign->round_trips);
    }
    if (campaign->ledger) {
        (void)printf(" --ledger");
    }
    if (campaign->queues) {
        (void)printf(" --queues");
    }
    if (campaign->members != 0) {
        (void)printf(" --members %" PRIu64, campaign->members);
    }
    (void)printf(" --replay %" PRIu64 "\n", seed);
}

/* Prints the speed of the simulation. It is measured against processor time, which, unlike real
 * time, hardly depends on what else the computer is doing. */
static void
show_speed(const struct story_counts *counts)
{
    struct rusage used;
    (void)getrusage(RUSAGE_CHILDREN, &used);
    uint64_t cpu_ms = (uint64_t)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1000 +
                      (uint64_t)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1000;
    uint64_t simulated_ms = counts->simulated_us / 1000;
    (void)printf("%" PRIu64 " simulated s per second of processor time, %" PRIu64 ".%" PRIu64
                 " requests answered per simulated s\n",
                 simulated_ms / (cpu_ms > 0 ? cpu_ms : 1),
                 counts->answers * 1000 / (simulated_ms > 0 ? simulated_ms : 1),
                 counts->answers * 10000 / (simulated_ms > 0 ? simulated_ms : 1) % 10);
}

static void
show_summary(const struct campaign *campaign)
{
    show_speed(&campaign->counts);
    const struct story_counts *counts = &campaign->counts;
    int64_t real_us = clock_monotonic_us() - campaign->begun_us;
    uint64_t simulated = counts->simulated_us / 1000000;
    (void)printf("%s: %" PRIu64 " seeds, %" PRIu64 " failed; %" PRIu64 " simulated s in %" PRId64
                 " s (%" PRIu64 " a s); %" PRIu64 " done, %" PRIu64 " refused, %" PRIu64
                 " replayed, %" PRIu64 " unknown, %" PRIu64 " reads, %" PRIu64 " fed, %" PRIu64
                 " fired, %" PRIu64 " removed; %" PRIu64 " terms, %" PRIu64 " crashes, %" PRIu64
                 " torn, %" PRIu64 " snapshots, %" PRIu64 " failed disks, %" PRIu64
                 " times no room, %" PRIu64 " flipped bits, %" PRIu64 " logs refused, %" PRIu64
                 " members begun again, %" PRIu64 " lost, %" PRIu64 " stuck, %" PRIu64
                 " leads handed over, %" PRIu64 " changes of members; %" PRIu64 " taken, %" PRIu64
                 " leased, %" PRIu64 " heard; %" PRIu64 " wrong members; %" PRIu64
                 " upgrades to the floor\n",
                 program, campaign->done, campaign->failed, simulated, real_us / 1000000,
                 counts->simulated_us / (uint64_t)(real_us > 0 ? real_us : 1), counts->acknowledged,
                 counts->refused, counts->replayed, counts->unknown, counts->reads, counts->fed,
                 counts->fired, counts->removed, counts->terms, counts->crashes, counts->torn,
                 counts->snapshots, counts->storage_failures, counts->no_room, counts->flips,
                 counts->abstained, counts->installs, counts->lost, counts->stuck,
                 counts->transfers, counts->changes, counts->taken, counts->leased, counts->heard,
                 counts->wrong, counts->floor_steps);
}

static int
run_campaign(struct campaign *campaign)
{
    int64_t progress_us = PROGRESS_US;
    campaign->begun_us = clock_monotonic_us();
    for (uint64_t seed = campaign->first;; seed++) {
        int64_t passed_us = clock_monotonic_us() - campaign->begun_us;
        if ((campaign->seeds != 0 && campaign->done == campaign->seeds) ||
            (campaign->time_us != 0 && passed_us >= campaign->time_us)) {
            break;
        }
        bool right = run_one(campaign, seed);
        campaign->done++;
        campaign->failed += !right;
        add_counts(campaign);
        if (!right && campaign->expect_finding) {
            (void)printf("found after %" PRIu64 " seeds, in seed %" PRIu64 ": %s\n", campaign->done,
                         seed, story->finding);
            break;
        }
        if (!right && !campaign->replay) {
            show_failure(campaign, seed);
        }
        if (passed_us >= progress_us && !campaign->quiet) {
            progress_us = passed_us + PROGRESS_US;
            (void)printf("%" PRIu64 " seeds, %" PRIu64 " failed, after %" PRId64 " s\n",
                         campaign->done, campaign->failed, passed_us / 1000000);
            (void)fflush(stdout);
        }
    }
    if (campaign->replay) {
        show_story(STORY_LINES);
        show_log(campaign);
        (void)printf("fingerprint %016" PRIx64 "\n", story->fingerprint);
    }
    show_summary(campaign);
    if (campaign->ledger && !coverage_print(campaign->counts.ledger, ledger_count_names,
                                            LEDGER_COUNTS, campaign->done)) {
        return 1;
    }
    if (campaign->queues && !coverage_report(campaign->counts.jobs, campaign->done)) {
        return 1;
    }
    return (campaign->failed != 0) == campaign->expect_finding ? 0 : 1;
}

static int
show_usage(void)
{
    (void)fprintf(stderr,
                  "usage: %s [--seeds N] [--minutes M | --seconds S] [--first SEED]\n"
                  "       %s --replay SEED\n"
                  "  --members N      number of members (drawn from the seed)\n"
                  "  --changes        change members in each run; --no-changes: in none\n"
                  "  --seeds N        number of seeds (100 if no time is given)\n"
                  "  --first SEED     first seed; the next ones follow (from the clock)\n"
                  "  --replay SEED    run this seed and print its whole story\n"
                  "  --without RULE   turn off this rule of the shim, the log or read rounds\n"
                  "  --ledger         check effects, acknowledgements, amendments and migrations\n"
                  "  --queues         compare takes with a naive model of their queue\n"
                  "  --round-trips C  inject no faults, and count the round trips of case C\n"
                  "  --outages        check the grace period and the pause of timeouts\n"
                  "  --clocks         check the rule for a doubtful time\n"
                  "  --expect-finding exit 0 at the first finding, and 1 without one\n",
                  program, program);
    return 2;
}

static bool
read_options(struct campaign *campaign, int count, char **words)
{
    bool good = true, first_given = false;
    for (int i = 1; i < count && good; i++) {
        const char *value = i + 1 < count ? words[i + 1] : NULL;
        char *end = NULL;
        uint64_t number = value != NULL ? strtoull(value, &end, 10) : 0;
        bool is_number = value != NULL && *value >= '0' && *value <= '9' && *end == '\0';
        if (strcmp(words[i], "--outages") == 0 || strcmp(words[i], "--clocks") == 0) {
            *(words[i][2] == 'c' ? &campaign->clocks : &campaign->outages) = true;
            continue;
        }
        if (strcmp(words[i], "--expect-finding") == 0) {
            campaign->expect_finding = true;
            continue;
        }
        if (strcmp(words[i], "--ledger") == 0) {
            campaign->ledger = true;
            continue;
        }
        if (strcmp(words[i], "--queues") == 0) {
            campaign->queues = true;
            continue;
        }
        if (strcmp(words[i], "--changes") == 0 || strcmp(words[i], "--no-changes") == 0) {
            campaign->changes = words[i][2] == 'c' ? RUN_CHANGES : RUN_NO_CHANGES;
            continue;
        }
        if (strcmp(words[i], "--without") == 0 && value != NULL) {
            campaign->without = value;
            good = run_rules_without(value, &campaign->rules);
        } else if (strcmp(words[i], "--round-trips") == 0 && value != NULL) {
            campaign->round_trips = value;
        } else if (strcmp(words[i], "--seeds") == 0) {
            campaign->seeds = number;
            good = is_number;
        } else if (strcmp(words[i], "--minutes") == 0) {
            campaign->time_us = (int64_t)number * 60000000;
            good = is_number;
        } else if (strcmp(words[i], "--seconds") == 0) {
            campaign->time_us = (int64_t)number * 1000000;
            good = is_number;
        } else if (strcmp(words[i], "--members") == 0) {
            campaign->members = number;
            good = is_number && number >= 1 && number <= 5;
        } else if (strcmp(words[i], "--first") == 0 || strcmp(words[i], "--replay") == 0) {
            campaign->replay = words[i][2] == 'r';
            campaign->first = number;
            first_given = true;
            good = is_number;
        } else {
            good = false;
        }
        i++;
    }
    if (!first_given) {
        campaign->first = (uint64_t)clock_wall_us();
    }
    if (campaign->replay) {
        campaign->seeds = 1;
    } else if (campaign->seeds == 0 && campaign->time_us == 0) {
        campaign->seeds = 100;
    }
    return good;
}

int
main(int count, char **words)
{
    struct campaign campaign = {.rules = {.shim = shim_rules_all}};
    program = "simulation";
    if (!read_options(&campaign, count, words)) {
        return show_usage();
    }
    const char *base = getenv("TMPDIR");
    (void)snprintf(campaign.directory, sizeof campaign.directory, "%.30s/quorder-sim-XXXXXX",
                   base == NULL ? "/tmp" : base);
    if (mkdtemp(campaign.directory) == NULL) {
        (void)fprintf(stderr, "cannot create %s: %s\n", campaign.directory, strerror(errno));
        return 2;
    }
    reserve_heap();
    story_open();
    int status = run_campaign(&campaign);
    remove_files(&campaign);
    (void)rmdir(campaign.directory);
    return status;
}
