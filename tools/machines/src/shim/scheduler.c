// Runs one thread at a time. A thread keeps the processor until it blocks, and the seed then chooses the next one. When all threads are
// blocked, the process ends its turn. Code therefore takes no simulated time.

#include "shim.h"

struct thread {
    pthread_t id;
    // A futex, which is 1 when the thread may run.
    uint32_t may_run;
    // A blocked thread waits for a wake-up at this address, an event on this descriptor, or the deadline.
    const void *address;
    int epoll;
    uint64_t deadline;
    bool is_woken;
    void *(*start)(void *);
    void *argument;
};

static struct thread *threads[THREADS_MAX];
static int thread_count;
__thread struct thread *self __attribute__((tls_model("initial-exec")));
unsigned clock_reads;

static void hand_over(struct thread *next) {
    __atomic_store_n(&next->may_run, 1, __ATOMIC_RELEASE);
    REAL(syscall)(SYS_futex, &next->may_run, FUTEX_WAKE_PRIVATE, 1);
}

static void wait_for_processor(struct thread *thread) {
    while (!__atomic_exchange_n(&thread->may_run, 0, __ATOMIC_ACQUIRE))
        REAL(syscall)(SYS_futex, &thread->may_run, FUTEX_WAIT_PRIVATE, 0, NULL);
}

static struct thread *find_runnable(void) {
    struct thread *chosen = NULL;
    int found = 0;
    for (int n = 0; n < thread_count; n++) {
        if (!threads[n]->is_woken && threads[n]->deadline > turn.now) continue;
        found++;
        // Reservoir sampling gives each runnable thread the same chance.
        if (draw_random() % found == 0) chosen = threads[n];
    }
    return chosen;
}

static void wake_pollers(void) {
    for (int n = 0; n < thread_count; n++) {
        struct pollfd events = {threads[n]->epoll, POLLIN, 0};
        if (events.fd >= 0 && REAL(poll)(&events, 1, 0) > 0) threads[n]->is_woken = true;
    }
}

static struct thread *wait_for_runnable(void) {
    for (;;) {
        wake_pollers();
        struct thread *next = find_runnable();
        if (next) return next;
        uint64_t deadline = NEVER;
        for (int n = 0; n < thread_count; n++)
            if (threads[n]->deadline < deadline) deadline = threads[n]->deadline;
        report(IDLE, deadline, 0, 0);
        wait_for_turn();
    }
}

// Returns false if the deadline has passed without a wake-up.
bool block(const void *address, int epoll, uint64_t deadline) {
    int error = errno;
    self->address = address;
    self->epoll = epoll;
    self->deadline = deadline;
    self->is_woken = false;
    struct thread *next = wait_for_runnable();
    if (next != self) {
        hand_over(next);
        wait_for_processor(self);
    }
    self->address = NULL;
    clock_reads = 0;
    errno = error;
    return self->is_woken;
}

void sleep_for(uint64_t span) { block(NULL, -1, turn.now + span); }

int wake(const void *address, int limit) {
    int woken = 0;
    for (int n = 0; n < thread_count && woken < limit; n++) {
        if (threads[n]->address != address || threads[n]->is_woken) continue;
        threads[n]->is_woken = true;
        woken++;
    }
    return woken;
}

static struct thread *add_thread(void) {
    struct thread *thread = calloc(1, sizeof *thread);
    if (!thread) fail("no memory is left for a thread");
    if (thread_count == THREADS_MAX) fail("the program has more than %d threads. Raise THREADS_MAX.", THREADS_MAX);
    thread->epoll = -1;
    thread->is_woken = true;
    threads[thread_count] = thread;
    thread_count++;
    return thread;
}

static pthread_key_t exit_key;

// Other destructors of the thread may still take locks, so this one postpones itself until the third round.
static void end_thread(void *round) {
    if ((intptr_t)round < 3) {
        pthread_setspecific(exit_key, (char *)round + 1);
        return;
    }
    for (int n = 0; n < thread_count; n++) {
        if (threads[n] != self) continue;
        thread_count--;
        threads[n] = threads[thread_count];
        break;
    }
    wake(self, THREADS_MAX);
    free(self);
    self = NULL;
    hand_over(wait_for_runnable());
}

static void *begin_thread(void *thread) {
    wait_for_processor(thread);
    self = thread;
    pthread_setspecific(exit_key, (void *)1);
    return self->start(self->argument);
}

int pthread_create(pthread_t *id, const pthread_attr_t *attributes, void *(*start)(void *), void *argument) {
    struct thread *thread = add_thread();
    thread->start = start;
    thread->argument = argument;
    int error = REAL(pthread_create)(&thread->id, attributes, begin_thread, thread);
    if (error) fail("pthread_create failed: %s", strerror(error));
    *id = thread->id;
    return 0;
}

int pthread_join(pthread_t id, void **result) {
    for (int n = 0; n < thread_count; n++) {
        if (threads[n]->id != id) continue;
        block(threads[n], -1, NEVER);
        break;
    }
    return REAL(pthread_join)(id, result);
}

// The simulator passes its connection as the standard input.
__attribute__((constructor)) static void begin_process(void) {
    control = fcntl(0, F_DUPFD_CLOEXEC, 3);
    dup2(open("/dev/null", O_RDONLY), 0);
    random_state = strtoull(getenv("MACHINE_SEED"), NULL, 10);
    pthread_key_create(&exit_key, end_thread);
    wait_for_turn();
    self = add_thread();
}
