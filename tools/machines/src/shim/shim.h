// Declares the state and the functions that the shim's files share. Each file includes this header first.

#ifndef SHIM_H
#define SHIM_H

// Some compilers set this by default. The C library's headers then define functions that the shim replaces.
#undef _FORTIFY_SOURCE
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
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

#define THREADS_MAX 1024
// Must equal the constant in connection.rs.
#define PADDING_BYTES (96 * 1024)

enum report { IDLE, CONNECTING, SYNCED, FAILED };

// The simulator's message at the start of each turn, in nanoseconds. `sync` is NEVER while the disk hangs.
struct turn {
    uint64_t now, sync;
};

// These names must not replace those of the program or its libraries.
#pragma GCC visibility push(hidden)

// control.c
extern struct turn turn;
extern int control;
extern uint64_t random_state;
void report(enum report kind, uint64_t a, uint64_t b, uint64_t c);
void wait_for_turn(void);
void fail(const char *format, ...) __attribute__((noreturn, format(printf, 1, 2)));
int set_errno(int error);
uint32_t draw_random(void);

// scheduler.c
bool block(const void *address, int epoll, uint64_t deadline);
void sleep_for(uint64_t span);
int wake(const void *address, int limit);
// Null before the shim has started, and after the thread has ended. The real functions are used then.
extern __thread struct thread *self __attribute__((tls_model("initial-exec")));
// Number of times that the running thread has read the clock since it last blocked.
extern unsigned clock_reads;

// clock.c
uint64_t convert_span(const struct timespec *span);
uint64_t convert_deadline(clockid_t clock, const struct timespec *deadline);

// unsupported.c
void reject_blocking_read(const char *call, int descriptor);

#pragma GCC visibility pop

#endif
