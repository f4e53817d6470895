/*
 * Writes a Python module for each machine. Attributes are keyword arguments.
 *
 * Thread: any.
 */
#include <ctype.h>

#include "generate/writer.h"

#define KEYWORDS                                                                                   \
    "and as assert async await break class continue def del elif else except finally for from "    \
    "global if import in is lambda nonlocal not or pass raise return try while with yield "
/* The names in annotations, which a function or a field would hide. */
#define TYPE_NAMES "bool datetime float int object quorder str "

static const char reserved_functions[] =
    KEYWORDS TYPE_NAMES "all dataclass dict get_args get_order isinstance list parse_order "
                        "property timedelta timezone tuple type";
static const char reserved_attributes[] = KEYWORDS TYPE_NAMES "client id self";
/* Includes names that are no longer imported, so that regenerated types keep their names. */
static const char reserved_types[] =
    "Any Attributes Callable Dict Enum False Final List Literal Mapping None Optional Order "
    "OverflowError Protocol Sequence State True Tuple TypeVar Union Unknown ValueError ABSENT "
    "MACHINE VERSION";
/* If the folder is on the module path, these modules would hide those that the client imports. */
static const char reserved_modules[] = KEYWORDS
    "abc array ast asyncio base64 builtins codecs collections concurrent contextlib copy "
    "dataclasses datetime email enum errno functools heapq importlib inspect io itertools json "
    "keyword locale logging math msgpack numbers operator os pathlib platform queue quorder random "
    "re secrets select selectors shutil signal site socket ssl stat string struct subprocess sys "
    "tempfile threading time token tokenize traceback types typing typing_extensions uuid warnings";

static const struct {
    const char *check, *read, *sent;
} types[] = {
    [MACHINE_STRING] = {"str", "str", "str"},
    [MACHINE_INTEGER] = {"int", "int", "int"},
    [MACHINE_NUMBER] = {"float", "float", "float"},
    [MACHINE_BOOLEAN] = {"bool", "bool", "bool"},
    [MACHINE_TIMESTAMP] = {"datetime", "datetime", "datetime"},
    [MACHINE_LIST] = {"list", "list[Any]", "list[Any] | tuple[Any, ...]"},
    [MACHINE_MAP] = {"dict", "dict[str, Any]", "dict[str, Any]"},
    [MACHINE_COUNTS] = {"_COUNTS", "dict[str, int]", "dict[str, int]"},
    [MACHINE_AMOUNTS] = {"_COUNTS", "dict[str, int]", "dict[str, int]"},
};

static const struct {
    const char *name, *type;
    bool for_creation, for_event, for_operation;
} options[] = {
    {"request_id", "str", true, true, true},
    {"expect_version", "int", false, true, true},
    {"expect_state", "State", false, true, true},
    {"machine_version", "int", true, false, true},
    {"first_of", "Mapping[str, Sequence[Any]]", true, true, true},
    {"actor", "str", true, true, true},
    {"reason", "str", true, true, true},
    {"trace", "str", true, true, false},
    {"timeout", "float", true, true, false},
};
enum { OPTIONS_COUNT = sizeof options / sizeof options[0] };

static const char imports[] =
    "\nimport builtins as _builtins  # noqa: F401\n"
    "import inspect as _inspect  # noqa: F401\n"
    "from collections import abc as _abc  # noqa: F401\n"
    "from collections.abc import Callable, Mapping, Sequence  # noqa: F401\n"
    "from dataclasses import dataclass, field as _field  # noqa: F401\n"
    "from datetime import datetime, timedelta, timezone\n"
    "from enum import Enum\n"
    "from typing import Any, Final, Literal, Protocol, cast as _cast, get_args  # noqa: F401\n"
    "\nimport quorder\n";

static const char classes[] =
    "\n\n@dataclass(frozen=True)\n"
    "class Order:\n"
    "    \"\"\"An order. `raw` also has the attributes of other versions.\"\"\"\n"
    "\n    id: str\n    version: int\n    state: State\n    attributes: Attributes\n"
    "    raw: quorder.Order\n"
    "\n\n@dataclass(frozen=True)\n"
    "class Unknown:\n"
    "    \"\"\"An order that does not fit these types. Its real state is `raw.state`.\"\"\"\n"
    "\n    id: str\n    version: int\n    raw: quorder.Order\n"
    "    state: Literal[\"@unknown\"] = \"@unknown\"\n"
    "\n\nclass _Absent(Enum):\n"
    "    ABSENT = 0\n"
    "\n\n# Leaves an attribute unchanged, where None would remove it.\n"
    "ABSENT: Final = _Absent.ABSENT\n"
    "\n\nclass _Client[_Result](Protocol):\n"
    "    \"\"\"A quorder.Client, which returns a Receipt, or an AsyncClient, which returns a "
    "coroutine.\"\"\"\n"
    "\n    @property\n    def create(self) -> Callable[..., _Result]: ...\n"
    "\n    @property\n    def send(self) -> Callable[..., _Result]: ...\n";

