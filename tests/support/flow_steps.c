/* flow_steps FILE: prints the flows of a machine definition, one JSON object for each step. Flows
 * are test cases in the comments of the definition (flows/flow.h). This program uses the parser
 * of `quorderctl machine test`. played_test.py reads the output, and runs the flows in a real
 * cluster. */
#include <stdio.h>

#include "common/assert.h"
#include "flows/flow.h"
#include "machines/definitions.h"
#include "tools/json.h"

static const char *const kinds[] = {
    [FLOW_EVENT] = "event", [FLOW_PUT] = "put",           [FLOW_WAIT] = "wait",
    [FLOW_ORDER] = "order", [FLOW_RESOURCE] = "resource", [FLOW_WAIT_UNTIL] = "wait_until",
};

static json_t *
json_of_step(const struct flow_step *step, const struct flow_reader *reader)
{
    json_t *line = json_object();
    json_set(line, "flow", json_natural(reader->flow));
    json_set(line, "line", json_natural(reader->line));
    json_set(line, "kind", json_text(kinds[step->kind]));
    json_set(line, "method", step->method == NULL ? json_null() : json_text(step->method));
    json_set(line, "params", json_incref(step->params));
    json_set(line, "number", json_integer(step->number));
    json_set(line, "refused", json_boolean(step->is_refused));
    json_set(line, "word", step->word == NULL ? json_null() : json_incref(step->word));
    json_set(line, "map", step->map == NULL ? json_object() : json_incref(step->map));
    return line;
}

int
main(int count, char **words)
{
    struct buf text = {0};
    struct bytes line;
    QO_ASSERT(count == 2 && definition_read(words[1], NULL, &text));
    struct flow_reader reader = {.rest = buf_bytes(&text)};
    while (flow_next(&reader, &line)) {
        struct flow_step step;
        char why[FLOW_WHY_SIZE];
        if (!flow_read(line, &step, why)) {
            fprintf(stderr, "%s:%u: %s\n", words[1], reader.line, why);
            return 1;
        }
        /* `never` and `explore` send nothing to a cluster. */
        if (step.kind != FLOW_NOTHING && step.kind != FLOW_NEVER && step.kind != FLOW_EXPLORE) {
            json_t *object = json_of_step(&step, &reader);
            (void)json_dumpf(object, stdout, JSON_COMPACT);
            (void)putchar('\n');
            json_decref(object);
        }
        flow_free(&step);
    }
    buf_free(&text);
    return 0;
}
