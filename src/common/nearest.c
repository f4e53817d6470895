/* See common/nearest.h. Thread: any. */
#include "common/nearest.h"

#include "common/limits.h"

/* Normalizes a character: ignores case, and treats `-`, `.` and space as `_`. */
static uint8_t
fold_letter(uint8_t letter)
{
    if (letter >= 'A' && letter <= 'Z') {
        return (uint8_t)(letter - 'A' + 'a');
    }
    return letter == '-' || letter == '.' || letter == ' ' ? '_' : letter;
}

static uint32_t
min_of(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

/* Damerau-Levenshtein distance (optimal string alignment) of names with up to QO_NAME_MAX bytes. */
static uint32_t
edit_distance(struct bytes one, struct bytes other)
{
    uint32_t rows[3][QO_NAME_MAX + 1]; /* The current row and the two before it. */
    uint32_t *before = rows[0], *last = rows[1], *row = rows[2];
    for (uint32_t j = 0; j <= other.size; j++) {
        row[j] = j;
    }
    for (uint32_t i = 1; i <= one.size; i++) {
        uint32_t *free_row = before;
        before = last;
        last = row;
        row = free_row;
        row[0] = i;
        for (uint32_t j = 1; j <= other.size; j++) {
            uint8_t a = fold_letter(one.data[i - 1]), b = fold_letter(other.data[j - 1]);
            row[j] = min_of(last[j - 1] + (a != b), min_of(last[j], row[j - 1]) + 1);
            if (i > 1 && j > 1 && a == fold_letter(other.data[j - 2]) &&
                b == fold_letter(one.data[i - 2])) {
                row[j] = min_of(row[j], before[j - 2] + 1);
            }
        }
    }
    return row[other.size];
}

void
nearest_try(struct nearest *nearest, struct bytes name)
{
    struct bytes typed = nearest->typed;
    if (typed.size == 0 || typed.size > QO_NAME_MAX || name.size > QO_NAME_MAX) {
        return;
    }
    uint32_t most = typed.size < 3 ? 0 : typed.size < 6 ? 1 : typed.size < 12 ? 2 : 3;
    uint32_t distance = edit_distance(typed, name);
    if (distance <= most && (nearest->name.data == NULL || distance < nearest->distance)) {
        nearest->name = name;
        nearest->distance = distance;
    }
}