static const char reading[] =
    "\n\ndef get_order(client: quorder.Client, id: str, /, **options: Any) -> Order | Unknown:\n"
    "    \"\"\"Reads an order, with the options of Client.get().\"\"\"\n"
    "    return parse_order(client.get(id, **options))\n"
    "\n\ndef parse_order(raw: quorder.Order) -> Order | Unknown:\n"
    "    \"\"\"Converts an order from any call of a client.\"\"\"\n";

static const char checking[] =
    "\n\ndef _parse(raw: quorder.Order, state: Any, held: Mapping[str, Any]) -> Order | "
    "Unknown:\n"
    "    if raw.machine != MACHINE or state not in _HAS or None in [held.get(name) for name in "
    "_HAS[state]]:\n"
    "        return Unknown(raw.id, raw.version, raw)\n"
    "    try:\n"
    "        attributes = Attributes(\n";

static const char helpers[] =
    "        )\n"
    "    except ValueError:\n"
    "        return Unknown(raw.id, raw.version, raw)\n"
    "    return Order(raw.id, raw.version, state, attributes, raw)\n"
    "\n\ndef _present(attributes: dict[str, Any]) -> dict[str, Any]:\n"
    "    return {name: value for name, value in attributes.items() if value is not ABSENT}\n"
    "\n\ndef _operation(op: str, id: str, attributes: Any = None, **more: Any) -> dict[str, Any]:\n"
    "    fields = {\"op\": op, \"id\": id, \"attributes\": attributes or None, **more}\n"
    "    return {name: value for name, value in fields.items() if value is not None}\n"
    "\n\ndef _convert(value: Any, kind: object) -> Any:\n"
    "    \"\"\"Raises ValueError if the value has another type. A tuple has the values of an "
    "enum.\"\"\"\n"
    "    if value is None or type(value) is kind or (isinstance(kind, tuple) and value in kind):\n"
    "        return value\n"
    "    if kind is _COUNTS and type(value) is dict and all(type(one) is int for one in "
    "value.values()):\n"
    "        return value\n"
    "    if kind is float and type(value) is int:\n"
    "        return float(value)\n"
    "    if kind is datetime and type(value) is int:\n"
    "        try:\n"
    "            return datetime(1970, 1, 1, tzinfo=timezone.utc) + timedelta(microseconds=value)\n"
    "        except OverflowError:\n"
    "            return (datetime.max if value > 0 else "
    "datetime.min).replace(tzinfo=timezone.utc)\n"
    "    raise ValueError(value)\n"
    "\n\n_COUNTS: Final = object()\n"
    "_HAS: dict[str, list[str]] = {\n";

static const char translating[] =
    "\n\ndef _translate(raw: quorder.Order) -> tuple[Any, dict[str, Any]]:\n"
    "    \"\"\"Returns the state and the attributes under the names of this version.\"\"\"\n"
    "    held = dict(raw.attributes)\n"
    "    for first, last, old, name, values in _RENAMES:\n"
    "        value = raw.attributes.get(old)\n"
    "        if first <= raw.machine_version <= last and value is not None:\n"
    "            held[name] = values.get(value, value) if isinstance(value, str) else value\n"
    "    return _FINAL_STATES.get(raw.state, raw.state) if raw.final else raw.state, held\n"
    "\n\n_RENAMES: list[tuple[int, int, str, str, dict[str, str]]] = [\n";

/* $0: Job, $1: AsyncJob, $2: an expression for the attributes of `raw` under their present names.
 * Imports and private names begin with `_`, so that no name of the definition hides them. */
