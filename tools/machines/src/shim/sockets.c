// Replaces each TCP socket with a Unix socket, whose other end belongs to the simulator (connection.rs). No packet reaches a real network.
// The sockets' files are in the working directory.

#include "shim.h"

#define DESCRIPTORS_MAX 4096

// Bytes that keep a socket from being writable. The simulator reads them once the handshake is complete.
static const char padding[PADDING_BYTES];

static struct endpoints {
    struct sockaddr_in local, remote;
} sockets[DESCRIPTORS_MAX];

// A loopback or wildcard address stands for the machine's own.
static struct sockaddr_in resolve(const struct sockaddr *address) {
    struct sockaddr_in resolved = *(const struct sockaddr_in *)address;
    in_addr_t host = ntohl(resolved.sin_addr.s_addr);
    if (host == INADDR_ANY || host == INADDR_LOOPBACK) inet_aton(getenv("MACHINE_ADDRESS"), &resolved.sin_addr);
    return resolved;
}

static int copy_address(const struct sockaddr_in *from, struct sockaddr *to, socklen_t *length) {
    if (to) {
        *(struct sockaddr_in *)to = *from;
        *length = sizeof *from;
    }
    return 0;
}

static void check_descriptor_limit(int socket) {
    if (socket >= DESCRIPTORS_MAX) fail("the program has more than %d descriptors. Raise DESCRIPTORS_MAX.", DESCRIPTORS_MAX);
}

int socket(int family, int type, int protocol) {
    (void)protocol;
    if (family != AF_INET || (type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) != SOCK_STREAM) return set_errno(EAFNOSUPPORT);
    int made = REAL(socket)(AF_UNIX, type, 0);
    check_descriptor_limit(made);
    if (made >= 0) sockets[made] = (struct endpoints){.local.sin_family = AF_INET};
    return made;
}

int bind(int socket, __CONST_SOCKADDR_ARG address, socklen_t length) {
    static uint16_t free_port = 20000;
    struct sockaddr_in local = resolve(address.__sockaddr__);
    if (!local.sin_port) {
        local.sin_port = htons(free_port);
        free_port++;
    }
    struct sockaddr_un file = {.sun_family = AF_UNIX};
    length = sizeof file;
    sprintf(file.sun_path, "%s:%d", inet_ntoa(local.sin_addr), ntohs(local.sin_port));
    unlink(file.sun_path);
    sockets[socket].local = local;
    return REAL(bind)(socket, (struct sockaddr *)&file, length);
}

// The simulator would block on a full queue.
int listen(int socket, int backlog) {
    (void)backlog;
    return REAL(listen)(socket, SOMAXCONN);
}

// The simulator starts each connection with the client's address and port.
int accept4(int listener, __SOCKADDR_ARG address, socklen_t *length, int flags) {
    reject_blocking_read(__func__, listener);
    int socket = REAL(accept4)(listener, (struct sockaddr *)NULL, NULL, flags);
    if (socket < 0) return -1;
    check_descriptor_limit(socket);
    struct sockaddr_in remote = {.sin_family = AF_INET};
    if (REAL(read)(socket, &remote.sin_addr, 4) != 4 || REAL(read)(socket, &remote.sin_port, 2) != 2)
        fail("accept4 did not receive the client's address from the simulator");
    sockets[socket] = (struct endpoints){sockets[listener].local, remote};
    copy_address(&remote, address.__sockaddr__, length);
    return socket;
}

// Supports only sockets that don't block.
int connect(int socket, __CONST_SOCKADDR_ARG address, socklen_t length) {
    struct sockaddr_un door = {AF_UNIX, "door"};
    length = sizeof door;
    if (!(fcntl(socket, F_GETFL) & O_NONBLOCK)) fail("connect would block, which is not simulated. Set O_NONBLOCK.");
    if (REAL(connect)(socket, (struct sockaddr *)&door, length)) fail("connect can't reach the simulator: %s", strerror(errno));
    if (write(socket, padding, sizeof padding) != sizeof padding)
        fail("connect can't write %d bytes of padding. Raise net.core.wmem_default.", PADDING_BYTES);
    struct sockaddr_in remote = resolve(address.__sockaddr__);
    sockets[socket].remote = remote;
    report(CONNECTING, ntohl(remote.sin_addr.s_addr), ntohs(remote.sin_port), 0);
    return set_errno(EINPROGRESS);
}

int getsockname(int socket, __SOCKADDR_ARG address, socklen_t *length) {
    return copy_address(&sockets[socket].local, address.__sockaddr__, length);
}

int getpeername(int socket, __SOCKADDR_ARG address, socklen_t *length) {
    return copy_address(&sockets[socket].remote, address.__sockaddr__, length);
}

// To refuse a connection, the simulator closes it without reading the padding.
int getsockopt(int socket, int level, int name, void *value, socklen_t *length) {
    int result = REAL(getsockopt)(socket, level, name, value, length);
    if (!result && level == SOL_SOCKET && name == SO_ERROR && *(int *)value == ECONNRESET) *(int *)value = ECONNREFUSED;
    return result;
}

// Options are ignored. Every connection behaves as with TCP_NODELAY, and without keepalive.
int setsockopt(int socket, int level, int name, const void *value, socklen_t length) {
    (void)socket, (void)level, (void)name, (void)value, (void)length;
    return 0;
}
