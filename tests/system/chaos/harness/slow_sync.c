/* A preloaded library that slows down a disk. Each sync first waits for the number of milliseconds in the file named by SLOW_SYNC_FILE.
 * The file is read every time, so a test can change the delay of a running process. Without the file, there is no delay. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static int sync_late(const char *name, int descriptor) {
    unsigned delay_ms = 0;
    FILE *file = fopen(getenv("SLOW_SYNC_FILE"), "re");
    if (file) {
        if (fscanf(file, "%u", &delay_ms) == 1) usleep(delay_ms * 1000);
        fclose(file);
    }
    int (*real)(int) = dlsym(RTLD_NEXT, name);
    return real(descriptor);
}

int fsync(int descriptor) { return sync_late("fsync", descriptor); }

int fdatasync(int descriptor) { return sync_late("fdatasync", descriptor); }
