/*
 * Goal: a table has the same cells in every form in which programs and people save it. An invalid
 * row does not affect the others. If the rest of a table cannot be read, the message names the
 * line.
 *
 * Method: tables with their expected rows, written as `line:cell|cell`; random cells are written
 * and read back.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "support/seed.h"
#include "support/test.h"
#include "tables/csv.h"

static const char *const names[] = {"id", "state", "paid_at"};
enum { NAMES = sizeof names / sizeof names[0] };

static struct input *
open_text(struct bytes text)
{
    char path[] = "/tmp/quorder-csv-XXXXXX";
    char why[INPUT_WHY_SIZE] = "";
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text.data, text.size), (ssize_t)text.size);
    close(fd);
    struct input *input = input_open(path, NULL, why);
    unlink(path);
    if (input == NULL) {
        fail_msg("%s", why);
    }
    return input;
}

/* Appends all rows, problems and failures of a table as one string. */
static void
read_table(const char *text, struct buf *out)
{
    char why[CSV_WHY_SIZE] = "";
    struct input *input = open_text(bytes_text(text));
    struct csv *csv = csv_open(input, names, NAMES, why);
    struct csv_row row;
    if (csv == NULL) {
        buf_append(out, why, strlen(why));
    }
    while (csv != NULL && csv_next(csv, &row)) {
        char line[32];
        (void)snprintf(line, sizeof line, "%llu:", (unsigned long long)row.line);
        buf_append(out, line, strlen(line));
        if (row.problem != NULL) {
            buf_append(out, row.problem, strlen(row.problem));
        }
        for (uint32_t i = 0; i < NAMES && row.problem == NULL; i++) {
            int32_t column = csv_column(csv, i);
            struct bytes cell = column >= 0 ? row.cells[column] : bytes_text("-");
            buf_append(out, cell.data, cell.size);
            buf_put_u8(out, '|');
        }
        buf_put_u8(out, ' ');
    }
    if (csv != NULL && csv_failure(csv) != NULL) {
        buf_append(out, csv_failure(csv), strlen(csv_failure(csv)));
    }
    buf_put_u8(out, '\0');
    csv_close(csv);
    input_close(input);
}

static void
the_form_of_a_table_does_not_matter(void **state)
{
    (void)state;
    static const struct {
        const char *text, *want;
    } table[] = {
        {"id,state,paid_at\na,NEW,t\nb,OLD,\n", "2:a|NEW|t| 3:b|OLD|| "},
        {"id,state,paid_at\r\na,NEW,t\r\n\r\nb,OLD,", "2:a|NEW|t| 4:b|OLD|| "},
        {"id,state,paid_at\ra,NEW,t\rb,OLD,\r", "2:a|NEW|t| 3:b|OLD|| "},
        {"id;state;paid_at\na;N,1;t\n", "2:a|N,1|t| "},
        {"id\tstate\tpaid_at\na\tNEW\tt\n", "2:a|NEW|t| "},
        {"id|state|paid_at\na|NEW|t\n", "2:a|NEW|t| "},
        {"sep=;\nid;state;paid_at\na;NEW;t\n", "3:a|NEW|t| "},
        {"Orders, all of them\n,,\nid,state,paid_at\na,NEW,t\n,,\n,,\n", "4:a|NEW|t| "},
        {"Paid At , other, ID,State\n t , x , a , NEW \n", "2:a|NEW|t| "},
        {"\"id\", \"state\", \"paid_at\"\n\"a\", \"say \"\"no\"\"\", \"x,\ny \" \n",
         "2:a|say \"no\"|x,\ny | "},
        {"id,state,paid_at,\na,5\" pipe,t,\n", "2:a|5\" pipe|t| "},
        {"id,state,paid_at\n\xc2\xa0"
         "a\xc2\xa0,NEW,t\n",
         "2:a|NEW|t| "},
        {"```csv\nid,state,paid_at\na,NEW,t\n```\n", "3:a|NEW|t| "},
        {"id,state\na,NEW\n", "2:a|NEW|-| "},
        {"id,state,paid_at\n", ""},
        {"", "is empty"},
        {"\n \n", "is empty"},
        {"\"id,state\n", "line 1 opens a quote that is never closed"},
        {"sep=;\nOrders\na;b;c\n1;2;3\n", "4:-|-|-| "},
        {"id,state,Id\n1,2,3\n", "has two columns 'id', number 1 and number 3; rename one"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct buf found = {0};
        read_table(table[i].text, &found);
        if (strcmp((const char *)found.data, table[i].want) != 0) {
            fail_msg("'%s': '%s'", table[i].text, (const char *)found.data);
        }
        buf_free(&found);
    }
}

static void
an_invalid_row_does_not_affect_others(void **state)
{
    (void)state;
    static const struct {
        const char *row, *part;
    } table[] = {
        {"a,b,NEW,t", "4 columns, but the header has 3; put quotes around text"},
        {"a,NEW", "2 columns, but the header has 3; empty columns"},
        {"a,\"NEW\" or so,t", "column 2 has text after its closing quote"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        char text[256];
        struct buf found = {0};
        (void)snprintf(text, sizeof text, "id,state,paid_at\n%s\nb,OLD,u\n", table[i].row);
        read_table(text, &found);
        if (strstr((const char *)found.data, table[i].part) == NULL ||
            strstr((const char *)found.data, " 3:b|OLD|u| ") == NULL) {
            fail_msg("'%s': '%s'", table[i].row, (const char *)found.data);
        }
        buf_free(&found);
    }
    struct buf found = {0};
    read_table("id,state,paid_at\na,\"NEW,t\nb,OLD,u\n", &found);
    assert_string_equal((const char *)found.data, "line 2 opens a quote that is never closed");
    buf_free(&found);
}

static void
written_cells_are_read_unchanged(void **state)
{
    (void)state;
    uint64_t seed = seed_init();
    for (uint32_t i = 0; i < 500; i++) {
        static const char characters[] = "ab ,;\t|\"\n'=";
        char cells[NAMES][8];
        size_t sizes[NAMES];
        struct buf text = {0};
        char why[CSV_WHY_SIZE];
        struct csv_row row;
        buf_append(&text, "id,state,paid_at\n", 17);
        for (size_t cell = 0; cell < NAMES; cell++) {
            sizes[cell] = seed_below(&seed, sizeof cells[0]) + (cell == 0 ? 1 : 0);
            for (size_t j = 0; j < sizes[cell] && j < sizeof cells[0]; j++) {
                cells[cell][j] = characters[seed_below(&seed, sizeof characters - 1)];
            }
            csv_put(&text, bytes_make(cells[cell], sizes[cell]));
            buf_put_u8(&text, cell + 1 < NAMES ? ',' : '\n');
        }
        struct input *input = open_text(buf_bytes(&text));
        struct csv *csv = csv_open(input, names, NAMES, why);
        assert_true(csv != NULL && csv_next(csv, &row) && row.problem == NULL);
        for (uint32_t cell = 0; cell < NAMES; cell++) {
            if (!bytes_equal(row.cells[cell], bytes_make(cells[cell], sizes[cell]))) {
                fail_msg("'%.*s'", BYTES_FORMAT(text));
            }
        }
        csv_close(csv);
        input_close(input);
        buf_free(&text);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_form_of_a_table_does_not_matter),
        cmocka_unit_test(an_invalid_row_does_not_affect_others),
        cmocka_unit_test(written_cells_are_read_unchanged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
