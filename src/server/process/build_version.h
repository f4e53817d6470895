/*
 * build_version: the version of this build, such as 0.1.0+1a2b3c4d5. It consists of the project's
 * version and, after the plus sign, the Git commit ("build metadata" in Semantic Versioning). The
 * commit is omitted if it was unknown at build time.
 *
 * Thread: any.
 */
#ifndef SERVER_PROCESS_BUILD_VERSION_H
#define SERVER_PROCESS_BUILD_VERSION_H

/* The string is never freed. */
const char *build_version(void);

#endif
