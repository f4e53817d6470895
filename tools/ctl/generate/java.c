/*
 * Writes a Java class for each machine, with static methods and nested types. Mandatory attributes
 * are parameters, and optional ones are in a builder.
 *
 * Thread: any.
 */
#include <ctype.h>

#include "generate/writer.h"

#define KEYWORDS                                                                                   \
    "abstract assert boolean break byte case catch char class const continue default do double "   \
    "else enum extends false final finally float for goto if implements import instanceof int "    \
    "interface long native new null package private protected public return short static "         \
    "strictfp super switch synchronized this throw throws transient true try void volatile while"

static const char reserved_methods[] = KEYWORDS " getOrder parseOrder yield";
static const char reserved_attributes[] =
    KEYWORDS " attributes client clone equals finalize getClass hashCode id notify notifyAll "
             "optional options raw state toString wait yield";
static const char reserved_types[] =
    "Boolean Class Collections Double Function HashMap Instant LinkedHashMap List Long MACHINE Map "
    "Misfit Object Objects Optional Order Override QuorderClient ReadOptions Reader Receipt "
    "RuntimeException State String Times Unknown VERSION WriteOptions";

/* A method has at most 255 words of parameters, and a long or a double needs two. */
enum { PRIMITIVES_MAX = 120 };

static const struct {
    const char *plain, *boxed, *sent, *convert;
} types[] = {
    [MACHINE_STRING] = {"String", "String", "String", "string"},
    [MACHINE_INTEGER] = {"long", "Long", NULL, "integer"},
    [MACHINE_NUMBER] = {"double", "Double", NULL, "number"},
    [MACHINE_BOOLEAN] = {"boolean", "Boolean", NULL, "bool"},
    [MACHINE_TIMESTAMP] = {"Instant", "Instant", "Instant", "time"},
    [MACHINE_LIST] = {"List<?>", "List<?>", "List<?>", "list"},
    [MACHINE_MAP] = {"Map<String, Object>", "Map<String, Object>", "Map<String, ?>", "map"},
    [MACHINE_COUNTS] = {"Map<String, Long>", "Map<String, Long>", "Map<String, Long>", "counts"},
    [MACHINE_AMOUNTS] = {"Map<String, Long>", "Map<String, Long>", "Map<String, Long>", "counts"},
};

static const char imports[] = "import io.quorder.QuorderClient;\n"
                              "import io.quorder.ReadOptions;\n"
                              "import io.quorder.Receipt;\n"
                              "import io.quorder.Times;\n"
                              "import io.quorder.WriteOptions;\n"
                              "import java.time.Instant;\n"
                              "import java.util.Collections;\n"
                              "import java.util.HashMap;\n"
                              "import java.util.LinkedHashMap;\n"
                              "import java.util.List;\n"
                              "import java.util.Map;\n"
                              "import java.util.Objects;\n"
                              "import java.util.Optional;\n"
                              "import java.util.function.Function;\n";

static const char unknown[] =
    "  }\n"
    "\n  /** An order that does not fit these types. Its real state is {@code raw().state()}. */\n"
    "  public record Unknown(io.quorder.Order raw) implements Order {}\n";

static const char factory[] =
    "    static io.quorder.Operation create(\n"
    "        String id, String machine, Map<String, ?> attributes, WriteOptions options) {\n"
    "      return io.quorder.Operation.create(id, machine, attributes, options);\n    }\n"
    "\n    static io.quorder.Operation send(\n"
    "        String id, String event, Map<String, ?> attributes, WriteOptions options) {\n"
    "      return io.quorder.Operation.send(id, event, attributes, options);\n    }\n  }\n";

static const char reading[] =
    "\n  /** Reads an order. */\n"
    "  public static Order getOrder(QuorderClient client, String id) {\n"
    "    return parseOrder(client.get(id));\n  }\n"
    "\n  /** Reads an order. */\n"
    "  public static Order getOrder(QuorderClient client, String id, ReadOptions options) {\n"
    "    return parseOrder(client.get(id, options));\n  }\n"
    "\n  /** Converts an order from any call of the client. */\n"
    "  public static Order parseOrder(io.quorder.Order raw) {\n";

