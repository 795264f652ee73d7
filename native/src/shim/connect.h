/* How the parts of the shim reach the process that tracks their program. */
#ifndef MYCELIUM_SHIM_CONNECT_H
#define MYCELIUM_SHIM_CONNECT_H

#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* Returns a blocking connection to the unix socket at `path`, or -1. */
static inline int connect_to(const char *path) {
  struct sockaddr_un address;
  memset(&address, 0, sizeof(address));
  address.sun_family = AF_UNIX;
  if (strlen(path) >= sizeof(address.sun_path)) return -1;
  strcpy(address.sun_path, path);
  int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return -1;
  int connected;
  do {
    connected = connect(fd, (struct sockaddr *)&address, sizeof(address));
  } while (connected != 0 && errno == EINTR);
  if (connected == 0) return fd;
  close(fd);
  return -1;
}

/* Sends all bytes over a blocking connection. Returns false if that fails. */
static inline bool send_all(int fd, const void *data, size_t bytes) {
  for (const char *at = (const char *)data; bytes > 0;) {
    const ssize_t sent = send(fd, at, bytes, MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) return false;
    at += sent;
    bytes -= (size_t)sent;
  }
  return true;
}

#endif
