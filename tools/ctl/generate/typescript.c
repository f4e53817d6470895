/*
 * Writes a TypeScript module for each machine. Attributes keep their names, if necessary in quotes.
 *
 * Thread: any.
 */
#include <ctype.h>

#include "generate/writer.h"

/* A module that exports `then` would be taken for a promise. */
static const char reserved_functions[] =
    "arguments await break case catch class const continue debugger default delete do else enum "
    "eval export exports extends false finally for function if implements import in instanceof "
    "interface let new null package private protected public require return static super switch "
    "then this throw true try typeof undefined var void while with yield "
    "convert getOrder parseOrder quorder";
static const char reserved_types[] =
    "Attributes Base Date Having Map Object Omit Order Pick Promise Readonly Record Required State "
    "Type Unknown";
static const char inherited[] = "constructor hasOwnProperty isPrototypeOf propertyIsEnumerable "
                                "toLocaleString toString valueOf";

static const struct {
    const char *check, *read, *sent;
} types[] = {
    [MACHINE_STRING] = {"string", "string", "string"},
    [MACHINE_INTEGER] = {"integer", "number | bigint", "number | bigint"},
    [MACHINE_NUMBER] = {"number", "number", "number"},
    [MACHINE_BOOLEAN] = {"boolean", "boolean", "boolean"},
    [MACHINE_TIMESTAMP] = {"integer", "number | bigint", "Date | number | bigint"},
    [MACHINE_LIST] = {"list", "quorder.Stored[]", "readonly quorder.Value[]"},
    [MACHINE_MAP] = {"map", "Record<string, quorder.Stored>", "quorder.Attributes"},
    [MACHINE_COUNTS] = {"counts", "Record<string, number>", "Record<string, number | bigint>"},
    [MACHINE_AMOUNTS] = {"counts", "Record<string, number>", "Record<string, number | bigint>"},
};

static const char order_types[] =
    "\n/** The attributes, of which those in `Names` are present. */\n"
    "type Having<Names extends keyof Attributes> = Attributes & Required<Pick<Attributes, "
    "Names>>;\n"
    "\ninterface Base extends Omit<quorder.Order, 'state' | 'attributes'> {\n"
    "  /** The order as the client returned it, with states and attributes of other versions. */\n"
    "  raw: quorder.Order;\n"
    "}\n"
    "\n/** An order that does not fit these types. Its real state is `raw.state`. */\n"
    "export interface Unknown extends Base {\n"
    "  state: '@unknown';\n"
    "  attributes: quorder.Order['attributes'];\n"
    "}\n";

static const char reading[] =
    "\n/** Reads an order. Throws `NotFound` if it does not exist. */\n"
    "export async function getOrder(\n"
    "  client: quorder.Client,\n"
    "  id: string,\n"
    "  options?: quorder.ReadOptions & { asOf?: number | Date },\n"
    "): Promise<Order> {\n"
    "  return parseOrder(await client.get(id, options));\n"
    "}\n"
    "\n/** Converts an order from any call of the client, such as `list` or `take`. */\n"
    "export function parseOrder(raw: quorder.Order): Order {\n"
    "  const unknown: Unknown = { ...raw, state: '@unknown', raw };\n";

static const char converting[] =
    "\n/** Returns undefined if the value has another type. */\n"
    "function convert(value: quorder.Stored, type: Type): unknown {\n"
    "  const isInteger = (item: unknown) => typeof item === 'bigint' || Number.isInteger(item);\n"
    "  if (typeof type !== 'string') return type.find((one) => one === value);\n"
    "  if (type === 'integer') return isInteger(value) ? value : undefined;\n"
    "  if (Array.isArray(value)) return type === 'list' ? value : undefined;\n"
    "  if (typeof value !== 'object' || value === null) return typeof value === type ? value : "
    "undefined;\n"
    "  if (type !== 'counts') return type === 'map' ? value : undefined;\n"
    "  if (!Object.values(value).every(isInteger)) return undefined;\n"
    "  return Object.fromEntries(Object.entries(value).map(([name, count]) => [name, "
    "Number(count)]));\n"
    "}\n";