static const char parsing[] =
    "\n  private static Order parseOrder(io.quorder.Order raw, String state) {\n"
    "    if (!raw.machine().equals(MACHINE)) {\n      return new Unknown(raw);\n    }\n"
    "    try {\n      return switch (state) {\n";

static const char reader_head[] =
    "        default -> new Unknown(raw);\n      };\n"
    "    } catch (Misfit e) {\n      return new Unknown(raw);\n    }\n  }\n"
    "\n  /** An attribute is missing, or has another type. */\n"
    "  private static final class Misfit extends RuntimeException {\n"
    "    private static final long serialVersionUID = 1;\n  }\n"
    "\n  private record Reader(io.quorder.Order raw) {\n"
    "    <T> Optional<T> optional(String name, Function<Object, T> convert) {\n";

static const char reader[] =
    "\n    <T> T present(String name, Function<Object, T> convert) {\n"
    "      return optional(name, convert).orElseThrow(Misfit::new);\n    }\n"
    "\n    static <T> T cast(Object value, Class<T> type) {\n"
    "      if (!type.isInstance(value)) {\n        throw new Misfit();\n      }\n"
    "      return type.cast(value);\n    }\n"
    "\n    static String string(Object value) {\n      return cast(value, String.class);\n    }\n"
    "\n    static Long integer(Object value) {\n      return cast(value, Long.class);\n    }\n"
    "\n    static Double number(Object value) {\n"
    "      return value instanceof Long whole ? whole.doubleValue() : cast(value, Double.class);\n"
    "    }\n"
    "\n    static Boolean bool(Object value) {\n      return cast(value, Boolean.class);\n    }\n"
    "\n    static Instant time(Object value) {\n      return Times.toInstant(integer(value));\n"
    "    }\n"
    "\n    static List<?> list(Object value) {\n      return cast(value, List.class);\n    }\n"
    "\n    static Map<String, Object> map(Object value) {\n"
    "      return entries(value, item -> item);\n    }\n"
    "\n    static Map<String, Long> counts(Object value) {\n"
    "      return entries(value, Reader::integer);\n    }\n"
    "\n    static <T> Map<String, T> entries(Object value, Function<Object, T> convert) {\n"
    "      Map<?, ?> source = cast(value, Map.class);\n"
    "      Map<String, T> entries = new LinkedHashMap<>();\n"
    "      source.forEach((name, item) -> entries.put(string(name), convert.apply(item)));\n"
    "      return Collections.unmodifiableMap(entries);\n    }\n";

static const char translating[] =
    "\n    String state() {\n"
    "      return raw.isFinal() ? FINAL_STATES.getOrDefault(raw.state(), raw.state()) : "
    "raw.state();\n    }\n"
    "\n    /** Returns the value of an attribute, which older versions may have renamed. */\n"
    "    Object held(String name) {\n"
    "      long version = raw.machineVersion();\n"
    "      for (Rename one : RENAMES) {\n"
    "        if (one.name().equals(name) && version >= one.first() && version <= one.last()) {\n"
    "          Object value = raw.attributes().getOrDefault(one.old(), "
    "raw.attributes().get(name));\n"
    "          return value instanceof String text ? one.values().getOrDefault(text, text) : "
    "value;\n"
    "        }\n      }\n"
    "      return raw.attributes().get(name);\n    }\n"
    "\n    private record Rename(long first, long last, String old, String name, "
    "Map<String, String> values) {}\n"
    "\n    private static final Rename[] RENAMES = {\n";

/* $0: TypedJob, $1: TypedResult, $2: TypedHandler. Shorter names would be ambiguous in a program
 * that imports `io.quorder.*` and all members of this class. */
