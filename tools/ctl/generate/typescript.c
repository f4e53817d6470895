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
    [MACHINE_TIMESTAMP] = {"integer", "number | bigint", "quorder.Time | number | bigint"},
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
    "  options?: quorder.ReadOptions & { asOf?: number | quorder.Time },\n"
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

/* In the templates below, private names begin with `_` and a letter, as no derived name does.
 * `Exclude`, `Partial` and the like are avoided, because a state may have such a name.
 * $0: Events, $1: Job. */
static const char jobs[] =
    "\n/** A job whose order was taken with the event `Take`. */\n"
    "export interface $1<Take extends keyof $0 = keyof $0> extends Omit<quorder.Job, 'order' | "
    "'send'> {\n"
    "  readonly order: _Targets[Take];\n"
    "  readonly send: <Name extends keyof $0>(\n"
    "    event: Name,\n"
    "    ...rest: _Arguments<$0[Name], quorder.SendOptions>\n"
    "  ) => Promise<quorder.Receipt>;\n"
    "}\n"
    "\ntype _Result<Sent> = {} extends Sent ? Sent | null | void : Sent | null;\n"
    "type _Handler<Take extends keyof $0, Sent> = (job: $1<Take>) => _Result<Sent> | "
    "Promise<_Result<Sent>>;\n"
    "type _Keys<T> = unknown extends T\n"
    "  ? never\n"
    "  : T extends Promise<infer Value> ? _Keys<Value> : T extends object ? keyof T : never;\n"
    "type _Excess<Key, Sent> = Key extends keyof Sent ? never : Key;\n"
    "\n/** TypeScript itself allows excess properties in the result of a callback. */\n"
    "type _Exact<Handler, Sent> = Handler extends (job: never) => infer Result\n"
    "  ? [_Excess<_Keys<Result>, Sent>] extends [never]\n"
    "    ? unknown\n"
    "    : { unknownAttribute: _Excess<_Keys<Result>, Sent> }\n"
    "  : unknown;\n"
    "\ntype _Worker<Done extends keyof $0> = <Take extends keyof $0, Handler extends "
    "_Handler<Take, $0[Done]>>(\n"
    "  client: quorder.Client,\n"
    "  state: State,\n"
    "  event: Take,\n"
    "  handler: Handler & _Exact<Handler, $0[Done]>,\n"
    "  options?: Omit<quorder.WorkOptions, 'done'> & { failed?: keyof $0; heartbeat?: keyof $0 },\n"
    ") => Promise<void>;\n"
    "\nfunction _worker<Done extends keyof $0>(done: Done): _Worker<Done> {\n"
    "  return (client, state, event, handler, options) => {\n"
    "    const handle = async (job: quorder.Job) => {\n"
    "      const raw = job.order;\n"
    "      const order = { ...parseOrder({ ...raw, state: _OLD_STATES.get(raw.state) ?? raw.state "
    "}), raw };\n"
    "      if (!_TARGETS.get(event)?.includes(order.state)) {\n"
    "        throw new Error(`the order does not fit the types of version ${VERSION}`);\n"
    "      }\n"
    "      const send: quorder.Job['send'] = (name, sent, more) => job.send(name, _forOrder(raw, "
    "sent), more);\n"
    "      return _forOrder(raw, await handler({ ...job, order, send } as never));\n"
    "    };\n"
    "    const work = (queue: string) => client.work(MACHINE, queue, event, handle, { ...options, "
    "done });\n"
    "    return work(state).catch((error: quorder.NotFound) => {\n"
    "      const previous = _PREVIOUS_STATES.get(state); // The cluster may not have this version "
    "yet.\n"
    "      if (error.what !== 'state' || previous === undefined) throw error;\n"
    "      return work(previous);\n"
    "    });\n"
    "  };\n"
    "}\n"
    "\n/** Returns attributes with the names and enum values of the order's version. */\n"
    "function _forOrder(raw: quorder.Order, attributes: unknown): quorder.Attributes {\n"
    "  let sent = attributes as quorder.Attributes;\n"
    "  for (const [first, last, old, name, values] of _SENT_RENAMES) {\n"
    "    if (raw.machineVersion >= first && raw.machineVersion <= last && Object.keys(sent ?? "
    "{}).includes(name)) {\n"
    "      const { [name]: value, ...others } = sent;\n"
    "      sent = { ...others, [old]: values.find((pair) => pair[0] === value)?.[1] ?? value } as "
    "quorder.Attributes;\n"
    "    }\n"
    "  }\n"
    "  return sent;\n"
    "}\n"
    "\nconst _SENT_RENAMES: [number, number, string, string, [string, string][]][] = [\n";

