// Blocking calls that are not simulated. A thread that waited in one would keep the processor, so nothing could ever wake it.
// Each call works if it can return at once, and otherwise ends the process with its name. None of them may affect the schedule.

#include "shim.h"

// The bit of a pthread_once_t that glibc sets while the routine runs.
#define ONCE_IN_PROGRESS 1

__attribute__((noreturn)) static void reject_call(const char *call) {
    fail("%s would block, which is not simulated. Avoid the call, or add it to tools/machines/src/shim.", call);
}

// Waits for events. Each call is made with a timeout of zero, and returns zero if it has found no event.

static const struct timespec no_time;

static bool allows_waiting(const struct timespec *timeout) { return !timeout || timeout->tv_sec || timeout->tv_nsec; }

static int require_event(const char *call, bool may_wait, int result) {
    if (may_wait && result == 0) reject_call(call);
    return result;
}

int poll(struct pollfd *events, nfds_t count, int timeout_ms) {
    return require_event(__func__, timeout_ms != 0, REAL(poll)(events, count, 0));
}

int ppoll(struct pollfd *events, nfds_t count, const struct timespec *timeout, const sigset_t *mask) {
    return require_event(__func__, allows_waiting(timeout), REAL(ppoll)(events, count, &no_time, mask));
}

int select(int count, fd_set *reads, fd_set *writes, fd_set *errors, struct timeval *timeout) {
    struct timeval zero = {0, 0};
    return require_event(__func__, !timeout || timerisset(timeout), REAL(select)(count, reads, writes, errors, &zero));
}

int pselect(int count, fd_set *reads, fd_set *writes, fd_set *errors, const struct timespec *timeout, const sigset_t *mask) {
    return require_event(__func__, allows_waiting(timeout), REAL(pselect)(count, reads, writes, errors, &no_time, mask));
}

int epoll_pwait(int epoll, struct epoll_event *events, int capacity, int timeout_ms, const sigset_t *mask) {
    return require_event(__func__, timeout_ms != 0, REAL(epoll_pwait)(epoll, events, capacity, 0, mask));
}

pid_t waitpid(pid_t child, int *status, int options) {
    return require_event(__func__, !(options & WNOHANG), REAL(waitpid)(child, status, options | WNOHANG));
}

int waitid(idtype_t kind, id_t child, siginfo_t *event, int options) {
    int result = REAL(waitid)(kind, child, event, options | WNOHANG);
    if (result == 0 && event) require_event(__func__, !(options & WNOHANG), event->si_pid);
    return result;
}

// Reads from pipes and sockets.

void reject_blocking_read(const char *call, int descriptor) {
    int flags = fcntl(descriptor, F_GETFL);
    if (flags < 0 || flags & O_NONBLOCK) return;
    struct pollfd events = {descriptor, POLLIN, 0};
    if (REAL(poll)(&events, 1, 0) == 0) reject_call(call);
}

ssize_t read(int descriptor, void *buffer, size_t length) {
    if (length > 0) reject_blocking_read(__func__, descriptor);
    return REAL(read)(descriptor, buffer, length);
}

ssize_t readv(int descriptor, const struct iovec *buffers, int count) {
    if (count > 0) reject_blocking_read(__func__, descriptor);
    return REAL(readv)(descriptor, buffers, count);
}

ssize_t recv(int socket, void *buffer, size_t length, int flags) {
    if (!(flags & MSG_DONTWAIT)) reject_blocking_read(__func__, socket);
    return REAL(recv)(socket, buffer, length, flags);
}

ssize_t recvmsg(int socket, struct msghdr *message, int flags) {
    if (!(flags & MSG_DONTWAIT)) reject_blocking_read(__func__, socket);
    return REAL(recvmsg)(socket, message, flags);
}

// Locks and semaphores. A thread that has ended runs beside the others, so it may really wait for a lock.

static int require_lock(const char *call, int error) {
    if (error == EBUSY) reject_call(call);
    return error;
}

int pthread_rwlock_rdlock(pthread_rwlock_t *lock) {
    if (!self) return REAL(pthread_rwlock_rdlock)(lock);
    return require_lock(__func__, pthread_rwlock_tryrdlock(lock));
}

int pthread_rwlock_wrlock(pthread_rwlock_t *lock) {
    if (!self) return REAL(pthread_rwlock_wrlock)(lock);
    return require_lock(__func__, pthread_rwlock_trywrlock(lock));
}

int pthread_mutex_timedlock(pthread_mutex_t *mutex, const struct timespec *deadline) {
    if (!self) return REAL(pthread_mutex_timedlock)(mutex, deadline);
    return require_lock(__func__, pthread_mutex_trylock(mutex));
}

int pthread_once(pthread_once_t *once, void (*routine)(void)) {
    if (self && *once & ONCE_IN_PROGRESS) reject_call(__func__);
    return REAL(pthread_once)(once, routine);
}

static int reject_eagain(const char *call, int result) {
    if (result < 0 && errno == EAGAIN) reject_call(call);
    return result;
}

int sem_wait(sem_t *semaphore) {
    if (!self) return REAL(sem_wait)(semaphore);
    return reject_eagain(__func__, sem_trywait(semaphore));
}

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
    if (!self) return REAL(sem_timedwait)(semaphore, deadline);
    return reject_eagain(__func__, sem_trywait(semaphore));
}

int flock(int file, int operation) {
    if (operation & LOCK_NB) return REAL(flock)(file, operation);
    return reject_eagain(__func__, REAL(flock)(file, operation | LOCK_NB));
}

// Waits for signals or real time.

int pause(void) { reject_call(__func__); }

unsigned sleep(unsigned seconds) {
    if (seconds > 0) reject_call(__func__);
    return 0;
}
