/*
 * fuzz: the parts that all fuzz targets share.
 *
 * A target passes any bytes to a parser, and asserts what the parser guarantees. The first byte of
 * an input is its *variant*, which selects a parser or its options. A target also wraps the parser
 * (the linker's --wrap), so that unit tests can record their inputs as the fuzzer's first ones.
 */
#ifndef FUZZ_FUZZ_H
#define FUZZ_FUZZ_H

#include "common/assert.h"
#include "common/bytes.h"

/* Each target defines this function. */
void fuzz_one(uint8_t variant, struct bytes input);

/* If QO_FUZZ_RECORD names a directory, saves an input there. Ends the process when it has saved
 * enough inputs. */
void fuzz_record(uint8_t variant, struct bytes input);

/* Declares both names of a wrapped function. */
#define FUZZ_WRAP(function) __typeof__(function) __real_##function, __wrap_##function

/* Appends the contents of a file. */
void fuzz_read_file(const char *path, struct buf *out);
void fuzz_write_file(const char *path, struct bytes contents);

/* libFuzzer calls this function. NOLINTNEXTLINE(readability-identifier-naming) */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#endif
