/*
 * Goal: attributes on the command line are read correctly, a shell can run the printed commands,
 * and the tables of commands and options are complete.
 *
 * Method: tables; a shell reads the printed commands.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/attributes.h"
#include "cli/failures.h"
#include "cli/option_table.h"
#include "cli/repeat.h"
#include "cluster/view.h"
#include "commands.h"
#include "ctl.h"
#include "support/test.h"
#include "tools/json.h"

static void
pairs_are_strings_unless_marked(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *name; /* NULL if the pair is invalid. */
        const char *json;
    } table[] = {
        {"a=b", "a", "\"b\""},
        {"a=", "a", "\"\""},
        {"a=1", "a", "\"1\""},
        {"a=b=c", "a", "\"b=c\""},
        {"a:=1", "a", "1"},
        {"a:=null", "a", "null"},
        {"a:=[1,{\"b\":2.5}]", "a", "[1,{\"b\":2.5}]"},
        {"a:=\"x\"", "a", "\"x\""},
        {"x.y:z=1", "x.y:z", "\"1\""},
        {"a@=2017-10-02T10:56:00Z", "a", "1506941760000000"},
        {"a:=b", NULL, NULL},
        {"a:={\"b\":1,\"b\":2}", NULL, NULL},
        {"a:=1 2", NULL, NULL},
        {"a@=tomorrow", NULL, NULL},
        {"a", NULL, NULL},
        {"=b", NULL, NULL},
        {":=1", NULL, NULL},
        {"", NULL, NULL},
        {"a=\xff", NULL, NULL},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        size_t name_size = 0;
        json_t *value = NULL;
        bool is_valid = ctl_read_pair("-a", table[i].text, &name_size, &value);
        char *json = is_valid ? json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT) : NULL;
        if (is_valid != (table[i].name != NULL) ||
            (is_valid &&
             (name_size != strlen(table[i].name) || strcmp(json, table[i].json) != 0))) {
            fail_msg("'%s'", table[i].text);
        }
        free(json);
        json_decref(value);
    }
}

/* Lets a shell split a line, and returns each word in brackets. */
static void
split_by_shell(struct bytes line, char *out, size_t size)
{
    struct buf command = {0};
    static const char start[] = "set -- ";
    static const char print[] = "; for w; do printf '[%s]' \"$w\"; done";
    buf_append(&command, start, sizeof start - 1);
    buf_append(&command, line.data, line.size);
    buf_append(&command, print, sizeof print);
    FILE *shell = popen((const char *)command.data, "r"); // NOLINT(cert-env33-c): tests a shell.
    assert_non_null(shell);
    size_t got = fread(out, 1, size - 1, shell);
    out[got] = '\0';
    pclose(shell);
    buf_free(&command);
}

static void
a_shell_can_run_the_repeated_command(void **state)
{
    (void)state;
    char words[][40] = {"quorderctl",           "order", "create", "o 1", "it's", "-a",
                        "x:={\"a\":\"$HOME\"}", "--",    "",       "*",   "a\\b"};
    char *line[12] = {NULL};
    struct ctl ctl = {.argc = 11, .line = line};
    struct buf out = {0};
    char read[512];
    for (size_t i = 0; i < 11; i++) {
        line[i] = words[i];
    }
    repeat_put_command(&ctl, "r-1", &out);
    split_by_shell(buf_bytes(&out), read, sizeof read);
    assert_string_equal(read, "[quorderctl][--request-id][r-1][order][create][o 1][it's][-a]"
                              "[x:={\"a\":\"$HOME\"}][--][][*][a\\b]");
    buf_clear(&out);
    ctl.given[KEY_REQUEST_ID] = true;
    repeat_put_command(&ctl, "r-1", &out);
    split_by_shell(buf_bytes(&out), read, sizeof read);
    assert_string_equal(read, "[quorderctl][order][create][o 1][it's][-a]"
                              "[x:={\"a\":\"$HOME\"}][--][][*][a\\b]");
    buf_free(&out);
}