static const char jobs[] =
    "\n  /** An event of the machine, with its attributes. */\n"
    "  public abstract static class $1 {\n"
    "    private final String name;\n"
    "    final Map<String, Object> attributes = new HashMap<>();\n"
    "\n    private $1(String name) {\n"
    "      this.name = name;\n"
    "    }\n"
    "  }\n"
    "\n  /** Does a job, and returns the event for its result. Null means that it has no "
    "attributes. */\n"
    "  public interface $2<E extends $1> {\n"
    "    E handle($0 job) throws java.lang.Exception;\n"
    "  }\n"
    "\n  /** Like the client's job, but with a typed order and typed events. */\n"
    "  public record $0(Order order, io.quorder.Job raw) {\n"
    "    public long attempt() {\n"
    "      return raw.attempt();\n"
    "    }\n"
    "\n    public boolean isLost() {\n"
    "      return raw.isLost();\n"
    "    }\n"
    "\n    public Receipt send($1 event) {\n"
    "      return send(event, new WriteOptions());\n"
    "    }\n"
    "\n    public Receipt send($1 event, WriteOptions options) {\n"
    "      return raw.send(event.name, withOldNames(raw, event), options);\n"
    "    }\n"
    "\n    private static Map<String, ?> run(io.quorder.Job job, $2<?> handler) throws "
    "java.lang.Exception {\n"
    "      String state = job.order().state();\n"
    "      Order order = parseOrder(job.order(), OLD_STATES.getOrDefault(state, state));\n"
    "      if (order instanceof Unknown) {\n"
    "        throw new RuntimeException(\"the order does not fit the types of version \" + "
    "VERSION);\n"
    "      }\n"
    "      $1 result = handler.handle(new $0(order, job));\n"
    "      return result == null ? null : withOldNames(job, result);\n"
    "    }\n"
    "\n    private static void work(\n"
    "        QuorderClient client, String state, String event, $2<?> handler, "
    "io.quorder.WorkOptions options) {\n"
    "      try {\n"
    "        client.work(MACHINE, state, event, job -> run(job, handler), options);\n"
    "      } catch (io.quorder.NotFoundException error) {\n"
    "        String previous = PREVIOUS_STATES.get(state); // The cluster may not have this "
    "version yet.\n"
    "        if (previous == null || !\"state\".equals(error.what())) {\n"
    "          throw error;\n"
    "        }\n"
    "        client.work(MACHINE, previous, event, job -> run(job, handler), options);\n"
    "      }\n"
    "    }\n"
    "\n    /** Returns the event's attributes with the names and enum values of the taken order's "
    "version. */\n"
    "    private static Map<String, ?> withOldNames(io.quorder.Job job, $1 event) {\n"
    "      Map<String, Object> sent = new HashMap<>(event.attributes);\n"
    "      long version = job.order().machineVersion();\n"
    "      for (Rename one : RENAMES) {\n"
    "        if (version >= one.first() && version <= one.last() && sent.containsKey(one.name())) "
    "{\n"
    "          Object value = sent.remove(one.name());\n"
    "          sent.put(one.old(), value instanceof String text ? one.values().getOrDefault(text, "
    "text) : value);\n"
    "        }\n"
    "      }\n"
    "      return sent;\n"
    "    }\n"
    "\n    private record Rename(long first, long last, String old, String name, Map<String, "
    "String> values) {}\n"
    "\n    private static final Map<String, String> OLD_STATES = Map.ofEntries(";

/* $0: the method, $1: the event, $2: TypedHandler, $3: the result, $4: TypedJob. The caller sets
 * the options in a callback, because `done` would change an instance that other workers share. */
static const char worker[] =
    "\n  /** Calls the client's {@code work} with a typed handler, and with {@code done(\"$1\")}. "
    "*/\n"
    "  public static void $0(\n"
    "      QuorderClient client, State state, String event, $2<$3> handler,\n"
    "      java.util.function.Consumer<io.quorder.WorkOptions> configure) {\n"
    "    var options = new io.quorder.WorkOptions();\n"
    "    configure.accept(options);\n"
    "    $4.work(client, state.value(), event, handler, options.done(\"$1\"));\n"
    "  }\n";

/* The identifiers of one machine. */
struct unit {
    struct writer *writer;
    const struct model *model;
    struct scope types;
    const char **states, **enums, **attributes, **removers;
    const char *factory;
};

static const char *
plain_type(const struct unit *unit, uint32_t i)
{
    enum machine_type type = unit->model->attributes[i].type;
    if (unit->enums[i] != NULL) {
        return unit->enums[i];
    }
    return unit->model->attributes_count > PRIMITIVES_MAX ? types[type].boxed : types[type].plain;
}

static const char *
sent_type(const struct unit *unit, uint32_t i)
{
    const char *sent = types[unit->model->attributes[i].type].sent;
    return sent != NULL ? sent : plain_type(unit, i);
}

