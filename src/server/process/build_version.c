/* See process/build_version.h. Thread: any.
 *
 * generated_version.h contains the id of the Git commit. Only this file includes that header, so a
 * new commit does not cause other files to be compiled again. */
#include "process/build_version.h"

#include "generated_version.h"

const char *
build_version(void)
{
    return BUILD_VERSION;
}
