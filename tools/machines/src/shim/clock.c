// Simulated clocks and random numbers.

#include "shim.h"

// The wall clock's reading when the boot clock reads zero: noon on 2030-01-01.
#define WALL_OFFSET (1893499200 * SECOND)

// A thread that reads the clock this often is spinning until time passes, as the quanta crate does to calibrate itself.
#define SPIN_READS 20000
#define SPIN_PAUSE (200 * MS)

static uint64_t find_offset(clockid_t clock) {
    return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE ? WALL_OFFSET : 0;
}

uint64_t convert_span(const struct timespec *span) {
    return (uint64_t)span->tv_sec >= NEVER / SECOND / 2 ? NEVER / 2 : span->tv_sec * SECOND + span->tv_nsec;
}

uint64_t convert_deadline(clockid_t clock, const struct timespec *deadline) {
    if (!deadline) return NEVER;
    return convert_span(deadline) > find_offset(clock) ? convert_span(deadline) - find_offset(clock) : 0;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    if (self) {
        clock_reads++;
        if (clock_reads > SPIN_READS) sleep_for(SPIN_PAUSE);
    }
    uint64_t now = turn.now + find_offset(clock);
    *time = (struct timespec){now / SECOND, now % SECOND};
    return 0;
}

int gettimeofday(struct timeval *time, void *zone) {
    (void)zone;
    *time = (struct timeval){(turn.now + WALL_OFFSET) / SECOND, turn.now % SECOND / US};
    return 0;
}

time_t time(time_t *result) {
    time_t now = (turn.now + WALL_OFFSET) / SECOND;
    if (result) *result = now;
    return now;
}

int clock_nanosleep(clockid_t clock, int flags, const struct timespec *time, struct timespec *left) {
    (void)left;
    block(NULL, -1, flags & TIMER_ABSTIME ? convert_deadline(clock, time) : turn.now + convert_span(time));
    return 0;
}

int nanosleep(const struct timespec *span, struct timespec *left) { return clock_nanosleep(CLOCK_MONOTONIC, 0, span, left); }

int usleep(useconds_t span) {
    sleep_for(span * US);
    return 0;
}

// Callers yield in a loop, and need time to pass.
int sched_yield(void) {
    if (self) sleep_for(10 * US);
    return 0;
}

ssize_t getrandom(void *buffer, size_t length, unsigned flags) {
    (void)flags;
    for (size_t n = 0; n < length; n++) ((uint8_t *)buffer)[n] = draw_random() >> 24;
    return length;
}