static const char *
read_type(const struct unit *unit, uint32_t i, bool is_present)
{
    const char *boxed =
        unit->enums[i] != NULL ? unit->enums[i] : types[unit->model->attributes[i].type].boxed;
    return is_present ? plain_type(unit, i)
                      : arena_format(&unit->writer->arena, "Optional<%s>", boxed);
}

/* Writes the statement that stores a parameter in `attributes`. The client would take null as a
 * removal. */
static void
emit_put(const struct unit *unit, uint32_t i, const char *indent)
{
    const char *key = unit->model->attribute_names[i], *name = unit->attributes[i];
    bool is_primitive = types[unit->model->attributes[i].type].sent == NULL &&
                        unit->model->attributes_count <= PRIMITIVES_MAX;
    if (unit->enums[i] != NULL) {
        emit(unit->writer, "%sattributes.put(\"%s\", %s.value());\n", indent, key, name);
    } else if (is_primitive) {
        emit(unit->writer, "%sattributes.put(\"%s\", %s);\n", indent, key, name);
    } else {
        emit(unit->writer, "%sattributes.put(\"%s\", Objects.requireNonNull(%s));\n", indent, key,
             name);
    }
}

static void
emit_enum(struct writer *writer, const char *name, const char *const *values, uint32_t count)
{
    struct scope scope = writer_scope(writer, "");
    const char **constants =
        scope_add_all(&scope, (struct name_form){.style = STYLE_UPPER}, values, count);
    emit(writer, "  public enum %s implements io.quorder.NamedValue {\n", name);
    for (uint32_t i = 0; i < count; i++) {
        emit(writer, "    %s(\"%s\")%s\n", constants[i], values[i], i + 1 < count ? "," : ";");
    }
    emit(writer,
         "\n    private final String value;\n"
         "\n    %s(String value) {\n      this.value = value;\n    }\n"
         "\n    /** Returns the name in the definition. */\n"
         "    @Override\n    public String value() {\n      return value;\n    }\n",
         name);
    if (strcmp(name, "State") != 0) {
        emit(writer,
             "\n    private static %s read(Object value) {\n"
             "      for (%s one : values()) {\n"
             "        if (one.value.equals(value)) {\n          return one;\n        }\n      }\n"
             "      throw new Misfit();\n    }\n",
             name, name);
    }
    emit(writer, "  }\n");
}

static void
emit_state(const struct unit *unit, uint32_t state)
{
    struct writer *writer = unit->writer;
    const struct model *model = unit->model;
    const char *name = unit->states[state];
    const bool *has = model->states[state].has;
    emit(writer,
         "\n  /** An order in the state %s. */\n  public record %s(\n      io.quorder.Order raw",
         model->state_names[state], name);
    for (uint32_t i = 0; i < model->attributes_count; i++) {
        emit(writer, ",\n      %s %s", read_type(unit, i, has[i]), unit->attributes[i]);
    }
    emit(writer,
         ")\n      implements Order {\n    private %s(Reader from) {\n      this(\n"
         "          from.raw()",
         name);
    for (uint32_t i = 0; i < model->attributes_count; i++) {
        bool is_enum = unit->enums[i] != NULL;
        emit(writer, ",\n          from.%s(\"%s\", %s::%s)", has[i] ? "present" : "optional",
             model->attribute_names[i], is_enum ? unit->enums[i] : "Reader",
             is_enum ? "read" : types[model->attributes[i].type].convert);
    }
    emit(writer, ");\n    }\n  }\n");
}

static void
emit_types(const struct unit *unit)
{
    struct writer *writer = unit->writer;
    const struct model *model = unit->model;
    emit(writer, "\n  /** The states of the machine. */\n");
    emit_enum(writer, "State", model->state_names, model->states_count);
    for (uint32_t i = 0; i < model->attributes_count; i++) {
        if (unit->enums[i] != NULL) {
            emit(writer, "\n  /** The values of the attribute %s. */\n", model->attribute_names[i]);
            emit_enum(writer, unit->enums[i], model->attributes[i].values,
                      model->attributes[i].values_count);
        }
    }
    emit(writer,
         "\n  /** An order, with a record for each state. */\n"
         "  public sealed interface Order {\n"
         "    /** Returns the order with all attributes, also those of other versions. */\n"
         "    io.quorder.Order raw();\n"
         "\n    /** Returns the id of the order. */\n"
         "    default String id() {\n      return raw().id();\n    }\n%s",
         unknown);
    for (uint32_t i = 0; i < model->states_count; i++) {
        emit_state(unit, i);
    }
}

