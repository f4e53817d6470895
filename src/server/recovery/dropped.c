/* See dropped.h. Thread: main. */
#include "dropped.h"

#include <inttypes.h>
#include <sys/wait.h>
#include <unistd.h>

#include "apply/entry.h"
#include "backup/journal.h"
#include "common/arena.h"
#include "common/log.h"
#include "common/moment.h"
#include "store/files.h"

/* -- The list ---------------------------------------------------------------------------------- */

static void
print_field(FILE *out, const char *name, struct bytes value)
{
    if (value.size > 0) {
        (void)fprintf(out, " %s=%s", name, log_quote(value).text);
    }
}

static void
print_operation(FILE *out, const struct command *command, const struct operation *operation)
{
    (void)fputs(operation->kind == OPERATION_CREATE       ? "create"
                : operation->kind == OPERATION_TRANSITION ? "transition"
                                                          : "amend",
                out);
    print_field(out, "order", operation->id);
    print_field(out, "machine", operation->machine);
    print_field(out, "event", operation->event);
    print_field(out, "state", operation->state);
    print_field(out, "request_id", command->request_id);
    (void)fputs(command->dry_run ? " dry_run=true\n" : "\n", out);
}

static void
print_command(FILE *out, const struct command *command)
{
    switch (command->kind) {
    case COMMAND_GROUP: /* Its operations describe it. */
        break;
    case COMMAND_TIMER:
        (void)fputs("timeout", out);
        print_field(out, "order", command->timer_id);
        break;
    case COMMAND_DEFINITION:
        (void)fputs("definition", out);
        break;
    case COMMAND_LEVEL:
        (void)fprintf(out, "cluster level=%u", command->level);
        break;
    case COMMAND_PAUSE:
        (void)fputs(command->resumes ? "timeouts resume" : "timeouts pause", out);
        break;
    case COMMAND_MEMBER:
        (void)fprintf(out, "member id=%" PRIu32, command->member);
        break;
    case COMMAND_RESOURCE:
        (void)fprintf(out, "resource capacity=%" PRId64, command->capacity);
        print_field(out, "kind", command->resource_kind);
        print_field(out, "name", command->resource_name);
        break;
    case COMMAND_TAKE:
        (void)fputs("take", out);
        print_field(out, "machine", command->take->machine);
        print_field(out, "event", command->take->event);
        break;
    case COMMAND_ACCESS:
        (void)fputs(command->access->change == ACCESS_RECORD ? "audit" : "access", out);
        print_field(out, "principal", command->access->name);
        break;
    case COMMAND_KEEP:
        (void)fputs("retention", out);
        print_field(out, "machine", command->keep->machine);
        print_field(out, "hold", command->keep->name);
        break;
    case COMMAND_FORGET:
        (void)fputs("erasure", out);
        print_field(out, "order", command->forget->id);
        break;
    case COMMAND_CONSUMER:
        (void)fputs("consumer", out);
        break;
    }
    (void)fputc('\n', out);
}

/* Returns false if this build cannot decode the entry. */
static bool
print_entry(FILE *out, uint64_t index, struct bytes entry, struct arena *arena)
{
    struct entry_header header;
    struct cursor commands;
    struct command command;
    char time[MOMENT_TEXT_SIZE], place[MOMENT_TEXT_SIZE + 64];
    if (!entry_open(entry, &header, &commands)) {
        return false;
    }
    moment_to_text(header.time, time);
    for (uint32_t i = 0; i < header.count; i++) {
        arena_reset(arena);
        if (!entry_next(&commands, arena, &command)) {
            return false;
        }
        (void)snprintf(place, sizeof place, "  @%" PRIu64 " command=%" PRIu32 " %s ", index, i + 1,
                       time);
        if (command.kind != COMMAND_GROUP) {
            (void)fputs(place, out);
            print_command(out, &command);
        }
        for (uint32_t n = 0; n < command.operations_count; n++) {
            (void)fputs(place, out);
            print_operation(out, &command, &command.operations[n]);
        }
    }
    return true;
}

static bool
print_entries(const struct recovery *recovery, uint64_t kept, FILE *out)
{
    struct arena arena = {0};
    bool written = true;
    for (uint64_t index = kept + 1; written && index <= recovery->last_index; index++) {
        uint64_t term;
        struct bytes entry = recovery_entry(recovery, index, &term);
        if (entry.data == NULL) {
            (void)fprintf(out, "  @%" PRIu64 " a new leader, or a membership change\n", index);
        } else if (!print_entry(out, index, entry, &arena)) {
            (void)fprintf(out, "  @%" PRIu64 " cannot be decoded\n", index);
        }
        written = fflush(out) == 0;
    }
    arena_free(&arena);
    return written;
}

/* A child process decodes the entries, because the bug that stops the nodes may be in the decoder.
 */
bool
dropped_list(const struct recovery *recovery, uint64_t kept, FILE *out)
{
    int status = 0;
    pid_t child = fflush(NULL) == 0 ? fork() : -1;
    if (child == 0) {
        _exit(print_entries(recovery, kept, out) ? 0 : 1);
    }
    if (child < 0 || waitpid(child, &status, 0) != child || status != 0) {
        (void)fputs("  This list is incomplete: the next entry could not be printed.\n", out);
    }
    return fflush(out) == 0;
}

/* -- The copy ---------------------------------------------------------------------------------- */

static bool
has_commands(const struct recovery *recovery, uint64_t kept)
{
    uint64_t index = recovery->last_index, term;
    while (index > kept && recovery_entry(recovery, index, &term).data == NULL) {
        index--;
    }
    return index > kept;
}

static bool
save_list(const struct recovery *recovery, uint64_t kept, const char *path)
{
    FILE *file = fopen(path, "we");
    if (file == NULL) {
        return false;
    }
    bool written = dropped_list(recovery, kept, file) && fsync(fileno(file)) == 0;
    return fclose(file) == 0 && written;
}

static bool
save_entries(const struct recovery *recovery, uint64_t kept, const char *directory,
             const char *name)
{
    struct buf encoded = {0};
    uint64_t offset = 0;
    bool written = true;
    for (uint64_t index = kept + 1; written && index <= recovery->last_index; index++) {
        struct journal_entry entry = {.index = index};
        entry.bytes = recovery_entry(recovery, index, &entry.term);
        buf_clear(&encoded);
        journal_put(&encoded, &entry);
        written = files_write(directory, name, offset, buf_bytes(&encoded));
        offset += encoded.size;
    }
    buf_free(&encoded);
    return written && files_finish(directory, name);
}

bool
dropped_save(const struct recovery *recovery, uint64_t kept)
{
    char directory[QO_PATH_MAX + 1], stem[72], name[80], list[sizeof directory + sizeof name];
    (void)snprintf(directory, sizeof directory, "%s/" DROPPED_DIRECTORY, recovery->directory);
    (void)snprintf(stem, sizeof stem, "%" PRIu64 "-%" PRIu64 "-term-%" PRIu64, kept + 1,
                   recovery->last_index, recovery->last_term);
    (void)snprintf(name, sizeof name, "%s.log", stem);
    (void)snprintf(list, sizeof list, "%s/%s.txt", directory, stem);
    /* save_entries() comes last, because it also syncs the directory. */
    return !has_commands(recovery, kept) ||
           (files_make_directory(directory) && save_list(recovery, kept, list) &&
            save_entries(recovery, kept, directory, name));
}
