/*
 * Writes one Go package, with a file for each machine and one for shared code. The types of a
 * machine begin with its name. Mandatory attributes are parameters, because a missing field would
 * compile.
 *
 * Thread: any.
 */
#include "generate/writer.h"

#define KEYWORDS                                                                                   \
    "break case chan const continue default defer else fallthrough for func go goto if import "    \
    "interface map package range return select struct switch type var"

static const char reserved_parameters[] =
    KEYWORDS " attributes c ctx id nil optional options quorder";
/* `go vet` expects certain signatures for all but the first. */
static const char reserved_methods[] =
    "Get GobDecode GobEncode MarshalJSON MarshalXML ReadByte ReadRune UnmarshalJSON UnmarshalXML "
    "UnreadByte UnreadRune WriteByte";

static const char *const types[] = {
    [MACHINE_STRING] = "string",
    [MACHINE_INTEGER] = "int64",
    [MACHINE_NUMBER] = "float64",
    [MACHINE_BOOLEAN] = "bool",
    [MACHINE_TIMESTAMP] = "time.Time",
    [MACHINE_LIST] = "[]any",
    [MACHINE_MAP] = "map[string]any",
    [MACHINE_COUNTS] = "map[string]int64",
    [MACHINE_AMOUNTS] = "map[string]int64",
};

static const char shared[] =
    "import (\n\t\"errors\"\n\t\"fmt\"\n\t\"slices\"\n\n\t\"quorder.example/quorder\"\n)\n"
    "\nvar errOrderDoesNotFit = errors.New(\"the order does not fit the generated types\")\n"
    "\n// Ptr returns a pointer to a value, for an optional attribute.\n"
    "func Ptr[T any](value T) *T { return &value }\n"
    "\n// An attributeReader converts attributes, and records whether all of them fit their "
    "types.\n"
    "type attributeReader struct {\n\tattributes quorder.Attributes\n\tfits       bool\n}\n"
    "\nfunc readAttribute[T any](r *attributeReader, name string, into *T) {\n"
    "\tvalue, ok := quorder.Attribute[T](r.attributes, name)\n"
    "\t*into = value\n"
    "\tr.fits = r.fits && (ok || r.attributes[name] == nil)\n}\n"
    "\nfunc (r *attributeReader) checkEnum(name string, values ...string) {\n"
    "\tvalue, ok := r.attributes[name].(string)\n"
    "\tr.fits = r.fits && (!ok || slices.Contains(values, value))\n}\n"
    "\nfunc (r *attributeReader) require(names ...string) {\n"
    "\tfor _, name := range names {\n"
    "\t\tr.fits = r.fits && r.attributes[name] != nil\n\t}\n}\n";

static const char translating[] =
    "\n// A rename says that orders of the versions first to last hold the attribute name as old.\n"
    "type rename struct {\n\tfirst, last int64\n\told, name   string\n"
    "\tvalues      map[string]string\n}\n"
    "\n// withNewNames returns a copy of an order with the names of the generated version.\n"
    "func withNewNames(raw quorder.Order, finalStates map[string]string, renames []rename) "
    "quorder.Order {\n"
    "\torder, version := raw, int64(raw.MachineVersion)\n"
    "\tif state, ok := finalStates[raw.State]; ok && raw.Final {\n\t\torder.State = state\n\t}\n"
    "\torder.Attributes = quorder.Attributes{}\n"
    "\tfor name, value := range raw.Attributes {\n\t\torder.Attributes[name] = value\n\t}\n"
    "\tfor _, one := range renames {\n"
    "\t\tvalue := raw.Attributes[one.old]\n"
    "\t\tif text, ok := value.(string); ok && one.values[text] != \"\" {\n"
    "\t\t\tvalue = one.values[text]\n\t\t}\n"
    "\t\tif value != nil && version >= one.first && version <= one.last {\n"
    "\t\t\torder.Attributes[one.name] = value\n\t\t}\n\t}\n"
    "\treturn order\n}\n"
    "\n// withOldNames gives attributes the names and enum values of an order's version, in "
    "place.\n"
    "func withOldNames(raw quorder.Order, attributes quorder.Attributes, renames []rename) "
    "quorder.Attributes {\n"
    "\tversion := int64(raw.MachineVersion)\n"
    "\tfor _, one := range renames {\n"
    "\t\tif value, ok := attributes[one.name]; ok && version >= one.first && version <= one.last "
    "{\n"
    "\t\t\tif len(one.values) > 0 && one.values[fmt.Sprint(value)] != \"\" {\n"
    "\t\t\t\tvalue = one.values[fmt.Sprint(value)]\n"
    "\t\t\t}\n"
    "\t\t\tdelete(attributes, one.name)\n"
    "\t\t\tattributes[one.old] = value\n"
    "\t\t}\n"
    "\t}\n"
    "\treturn attributes\n"
    "}\n"
    "\nfunc isUnknownState(err error) bool {\n"
    "\tvar failure *quorder.Error\n"
    "\treturn errors.As(err, &failure) && failure.What == \"state\"\n"
    "}\n";