static void
emit_setters(const struct unit *unit, const struct model_function *function, const char *type)
{
    struct writer *writer = unit->writer;
    for (uint32_t i = 0; i < unit->model->attributes_count; i++) {
        if (model_is_optional(function->uses[i])) {
            emit(writer, "\n    public %s %s(%s %s) {\n", type, unit->attributes[i],
                 sent_type(unit, i), unit->attributes[i]);
            emit_put(unit, i, "      ");
            emit(writer, "      return this;\n    }\n");
        }
        if (function->uses[i] == USE_REMOVABLE) {
            emit(writer,
                 "\n    public %s %s() {\n      attributes.put(\"%s\", null);\n"
                 "      return this;\n    }\n",
                 type, unit->removers[i], unit->model->attribute_names[i]);
        }
    }
}

static void
emit_builder(const struct unit *unit, const struct model_function *function, const char *type)
{
    struct writer *writer = unit->writer;
    emit(writer,
         "\n  /** The optional attributes of %s. */\n  public static final class %s {\n"
         "    private final Map<String, Object> attributes = new HashMap<>();\n",
         function->event != NULL ? function->event : "create", type);
    emit_setters(unit, function, type);
    emit(writer, "  }\n");
}

/* A group of overloads: the calls of one function, or its operations for batches. */
struct overloads {
    const struct model_function *function;
    const char *name;
    const char *builder; /* NULL without optional attributes. */
    bool is_operation;
};

static const char *
indent_of(const struct overloads *of)
{
    return of->is_operation ? "    " : "  ";
}

/* Writes the head of one overload. */
static void
emit_signature(const struct unit *unit, const struct overloads *of, bool has_builder,
               bool has_options)
{
    struct writer *writer = unit->writer;
    const char *summary = of->function->summary;
    int capital = toupper(summary[0]);
    if (of->is_operation) {
        emit(writer,
             "\n    /** Returns an operation that %s */\n"
             "    public static io.quorder.Operation %s(\n        String id",
             summary, of->name);
    } else {
        emit(writer,
             "\n  /** %c%s */\n  public static Receipt %s(\n      QuorderClient client, String id",
             capital, summary + 1, of->name);
    }
    for (uint32_t i = 0; i < unit->model->attributes_count; i++) {
        if (of->function->uses[i] == USE_MANDATORY) {
            emit(writer, ", %s %s", sent_type(unit, i), unit->attributes[i]);
        }
    }
    if (has_builder) {
        emit(writer, ", %s optional", of->builder);
    }
    emit(writer, "%s) {\n", has_options ? ", WriteOptions options" : "");
}

/* Writes an overload that calls the longest one. */
static void
emit_forwarding(const struct unit *unit, const struct overloads *of, bool has_builder,
                bool has_options)
{
    struct writer *writer = unit->writer;
    emit_signature(unit, of, has_builder, has_options);
    emit(writer, "%s  return %s(%sid", indent_of(of), of->name, of->is_operation ? "" : "client, ");
    for (uint32_t i = 0; i < unit->model->attributes_count; i++) {
        if (of->function->uses[i] == USE_MANDATORY) {
            emit(writer, ", %s", unit->attributes[i]);
        }
    }
    if (has_builder) {
        emit(writer, ", optional");
    } else if (of->builder != NULL) {
        emit(writer, ", new %s()", of->builder);
    }
    emit(writer, ", %s);\n%s}\n", has_options ? "options" : "new WriteOptions()", indent_of(of));
}