static const char sending[] = "\ntype _Arguments<Sent, Options> = {} extends Sent\n"
                              "  ? [attributes?: Sent | null, options?: Options]\n"
                              "  : [attributes: Sent, options?: Options];\n"
                              "\nconst _OLD_STATES = new Map<string, string>([";

/* $0: OwnerEvents, $1: OwnerAttributes, $2: OwnerOrder, $3: forOwner, $4: OwnerClient. */
static const char owners[] =
    "\n/** An order from `quorder/browser`. A value that does not fit its type is only in `raw`. "
    "*/\n"
    "export interface $2 extends Omit<quorder.browser.Order, 'state' | 'attributes' | 'allowed'> "
    "{\n"
    "  state: State | '@unknown';\n"
    "  attributes: $1;\n"
    "  allowed: (keyof $0)[];\n"
    "  raw: quorder.browser.Order;\n"
    "}\n"
    "\nexport interface $4 {\n"
    "  orders(\n"
    "    filter: Omit<quorder.browser.Filter, 'machine' | 'states'> & { states?: readonly State[] "
    "},\n"
    "    callback: (view: Omit<quorder.browser.OrdersView, 'orders'> & { orders: $2[] | null }) => "
    "unknown,\n"
    "  ): quorder.browser.Stop;\n"
    "  get(id: string): Promise<$2>;\n"
    "  send<Name extends keyof $0>(\n"
    "    order: $2,\n"
    "    event: Name,\n"
    "    ...rest: _Arguments<$0[Name], { key?: string }>\n"
    "  ): Promise<quorder.browser.Receipt>;\n"
    "}\n"
    "\n/** Returns a typed view of `owner()` from `quorder/browser`. */\n"
    "export function $3(me: quorder.browser.Owner): $4 {\n"
    "  return {\n"
    "    orders: (filter, callback) =>\n"
    "      _listOwned(me, { ...filter, machine: MACHINE }, (view) =>\n"
    "        callback({ ...view, orders: view.orders?.map(_parseOwned) ?? null }),\n"
    "      ),\n"
    "    get: async (id) => _parseOwned(await me.get(id)),\n"
    "    send: (order, event, ...rest) => me.send(order.raw, event, rest[0], rest[1]),\n"
    "  };\n"
    "}\n"
    "\nfunction _parseOwned(raw: quorder.browser.Order): $2 {\n"
    "  const state = _OLD_STATES.get(raw.state) ?? raw.state;\n"
    "  const attributes: Record<string, unknown> = Object.create(null);\n"
    "  for (const [name, value] of Object.entries(raw.attributes)) {\n"
    "    const type = TYPES.get(name);\n"
    "    if (type && raw.machine === MACHINE) attributes[name] = convert(value, type);\n"
    "  }\n"
    "  const isKnown = raw.machine === MACHINE && HAS.has(state);\n"
    "  return { ...raw, state: isKnown ? state : '@unknown', attributes, raw } as unknown as $2;\n"
    "}\n";