static const char translating[] =
    "  const held = new Map(Object.entries(raw.attributes));\n"
    "  const attributes = new Map(held);\n"
    "  for (const [first, last, old, name, values] of RENAMES) {\n"
    "    const value = held.get(old);\n"
    "    if (value !== undefined && raw.machineVersion >= first && raw.machineVersion <= last) {\n"
    "      attributes.set(name, values.find((pair) => pair[0] === value)?.[1] ?? value);\n"
    "    }\n"
    "  }\n"
    "  const state = (raw.final && FINAL_STATES.get(raw.state)) || raw.state;\n"
    "  return { ...raw, state, attributes: Object.fromEntries(attributes) };\n"
    "}\n"
    "\nconst RENAMES: [number, number, string, string, [string, string][]][] = [\n";

struct module {
    struct writer *writer;
    const struct model *model;
    const char **states, **enums, **functions, **builders;
};

static void
emit_property(const struct module *module, uint32_t i, bool is_optional, const char *type)
{
    const char *name = module->model->attribute_names[i];
    const char *quote = is_identifier(bytes_text(name), "") ? "" : "'";
    emit(module->writer, "%s%s%s%s: %s", quote, name, quote, is_optional ? "?" : "",
         module->enums[i] != NULL ? module->enums[i] : type);
}

static void
emit_attribute_types(const struct module *module)
{
    struct writer *writer = module->writer;
    const struct model *model = module->model;
    for (uint32_t i = 0; i < model->attributes_count; i++) {
        const struct model_attribute *attribute = &model->attributes[i];
        if (module->enums[i] != NULL) {
            emit(writer, "\nexport type %s =\n  | ", module->enums[i]);
            emit_names(writer, attribute->values, attribute->values_count, "'", "\n  | ");
            emit(writer, ";\n");
        }
    }
    emit(writer, "\n/** Times are microseconds since 1970. Only integers from 2^53 on are of type "
                 "bigint. */\nexport interface Attributes {\n");
    for (uint32_t i = 0; i < model->attributes_count; i++) {
        emit(writer, "  ");
        emit_property(module, i, !model->attributes[i].always,
                      types[model->attributes[i].type].read);
        emit(writer, ";\n");
    }
    emit(writer, "}\n");
}

static void
emit_state_types(const struct module *module)
{
    struct writer *writer = module->writer;
    const struct model *model = module->model;
    emit(writer, "%s", order_types);
    for (uint32_t i = 0; i < model->states_count; i++) {
        emit(writer, "\nexport interface %s extends Base {\n  state: '%s';\n  attributes: Having<",
             module->states[i], model->state_names[i]);
        uint32_t count = emit_has(writer, model, i, "'", " | ");
        emit(writer, "%s>;\n}\n", count == 0 ? "never" : "");
    }
    emit(writer, "\nexport type Order =\n  | ");
    emit_names(writer, module->states, model->states_count, "", "\n  | ");
    emit(writer, "\n  | Unknown;\n");
}

/* Returns whether the attributes need a cast. TypeScript finds inherited members, such as
 * `toString`, in every object, so an optional attribute with such a name must allow their type. */
static bool
emit_attributes_parameter(const struct module *module, const struct model_function *function)
{
    struct writer *writer = module->writer;
    bool needs_cast = false;
    emit(writer, "  attributes: {\n");
    for (uint32_t i = 0; i < module->model->attributes_count; i++) {
        const char *name = module->model->attribute_names[i];
        bool is_optional = model_is_optional(function->uses[i]);
        if (function->uses[i] == USE_NONE) {
            continue;
        }
        emit(writer, "    ");
        emit_property(module, i, is_optional, types[module->model->attributes[i].type].sent);
        if (is_optional && words_contain(inherited, bytes_text(name))) {
            emit(writer, " | Object['%s']", name);
            needs_cast = true;
        }
        emit(writer, "%s;\n", function->uses[i] == USE_REMOVABLE ? " | null" : "");
    }
    emit(writer, "  }%s,\n", function->has_mandatory ? "" : " = {}");
    return needs_cast;
}

