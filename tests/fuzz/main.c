/* Replaces libFuzzer in all other builds: passes each file on the command line to the target. */
#include "fuzz.h"

int
main(int count, char **paths)
{
    for (int i = 1; i < count; i++) {
        struct buf input = {0};
        fuzz_read_file(paths[i], &input);
        (void)LLVMFuzzerTestOneInput(input.data, input.size);
        buf_free(&input);
    }
    return 0;
}
