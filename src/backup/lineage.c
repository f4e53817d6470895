/* See backup/lineage.h. Thread: any. */
#include "backup/lineage.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "backup/sealed.h"
#include "common/directory.h"
#include "common/level.h"
#include "names.h"

struct findings {
    uint64_t highest_epoch;
    bool is_foreign, is_download;
};

static void
examine_file(const char *directory, const char *name, const char *cluster_id, uint64_t lineage,
             struct findings *findings)
{
    char path[SERIES_PATH_MAX], why[ARCHIVE_WHY_MAX];
    struct series_segment segment;
    struct manifest manifest;
    uint64_t epoch = 0;
    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    if (name_read_segment(name, &segment)) {
        epoch = strcmp(segment.cluster_id, cluster_id) == 0 ? segment.epoch : 0;
    } else if (name_is_archive(name) && archive_read(path, ARCHIVE_SKIM, NULL, &manifest, why)) {
        epoch = strcmp(manifest.cluster_id, cluster_id) == 0 ? manifest.epoch : 0;
        /* From level 10 on, a missing lineage proves nothing: an older quorderctl omits it. */
        bool is_known = epoch != 0 && (manifest.lineage != 0 || manifest.level < LEVEL_10);
        findings->is_foreign |= is_known && manifest.lineage != lineage;
        manifest_free(&manifest);
    }
    /* Epochs only grow, so an epoch from before the cluster's `init` is foreign. */
    findings->is_foreign |= epoch != 0 && epoch < lineage;
    findings->is_download |= sealed_is_subdirectory(name);
    findings->highest_epoch = epoch > findings->highest_epoch ? epoch : findings->highest_epoch;
}

bool
lineage_accepts(const char *directory, const char *cluster_id, uint64_t epoch, uint64_t lineage,
                char *why_out)
{
    int error;
    struct findings findings = {0};
    DIR *listing = opendir(directory);
    if (listing == NULL) {
        return true; /* The user may only have permission to add files. */
    }
    for (const char *name; (name = directory_next(listing, &error)) != NULL;) {
        examine_file(directory, name, cluster_id, lineage, &findings);
    }
    (void)closedir(listing);
    if (error != 0) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX, "cannot read %.400s: %s", directory,
                       strerror(error));
    } else if (findings.is_foreign) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "%.400s has backups of another cluster with the id %s: this cluster comes "
                       "from a different `quorderd init`. `quorderctl backup verify` shows what "
                       "they contain. If they have the orders that you need, restore them; if the "
                       "cluster has them, move the directory away",
                       directory, cluster_id);
    } else if (findings.is_download) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "%.400s contains off-site copies, which a new backup would hide from a "
                       "restore: use another directory",
                       directory);
    } else if (findings.highest_epoch > epoch) {
        (void)snprintf(why_out, ARCHIVE_WHY_MAX,
                       "%.400s has a backup of epoch %" PRIu64
                       ", which a restore would prefer to this cluster's epoch %" PRIu64
                       ": check that this is the right cluster, and use another directory. If it "
                       "was reverted to a disk snapshot, follow "
                       "docs/operate/runbooks/reverted-cluster.md instead",
                       directory, findings.highest_epoch, epoch);
    } else {
        return true;
    }
    return false;
}