static void
emit_overloads(const struct unit *unit, const struct overloads *of)
{
    struct writer *writer = unit->writer;
    const struct model_function *function = of->function;
    const char *body = arena_format(&writer->arena, "%s  ", indent_of(of));
    emit_forwarding(unit, of, false, false);
    if (of->builder != NULL) {
        emit_forwarding(unit, of, false, true);
        emit_forwarding(unit, of, true, false);
    }
    emit_signature(unit, of, of->builder != NULL, true);
    const char *attributes = "Map.of()";
    if (function->has_mandatory || function->has_optional) {
        emit(writer, "%sMap<String, Object> attributes = new HashMap<>(%s);\n", body,
             of->builder != NULL ? "optional.attributes" : "");
        attributes = "attributes";
    }
    for (uint32_t i = 0; i < unit->model->attributes_count; i++) {
        if (function->uses[i] == USE_MANDATORY) {
            emit_put(unit, i, body);
        }
    }
    /* A state may have the name `Operation`, and a parameter `io` would hide the package. So
     * operations come from a private class. */
    const char *target = of->is_operation ? unit->factory : "client";
    if (function->event == NULL) {
        emit(writer, "%sreturn %s.create(id, MACHINE, ", body, target);
    } else {
        emit(writer, "%sreturn %s.send(id, \"%s\", ", body, target, function->event);
    }
    emit(writer, "%s, options);\n%s}\n", attributes, indent_of(of));
}

static void
emit_rename_rows(struct writer *writer, const struct model_rename *rows, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct model_rename *one = &rows[i];
        emit(writer, "      new Rename(%uL, %uL, \"%s\", \"%s\", Map.ofEntries(", one->first,
             one->last, one->old, one->name);
        emit_mappings(writer, one->values, "Map.entry(\"", "\", \"", "\")");
        emit(writer, ")),\n");
    }
}

static void
emit_workers(struct unit *unit, struct scope *methods)
{
    struct writer *writer = unit->writer;
    const struct model *model = unit->model;
    const char **events = model->event_names;
    const char *job = scope_add(&unit->types, "TypedJob");
    const char *base = scope_add(&unit->types, "TypedResult");
    const char *handler = scope_add(&unit->types, "TypedHandler");
    const struct name_form result_form = {.style = STYLE_PASCAL, .suffix = "Result"};
    const struct name_form worker_form = {.style = STYLE_PASCAL, .prefix = "workThen"};
    const char **results = scope_add_all(&unit->types, result_form, events, model->functions_count);
    const char **workers = scope_add_all(methods, worker_form, events, model->functions_count);
    emit_template(writer, jobs, (const char *[]){job, base, handler});
    emit_mappings(writer, model->old_states, "Map.entry(\"", "\", \"", "\")");
    emit(writer,
         ");\n    private static final Map<String, String> PREVIOUS_STATES = Map.ofEntries(");
    emit_mappings(writer, model->previous_states, "Map.entry(\"", "\", \"", "\")");
    emit(writer, ");\n    private static final Rename[] RENAMES = {\n");
    emit_rename_rows(writer, model->sent_renames, model->sent_renames_count);
    emit(writer, "    };\n  }\n");
    for (uint32_t i = events[0] == NULL; i < model->functions_count; i++) {
        const struct model_function function = model_all_optional(&model->functions[i]);
        emit(writer,
             "\n  /** The event %s of a job. */\n"
             "  public static final class %s extends %s {\n"
             "    public %s() {\n"
             "      super(\"%s\");\n"
             "    }\n",
             events[i], results[i], base, results[i], events[i]);
        emit_setters(unit, &function, results[i]);
        emit(writer, "  }\n");
        emit_template(writer, worker,
                      (const char *[]){workers[i], events[i], handler, results[i], job});
    }
}

static void
emit_all_methods(struct unit *unit)
{
    struct writer *writer = unit->writer;
    const struct model *model = unit->model;
    struct scope scope = writer_scope(writer, reserved_methods);
    const char **methods = scope_add_all(&scope, (struct name_form){.style = STYLE_CAMEL},
                                         model->function_names, model->functions_count);
    const char **with_builder = names_alloc(&writer->arena, model->functions_count);
    for (uint32_t i = 0; i < model->functions_count; i++) {
        with_builder[i] = model->functions[i].has_optional ? methods[i] : NULL;
    }
    const char **builders =
        scope_add_all(&unit->types, (struct name_form){.style = STYLE_PASCAL, .suffix = "Optional"},
                      with_builder, model->functions_count);
    for (uint32_t i = 0; i < model->functions_count; i++) {
        if (builders[i] != NULL) {
            emit_builder(unit, &model->functions[i], builders[i]);
        }
        emit_overloads(unit,
                       &(struct overloads){&model->functions[i], methods[i], builders[i], false});
    }
    /* These names come last, so that the names of the definition keep their identifiers. */
    const char *name = scope_add(&unit->types, "Operations");
    unit->factory = scope_add(&unit->types, "Factory");
    emit(writer,
         "\n  /** The writes as operations, for a batch or the result of a consumer's handler. */\n"
         "  public static final class %s {\n    private %s() {}\n",
         name, name);
    for (uint32_t i = 0; i < model->functions_count; i++) {
        emit_overloads(unit,
                       &(struct overloads){&model->functions[i], methods[i], builders[i], true});
    }
    emit(writer, "  }\n\n  private static final class %s {\n%s", unit->factory, factory);
    if (model->has_events) {
        emit_workers(unit, &scope);
    }
}