static const char jobs[] =
    "\n\nclass _Worker[_Result, _End](Protocol):\n"
    "    @property\n"
    "    def send(self) -> Callable[..., _Result]: ...\n"
    "\n    @property\n"
    "    def work(self) -> Callable[..., _End]: ...\n"
    "\n\n@dataclass\n"
    "class _Event:\n"
    "    name: str\n"
    "    attributes: dict[str, Any]\n"
    "\n\nclass _Job[_Result]:\n"
    "    \"\"\"Like the client's job, but with a typed order and typed events.\"\"\"\n"
    "\n    def __init__(self, job: Any) -> None:\n"
    "        raw = job.order\n"
    "        order = _parse(raw, _OLD_STATES.get(raw.state, raw.state), $2)\n"
    "        if isinstance(order, Unknown):\n"
    "            raise ValueError(f\"the order does not fit the types of version {VERSION}\")\n"
    "        self.order: Order = order\n"
    "        self._job = job\n"
    "\n    @property\n"
    "    def attempt(self) -> int:\n"
    "        return int(self._job.attempt)\n"
    "\n    @property\n"
    "    def lost(self) -> bool:\n"
    "        return bool(self._job.lost)\n"
    "\n    def send(self, event: _Event, /, **options: Any) -> _Result:\n"
    "        attributes = _for_job(self._job, event)\n"
    "        return _cast(_Result, self._job.send(event.name, attributes, **options))\n"
    "\n\n$0 = _Job[quorder.Receipt]\n"
    "$1 = _Job[_abc.Coroutine[Any, Any, quorder.Receipt]]\n"
    "type _Handler[_Result, _Sent] = Callable[[_Job[_Result]], _Sent | _abc.Awaitable[_Sent | "
    "None] "
    "| None]\n"
    "\n\ndef _adapt(handler: Any, done: str) -> Any:\n"
    "    \"\"\"Returns a handler for the client, which runs only async functions on its event "
    "loop.\"\"\"\n"
    "    def unwrap(job: Any, result: Any) -> Any:\n"
    "        if result is not None and not (isinstance(result, _Event) and result.name == done):\n"
    "            raise ValueError(f\"the handler must return the event `{done}`\")\n"
    "        return result and _for_job(job, result)\n"
    "\n    async def unwrap_later(job: Any, result: Any) -> Any:\n"
    "        return unwrap(job, await result)\n"
    "\n    def call(job: Any) -> Any:\n"
    "        result = handler(_Job(job))\n"
    "        return unwrap_later(job, result) if _inspect.isawaitable(result) else unwrap(job, "
    "result)\n"
    "\n    async def call_async(job: Any) -> Any:\n"
    "        return await call(job)\n"
    "\n    is_async = _inspect.iscoroutinefunction(handler) or "
    "_inspect.iscoroutinefunction(handler.__call__)\n"
    "    return call_async if is_async else call\n";

static const char old_names[] =
    "\n\ndef _for_job(job: Any, event: _Event) -> dict[str, Any]:\n"
    "    \"\"\"Returns the event's attributes with the names and enum values of the taken order's "
    "version.\"\"\"\n"
    "    sent = dict(event.attributes)\n"
    "    for first, last, old, name, values in _SENT_RENAMES:\n"
    "        if first <= job.order.machine_version <= last and name in sent:\n"
    "            value = sent.pop(name)\n"
    "            sent[old] = values.get(value, value) if isinstance(value, str) else value\n"
    "    return sent\n"
    "\n\ndef _work[_End](client: _Worker[Any, _End], state: str, *arguments: Any, **options: Any) "
    "-> _End:\n"
    "    \"\"\"Uses the state's previous name if the cluster does not have this version "
    "yet.\"\"\"\n"
    "    def fall_back(error: quorder.NotFound) -> Any:\n"
    "        if error.what != \"state\" or state not in _PREVIOUS_STATES:\n"
    "            raise error\n"
    "        return client.work(MACHINE, _PREVIOUS_STATES[state], *arguments, **options)\n"
    "\n    async def finish(running: Any) -> Any:\n"
    "        try:\n"
    "            return await running\n"
    "        except quorder.NotFound as error:\n"
    "            return await fall_back(error)\n"
    "\n    try:\n"
    "        end: Any = client.work(MACHINE, state, *arguments, **options)\n"
    "    except quorder.NotFound as error:\n"
    "        end = fall_back(error)\n"
    "    return _cast(_End, finish(end) if _inspect.isawaitable(end) else end)\n";

/* $0: the function, $1: the handler's result, $2: the event. */
static const char worker[] =
    "\n\ndef $0[_Result, _End](\n"
    "    client: _Worker[_Result, _End],\n"
    "    state: State,\n"
    "    event: _EventName,\n"
    "    handler: _Handler[_Result, $1],\n"
    "    /,\n"
    "    *,\n"
    "    failed: _EventName | None = None,\n"
    "    heartbeat: _EventName | None = None,\n"
    "    **options: Any,\n"
    ") -> _End:\n"
    "    \"\"\"Calls the client's work() with a typed handler, and with the event $2 as "
    "`done`.\"\"\"\n"
    "    return _work(client, state, event, _adapt(handler, \"$2\"),\n"
    "                 done=\"$2\", failed=failed, heartbeat=heartbeat, **options)\n";

