// Usage: calls NAME ready|blocked
// Makes the named call, which either can return at once or has to wait. Exits with 0 if the call gives the right result.

#define _GNU_SOURCE
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <unistd.h>

static const char *call;
static bool is_ready;
static pthread_once_t once = PTHREAD_ONCE_INIT;

static bool is_call(const char *name) { return strcmp(call, name) == 0; }

static bool wait_for_input(void) {
    int ends[2];
    char byte = 0;
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends)) return false;
    struct pollfd events = {ends[0], POLLIN, 0};
    // These calls never wait, so they must work without any input.
    if (poll(&events, 1, 0) != 0 || recv(ends[0], &byte, 1, MSG_DONTWAIT) != -1) return false;
    if (is_ready && write(ends[1], &byte, 1) != 1) return false;
    if (is_call("poll")) return poll(&events, 1, -1) == 1;
    if (is_call("ppoll")) return ppoll(&events, 1, NULL, NULL) == 1;
    if (is_call("read")) return read(ends[0], &byte, 1) == 1;
    if (is_call("recv")) return recv(ends[0], &byte, 1, 0) == 1;

    fd_set reads;
    FD_ZERO(&reads);
    FD_SET(ends[0], &reads);
    if (is_call("select")) return select(ends[0] + 1, &reads, NULL, NULL, NULL) == 1;
    if (is_call("pselect")) return pselect(ends[0] + 1, &reads, NULL, NULL, NULL, NULL) == 1;

    int epoll = epoll_create1(0);
    struct epoll_event event = {.events = EPOLLIN};
    epoll_ctl(epoll, EPOLL_CTL_ADD, ends[0], &event);
    return is_call("epoll_pwait") && epoll_pwait(epoll, &event, 1, -1, NULL) == 1;
}

static void *hold_rwlock(void *lock) {
    if (!is_ready) pthread_rwlock_wrlock(lock);
    return NULL;
}

static bool take_rwlock(int (*take)(pthread_rwlock_t *)) {
    pthread_rwlock_t lock = PTHREAD_RWLOCK_INITIALIZER;
    pthread_t holder;
    pthread_create(&holder, NULL, hold_rwlock, &lock);
    pthread_join(holder, NULL);
    return take(&lock) == 0 && pthread_rwlock_trywrlock(&lock) != 0;
}

static bool take_semaphore(void) {
    sem_t semaphore;
    sem_init(&semaphore, 0, is_ready ? 1 : 0);
    return sem_wait(&semaphore) == 0 && sem_trywait(&semaphore) != 0;
}

static bool lock_directory(void) {
    if (!is_ready) flock(open(".", O_RDONLY), LOCK_EX);
    return flock(open(".", O_RDONLY), LOCK_EX) == 0;
}

static void initialise(void) {
    if (!is_ready) pthread_once(&once, initialise);
}

static bool make_call(void) {
    if (is_call("pthread_rwlock_rdlock")) return take_rwlock(pthread_rwlock_rdlock);
    if (is_call("pthread_rwlock_wrlock")) return take_rwlock(pthread_rwlock_wrlock);
    if (is_call("pthread_once")) return pthread_once(&once, initialise) == 0 && pthread_once(&once, initialise) == 0;
    if (is_call("sem_wait")) return take_semaphore();
    if (is_call("flock")) return lock_directory();
    if (is_call("sleep")) return sleep(is_ready ? 0 : 1) == 0;
    return wait_for_input();
}

int main(int count, char **arguments) {
    if (count != 3) return 2;
    call = arguments[1];
    is_ready = strcmp(arguments[2], "ready") == 0;
    return make_call() ? 0 : 1;
}
