/*
 * An LD_PRELOAD library for programs that must not be traced. It creates a userfaultfd in the
 * program's address space, and sends it to the unix socket that MYCELIUM_UFFD_SOCKET names. If
 * anything fails, the program still starts, and the receiver gets the error or times out.
 *
 * An unprivileged program gets a userfaultfd that also handles kernel-mode faults if it inherits
 * /dev/userfaultfd as the descriptor that MYCELIUM_UFFD_DEVICE names. The shim closes both before
 * main(), so the program itself has neither.
 *
 * It serves the first program that loads it, so start the program directly and not through a shell.
 * It removes itself from the environment, so that child processes do not load it.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include "uffd_shim.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "connect.h"

#define USER_MODE_ONLY 1           /* UFFD_USER_MODE_ONLY; headers before Linux 5.11 lack it */
#define NEW_BY_DEVICE _IO(0xAA, 0) /* USERFAULTFD_IOC_NEW, since Linux 6.1 */

static void send_descriptor(int socket_fd, int uffd, struct mycelium_uffd_message *message) {
  union {
    char bytes[CMSG_SPACE(sizeof(int))];
    struct cmsghdr align;
  } control;
  memset(&control, 0, sizeof(control));
  struct iovec part = {message, sizeof(*message)};
  struct msghdr header;
  memset(&header, 0, sizeof(header));
  header.msg_iov = &part;
  header.msg_iovlen = 1;
  if (uffd >= 0) {
    header.msg_control = control.bytes;
    header.msg_controllen = sizeof(control.bytes);
    struct cmsghdr *rights = CMSG_FIRSTHDR(&header);
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(sizeof(int));
    memcpy(CMSG_DATA(rights), &uffd, sizeof(int));
  }
  /* A small message to an empty socket is sent whole or not at all. */
  while (sendmsg(socket_fd, &header, MSG_NOSIGNAL) < 0 && errno == EINTR) {
  }
}

/* Returns a userfaultfd from the inherited device, or -1. */
static int open_by_device(void) {
  const char *number = getenv("MYCELIUM_UFFD_DEVICE");
  if (number == NULL) return -1;
  const int device = atoi(number);
  const int uffd = ioctl(device, NEW_BY_DEVICE, O_CLOEXEC | O_NONBLOCK);
  close(device);
  unsetenv("MYCELIUM_UFFD_DEVICE");
  return uffd;
}

/* Removes the first entry of LD_PRELOAD, which is this library. */
static void leave_preload(void) {
  const char *all = getenv("LD_PRELOAD");
  const char *others = all == NULL ? NULL : strchr(all, ':');
  if (others == NULL || setenv("LD_PRELOAD", others + 1, 1) != 0) unsetenv("LD_PRELOAD");
}

__attribute__((constructor)) static void mycelium_uffd_shim(void) {
  const char *path = getenv("MYCELIUM_UFFD_SOCKET");
  if (path == NULL) return;
  struct mycelium_uffd_message message = {MYCELIUM_UFFD_MAGIC, MYCELIUM_UFFD_VERSION, getpid(), 0,
                                          0};
  /* A privileged descriptor supports both tracking tiers; a user-mode one only `async`. */
  int uffd = open_by_device();
  if (uffd < 0) uffd = (int)syscall(SYS_userfaultfd, O_CLOEXEC | O_NONBLOCK);
  if (uffd < 0) {
    message.user_mode = 1;
    uffd = (int)syscall(SYS_userfaultfd, O_CLOEXEC | O_NONBLOCK | USER_MODE_ONLY);
  }
  if (uffd < 0) message.error = errno;
  int socket_fd = connect_to(path);
  if (socket_fd >= 0) {
    send_descriptor(socket_fd, uffd, &message);
    close(socket_fd);
  }
  if (uffd >= 0) close(uffd);
  leave_preload();
  unsetenv("MYCELIUM_UFFD_SOCKET");
}