/* $0: the job, $1: the interface of events, $2: the order, $3: the client, $4: the machine. */
static const char jobs[] =
    "\n// $1 is an event of the machine, with its attributes.\n"
    "type $1 interface {\n"
    "\tfor$2() (string, quorder.Attributes)\n"
    "}\n"
    "\n// $0 is like the client's job, but has a typed order and typed events.\n"
    "type $0 struct {\n"
    "\t*quorder.Job\n"
    "\tOrder $2\n"
    "}\n"
    "\n// Send sends an event to the job's order.\n"
    "func (j *$0) Send(ctx context.Context, event $1, options ...quorder.Option) (quorder.Receipt, "
    "error) {\n"
    "\tname, attributes := event.for$2()\n"
    "\treturn j.Job.Send(ctx, name, sentBy$0(j.Job, attributes), options...)\n"
    "}\n"
    "\nfunc workOn$3[E $1](ctx context.Context, c $3, state, event string, handler "
    "func(context.Context, *$0) (E, error), options []quorder.Option) error {\n"
    "\thandle := func(ctx context.Context, job *quorder.Job) (quorder.Attributes, error) {\n"
    "\t\torder := c.parseTaken(job.Order)\n"
    "\t\tif !order.Known {\n"
    "\t\t\treturn nil, errOrderDoesNotFit\n"
    "\t\t}\n"
    "\t\tresult, err := handler(ctx, &$0{job, order})\n"
    "\t\t_, attributes := result.for$2()\n"
    "\t\treturn sentBy$0(job, attributes), err\n"
    "\t}\n"
    "\tvar result E\n"
    "\tdone, _ := result.for$2()\n"
    "\toptions = append(append([]quorder.Option{}, options...), quorder.WithDone(done))\n"
    "\terr := c.client.Work(ctx, $4, state, event, handle, options...)\n"
    "\t// The cluster may not have this version yet.\n"
    "\tif previous, ok := previousStatesOf$2[state]; ok && isUnknownState(err) {\n"
    "\t\treturn c.client.Work(ctx, $4, previous, event, handle, options...)\n"
    "\t}\n"
    "\treturn err\n"
    "}\n"
    "\nfunc (c $3) parseTaken(raw quorder.Order) $2 {\n"
    "\trenamed, oldStates := raw, map[string]string{";

/* $0: the function that parses an order. */
static const char jobs_end[] = "}\n"
                               "\tif state, ok := oldStates[raw.State]; ok {\n"
                               "\t\trenamed.State = state\n"
                               "\t}\n"
                               "\torder := $0(renamed)\n"
                               "\torder.Raw = raw\n"
                               "\treturn order\n"
                               "}\n";

/* $0: the method, $1: the event, $2: the client, $3: the state, $4: the job, $5: the result. */
static const char worker[] =
    "\n// $0 calls the client's Work with a typed handler, and with WithDone(\"$1\").\n"
    "func (c $2) $0(ctx context.Context, state $3, event string, handler func(context.Context, "
    "*$4) ($5, error), options ...quorder.Option) error {\n"
    "\treturn workOn$2(ctx, c, string(state), event, handler, options)\n"
    "}\n";

/* The identifiers of one machine. */
struct unit {
    struct writer *writer;
    const struct model *model;
    struct scope *package;
    struct scope methods;
    const char *order, *machine, *state, *attributes, *client, *parse;
    const char **enums, **fields, **removers, **parameters;
};

static const char *
declare(const struct unit *unit, const char *prefix, const char *suffix)
{
    return scope_add(unit->package,
                     arena_format(&unit->writer->arena, "%s%s%s", prefix, unit->order, suffix));
}

static const char *
type_of(const struct unit *unit, uint32_t i, bool is_optional)
{
    const char *type =
        unit->enums[i] != NULL ? unit->enums[i] : types[unit->model->attributes[i].type];
    bool has_nil = type[0] == '[' || strncmp(type, "map[", 4) == 0;
    return arena_format(&unit->writer->arena, "%s%s", is_optional && !has_nil ? "*" : "", type);
}

