/*
 * Deliberate mistakes, linked into fatal/quorderd with --wrap:
 * - The second event of an order `fatal-assertion`, `fatal-error`, `fatal-segv` or `fatal-kill`
 * ends the node, unless it is an amendment. SIGKILL is what the kernel sends when memory runs out.
 * - Decoding a transition of the order `fatal-decoder` kills the process.
 * - With QO_KILL_AT_SYNC=N, the process is killed at its Nth fsync().
 */
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>

#include "apply/entry.h"
#include "common/assert.h"
#include "store/store.h"

/* NOLINTBEGIN(readability-identifier-naming): the linker chooses the names. */
void __real_store_put_event(struct store *store, uint64_t seq, struct bytes encoded);
void __wrap_store_put_event(struct store *store, uint64_t seq, struct bytes encoded);
bool __real_entry_next(struct cursor *commands, struct arena *arena, struct command *command);
bool __wrap_entry_next(struct cursor *commands, struct arena *arena, struct command *command);
int __real_fsync(int fd);
int __wrap_fsync(int fd);
/* NOLINTEND(readability-identifier-naming) */

static void
end_node_for(struct bytes id)
{
    (void)prctl(PR_SET_DUMPABLE, 0); /* No core file. */
    QO_ASSERT(!bytes_equal(id, bytes_text("fatal-assertion")));
    if (bytes_equal(id, bytes_text("fatal-error"))) {
        qo_fatal(FATAL_MEMORY, "a deliberate mistake");
    }
    if (bytes_equal(id, bytes_text("fatal-segv"))) {
        *(volatile char *)mmap(NULL, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) = 1;
    }
    if (bytes_equal(id, bytes_text("fatal-kill"))) {
        (void)raise(SIGKILL);
    }
    (void)prctl(PR_SET_DUMPABLE, 1);
}

void
__wrap_store_put_event(struct store *store, uint64_t seq, struct bytes encoded)
{
    struct event_record event;
    __real_store_put_event(store, seq, encoded);
    if (event_record_decode(seq, encoded, &event) && event.version == 2 &&
        event.event != RECORD_AMEND) {
        end_node_for(event.id);
    }
}

bool
__wrap_entry_next(struct cursor *commands, struct arena *arena, struct command *command)
{
    bool decoded = __real_entry_next(commands, arena, command);
    if (decoded && command->operations_count > 0 &&
        command->operations[0].kind == OPERATION_TRANSITION &&
        bytes_equal(command->operations[0].id, bytes_text("fatal-decoder"))) {
        (void)raise(SIGKILL);
    }
    return decoded;
}

int
__wrap_fsync(int fd)
{
    static atomic_long syncs;
    const char *last = getenv("QO_KILL_AT_SYNC");
    if (last != NULL && ++syncs == strtol(last, NULL, 10)) {
        (void)raise(SIGKILL);
    }
    return __real_fsync(fd);
}
