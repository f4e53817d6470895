/*
 * folder: compares the generated files with those in the output folder, and updates the folder.
 *
 * Only files of the writer's language that begin with its marker are replaced or removed.
 *
 * Thread: main.
 */
#ifndef CTL_GENERATE_FOLDER_H
#define CTL_GENERATE_FOLDER_H

#include "generate/writer.h"

/* Both functions add an object with `file` and `status` to `rows` for each file. They return false
 * after printing the problem. For folder_check(), any difference is a problem. */
bool folder_update(struct writer *writer, const char *folder, json_t *rows);
bool folder_check(struct writer *writer, const char *folder, json_t *rows);

#endif
