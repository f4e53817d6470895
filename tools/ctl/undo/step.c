/* See step.h. Thread: main. */
#include "undo/step.h"

#include <stdarg.h>
#include <stdio.h>

#include "tools/options.h"
#include "wire/response.h"

struct step *
step_decode(struct bytes encoded, uint32_t count, struct arena *arena)
{
    struct step *step = arena_alloc(arena, sizeof *step);
    *step = (struct step){.encoded = arena_copy(arena, encoded),
                          .events = arena_alloc(arena, count * sizeof *step->events),
                          .count = count,
                          .arena = arena};
    struct wire_reader reader = wire_reader_of(step->encoded);
    for (uint32_t i = 0; i < count; i++) {
        if (!wire_read_event(&reader, &step->events[i])) {
            (void)undo_reject_response();
            return NULL;
        }
    }
    return step;
}

bool
step_skip(struct step *step, const char *code, const char *format, ...)
{
    char message[1024];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    step->status = STEP_SKIPPED;
    step->code = bytes_text(code);
    step->message = arena_copy(step->arena, bytes_text(message));
    return false;
}

const char *
undo_string(struct arena *arena, struct bytes text)
{
    char *string = arena_zalloc(arena, text.size + 1);
    return text.size > 0 ? memcpy(string, text.data, text.size) : string;
}

int
undo_reject_response(void)
{
    fprintf(stderr, "quorderctl: a node has sent an invalid response.\n");
    return EXIT_ERROR;
}
