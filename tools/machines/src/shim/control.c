// The shim's connection to the simulator, and the state that all its parts share. process.rs implements the other end.

#include "shim.h"

struct turn turn;
int control;
uint64_t random_state;

void report(enum report kind, uint64_t a, uint64_t b, uint64_t c) {
    uint64_t message[] = {kind, a, b, c};
    if (write(control, message, sizeof message) != sizeof message) _exit(1);
}

void wait_for_turn(void) {
    if (REAL(recv)(control, &turn, sizeof turn, MSG_WAITALL) != sizeof turn) _exit(1);
}

// Ends the process. The reason goes to its log, and to the simulator, which fails the run with it.
void fail(const char *format, ...) {
    char reason[256];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(reason, sizeof reason, format, arguments);
    va_end(arguments);
    dprintf(STDERR_FILENO, "The shim ended the process: %s\n", reason);
    report(FAILED, strlen(reason), 0, 0);
    dprintf(control, "%s", reason);
    abort();
}

// Returns -1, as a failed system call does.
int set_errno(int error) {
    errno = error;
    return -1;
}

// Knuth's generator for MMIX. Only the upper bits are random enough.
uint32_t draw_random(void) {
    random_state = random_state * 6364136223846793005ull + 1442695040888963407ull;
    return random_state >> 32;
}
