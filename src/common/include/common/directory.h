/*
 * directory: reads the names in a directory. readdir() returns NULL both at the end and after an
 * error, so a careless caller takes an incomplete list for the whole. Thread: any; blocks on disk.
 */
#ifndef COMMON_DIRECTORY_H
#define COMMON_DIRECTORY_H

#include <dirent.h>

/* Returns the next name, skipping "." and "..". The name is valid until the next call. Returns NULL
 * at the end of the directory or after an error. `*error_out` gets that error's errno, or 0. */
const char *directory_next(DIR *listing, int *error_out);

#endif