/* Writes the parameters `id` and `attributes`. Returns the expression for the attributes, or NULL
 * if the function has none. */
static const char *
emit_parameters(const struct module *module, const struct model_function *function)
{
    emit(module->writer, "  id: string,\n");
    if (!function->has_mandatory && !function->has_optional) {
        return NULL;
    }
    return emit_attributes_parameter(module, function) ? "attributes as quorder.Attributes"
                                                       : "attributes";
}

static void
emit_function(const struct module *module, uint32_t i)
{
    struct writer *writer = module->writer;
    const struct model_function *function = &module->model->functions[i];
    emit(writer, "\n/** %c%s */\n", toupper(function->summary[0]), function->summary + 1);
    emit(writer, "export function %s(\n  client: quorder.Client,\n", module->functions[i]);
    const char *attributes = emit_parameters(module, function);
    emit(writer, "  options?: quorder.%sOptions,\n): Promise<quorder.Receipt> {\n",
         function->event == NULL ? "Create" : "Send");
    if (function->event == NULL) {
        emit(writer, "  return client.create(id, MACHINE");
    } else {
        emit(writer, "  return client.send(id, '%s'", function->event);
    }
    emit(writer, ", %s, options);\n}\n", attributes != NULL ? attributes : "null");
}

static void
emit_builder(const struct module *module, uint32_t i)
{
    struct writer *writer = module->writer;
    const struct model_function *function = &module->model->functions[i];
    emit(writer, "\n/** Like `%s`, but returns an operation for a batch or a consumer. */\n",
         module->functions[i]);
    emit(writer, "export function %s(\n", module->builders[i]);
    const char *attributes = emit_parameters(module, function);
    emit(writer,
         "  options?: Omit<quorder.%sOptions, keyof quorder.CallOptions>,\n"
         "): quorder.Operation {\n  return { ...options, ",
         function->event == NULL ? "Create" : "Send");
    if (function->event == NULL) {
        emit(writer, "op: 'create', id, machine: MACHINE");
    } else {
        emit(writer, "op: 'transition', id, event: '%s'", function->event);
    }
    if (attributes != NULL) {
        emit(writer, ", attributes: %s", attributes);
    }
    emit(writer, " };\n}\n");
}

static void
emit_tables(const struct module *module)
{
    struct writer *writer = module->writer;
    const struct model *model = module->model;
    emit(writer, "\ntype Type = 'string' | 'integer' | 'number' | 'boolean' | 'list' | 'map' | "
                 "'counts' | string[];\n\nconst TYPES = new Map<string, Type>([\n");
    for (uint32_t i = 0; i < model->attributes_count; i++) {
        const struct model_attribute *attribute = &model->attributes[i];
        emit(writer, "  ['%s', ", model->attribute_names[i]);
        if (attribute->type == MACHINE_ENUM) {
            emit(writer, "[");
            emit_names(writer, attribute->values, attribute->values_count, "'", ", ");
            emit(writer, "]],\n");
        } else {
            emit(writer, "'%s'],\n", types[attribute->type].check);
        }
    }
    emit(writer, "]);\n\nconst HAS = new Map<string, string[]>([\n");
    for (uint32_t i = 0; i < model->states_count; i++) {
        emit(writer, "  ['%s', [", model->state_names[i]);
        (void)emit_has(writer, model, i, "'", ", ");
        emit(writer, "]],\n");
    }
    emit(writer, "]);\n");
}