/* Writes two columns as gofmt aligns them, and skips the rows whose name is NULL. */
static void
emit_columns(struct writer *writer, const char *const *names, const char *const *rests,
             uint32_t count)
{
    size_t width = 0;
    for (uint32_t i = 0; i < count; i++) {
        width = names[i] != NULL && strlen(names[i]) > width ? strlen(names[i]) : width;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (names[i] != NULL) {
            emit(writer, "\t%-*s %s\n", (int)width, names[i], rests[i]);
        }
    }
}

static void
emit_constants(const struct unit *unit, const char *type, const char *const *values, uint32_t count)
{
    struct writer *writer = unit->writer;
    const struct name_form form = {.style = STYLE_GO_PASCAL, .prefix = type};
    const char **rests = names_alloc(&writer->arena, count);
    for (uint32_t i = 0; i < count; i++) {
        rests[i] = arena_format(&writer->arena, "%s = \"%s\"", type, values[i]);
    }
    emit(writer, "type %s string\n\n// The values of %s.\nconst (\n", type, type);
    emit_columns(writer, scope_add_all(unit->package, form, values, count), rests, count);
    emit(writer, ")\n");
}

static void
emit_types(const struct unit *unit)
{
    struct writer *writer = unit->writer;
    const struct model *model = unit->model;
    const char **field_types = names_alloc(&writer->arena, model->attributes_count);
    emit(writer, "\n// %s is the name of the machine.\nconst %s = \"%s\"\n", unit->machine,
         unit->machine, model->name);
    const char *version = declare(unit, "", "MachineVersion");
    emit(writer, "\n// %s is the version that these types describe.\nconst %s = %u\n", version,
         version, model->version);
    emit(writer, "\n// %s is a state of the machine.\n", unit->state);
    emit_constants(unit, unit->state, model->state_names, model->states_count);
    for (uint32_t i = 0; i < model->attributes_count; i++) {
        field_types[i] = type_of(unit, i, !model->attributes[i].always);
        if (unit->enums[i] != NULL) {
            emit(writer, "\n// %s is a value of the attribute %s.\n", unit->enums[i],
                 model->attribute_names[i]);
            emit_constants(unit, unit->enums[i], model->attributes[i].values,
                           model->attributes[i].values_count);
        }
    }
    emit(writer, "\n// %s are the attributes of an order; nil if absent.\ntype %s struct {\n",
         unit->attributes, unit->attributes);
    emit_columns(writer, unit->fields, field_types, model->attributes_count);
    emit(writer,
         "}\n\n// %s is an order of the machine. If it does not fit these types, Known is false, "
         "and\n// State and Attributes are empty. Raw always has the real state and all "
         "attributes.\ntype %s struct {\n\tID         string\n\tVersion    int64\n"
         "\tKnown      bool\n\tState      %s\n\tAttributes %s\n\tRaw        quorder.Order\n}\n",
         unit->order, unit->order, unit->state, unit->attributes);
    emit(writer,
         "\n// %s creates, changes and reads the orders of the machine.\n"
         "type %s struct{ client *quorder.Client }\n",
         unit->client, unit->client);
    const char *constructor = declare(unit, "New", "Client");
    emit(writer,
         "\n// %s returns a typed view of a client.\n"
         "func %s(client *quorder.Client) %s {\n\treturn %s{client}\n}\n",
         constructor, constructor, unit->client, unit->client);
}

/* Writes a struct with the optional attributes of a function. */
static void
emit_struct(const struct unit *unit, const struct model_function *function, const char *type)
{
    struct writer *writer = unit->writer;
    const char **names = names_alloc(&writer->arena, 2 * unit->model->attributes_count);
    const char **rests = names_alloc(&writer->arena, 2 * unit->model->attributes_count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < unit->model->attributes_count; i++) {
        if (model_is_optional(function->uses[i])) {
            names[count] = unit->fields[i];
            rests[count++] = type_of(unit, i, true);
        }
        if (function->uses[i] == USE_REMOVABLE) {
            names[count] = unit->removers[i];
            rests[count++] = "bool";
        }
    }
    emit(writer, "type %s struct {\n", type);
    emit_columns(writer, names, rests, count);
    emit(writer, "}\n");
}

