// The calls with which threads wait for each other. Rust uses futexes and epoll, and RocksDB uses mutexes and condition variables.

#include "shim.h"

static long use_futex(uint32_t *futex, int operation, uint32_t value, const struct timespec *timeout) {
    int command = operation & FUTEX_CMD_MASK;
    if (command == FUTEX_WAKE) return wake(futex, value);
    if (command != FUTEX_WAIT && command != FUTEX_WAIT_BITSET) fail("futex operation %d is not simulated", command);
    if (*futex != value) return set_errno(EAGAIN);
    clockid_t clock = operation & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;
    uint64_t deadline = timeout && command == FUTEX_WAIT ? turn.now + convert_span(timeout) : convert_deadline(clock, timeout);
    return block(futex, -1, deadline) ? 0 : set_errno(ETIMEDOUT);
}

long syscall(long number, ...) {
    long a[6];
    va_list arguments;
    va_start(arguments, number);
    for (int n = 0; n < 6; n++) a[n] = va_arg(arguments, long);
    va_end(arguments);
    if (self && number == SYS_futex) return use_futex((uint32_t *)a[0], a[1], a[2], (struct timespec *)a[3]);
    if (number == SYS_getrandom) return getrandom((void *)a[0], a[1], 0);
    return REAL(syscall)(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}

int epoll_wait(int epoll, struct epoll_event *events, int capacity, int timeout_ms) {
    if (timeout_ms != 0) block(NULL, epoll, timeout_ms < 0 ? NEVER : turn.now + timeout_ms * MS);
    return REAL(epoll_wait)(epoll, events, capacity, 0);
}

int pthread_mutex_lock(pthread_mutex_t *mutex) {
    if (!self) return REAL(pthread_mutex_lock)(mutex);
    while (pthread_mutex_trylock(mutex)) block(mutex, -1, NEVER);
    return 0;
}

int pthread_mutex_unlock(pthread_mutex_t *mutex) {
    if (self) wake(mutex, THREADS_MAX);
    return REAL(pthread_mutex_unlock)(mutex);
}

static int wait_for_signal(pthread_cond_t *condition, pthread_mutex_t *mutex, uint64_t deadline) {
    pthread_mutex_unlock(mutex);
    bool is_signalled = block(condition, -1, deadline);
    pthread_mutex_lock(mutex);
    return is_signalled ? 0 : ETIMEDOUT;
}

int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex) { return wait_for_signal(condition, mutex, NEVER); }

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
    return wait_for_signal(condition, mutex, convert_deadline(CLOCK_REALTIME, deadline));
}

int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex, clockid_t clock, const struct timespec *deadline) {
    return wait_for_signal(condition, mutex, convert_deadline(clock, deadline));
}

int pthread_cond_signal(pthread_cond_t *condition) {
    wake(condition, 1);
    return 0;
}

int pthread_cond_broadcast(pthread_cond_t *condition) {
    wake(condition, THREADS_MAX);
    return 0;
}