static const char listing[] =
    "\n/**\n"
    " * Also lists orders whose state has an old name. A cluster that never had the oldest "
    "versions rejects\n"
    " * their names, so these are dropped one by one.\n"
    " */\n"
    "function _listOwned(\n"
    "  me: quorder.browser.Owner,\n"
    "  filter: quorder.browser.Filter,\n"
    "  callback: (view: quorder.browser.OrdersView) => unknown,\n"
    "): quorder.browser.Stop {\n"
    "  const olds: string[] = [];\n"
    "  _OLD_STATES.forEach((state, old) => filter.states?.includes(state) && olds.push(old));\n"
    "  const list = (count: number): quorder.browser.Stop => {\n"
    "    let wasMissing = false;\n"
    "    return me.orders({ ...filter, states: [...(filter.states ?? []), ...olds.slice(0, count)] "
    "}, (view) => {\n"
    "      const isMissing = view.error?.code === 'not_found';\n"
    "      if (isMissing && count > 0) return restart(count - 1);\n"
    "      // This version has only now been uploaded, so the old names may be valid after all.\n"
    "      if (wasMissing && !view.error && count < olds.length) return restart(olds.length);\n"
    "      wasMissing ||= isMissing;\n"
    "      return callback(view);\n"
    "    });\n"
    "  };\n"
    "  const restart = (count: number) => {\n"
    "    const previous = stop;\n"
    "    stop = list(count);\n"
    "    previous();\n"
    "  };\n"
    "  let stop = list(olds.length);\n"
    "  return () => stop();\n"
    "}\n";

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

/* Returns the type of an attribute in the gateway's JSON, which has no bigint and no Date. */
static const char *
json_type_of(enum machine_type type)
{
    return type == MACHINE_INTEGER || type == MACHINE_TIMESTAMP ? "number" : types[type].read;
}

/* Returns whether the attributes need a cast. TypeScript finds inherited members, such as
 * `toString`, in every object, so an optional attribute with such a name must allow their type. */
static bool
emit_sent_properties(const struct module *module, const struct model_function *function,
                     bool is_json)
{
    struct writer *writer = module->writer;
    bool needs_cast = false;
    for (uint32_t i = 0; i < module->model->attributes_count; i++) {
        const char *name = module->model->attribute_names[i];
        bool is_optional = model_is_optional(function->uses[i]);
        if (function->uses[i] == USE_NONE) {
            continue;
        }
        emit(writer, "    ");
        enum machine_type type = module->model->attributes[i].type;
        emit_property(module, i, is_optional, is_json ? json_type_of(type) : types[type].sent);
        if (is_optional && words_contain(inherited, bytes_text(name))) {
            emit(writer, " | Object['%s']", name);
            needs_cast = true;
        }
        emit(writer, "%s;\n", function->uses[i] == USE_REMOVABLE ? " | null" : "");
    }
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
    emit(module->writer, "  attributes: {\n");
    bool needs_cast = emit_sent_properties(module, function, false);
    emit(module->writer, "  }%s,\n", function->has_mandatory ? "" : " = {}");
    return needs_cast ? "attributes as quorder.Attributes" : "attributes";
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
emit_rename_rows(struct writer *writer, const struct model_rename *rows, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct model_rename *one = &rows[i];
        emit(writer, "  [%u, %u, '%s', '%s', [", one->first, one->last, one->old, one->name);
        emit_mappings(writer, one->values, "['", "', '", "']");
        emit(writer, "]],\n");
    }
}

static void
emit_renames(struct writer *writer, const struct model *model, const char *translate)
{
    emit(writer,
         "\n/** Returns the order with the names of this version. */\n"
         "function %s(raw: quorder.Order): quorder.Order {\n%s",
         translate, translating);
    emit_rename_rows(writer, model->renames, model->renames_count);
    emit(writer, "];\n\nconst FINAL_STATES = new Map<string, string>([");
    emit_mappings(writer, model->final_states, "['", "', '", "']");
    emit(writer, "]);\n");
}

static void
emit_events(const struct module *module, const char *name, bool for_owners)
{
    struct writer *writer = module->writer;
    emit(writer,
         "\n/** The events that %s may send, with their attributes. */\n"
         "export interface %s {\n",
         for_owners ? "owners" : "clients", name);
    for (uint32_t i = 0; i < module->model->functions_count; i++) {
        const struct model_function *function = &module->model->functions[i];
        if (function->event == NULL || (for_owners && !function->for_owners)) {
            continue;
        }
        if (function->has_mandatory || function->has_optional) {
            emit(writer, "  '%s': {\n", function->event);
            (void)emit_sent_properties(module, function, for_owners);
            emit(writer, "  };\n");
        } else {
            emit(writer, "  '%s': Record<string, never>;\n", function->event);
        }
    }
    emit(writer, "}\n");
}

