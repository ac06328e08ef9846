// Simulated syncs. Each one takes its own time, and then tells the simulator how much of the file would survive a power cut.

#include "shim.h"

#define HANG_CHECK (20 * MS)

int fsync(int file) {
    struct statx before;
    if (statx(file, "", AT_EMPTY_PATH, STATX_BASIC_STATS | STATX_BTIME, &before)) return -1;
    while (turn.sync == NEVER) sleep_for(HANG_CHECK);
    // The time varies by up to a tenth in each direction.
    sleep_for(turn.sync / 1000 * (900 + draw_random() % 201));
    uint64_t born = before.stx_mask & STATX_BTIME ? before.stx_btime.tv_sec * SECOND + before.stx_btime.tv_nsec : 0;
    if (S_ISREG(before.stx_mode)) report(SYNCED, before.stx_ino, born, before.stx_size);
    return 0;
}

int fdatasync(int file) { return fsync(file); }

// This call promises nothing, but could take real time.
int sync_file_range(int file, off64_t offset, off64_t length, unsigned flags) {
    (void)file, (void)offset, (void)length, (void)flags;
    return 0;
}