/* `translate` is the name of the function that follows renames, or NULL. */
static void
emit_reading(struct writer *writer, const char *translate)
{
    const char *order = translate != NULL ? "order" : "raw";
    emit(writer, "%s", reading);
    if (translate != NULL) {
        emit(writer, "  const order = %s(raw);\n", translate);
    }
    emit(writer,
         "  const attributes: Record<string, unknown> = Object.create(null);\n"
         "  for (const [name, value] of Object.entries(%s.attributes)) {\n"
         "    if (value === null) continue;\n"
         "    const type = TYPES.get(name);\n"
         "    attributes[name] = type ? convert(value, type) : value;\n"
         "    if (attributes[name] === undefined) return unknown;\n"
         "  }\n"
         "  const fits = raw.machine === MACHINE && HAS.get(%s.state)?.every((name) => name in "
         "attributes);\n"
         "  return fits ? ({ ...%s, attributes, raw } as unknown as Order) : unknown;\n"
         "}\n%s",
         order, order, order, converting);
}

static void
emit_renames(struct writer *writer, const struct model *model, const char *translate)
{
    emit(writer,
         "\n/** Returns the order with the names of this version. */\n"
         "function %s(raw: quorder.Order): quorder.Order {\n%s",
         translate, translating);
    for (uint32_t i = 0; i < model->renames_count; i++) {
        const struct model_rename *one = &model->renames[i];
        emit(writer, "  [%u, %u, '%s', '%s', [", one->first, one->last, one->old, one->name);
        emit_mappings(writer, one->values, "['", "', '", "']");
        emit(writer, "]],\n");
    }
    emit(writer, "];\n\nconst FINAL_STATES = new Map<string, string>([");
    emit_mappings(writer, model->final_states, "['", "', '", "']");
    emit(writer, "]);\n");
}

static void
emit_module(struct writer *writer, const struct model *model)
{
    const struct name_form pascal = {.style = STYLE_PASCAL}, camel = {.style = STYLE_CAMEL};
    struct scope type_scope = writer_scope(writer, reserved_types);
    struct scope values = writer_scope(writer, reserved_functions);
    struct module module = {.writer = writer, .model = model};
    module.states = scope_add_all(&type_scope, pascal, model->state_names, model->states_count);
    module.enums = scope_add_all(&type_scope, pascal, model->enum_names, model->attributes_count);
    module.functions = scope_add_all(&values, camel, model->function_names, model->functions_count);
    /* These come last, so that an event such as `ship_operation` keeps its name. */
    const struct name_form builder = {.style = STYLE_CAMEL, .suffix = "Operation"};
    module.builders =
        scope_add_all(&values, builder, model->function_names, model->functions_count);

    emit_heading(writer, model);
    emit(writer,
         "\nimport type * as quorder from 'quorder';\n\nexport const MACHINE = '%s';\n"
         "export const VERSION = %u;\n\nexport type State =\n  | ",
         model->name, model->version);
    emit_names(writer, model->state_names, model->states_count, "'", "\n  | ");
    emit(writer, ";\n");
    emit_attribute_types(&module);
    emit_state_types(&module);
    for (uint32_t i = 0; i < model->functions_count; i++) {
        emit_function(&module, i);
        emit_builder(&module, i);
    }
    const char *translate = model_has_renames(model) ? scope_add(&values, "withNewNames") : NULL;
    emit_reading(writer, translate);
    emit_tables(&module);
    if (translate != NULL) {
        emit_renames(writer, model, translate);
    }
}

static void
write_typescript(struct writer *writer)
{
    const char **stems = writer_file_stems(writer, (struct name_form){.style = STYLE_KEBAB}, "");
    for (uint32_t i = 0; i < writer->models_count; i++) {
        writer_start_file(writer, stems[i]);
        emit_module(writer, &writer->models[i]);
    }
}

const struct language language_typescript = {
    .name = "typescript", .extension = ".ts", .comment = "//", .write = write_typescript};
