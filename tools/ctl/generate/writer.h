/*
 * writer: the generated files in memory, and the functions that all languages use to write them.
 *
 * Thread: any.
 */
#ifndef CTL_GENERATE_WRITER_H
#define CTL_GENERATE_WRITER_H

#include "generate/model.h"
#include "generate/names.h"

struct generated_file {
    const char *name;
    struct buf content;
};

struct writer {
    struct arena arena;
    const struct language *language;
    const char *package;
    struct model *models; /* Sorted by name. */
    const char **machine_names;
    uint32_t models_count;
    struct generated_file *files;
    struct generated_file *current; /* emit() appends to this file. */
    uint32_t files_count;
    json_t *scopes; /* Owns the sets of all scopes. */
};

struct language {
    const char *name, *extension;
    const char *comment; /* Begins a comment that ends with its line. */
    /* The rule for --package, and an example. NULL if the language ignores this option. */
    bool (*accepts_package)(const char *package);
    const char *package_example;
    void (*write)(struct writer *writer);
};

extern const struct language language_go, language_java, language_python, language_typescript;

/* Creates a writer for machines that are sorted by name. */
void writer_open(struct writer *writer, const struct model_versions *machines, uint32_t count);
void writer_close(struct writer *writer);

/* The first line of every generated file, without the line break. */
const char *writer_marker(struct writer *writer);
/* Starts a file with the marker. `stem` has no extension. */
void writer_start_file(struct writer *writer, const char *stem);
struct scope writer_scope(struct writer *writer, const char *reserved);
/* Returns names for the files of all machines, which differ in more than case. */
const char **writer_file_stems(struct writer *writer, struct name_form form, const char *reserved);

void emit(struct writer *writer, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Writes `text`, and replaces `$0` to `$9` with the elements of `words`. */
void emit_template(struct writer *writer, const char *text, const char *const *words);
/* Writes each name in `quote`, with `separator` between them. */
void emit_names(struct writer *writer, const char *const *names, uint32_t count, const char *quote,
                const char *separator);
/* Writes each old name and its present one as `before` old `between` new `after`, with commas. */
void emit_mappings(struct writer *writer, struct model_mappings mappings, const char *before,
                   const char *between, const char *after);
/* Like emit_names(), for the attributes that a state has. Returns their number. */
uint32_t emit_has(struct writer *writer, const struct model *model, uint32_t state,
                  const char *quote, const char *separator);
/* Writes a comment with the name, the version and the description of a machine. */
void emit_heading(struct writer *writer, const struct model *model);

/* Whether `name` matches [A-Za-z_][A-Za-z0-9_]* and is not one of `keywords`. */
bool is_identifier(struct bytes name, const char *keywords);

#endif
