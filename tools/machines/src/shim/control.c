// The shim's connection to the simulator, and the state that all its parts share. process.rs implements the other end.

#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

// The C library's own version of a function that the shim replaces.
#define REAL(name) \
    ({ \
        static __typeof__(name) *real; \
        if (!real) real = dlsym(RTLD_NEXT, #name); \
        real; \
    })

#define NEVER UINT64_MAX
#define US 1000ull
#define MS 1000000ull
#define SECOND 1000000000ull

enum report { IDLE, CONNECTING, SYNCED };

// The simulator's message at the start of each turn, in nanoseconds. `sync` is NEVER while the disk hangs.
static struct {
    uint64_t now, sync;
} turn;

static int control;
static uint64_t random_state;

static void report(enum report kind, uint64_t a, uint64_t b, uint64_t c) {
    uint64_t message[] = {kind, a, b, c};
    if (write(control, message, sizeof message) != sizeof message) _exit(1);
}

static void wait_for_turn(void) {
    if (recv(control, &turn, sizeof turn, MSG_WAITALL) != sizeof turn) _exit(1);
}

// Returns -1, as a failed system call does.
static int set_errno(int error) {
    errno = error;
    return -1;
}

// Knuth's generator for MMIX. Only the upper bits are random enough.
static uint32_t draw_random(void) {
    random_state = random_state * 6364136223846793005ull + 1442695040888963407ull;
    return random_state >> 32;
}