static void
the_command_for_refused_orders_names_their_file(void **state)
{
    (void)state;
    char words[][20] = {"quorderctl",   "order",  "import", "--refused",
                        "-to mend.csv", "--map",  "No=id",  "--encoding=utf-16",
                        "--",           "old.csv"};
    char *line[11] = {NULL};
    struct buf out = {0};
    char read[512];
    for (size_t i = 0; i < 10; i++) {
        line[i] = words[i];
    }
    const struct ctl ctl = {.argc = 10,
                            .line = line,
                            .arguments = &line[9],
                            .refused_path = line[4],
                            .encoding = line[7] + sizeof "--encoding"};
    repeat_put_import(&ctl, &out);
    split_by_shell(buf_bytes(&out), read, sizeof read);
    assert_string_equal(read, "[quorderctl][order][import][--map][No=id][--][./-to mend.csv]");
    buf_free(&out);
}

static void
every_command_is_unique_and_has_an_example(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < commands_count; i++) {
        const struct command *one = &commands[i];
        char words[64];
        (void)snprintf(words, sizeof words, "quorderctl %s%s%s", one->noun,
                       one->verb[0] != '\0' ? " " : "", one->verb);
        assert_non_null(strstr(one->examples, words));
        assert_int_equal(one->examples[strlen(one->examples) - 1], '\n');
        for (uint32_t j = 0; j < i; j++) {
            assert_false(strcmp(one->noun, commands[j].noun) == 0 &&
                         strcmp(one->verb, commands[j].verb) == 0);
        }
    }
}

static void
help_texts_fit_their_command(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < commands_count; i++) {
        struct option_spec specs[KEYS_END - 1];
        option_specs_of(&commands[i], specs);
        for (int key = KEY_OWN; key < KEYS_END; key++) {
            const char *help = specs[key - 1].help;
            assert_int_equal(specs[key - 1].key, key);
            assert_null(strstr(help, "feed tail:"));
            assert_null(strstr(help, "order import:"));
        }
        const char *of_state = specs[KEY_STATE - 1].help;
        assert_int_equal(strstr(of_state, "only this state") == NULL,
                         commands[i].run == run_order_import || commands[i].run == run_order_send ||
                             commands[i].run == run_order_amend ||
                             commands[i].run == run_consumer_put ||
                             commands[i].run == run_consumer_update);
    }
}

static void
every_option_belongs_to_a_command(void **state)
{
    (void)state;
    assert_int_equal(option_specs_count, KEYS_END - 1);
    for (uint32_t i = 0; i < option_specs_count; i++) {
        assert_int_equal(option_specs[i].key, (int)i + 1);
        bool is_taken = option_specs[i].key < KEY_OWN;
        for (uint32_t j = 0; j < commands_count; j++) {
            is_taken = is_taken || command_has_option(&commands[j], option_specs[i].key);
        }
        assert_true(is_taken);
    }
}

/* Makes an answer of cluster.status with three members. The node that answers knows only its own
 * state. */
static json_t *
make_answer(int node, int term, const char *state, int applied, int committed)
{
    json_t *members = json_array();
    for (int id = 1; id <= 3; id++) {
        json_t *own = id == node
                          ? json_pack("{s:i,s:s,s:i,s:i,s:n}", "id", id, "state", state,
                                      "applied_index", applied, "committed_index", committed, "lag")
                          : json_pack("{s:i,s:n,s:n,s:n,s:n}", "id", id, "state", "applied_index",
                                      "committed_index", "lag");
        json_add(members, own);
    }
    return json_pack("{s:i,s:i,s:o}", "node_id", node, "term", term, "members", members);
}

static void
each_member_is_shown_with_its_own_log_indexes(void **state)
{
    (void)state;
    json_t *answers = json_array();
    json_add(answers, make_answer(1, 7, "follower", 90, 95));
    json_add(answers, make_answer(2, 7, "leader", 100, 100));
    json_t *rows = view_merge(answers);
    char *text = json_dumps(rows, JSON_COMPACT | JSON_SORT_KEYS);
    assert_string_equal(text,
                        "[{\"applied_index\":90,\"committed_index\":95,\"id\":1,\"lag\":10,"
                        "\"state\":\"follower\"},"
                        "{\"applied_index\":100,\"committed_index\":100,\"id\":2,\"lag\":0,"
                        "\"state\":\"leader\"},"
                        "{\"applied_index\":null,\"committed_index\":null,\"id\":3,\"lag\":null,"
                        "\"state\":\"unreachable\"}]");
    free(text);
    json_decref(rows);

    /* Node 3 reports a newer term. The leader of that term has not answered, so the lag of all
     * members is unknown. */
    json_add(answers, make_answer(3, 8, "follower", 120, 120));
    rows = view_merge(answers);
    for (size_t i = 0; i < 3; i++) {
        assert_true(json_is_null(json_object_get(json_array_get(rows, i), "lag")));
    }
    json_decref(rows);
    json_decref(answers);
}