struct module {
    struct writer *writer;
    const struct model *model;
    const char **attributes, **enums, **functions;
};

static void
emit_literal(struct writer *writer, const char *name, const char *const *values, uint32_t count)
{
    emit(writer, "\n%s = Literal[\n    ", name);
    emit_names(writer, values, count, "\"", ",\n    ");
    emit(writer, ",\n]\n");
}

/* Reports whether a field of Attributes hides a generic type, as `list` hides `list[Any]`. */
static bool
is_hidden(const struct module *module, const char *type)
{
    for (uint32_t i = 0; i < module->model->attributes_count; i++) {
        size_t size = strlen(module->attributes[i]);
        if (strncmp(type, module->attributes[i], size) == 0 && type[size] == '[') {
            return true;
        }
    }
    return false;
}

static void
emit_types(const struct module *module)
{
    struct writer *writer = module->writer;
    const struct model *model = module->model;
    emit_literal(writer, "State", model->state_names, model->states_count);
    for (uint32_t i = 0; i < model->attributes_count; i++) {
        if (module->enums[i] != NULL) {
            emit_literal(writer, module->enums[i], model->attributes[i].values,
                         model->attributes[i].values_count);
        }
    }
    emit(writer,
         "\n\n@dataclass(frozen=True)\nclass Attributes:\n"
         "    \"\"\"The attributes of an order; None if absent.\"\"\"\n%s",
         model->attributes_count > 0 ? "\n" : "");
    for (uint32_t i = 0; i < model->attributes_count; i++) {
        const struct model_attribute *attribute = &model->attributes[i];
        const char *type =
            module->enums[i] != NULL ? module->enums[i] : types[attribute->type].read;
        emit(writer, "    %s: %s%s%s", module->attributes[i],
             is_hidden(module, type) ? "_builtins." : "", type, attribute->always ? "" : " | None");
        /* Every class has the method `mro`, which would become the default of the field. */
        emit(writer, "%s\n", strcmp(module->attributes[i], "mro") == 0 ? " = _field()" : "");
    }
    emit(writer, "%s", classes);
}

static void
emit_parameters(const struct module *module, const struct model_function *function, bool mandatory,
                const char *indent)
{
    for (uint32_t i = 0; i < module->model->attributes_count; i++) {
        const char *name = module->attributes[i];
        const char *type = module->enums[i] != NULL ? module->enums[i]
                                                    : types[module->model->attributes[i].type].sent;
        if (mandatory && function->uses[i] == USE_MANDATORY) {
            emit(module->writer, "%s%s: %s,\n", indent, name, type);
        } else if (!mandatory && function->uses[i] == USE_OPTIONAL) {
            emit(module->writer, "%s%s: %s | None = None,\n", indent, name, type);
        } else if (!mandatory && function->uses[i] == USE_REMOVABLE) {
            emit(module->writer, "%s%s: %s | _Absent | None = ABSENT,\n", indent, name, type);
        }
    }
}

static void
emit_attributes_dict(const struct module *module, const struct model_function *function)
{
    struct writer *writer = module->writer;
    emit(writer, "%s{\n", function->has_optional ? "_present(" : "");
    for (uint32_t i = 0; i < module->model->attributes_count; i++) {
        const char *key = module->model->attribute_names[i], *name = module->attributes[i];
        if (function->uses[i] == USE_OPTIONAL) {
            emit(writer, "            \"%s\": ABSENT if %s is None else %s,\n", key, name, name);
        } else if (function->uses[i] != USE_NONE) {
            emit(writer, "            \"%s\": %s,\n", key, name);
        }
    }
    emit(writer, "        }%s", function->has_optional ? ")" : "");
}

/* Returns the parameter for each option of the function, and NULL for other options. If the
 * function has an attribute with the name of an option, the option gets a `_`. */
