/*
 * directories: creates, lists, renames and removes the directories of databases. The simulator
 * (tests/simulation) replaces these functions, and those of rocks.h and store/files.h, with an
 * implementation in memory.
 *
 * Failure ends the node with FATAL_STORAGE, or with FATAL_DIRECTORY if directory_make() cannot use
 * the path. Thread: any.
 */
#ifndef STORE_ROCKS_DIRECTORIES_H
#define STORE_ROCKS_DIRECTORIES_H

#include <stdbool.h>

/* Makes the directory if it does not exist. */
void directory_make(const char *path);
/* Calls `each` with all names in a directory, in any order. The only change that `each` may make to
 * the directory is to remove that file. */
void directory_names(const char *path, void (*each)(void *context, const char *name),
                     void *context);
/* Removes a directory and its files, if it exists. It must not contain directories. */
void directory_remove(const char *path);
/* Renames a directory durably. If `to` already exists and is not empty, the function only syncs the
 * parent directory of `to`, and returns false. */
bool directory_rename(const char *from, const char *to);

#endif