/* Node 1 is cut off, and the leader has not answered. So the leader's follower has the newest view
 * of the cluster. */
static void
an_answer_with_a_leader_is_newer(void **state)
{
    (void)state;
    json_t *follows = make_answer(3, 7, "follower", 100, 100);
    json_set(follows, "leader", json_string("b:1"));
    json_set(json_array_get(json_object_get(follows, "members"), 1), "state",
             json_string("leader"));
    json_t *answers = json_pack("[o,o]", make_answer(1, 7, "follower", 90, 90), follows);
    json_t *rows = view_merge(answers);
    assert_string_equal(json_string_value(json_object_get(json_array_get(rows, 1), "state")),
                        "leader");
    json_decref(rows);
    json_decref(answers);
}

static void
not_found_names_the_missing_object(void **state)
{
    (void)state;
    static const struct {
        struct ctl ctl;
        const char *what, *text;
    } table[] = {
        {{.subject_id = "o-1"}, "order", "there is no order 'o-1'"},
        {{.subject_id = "o-1", .as_of_us = 1}, "order", "there is no order 'o-1' at that time"},
        {{.subject_id = "o-1", .subject_machine = "m"}, "machine", "there is no machine 'm'"},
        {{.subject_machine = "m", .subject_version = 7}, "version", "machine 'm' has no version 7"},
        {{.subject_id = NULL}, "order", "order not found"},
        {{.subject_id = NULL}, NULL, "object not found"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct buf out = {0};
        ctl_describe_missing(&table[i].ctl, table[i].what, &out);
        buf_put_u8(&out, 0);
        assert_string_equal((const char *)out.data, table[i].text);
        buf_free(&out);
    }
}

static void
the_default_address_gets_the_advice_to_start_a_node(void **state)
{
    (void)state;
    static const struct {
        struct ctl ctl;
        bool start;
    } table[] = {
        {{.endpoints = {{ENDPOINTS_DEFAULT}, 1}}, true},
        {{.endpoints = {{"10.0.0.1:7401"}, 1}}, false},
        {{.endpoints = {{ENDPOINTS_DEFAULT, "127.0.0.1:7402"}, 2}}, false},
        {{.endpoints = {{ENDPOINTS_DEFAULT}, 1}, .node = "10.0.0.1:7401"}, false},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        const char *advice = ctl_unreachable_advice(&table[i].ctl);
        assert_int_equal(strstr(advice, "Start a node") != NULL, table[i].start);
    }
}

static void
arguments_have_names(void **state)
{
    (void)state;
    const struct command command = {.arguments = "ID MACHINE"};
    assert_true(bytes_equal(command_argument_name(&command, 0), bytes_text("ID")));
    assert_true(bytes_equal(command_argument_name(&command, 1), bytes_text("MACHINE")));
    assert_int_equal(command_argument_name(&command, 2).size, 0);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pairs_are_strings_unless_marked),
        cmocka_unit_test(a_shell_can_run_the_repeated_command),
        cmocka_unit_test(the_command_for_refused_orders_names_their_file),
        cmocka_unit_test(every_command_is_unique_and_has_an_example),
        cmocka_unit_test(each_member_is_shown_with_its_own_log_indexes),
        cmocka_unit_test(an_answer_with_a_leader_is_newer),
        cmocka_unit_test(not_found_names_the_missing_object),
        cmocka_unit_test(the_default_address_gets_the_advice_to_start_a_node),
        cmocka_unit_test(arguments_have_names),
        cmocka_unit_test(help_texts_fit_their_command),
        cmocka_unit_test(every_option_belongs_to_a_command),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