/* Writes the struct for the optional attributes of a method, and returns its name. */
static const char *
emit_optional_type(const struct unit *unit, const struct model_function *function,
                   const char *method)
{
    struct writer *writer = unit->writer;
    const char *type = declare(unit, "", arena_format(&writer->arena, "%sOptional", method));
    emit(writer, "\n// %s has the optional attributes of %s; nil is not sent.\n", type, method);
    emit_struct(unit, function, type);
    return type;
}

static void
emit_assignments(const struct unit *unit, const struct model_function *function)
{
    struct writer *writer = unit->writer;
    emit(writer, "\tattributes := quorder.Attributes{}\n");
    for (uint32_t i = 0; i < unit->model->attributes_count; i++) {
        if (function->uses[i] == USE_MANDATORY) {
            emit(writer, "\tattributes[\"%s\"] = %s\n", unit->model->attribute_names[i],
                 unit->parameters[i]);
        }
    }
    for (uint32_t i = 0; i < unit->model->attributes_count; i++) {
        const char *key = unit->model->attribute_names[i];
        if (!model_is_optional(function->uses[i])) {
            continue;
        }
        /* An operation is sent later, when the caller may have changed the variable. */
        const char *copy = type_of(unit, i, true)[0] == '*' ? "*" : "";
        emit(writer, "\tif optional.%s != nil {\n\t\tattributes[\"%s\"] = %soptional.%s\n\t}",
             unit->fields[i], key, copy, unit->fields[i]);
        if (function->uses[i] == USE_REMOVABLE) {
            emit(writer, " else if optional.%s {\n\t\tattributes[\"%s\"] = nil\n\t}",
                 unit->removers[i], key);
        }
        emit(writer, "\n");
    }
}

/* Writes the method that sends a command, or the one that returns it as an operation. */
static void
emit_method(const struct unit *unit, const struct model_function *function, const char *name,
            const char *optional, bool is_operation)
{
    struct writer *writer = unit->writer;
    const char *attributes = "nil";
    emit(writer, "func (c %s) %s(%sid string", unit->client, name,
         is_operation ? "" : "ctx context.Context, ");
    for (uint32_t i = 0; i < unit->model->attributes_count; i++) {
        if (function->uses[i] == USE_MANDATORY) {
            emit(writer, ", %s %s", unit->parameters[i], type_of(unit, i, false));
        }
    }
    if (optional != NULL) {
        emit(writer, ", optional %s", optional);
    }
    emit(writer, ", options ...quorder.Option) %s {\n",
         is_operation ? "quorder.Operation" : "(quorder.Receipt, error)");
    if (function->has_mandatory || function->has_optional) {
        emit_assignments(unit, function);
        attributes = "attributes";
    }
    bool creates = function->event == NULL;
    emit(writer, is_operation ? "\treturn quorder.%sOp(" : "\treturn c.client.%s(ctx, ",
         creates ? "Create" : "Send");
    emit(writer, "id, %s, %s, options...)\n}\n",
         creates ? unit->machine : arena_format(&writer->arena, "\"%s\"", function->event),
         attributes);
}

static void
emit_methods(struct unit *unit)
{
    struct writer *writer = unit->writer;
    const struct model *model = unit->model;
    unit->methods = writer_scope(writer, reserved_methods);
    if (model->functions_count > 0 && model->functions[0].event == NULL) {
        model->function_names[0] = "Create"; /* Otherwise an event `Create` would get this name. */
    }
    /* Events get their names first, so an event `ship_op` has precedence over an operation. */
    const char **names = scope_add_all(&unit->methods, (struct name_form){.style = STYLE_GO_PASCAL},
                                       model->function_names, model->functions_count);
    for (uint32_t i = 0; i < model->functions_count; i++) {
        const struct model_function *function = &model->functions[i];
        const char *optional =
            function->has_optional ? emit_optional_type(unit, function, names[i]) : NULL;
        const char *operation =
            scope_add(&unit->methods, arena_format(&writer->arena, "%sOp", names[i]));
        emit(writer, "\n// %s %s\n", names[i], function->summary);
        emit_method(unit, function, names[i], optional, false);
        emit(writer, "\n// %s returns %s as an operation, for a batch or a consumer.\n", operation,
             names[i]);
        emit_method(unit, function, operation, optional, true);
    }
}

/* Writes the statement that declares `held`. */
static void
emit_rename_rows(struct writer *writer, const struct model_rename *rows, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct model_rename *one = &rows[i];
        emit(writer, "\t\t{%u, %u, \"%s\", \"%s\", map[string]string{", one->first, one->last,
             one->old, one->name);
        emit_mappings(writer, one->values, "\"", "\": \"", "\"");
        emit(writer, "}},\n");
    }
}