/* Writes a row for each event with the states that it can lead to, as types or as strings. */
static void
emit_targets(const struct module *module, bool as_types)
{
    struct writer *writer = module->writer;
    const struct model *model = module->model;
    const char **names = names_alloc(&writer->arena, model->states_count);
    for (uint32_t i = 0; i < model->functions_count; i++) {
        if (model->event_names[i] == NULL) {
            continue;
        }
        uint32_t count = 0;
        for (uint32_t state = 0; state < model->states_count; state++) {
            if (model->functions[i].targets[state]) {
                names[count++] = as_types ? module->states[state] : model->state_names[state];
            }
        }
        emit(writer, as_types ? "  '%s': " : "  ['%s', [", model->event_names[i]);
        emit_names(writer, names, count, as_types ? "" : "'", as_types ? " | " : ", ");
        emit(writer, as_types ? ";\n" : "]],\n");
    }
}

static void
emit_workers(const struct module *module, struct scope *type_scope, struct scope *values)
{
    struct writer *writer = module->writer;
    const struct model *model = module->model;
    const char *words[] = {scope_add(type_scope, "Events"), scope_add(type_scope, "Job")};
    const struct name_form form = {.style = STYLE_PASCAL, .prefix = "workThen"};
    const char **names = scope_add_all(values, form, model->event_names, model->functions_count);
    emit_events(module, words[0], false);
    emit(writer, "\ninterface _Targets {\n");
    emit_targets(module, true);
    emit(writer, "}\n\nconst _TARGETS = new Map<string, string[]>([\n");
    emit_targets(module, false);
    emit(writer, "]);\n");
    emit_template(writer, jobs, words);
    emit_rename_rows(writer, model->sent_renames, model->sent_renames_count);
    emit(writer, "];\n\nconst _PREVIOUS_STATES = new Map<string, string>([");
    emit_mappings(writer, model->previous_states, "['", "', '", "']");
    emit(writer, "]);\n");
    for (uint32_t i = 0; i < model->functions_count; i++) {
        if (names[i] != NULL) {
            emit(writer,
                 "\n/** Calls the client's `work` with a typed handler and `done: '%s'`. */\n"
                 "export const %s: _Worker<'%s'> = /* @__PURE__ */ _worker('%s');\n",
                 model->event_names[i], names[i], model->event_names[i], model->event_names[i]);
        }
    }
}

static void
emit_owners(const struct module *module, struct scope *type_scope, struct scope *values)
{
    struct writer *writer = module->writer;
    const struct model *model = module->model;
    const char *words[] = {scope_add(type_scope, "OwnerEvents"),
                           scope_add(type_scope, "OwnerAttributes"),
                           scope_add(type_scope, "OwnerOrder"), scope_add(values, "forOwner"),
                           scope_add(type_scope, "OwnerClient")};
    emit_events(module, words[0], true);
    emit(writer,
         "\n/** The attributes that at least one owner's role sees. */\n"
         "export interface %s {\n",
         words[1]);
    for (uint32_t i = 0; i < model->attributes_count; i++) {
        if (model->attributes[i].visible) {
            emit(writer, "  ");
            emit_property(module, i, true, json_type_of(model->attributes[i].type));
            emit(writer, ";\n");
        }
    }
    emit(writer, "}\n");
    emit_template(writer, owners, words);
    emit(writer, "%s", listing);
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
    if (model->has_events || model->has_owners) {
        emit(writer, "%s", sending);
        emit_mappings(writer, model->old_states, "['", "', '", "']");
        emit(writer, "]);\n");
    }
    if (model->has_events) {
        emit_workers(&module, &type_scope, &values);
    }
    if (model->has_owners) {
        emit_owners(&module, &type_scope, &values);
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