static const char **
name_options(const struct module *module, const struct model_function *function, bool is_operation)
{
    struct arena *arena = &module->writer->arena;
    const char **names = names_alloc(arena, OPTIONS_COUNT);
    for (uint32_t option = 0; option < OPTIONS_COUNT; option++) {
        bool is_taken = false;
        for (uint32_t i = 0; i < module->model->attributes_count; i++) {
            is_taken = is_taken || (function->uses[i] != USE_NONE &&
                                    strcmp(module->attributes[i], options[option].name) == 0);
        }
        if ((function->event == NULL ? options[option].for_creation : options[option].for_event) &&
            (!is_operation || options[option].for_operation)) {
            names[option] = arena_format(arena, "%s%s", options[option].name, is_taken ? "_" : "");
        }
    }
    return names;
}

/* Writes the function that calls the client, or the one that returns an operation of a batch. */
static void
emit_function(const struct module *module, const struct model_function *function, const char *name,
              bool is_operation)
{
    struct writer *writer = module->writer;
    const char **option_names = name_options(module, function, is_operation);
    const char *target = function->event == NULL
                             ? "MACHINE"
                             : arena_format(&writer->arena, "\"%s\"", function->event);
    int capital = toupper(function->summary[0]);
    emit(writer, "\n\ndef %s%s    id: str,\n    /,\n    *,\n", name,
         is_operation ? "(\n" : "[_Result](\n    client: _Client[_Result],\n");
    emit_parameters(module, function, true, "    ");
    emit_parameters(module, function, false, "    ");
    for (uint32_t i = 0; i < OPTIONS_COUNT; i++) {
        if (option_names[i] != NULL) {
            emit(writer, "    %s: %s | None = None,\n", option_names[i], options[i].type);
        }
    }
    if (is_operation) {
        emit(writer,
             ") -> dict[str, Any]:\n    \"\"\"Returns an operation for a batch that %s\"\"\"\n"
             "    return _operation(\n        \"%s\",\n        id,\n",
             function->summary, function->event == NULL ? "create" : "transition");
    } else {
        emit(writer,
             ") -> _Result:\n    \"\"\"%c%s\"\"\"\n    return client.%s(\n        id,\n        "
             "%s,\n",
             capital, function->summary + 1, function->event == NULL ? "create" : "send", target);
    }
    if (function->has_mandatory || function->has_optional) {
        emit(writer, "        ");
        emit_attributes_dict(module, function);
        emit(writer, ",\n");
    }
    if (is_operation) {
        emit(writer, "        %s=%s,\n", function->event == NULL ? "machine" : "event", target);
    }
    for (uint32_t i = 0; i < OPTIONS_COUNT; i++) {
        if (option_names[i] != NULL) {
            emit(writer, "        %s=%s,\n", options[i].name, option_names[i]);
        }
    }
    emit(writer, "    )\n");
}

static void
emit_rename_rows(struct writer *writer, const struct model_rename *rows, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct model_rename *one = &rows[i];
        emit(writer, "    (%u, %u, \"%s\", \"%s\", {", one->first, one->last, one->old, one->name);
        emit_mappings(writer, one->values, "\"", "\": \"", "\"");
        emit(writer, "}),\n");
    }
}

static void
emit_renames(struct writer *writer, const struct model *model)
{
    emit(writer, "%s", translating);
    emit_rename_rows(writer, model->renames, model->renames_count);
    emit(writer, "]\n_FINAL_STATES: dict[str, str] = {");
    emit_mappings(writer, model->final_states, "\"", "\": \"", "\"");
    emit(writer, "}\n");
}

static void
emit_reading(const struct module *module)
{
    struct writer *writer = module->writer;
    const struct model *model = module->model;
    emit(writer, "%s%s%s", reading,
         model_has_renames(model) ? "    return _parse(raw, *_translate(raw))\n"
                                  : "    return _parse(raw, raw.state, raw.attributes)\n",
         checking);
    for (uint32_t i = 0; i < model->attributes_count; i++) {
        emit(writer, "            %s=_convert(held.get(\"%s\"), ", module->attributes[i],
             model->attribute_names[i]);
        if (module->enums[i] != NULL) {
            emit(writer, "get_args(%s)),\n", module->enums[i]);
        } else {
            emit(writer, "%s),\n", types[model->attributes[i].type].check);
        }
    }
    emit(writer, "%s", helpers);
    for (uint32_t i = 0; i < model->states_count; i++) {
        emit(writer, "    \"%s\": [", model->state_names[i]);
        (void)emit_has(writer, model, i, "\"", ", ");
        emit(writer, "],\n");
    }
    emit(writer, "}\n");
}

