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

static const char reading[] =
    "\n  /** Reads an order. */\n"
    "  public static Order getOrder(QuorderClient client, String id) {\n"
    "    return parseOrder(client.get(id));\n  }\n"
    "\n  /** Reads an order. */\n"
    "  public static Order getOrder(QuorderClient client, String id, ReadOptions options) {\n"
    "    return parseOrder(client.get(id, options));\n  }\n"
    "\n  /** Converts an order from any call of the client. */\n"
    "  public static Order parseOrder(io.quorder.Order raw) {\n"
    "    if (!raw.machine().equals(MACHINE)) {\n      return new Unknown(raw);\n    }\n"
    "    try {\n      return switch (raw.state()) {\n";

static const char reader[] =
    "        default -> new Unknown(raw);\n      };\n"
    "    } catch (Misfit e) {\n      return new Unknown(raw);\n    }\n  }\n"
    "\n  /** An attribute is missing, or has another type. */\n"
    "  private static final class Misfit extends RuntimeException {\n"
    "    private static final long serialVersionUID = 1;\n  }\n"
    "\n  private record Reader(io.quorder.Order raw) {\n"
    "    <T> Optional<T> optional(String name, Function<Object, T> convert) {\n"
    "      return Optional.ofNullable(raw.attributes().get(name)).map(convert);\n    }\n"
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
    "      return Collections.unmodifiableMap(entries);\n    }\n"
    "  }\n}\n";

/* The identifiers of one machine. */
struct unit {
    struct writer *writer;
    const struct model *model;
    struct scope types;
    const char **states, **enums, **attributes, **removers;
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
    emit(writer, "  public enum %s {\n", name);
    for (uint32_t i = 0; i < count; i++) {
        emit(writer, "    %s(\"%s\")%s\n", constants[i], values[i], i + 1 < count ? "," : ";");
    }
    emit(writer,
         "\n    private final String value;\n"
         "\n    %s(String value) {\n      this.value = value;\n    }\n"
         "\n    /** Returns the name in the definition. */\n"
         "    public String value() {\n      return value;\n    }\n",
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
emit_builder(const struct unit *unit, const struct model_function *function, const char *type)
{
    struct writer *writer = unit->writer;
    emit(writer,
         "\n  /** The optional attributes of %s. */\n  public static final class %s {\n"
         "    private final Map<String, Object> attributes = new HashMap<>();\n",
         function->event != NULL ? function->event : "create", type);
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
    emit(writer, "  }\n");
}

/* Writes the head of one overload. `builder` may be NULL. */
static void
emit_signature(const struct unit *unit, const struct model_function *function, const char *name,
               const char *builder, bool has_options)
{
    struct writer *writer = unit->writer;
    emit(writer,
         "\n  /** %c%s */\n  public static Receipt %s(\n"
         "      QuorderClient client, String id",
         toupper(function->summary[0]), function->summary + 1, name);
    for (uint32_t i = 0; i < unit->model->attributes_count; i++) {
        if (function->uses[i] == USE_MANDATORY) {
            emit(writer, ", %s %s", sent_type(unit, i), unit->attributes[i]);
        }
    }
    if (builder != NULL) {
        emit(writer, ", %s optional", builder);
    }
    emit(writer, "%s) {\n", has_options ? ", WriteOptions options" : "");
}

/* Writes the body of an overload that calls a longer one. */
static void
emit_forwarding(const struct unit *unit, const struct model_function *function, const char *name,
                const char *rest)
{
    emit(unit->writer, "    return %s(client, id", name);
    for (uint32_t i = 0; i < unit->model->attributes_count; i++) {
        if (function->uses[i] == USE_MANDATORY) {
            emit(unit->writer, ", %s", unit->attributes[i]);
        }
    }
    emit(unit->writer, ", %s);\n  }\n", rest);
}

static void
emit_methods(const struct unit *unit, const struct model_function *function, const char *name,
             const char *builder)
{
    struct writer *writer = unit->writer;
    if (builder != NULL) {
        emit_builder(unit, function, builder);
    }
    emit_signature(unit, function, name, NULL, false);
    emit_forwarding(unit, function, name, "new WriteOptions()");
    if (builder != NULL) {
        emit_signature(unit, function, name, NULL, true);
        emit_forwarding(unit, function, name,
                        arena_format(&writer->arena, "new %s(), options", builder));
        emit_signature(unit, function, name, builder, false);
        emit_forwarding(unit, function, name, "optional, new WriteOptions()");
    }
    emit_signature(unit, function, name, builder, true);
    const char *attributes = "Map.of()";
    if (function->has_mandatory || function->has_optional) {
        emit(writer, "    Map<String, Object> attributes = new HashMap<>(%s);\n",
             builder != NULL ? "optional.attributes" : "");
        attributes = "attributes";
    }
    for (uint32_t i = 0; i < unit->model->attributes_count; i++) {
        if (function->uses[i] == USE_MANDATORY) {
            emit_put(unit, i, "    ");
        }
    }
    if (function->event == NULL) {
        emit(writer, "    return client.create(id, MACHINE, %s, options);\n  }\n", attributes);
    } else {
        emit(writer, "    return client.send(id, \"%s\", %s, options);\n  }\n", function->event,
             attributes);
    }
}

static void
emit_all_methods(struct unit *unit)
{
    const struct model *model = unit->model;
    struct scope scope = writer_scope(unit->writer, reserved_methods);
    const char **methods = scope_add_all(&scope, (struct name_form){.style = STYLE_CAMEL},
                                         model->function_names, model->functions_count);
    const char **with_builder = names_alloc(&unit->writer->arena, model->functions_count);
    for (uint32_t i = 0; i < model->functions_count; i++) {
        with_builder[i] = model->functions[i].has_optional ? methods[i] : NULL;
    }
    const char **builders =
        scope_add_all(&unit->types, (struct name_form){.style = STYLE_PASCAL, .suffix = "Optional"},
                      with_builder, model->functions_count);
    for (uint32_t i = 0; i < model->functions_count; i++) {
        emit_methods(unit, &model->functions[i], methods[i], builders[i]);
    }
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
    emit(writer, "%s", reading);
    for (uint32_t i = 0; i < model->states_count; i++) {
        emit(writer, "        case \"%s\" -> new %s(new Reader(raw));\n", model->state_names[i],
             unit.states[i]);
    }
    emit(writer, "%s", reader);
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