static void
emit_renames(struct writer *writer, const struct model *model)
{
    emit(writer, "\theld := withNewNames(raw, map[string]string{");
    emit_mappings(writer, model->final_states, "\"", "\": \"", "\"");
    emit(writer, "}, []rename{%s", model->renames_count > 0 ? "\n" : "");
    emit_rename_rows(writer, model->renames, model->renames_count);
    emit(writer, "%s})\n", model->renames_count > 0 ? "\t" : "");
}

static void
emit_reading(const struct unit *unit)
{
    struct writer *writer = unit->writer;
    const struct model *model = unit->model;
    const char *held = model_has_renames(model) ? "held" : "raw";
    emit(writer,
         "\n// Get reads an order.\nfunc (c %s) Get(ctx context.Context, id string, options "
         "...quorder.Option) (%s, error) {\n\traw, err := c.client.Get(ctx, id, options...)\n"
         "\tif err != nil {\n\t\treturn %s{}, err\n\t}\n\treturn %s(raw), nil\n}\n",
         unit->client, unit->order, unit->order, unit->parse);
    emit(writer,
         "\n// %s converts an order from any call of the client.\n"
         "func %s(raw quorder.Order) %s {\n\tvar attributes %s\n",
         unit->parse, unit->parse, unit->order, unit->attributes);
    if (model_has_renames(model)) {
        emit_renames(writer, model);
    }
    emit(writer, "\tr := &attributeReader{attributes: %s.Attributes, fits: raw.Machine == %s}\n",
         held, unit->machine);
    for (uint32_t i = 0; i < model->attributes_count; i++) {
        const struct model_attribute *attribute = &model->attributes[i];
        emit(writer, "\treadAttribute(r, \"%s\", &attributes.%s)\n", model->attribute_names[i],
             unit->fields[i]);
        if (attribute->type == MACHINE_ENUM) {
            emit(writer, "\tr.checkEnum(\"%s\", ", model->attribute_names[i]);
            emit_names(writer, attribute->values, attribute->values_count, "\"", ", ");
            emit(writer, ")\n");
        }
    }
    emit(writer, "\tswitch %s.State {\n", held);
    for (uint32_t i = 0; i < model->states_count; i++) {
        emit(writer, "\tcase \"%s\":\n\t\tr.require(", model->state_names[i]);
        (void)emit_has(writer, model, i, "\"", ", ");
        emit(writer, ")\n");
    }
    emit(writer,
         "\tdefault:\n\t\tr.fits = false\n\t}\n"
         "\torder := %s{ID: raw.ID, Version: raw.Version, Known: r.fits, Raw: raw}\n"
         "\tif order.Known {\n\t\torder.State, order.Attributes = %s(%s.State), attributes\n\t}\n"
         "\treturn order\n}\n",
         unit->order, unit->state, held);
}

static void
emit_old_names(const struct unit *unit, const char *job)
{
    struct writer *writer = unit->writer;
    const struct model *model = unit->model;
    bool has_rows = model->sent_renames_count > 0;
    emit(writer,
         "\nfunc sentBy%s(job *quorder.Job, attributes quorder.Attributes) quorder.Attributes {\n"
         "\treturn withOldNames(job.Order, attributes, []rename{%s",
         job, has_rows ? "\n" : "");
    emit_rename_rows(writer, model->sent_renames, model->sent_renames_count);
    emit(writer, "%s})\n}\n\nvar previousStatesOf%s = map[string]string{", has_rows ? "\t" : "",
         unit->order);
    emit_mappings(writer, model->previous_states, "\"", "\": \"", "\"");
    emit(writer, "}\n");
}