static void
emit_renames(struct writer *writer, const struct model *model)
{
    emit(writer, "%s", translating);
    emit_rename_rows(writer, model->renames, model->renames_count);
    emit(writer,
         "    };\n\n    private static final Map<String, String> FINAL_STATES = Map.ofEntries(");
    emit_mappings(writer, model->final_states, "Map.entry(\"", "\", \"", "\")");
    emit(writer, ");\n");
}

static void
emit_reading(const struct unit *unit)
{
    struct writer *writer = unit->writer;
    const struct model *model = unit->model;
    bool has_renames = model_has_renames(model);
    emit(writer, "%s    return parseOrder(raw, %s.state());\n  }\n%s", reading,
         has_renames ? "new Reader(raw)" : "raw", parsing);
    for (uint32_t i = 0; i < model->states_count; i++) {
        emit(writer, "        case \"%s\" -> new %s(new Reader(raw));\n", model->state_names[i],
             unit->states[i]);
    }
    emit(writer, "%s      return Optional.ofNullable(%s(name)).map(convert);\n    }\n%s",
         reader_head, has_renames ? "held" : "raw.attributes().get", reader);
    if (has_renames) {
        emit_renames(writer, model);
    }
    emit(writer, "  }\n}\n");
}

static void
emit_class(struct writer *writer, const struct model *model, const char *name)
{
    const struct name_form pascal = {.style = STYLE_PASCAL}, camel = {.style = STYLE_CAMEL};
    const struct name_form remover = {.style = STYLE_PASCAL, .prefix = "remove"};
    struct scope members = writer_scope(writer, reserved_attributes);
    struct unit unit = {
        .writer = writer, .model = model, .types = writer_scope(writer, reserved_types)};
    unit.types.ignores_case = true; /* javac writes a file for each nested type. */
    (void)scope_add(&unit.types, name);
    unit.states = scope_add_all(&unit.types, pascal, model->state_names, model->states_count);
    unit.enums = scope_add_all(&unit.types, pascal, model->enum_names, model->attributes_count);
    unit.attributes =
        scope_add_all(&members, camel, model->attribute_names, model->attributes_count);
    unit.removers = scope_add_all(&members, remover, unit.attributes, model->attributes_count);

    emit_heading(writer, model);
    emit(writer,
         "\npackage %s;\n\n%s\n/** Creates, changes and reads the orders of the machine %s. */\n"
         "public final class %s {\n  public static final String MACHINE = \"%s\";\n"
         "  public static final long VERSION = %uL;\n\n  private %s() {}\n",
         writer->package, imports, model->name, name, model->name, model->version, name);
    emit_types(&unit);
    emit_all_methods(&unit);
    emit_reading(&unit);
}

static void
write_java(struct writer *writer)
{
    const char **classes = writer_file_stems(
        writer, (struct name_form){.style = STYLE_PASCAL, .suffix = "Machine"}, "");
    for (uint32_t i = 0; i < writer->models_count; i++) {
        writer_start_file(writer, classes[i]);
        emit_class(writer, &writer->models[i], classes[i]);
    }
}

static bool
is_java_package(const char *package)
{
    for (;; package++) {
        size_t size = strcspn(package, ".");
        if (!is_identifier(bytes_make(package, size), KEYWORDS " _")) {
            return false;
        }
        package += size;
        if (*package == '\0') {
            return true;
        }
    }
}

const struct language language_java = {.name = "java",
                                       .extension = ".java",
                                       .comment = "//",
                                       .accepts_package = is_java_package,
                                       .package_example = "com.example.shop",
                                       .write = write_java};
