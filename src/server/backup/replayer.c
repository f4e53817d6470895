/* See replayer.h. Thread: main. */
#include "replayer.h"

#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/directory.h"
#include "lost/report.h"
#include "store/damage.h"
#include "store/files.h"

/* In shared memory. */
struct replayer {
    sem_t start;
    pid_t supervisor; /* 0 once it has exited. */
    bool is_prepared;
    char result[QO_PATH_MAX + 64];
    struct replay_job job;
};

/* Forks a process that does not outlive this one. */
static pid_t
fork_dependent(void)
{
    pid_t parent = getpid(), child = fork();
    if (child == 0 && (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)) {
        _exit(EXIT_FAILURE);
    }
    return child;
}

static bool
has_succeeded(pid_t child)
{
    int status;
    return child > 0 && waitpid(child, &status, 0) == child && WIFEXITED(status) &&
           WEXITSTATUS(status) == EXIT_SUCCESS;
}

static _Noreturn void
run_attempt(struct replayer *replayer)
{
    json_t *report = replay_run(&replayer->job);
    int status = json_dump_file(report, replayer->result, JSON_COMPACT);
    json_decref(report);
    exit(status == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
}

static _Noreturn void
supervise(struct replayer *replayer)
{
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    while (sem_wait(&replayer->start) != 0) {
    }
    for (; replayer->job.attempt < REPLAY_ATTEMPTS_MAX; replayer->job.attempt++) {
        pid_t child = fork_dependent();
        if (child == 0) {
            run_attempt(replayer);
        }
        if (has_succeeded(child)) {
            _exit(EXIT_SUCCESS);
        }
    }
    _exit(EXIT_FAILURE);
}

struct replayer *
replayer_open(const struct history_choice *choice)
{
    struct replayer *replayer =
        mmap(NULL, sizeof *replayer, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (replayer == MAP_FAILED) {
        return NULL;
    }
    replayer->job.choice = *choice;
    (void)fflush(NULL);
    (void)signal(SIGCHLD, SIG_DFL); /* If it were ignored, waitpid() would return no status. */
    pid_t child = sem_init(&replayer->start, 1, 0) == 0 ? fork_dependent() : -1;
    if (child == 0) {
        supervise(replayer);
    }
    if (child < 0) {
        replayer_close(replayer);
        return NULL;
    }
    replayer->supervisor = child;
    return replayer;
}

void
replayer_close(struct replayer *replayer)
{
    if (replayer == NULL) {
        return;
    }
    if (replayer->supervisor != 0) {
        (void)kill(replayer->supervisor, SIGKILL);
        (void)waitpid(replayer->supervisor, NULL, 0);
    }
    (void)munmap(replayer, sizeof *replayer);
}

void
replayer_prepare(struct replayer *replayer, struct store *store,
                 const struct store_options *options, uint64_t cache_bytes, const char *backup,
                 const char *start)
{
    char checkpoint[QO_PATH_MAX + 1], database[QO_PATH_MAX + 64];
    struct applied_point point;
    struct replay_job *job = &replayer->job;
    job->options = *options;
    job->cache_bytes = cache_bytes;
    (void)snprintf(job->backup, sizeof job->backup, "%s", backup);
    (void)snprintf(job->start, sizeof job->start, "%s", start);
    (void)snprintf(job->scratch, sizeof job->scratch, "%s.replay", options->directory);
    (void)snprintf(replayer->result, sizeof replayer->result, "%s.replay/" REPORT_FILE,
                   options->directory);
    (void)snprintf(database, sizeof database, "%s/" STORE_DATABASE, job->scratch);
    store_checkpoint_for(store, STORE_FOR_BACKUP, &point, checkpoint);
    (void)store_mark_checkpoint(store, checkpoint);
    replayer->is_prepared = files_make_directory(job->scratch) && files_move(checkpoint, database);
}

json_t *
replayer_run(struct replayer *replayer, bool inherits, struct buf *omitted)
{
    json_t *report = NULL;
    replayer->job.inherits = inherits;
    if (replayer->is_prepared && sem_post(&replayer->start) == 0) {
        if (has_succeeded(replayer->supervisor)) {
            report = report_load(replayer->job.scratch);
        }
        replayer->supervisor = 0;
    }
    if (replayer->job.omitted[0] != '\0') {
        buf_format(omitted, "%s\n", replayer->job.omitted);
    }
    (void)tree_remove(replayer->job.scratch);
    return report;
}