static void
emit_workers(struct unit *unit)
{
    struct writer *writer = unit->writer;
    const struct model *model = unit->model;
    const char **events = model->event_names;
    const char *job = declare(unit, "", "Job");
    const char *words[] = {job, declare(unit, "", "JobResult"), unit->order, unit->client,
                           unit->machine};
    const struct name_form result_form = {STYLE_GO_PASCAL, unit->order, "Result"};
    const struct name_form worker_form = {.style = STYLE_GO_PASCAL, .prefix = "WorkThen"};
    const char **results =
        scope_add_all(unit->package, result_form, events, model->functions_count);
    const char **workers =
        scope_add_all(&unit->methods, worker_form, events, model->functions_count);
    emit_template(writer, jobs, words);
    emit_mappings(writer, model->old_states, "\"", "\": \"", "\"");
    emit_template(writer, jobs_end, &unit->parse);
    emit_old_names(unit, job);
    for (uint32_t i = events[0] == NULL; i < model->functions_count; i++) {
        const struct model_function function = model_all_optional(&model->functions[i]);
        emit(writer, "\n// %s is the event %s of a job; nil is not sent.\n", results[i], events[i]);
        emit_struct(unit, &function, results[i]);
        emit(writer, "\nfunc (optional %s) for%s() (string, quorder.Attributes) {\n", results[i],
             unit->order);
        emit_assignments(unit, &function);
        emit(writer, "\treturn \"%s\", attributes\n}\n", events[i]);
        emit_template(
            writer, worker,
            (const char *[]){workers[i], events[i], unit->client, unit->state, job, results[i]});
    }
}

static void
name_unit(struct unit *unit)
{
    const struct model *model = unit->model;
    const char *const *names = model->attribute_names;
    uint32_t count = model->attributes_count;
    struct scope fields = writer_scope(unit->writer, "");
    struct scope parameters = writer_scope(unit->writer, reserved_parameters);
    struct name_form form = {.style = STYLE_GO_PASCAL};
    unit->machine = declare(unit, "", "Machine");
    unit->state = declare(unit, "", "State");
    unit->attributes = declare(unit, "", "Attributes");
    unit->client = declare(unit, "", "Client");
    unit->parse = declare(unit, "Parse", "");
    unit->fields = scope_add_all(&fields, form, names, count);
    unit->removers = names_alloc(&unit->writer->arena, count);
    for (uint32_t i = 0; i < count; i++) {
        unit->removers[i] =
            scope_add(&fields, arena_format(&unit->writer->arena, "Remove%s", unit->fields[i]));
    }
    form.prefix = unit->order;
    unit->enums = scope_add_all(unit->package, form, model->enum_names, count);
    unit->parameters =
        scope_add_all(&parameters, (struct name_form){.style = STYLE_GO_CAMEL}, names, count);
}

static void
emit_unit(struct unit *unit)
{
    struct writer *writer = unit->writer;
    const struct model *model = unit->model;
    bool has_times = false;
    for (uint32_t i = 0; i < model->attributes_count; i++) {
        has_times = has_times || model->attributes[i].type == MACHINE_TIMESTAMP;
    }
    name_unit(unit);
    emit(writer, "\npackage %s\n\nimport (\n\t\"context\"\n%s\n\t\"quorder.example/quorder\"\n)\n",
         writer->package, has_times ? "\t\"time\"\n" : "");
    /* gofmt would reformat a doc comment, and `go vet` inspects comments before `package`. */
    emit_heading(writer, model);
    emit_types(unit);
    emit_methods(unit);
    emit_reading(unit);
}

static void
write_go(struct writer *writer)
{
    /* File names have `-`, because endings such as `_test` and `_linux` have a meaning in Go. */
    const char **stems =
        writer_file_stems(writer, (struct name_form){.style = STYLE_KEBAB}, "quorder");
    struct scope package = writer_scope(writer, "Ptr");
    const char **orders = scope_add_all(&package, (struct name_form){.style = STYLE_GO_PASCAL},
                                        writer->machine_names, writer->models_count);
    struct unit *units = arena_zalloc(&writer->arena, writer->models_count * sizeof *units);
    for (uint32_t i = 0; i < writer->models_count; i++) {
        units[i] = (struct unit){
            .writer = writer, .model = &writer->models[i], .package = &package, .order = orders[i]};
        writer_start_file(writer, stems[i]);
        emit_unit(&units[i]);
    }
    /* Workers are named last, so that a machine such as `print-job` keeps all its identifiers. */
    for (uint32_t i = 0; i < writer->models_count; i++) {
        writer->current = &writer->files[i];
        if (writer->models[i].has_events) {
            emit_workers(&units[i]);
        }
    }
    writer_start_file(writer, "quorder");
    emit(writer, "\npackage %s\n\n%s%s", writer->package, shared, translating);
}

static bool
is_go_package(const char *package)
{
    return is_identifier(bytes_text(package), KEYWORDS " _");
}

const struct language language_go = {.name = "go",
                                     .extension = ".go",
                                     .comment = "//",
                                     .accepts_package = is_go_package,
                                     .package_example = "shop",
                                     .write = write_go};
