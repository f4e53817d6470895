/*
 * Goal: the JSON values of a file are found in lines, in a list and across several lines, and an
 * invalid one does not affect the others.
 *
 * Method: files with their expected values, written as `line/number:json` (see struct item), with
 * `?` for an invalid value.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "support/test.h"
#include "tables/items.h"

/* Appends all values and the failure of a file as one string. */
static void
read_items(const char *text, struct buf *out)
{
    char path[] = "/tmp/quorder-items-XXXXXX";
    char why[INPUT_WHY_SIZE] = "";
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    close(fd);
    struct input *input = input_open(path, NULL, why);
    unlink(path);
    assert_non_null(input);
    struct items *items = items_open(input);
    struct item item;
    while (items_next(items, &item)) {
        char where[64];
        char *json = item.value != NULL ? json_dumps(item.value, JSON_ENCODE_ANY | JSON_COMPACT)
                                        : strdup("?");
        (void)snprintf(where, sizeof where, "%llu/%llu:", (unsigned long long)item.line,
                       (unsigned long long)item.number);
        buf_append(out, where, strlen(where));
        buf_append(out, json, strlen(json));
        buf_put_u8(out, ' ');
        assert_true((item.problem == NULL) == (item.value != NULL));
        free(json);
        json_decref(item.value);
    }
    if (items_failure(items) != NULL) {
        buf_append(out, items_failure(items), strlen(items_failure(items)));
    }
    buf_put_u8(out, '\0');
    items_close(items);
    input_close(input);
}

static void
values_are_separated_in_every_form(void **state)
{
    (void)state;
    static const struct {
        const char *text, *want;
    } table[] = {
        {"{\"a\":1}\n{\"a\":2}\n", "1/1:{\"a\":1} 2/2:{\"a\":2} "},
        {"\n{\"a\":1}\r\n \r\n{\"a\":2}", "2/2:{\"a\":1} 4/4:{\"a\":2} "},
        {"{\"a\":1}\r{\"a\":2}\r", "1/1:{\"a\":1} 2/2:{\"a\":2} "},
        {"{\"a\":1},\n{\"a\":2}\n", "1/1:{\"a\":1} 2/2:{\"a\":2} "},
        {"// a remark\n{\"a\":2}\n", "2/2:{\"a\":2} "},
        {"```json\n{\"a\":1}\n # more\n{\"a\":2}\n```\n", "2/2:{\"a\":1} 4/4:{\"a\":2} "},
        {"[ // first\n{\"a\":[1,],}, // last\n]", "2/1:{\"a\":[1]} "},
        {"{\"a\":[,]}\n/a\n", "1/1:? 2/2:? "},
        {"{\"a\":1}\n{\"a\":\n{\"a\":3}\n", "1/1:{\"a\":1} 2/2:? 3/3:{\"a\":3} "},
        {"{\"a\":\"x\n{\"a\":2}\n", "1/1:? 2/2:{\"a\":2} "},
        {"{\"a\":1,\"a\":2}\n", "1/1:? "},
        {"[{\"a\":1},{\"a\":\"],[\\\"\"}]", "1/1:{\"a\":1} 1/2:{\"a\":\"],[\\\"\"} "},
        {"[\n{\"a\":1},\n{\"a\":[2,{}]},\n]\n", "2/1:{\"a\":1} 3/2:{\"a\":[2,{}]} "},
        {"[{\"a\":1}, {a:2}, 3, {\"a\":4}]", "1/1:{\"a\":1} 1/2:? 1/3:3 1/4:{\"a\":4} "},
        {"{\n  \"a\": 1\n}\n{\n  \"a\": 2\n}\n", "1/1:{\"a\":1} 4/2:{\"a\":2} "},
        {"{\r\n \"orders\": [\r\n{\"a\":1},\n{\"a\":2}], \"more\": false}\n",
         "3/1:{\"a\":1} 4/2:{\"a\":2} "},
        {"{\"orders\":[]}", ""},
        {"{\"orders\":[1],\"cursor\":\"}\"}\n", "1/1:1 "},
        {"{\"orders\":[1],\"more\":true}\n{\"orders\":[2]}\n",
         "1/1:1 has text after its list, in line 2"},
        {"{\"orders\":3}\n", "1/1:{\"orders\":3} "},
        {"{\"resources\":[],\"id\":\"a\"}\n{\"id\":\"b\"}\n",
         "1/1:{\"resources\":[],\"id\":\"a\"} 2/2:{\"id\":\"b\"} "},
        {"[]", ""},
        {"", ""},
        {"[{\"a\":1},", "1/1:{\"a\":1} ends before its list does; it may be truncated"},
        {"[{\"a\":1}]\n{\"a\":2}", "1/1:{\"a\":1} has text after its list, in line 2"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct buf found = {0};
        read_items(table[i].text, &found);
        if (strcmp((const char *)found.data, table[i].want) != 0) {
            fail_msg("'%s': '%s'", table[i].text, (const char *)found.data);
        }
        buf_free(&found);
    }
}

int
main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(values_are_separated_in_every_form)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
