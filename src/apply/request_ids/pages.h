/*
 * pages: older fingerprints (short hashes) of the request ids of an order. Each event gives the
 * order a new version. The order's record has room for the fingerprints of the last
 * QO_FINGERPRINTS_MAX (32) versions. Before they are overwritten, they are copied to a page as one
 * block.
 *
 * A block has the fingerprints of QO_FINGERPRINTS_MAX consecutive versions, in the same slots as in
 * the record (store/record.h). A page has QO_FINGERPRINT_PAGE_BLOCKS (16) consecutive blocks. It is
 * one row of the store and one item of the cache, and is written again with each new block. So one
 * put covers 32 versions, and one read covers 512.
 *
 *   page   number:le64, then the blocks written so far
 *   block  set:le32, then a fingerprint:le32 for each slot; 0 if the slot's bit in `set` is 0
 *
 * Blocks and pages are numbered from 0. Block n of an order has the versions 32n+1 to 32n+32, and
 * page n has the blocks 16n to 16n+15. An order has QO_FINGERPRINT_PAGES rows for pages, called
 * places. Page n is stored at place n mod QO_FINGERPRINT_PAGES, where it overwrites an earlier
 * page. The field `number` shows which page is currently stored there. A page without blocks stands
 * for a place that was never written.
 *
 * Thread: any; pure.
 */
#ifndef APPLY_PAGES_H
#define APPLY_PAGES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"

enum {
    PAGE_VERSIONS = QO_FINGERPRINTS_MAX * QO_FINGERPRINT_PAGE_BLOCKS,
    /* The number of versions that all pages of an order have together. */
    PAGES_VERSIONS = PAGE_VERSIONS * QO_FINGERPRINT_PAGES,
};

struct page_block {
    /* The version before the block's first one. Slot s belongs to version `before` + s, except slot
     * 0, which belongs to the last version, `before` + 32. */
    uint64_t before;
    uint32_t set; /* A bit for each slot with a fingerprint. */
    uint32_t fingerprints[QO_FINGERPRINTS_MAX];
};

uint64_t page_block_version(const struct page_block *block, uint32_t slot);

/* page_of() returns the number of the page that has the version. page_place() returns the place at
 * which page `number` is stored. */
uint64_t page_of(uint64_t version);
uint32_t page_place(uint64_t number);
/* Returns how many places may be in use. `version` is the newest version whose fingerprint has
 * moved from the record to a page. */
uint32_t pages_places(uint64_t version);

/* Makes an empty page `number` in `out`. */
void page_begin(struct buf *out, uint64_t number);
/* Appends the block. If earlier blocks of the page are missing, they are added as empty blocks. */
void page_add(struct buf *page, const struct page_block *block);

/* Reports whether the bytes are a valid page that belongs at `place` and has no version above
 * `version`. */
bool page_valid(struct bytes page, uint32_t place, uint64_t version);
uint64_t page_number(struct bytes page);
uint32_t page_blocks(struct bytes page);
void page_block_read(struct bytes page, uint32_t index, struct page_block *block_out);
/* Writes the versions that have this fingerprint to `versions_out`, in ascending order. Returns
 * their number, which is at most PAGE_VERSIONS. `versions_out` may be NULL. */
uint32_t page_find(struct bytes page, uint32_t fingerprint, uint64_t *versions_out);

#endif