static void
emit_event_class(const struct module *module, const struct model_function *function,
                 const char *name)
{
    struct writer *writer = module->writer;
    emit(writer,
         "\n\nclass %s(_Event):\n"
         "    \"\"\"The event %s, as the result of a handler or for a job's send().\"\"\"\n"
         "\n    def __init__(",
         name, function->event);
    if (!function->has_mandatory && !function->has_optional) {
        emit(writer, "self) -> None:\n        _Event.__init__(self, \"%s\", {})\n",
             function->event);
        return;
    }
    emit(writer, "\n        self,\n        *,\n");
    emit_parameters(module, function, true, "        ");
    emit_parameters(module, function, false, "        ");
    emit(writer, "    ) -> None:\n        _Event.__init__(self, \"%s\", ", function->event);
    emit_attributes_dict(module, function);
    emit(writer, ")\n");
}

static void
emit_workers(const struct module *module, struct scope *type_scope, struct scope *functions)
{
    struct writer *writer = module->writer;
    const struct model *model = module->model;
    const char **events = model->event_names;
    uint32_t first = events[0] == NULL, count = model->functions_count;
    const char *words[] = {scope_add(type_scope, "Job"), scope_add(type_scope, "AsyncJob"),
                           model_has_renames(model) ? "_translate(raw)[1]" : "raw.attributes"};
    const struct name_form class_form = {.style = STYLE_PASCAL, .suffix = "Result"};
    const struct name_form worker_form = {.style = STYLE_SNAKE, .prefix = "work_then_"};
    const char **results = scope_add_all(type_scope, class_form, events, count);
    const char **workers = scope_add_all(functions, worker_form, events, count);
    emit(writer, "_OLD_STATES: dict[str, str] = {");
    emit_mappings(writer, model->old_states, "\"", "\": \"", "\"");
    emit(writer, "}\n");
    emit(writer, "_PREVIOUS_STATES: dict[str, str] = {");
    emit_mappings(writer, model->previous_states, "\"", "\": \"", "\"");
    emit(writer, "}\n_SENT_RENAMES: list[tuple[int, int, str, str, dict[str, str]]] = [\n");
    emit_rename_rows(writer, model->sent_renames, model->sent_renames_count);
    emit(writer, "]\n");
    emit_literal(writer, "_EventName", events + first, count - first);
    emit_template(writer, jobs, words);
    emit(writer, "%s", old_names);
    for (uint32_t i = first; i < count; i++) {
        emit_event_class(module, &model->functions[i], results[i]);
        emit_template(writer, worker, (const char *[]){workers[i], results[i], events[i]});
    }
}

static void
emit_module(struct writer *writer, const struct model *model)
{
    const struct name_form pascal = {.style = STYLE_PASCAL}, snake = {.style = STYLE_SNAKE};
    struct scope type_scope = writer_scope(writer, reserved_types);
    struct scope functions = writer_scope(writer, reserved_functions);
    struct scope attributes = writer_scope(writer, reserved_attributes);
    const struct module module = {
        .writer = writer,
        .model = model,
        .attributes =
            scope_add_all(&attributes, snake, model->attribute_names, model->attributes_count),
        .enums = scope_add_all(&type_scope, pascal, model->enum_names, model->attributes_count),
        .functions =
            scope_add_all(&functions, snake, model->function_names, model->functions_count),
    };
    emit_heading(writer, model);
    emit(writer, "%s\nMACHINE: Final = \"%s\"\nVERSION: Final = %u\n", imports, model->name,
         model->version);
    emit_types(&module);
    for (uint32_t i = 0; i < model->functions_count; i++) {
        /* All calls have their names by now, so an event such as `pay_operation` keeps its own. */
        const char *name = module.functions[i];
        const char *wanted = arena_format(&writer->arena, "%s%soperation", name,
                                          name[strlen(name) - 1] == '_' ? "" : "_");
        emit_function(&module, &model->functions[i], name, false);
        emit_function(&module, &model->functions[i], scope_add(&functions, wanted), true);
    }
    emit_reading(&module);
    if (model_has_renames(model)) {
        emit_renames(writer, model);
    }
    if (model->has_events) {
        emit_workers(&module, &type_scope, &functions);
    }
}

static void
write_python(struct writer *writer)
{
    const char **stems =
        writer_file_stems(writer, (struct name_form){.style = STYLE_SNAKE}, reserved_modules);
    for (uint32_t i = 0; i < writer->models_count; i++) {
        writer_start_file(writer, stems[i]);
        emit_module(writer, &writer->models[i]);
    }
}

const struct language language_python = {
    .name = "python", .extension = ".py", .comment = "#", .write = write_python};
