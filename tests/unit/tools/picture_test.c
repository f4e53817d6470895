/*
 * Goal: an SVG picture is readable: each state has a box, no box covers another, and conditions
 * appear only on request.
 *
 * Method: every shipped machine, drawn to the right and downwards; machines with unusual shapes.
 */
#include "support/test.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>

#include "tools/picture.h"

enum { BOXES_MAX = 300 };

struct box {
    double x, y, width, height;
};

static struct machine *
open_definition(struct bytes source)
{
    struct buf compiled = {0};
    struct machine_error error;
    if (machine_compile(source, &compiled, &error) != QO_OK) {
        fail_msg("%u:%u: %s", error.line, error.column, error.why);
    }
    struct machine *machine = machine_open(buf_bytes(&compiled));
    buf_free(&compiled);
    return machine;
}

static double
number_at(const char **at, const char *name)
{
    *at = strstr(*at, name) + strlen(name);
    return strtod(*at, NULL);
}

static uint32_t
boxes_of(const char *picture, struct box boxes[BOXES_MAX])
{
    uint32_t count = 0;
    for (const char *at = strstr(picture, "<rect"); at != NULL; at = strstr(at, "<rect")) {
        assert_true(count < BOXES_MAX);
        boxes[count].x = number_at(&at, " x=\"");
        boxes[count].y = number_at(&at, " y=\"");
        boxes[count].width = number_at(&at, " width=\"");
        boxes[count].height = number_at(&at, " height=\"");
        count++;
    }
    return count;
}

static void
expect_readable(const char *name, const struct machine *machine, bool down, bool conditions)
{
    struct buf picture = {0};
    struct box boxes[BOXES_MAX];
    picture_svg(machine, down, conditions, &picture);
    buf_put_u8(&picture, 0);
    uint32_t count = boxes_of((const char *)picture.data, boxes);
    assert_int_equal(count, machine_state_count(machine));
    assert_true(conditions || strchr((const char *)picture.data, '[') == NULL);
    for (uint32_t a = 0; a < count; a++) {
        for (uint32_t b = 0; b < a; b++) {
            bool apart = boxes[a].x + boxes[a].width <= boxes[b].x ||
                         boxes[b].x + boxes[b].width <= boxes[a].x ||
                         boxes[a].y + boxes[a].height <= boxes[b].y ||
                         boxes[b].y + boxes[b].height <= boxes[a].y;
            if (!apart) {
                fail_msg("%s: boxes %u and %u cover each other", name, a, b);
            }
        }
    }
    buf_free(&picture);
}

static void
pictures_of_shipped_machines_are_readable(void **state)
{
    DIR *directory = opendir(QO_SOURCE_DIR "/cluster/definitions");
    uint32_t count = 0;
    (void)state;
    assert_non_null(directory);
    for (const struct dirent *entry = readdir(directory); entry != NULL;
         entry = readdir(directory)) {
        char path[1024];
        struct buf source = {0};
        if (strstr(entry->d_name, ".yaml") == NULL) {
            continue;
        }
        (void)snprintf(path, sizeof path, QO_SOURCE_DIR "/cluster/definitions/%s", entry->d_name);
        FILE *file = fopen(path, "re");
        assert_non_null(file);
        source.size = fread(buf_reserve(&source, QO_DEFINITION_SOURCE_MAX), 1,
                            QO_DEFINITION_SOURCE_MAX, file);
        fclose(file);
        struct machine *machine = open_definition(buf_bytes(&source));
        for (int kind = 0; kind < 4; kind++) {
            expect_readable(entry->d_name, machine, (kind & 1) != 0, (kind & 2) != 0);
        }
        machine_close(machine);
        buf_free(&source);
        count++;
    }
    closedir(directory);
    assert_true(count > 0);
}

/* An order need not be created in the initial state. So a machine may have a cycle of states that
 * cannot be reached from the initial state. */
static void
a_cycle_apart_from_the_initial_state_has_arrows(void **state)
{
    struct buf picture = {0};
    (void)state;
    struct machine *machine =
        open_definition(bytes_text("machine: m\nversion: 1\ninitial: A\n"
                                   "attributes: {gift: {type: boolean}}\n"
                                   "states: {A: {}, B: {}, C: {}, D: {final: true}}\n"
                                   "events:\n"
                                   "  create: [{to: B, when: gift}, {}]\n"
                                   "  end: {from: [A, C], to: D}\n"
                                   "  wrap: {from: B, to: C}\n"
                                   "  unwrap: {from: C, to: B}\n"));
    expect_readable("apart", machine, false, true);
    picture_svg(machine, false, true, &picture);
    buf_put_u8(&picture, 0);
    uint32_t arrows = 0;
    for (const char *at = (const char *)picture.data; (at = strstr(at, "marker-end")) != NULL;
         at++) {
        arrows++;
    }
    assert_int_equal(arrows, 4);
    buf_free(&picture);
    machine_close(machine);
}

/* 256 states, each of which leads to all later ones. */
static void
a_machine_with_too_many_arrows_shows_its_states(void **state)
{
    struct buf source = {0};
    char line[64];
    (void)state;
    static const char head[] = "machine: large\nversion: 1\ninitial: S0\nstates:\n";
    buf_append(&source, head, sizeof head - 1);
    for (int i = 0; i < 256; i++) {
        int size = snprintf(line, sizeof line, "  S%d: {%s}\n", i, i == 255 ? "final: true" : "");
        buf_append(&source, line, (size_t)size);
    }
    buf_append(&source, "events:\n", 8);
    for (int i = 1; i < 256; i++) {
        int size = snprintf(line, sizeof line, "  e%d:\n    to: S%d\n    from: [S0", i, i);
        buf_append(&source, line, (size_t)size);
        for (int from = 1; from < i; from++) {
            size = snprintf(line, sizeof line, ",S%d", from);
            buf_append(&source, line, (size_t)size);
        }
        buf_append(&source, "]\n", 2);
    }
    struct machine *machine = open_definition(buf_bytes(&source));
    expect_readable("large", machine, false, true);
    machine_close(machine);
    buf_free(&source);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pictures_of_shipped_machines_are_readable),
        cmocka_unit_test(a_cycle_apart_from_the_initial_state_has_arrows),
        cmocka_unit_test(a_machine_with_too_many_arrows_shows_its_states),
    };
    return cmocka_run_group_tests_name("tools/picture", tests, NULL, NULL);
}
