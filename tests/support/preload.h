/*
 * preload: lets a library in LD_PRELOAD, which replaces a function of the C library, call the
 * original function. Thread: any.
 */
#ifndef SUPPORT_PRELOAD_H
#define SUPPORT_PRELOAD_H

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Evaluates to the C library's function `name`. `type` is the type of a pointer to that
 * function. */
#define REAL(type, name) ((type)preload_real(#name))

typedef void (*any_fn)(void);

static any_fn
preload_real(const char *name)
{
    void *found = dlsym(RTLD_NEXT, name);
    if (found == NULL) {
        fprintf(stderr, "a preloaded library of a test needs the function %s\n", name);
        abort();
    }
    any_fn function;
    memcpy(&function, &found, sizeof function); /* POSIX allows this conversion, C does not. */
    return function;
}

#endif
