/*
 * Gives the containers of the Compose guest serial ports whose devices are on other machines. Each
 * port is a pseudo-terminal that lasts as long as the guest. Bytes are numbered and acknowledged,
 * so the daemon with the device may connect again without losing or repeating one. The other end
 * and the format are in packages/compose/src/core/serial/.
 *
 * usage: serial serve FOLDER    creates the ports FOLDER/N and the sockets FOLDER/N.sock
 *        serial connect SOCKET  connects its standard input and output to one of these
 */
#define _GNU_SOURCE
#include <asm/termbits.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

enum { PORTS = 4, HEADER = 3, PAYLOAD_MAX = 4096, WINDOW = 16384 };
enum { HELLO = 1, DATA, ACK, PING, LINE };

/* Input that no program has read for this long is dropped, since one would take it for news. */
#ifndef UNREAD_MS_MAX
#define UNREAD_MS_MAX 60000
#endif
/* The daemon pings every 10 s. A longer gap may be a pause of the guest, in which nobody reads. */
enum { GAP_MS_MAX = 15000 };

struct buffer {
  uint8_t bytes[WINDOW];
  size_t length;
};

struct port {
  int master, slave, listener, peer;
  /* The daemon that has connected last, and the id of its stream with this guest. */
  uint64_t client, session;
  /* How many of its bytes the terminal has taken, and how many of ours it has acknowledged. */
  uint64_t taken, acknowledged;
  struct buffer frames, input, output;
  /* How much of `output` was sent on this connection, and on any. */
  size_t sent, ever_sent;
  /* True once this connection has said where the output is to go on. */
  int is_resumed;
  /* The speed and the flags that this connection was told last. */
  uint32_t line[2];
  /* The terminal's unread bytes at the last event, its time, and for how long none were read. */
  int unread;
  uint64_t seen_ms, unread_ms;
  /* True if the terminal had no room for all of `input` at the last event. */
  int was_full;
};

static struct port ports[PORTS];

static int checked(int result, const char *doing) {
  if (result >= 0) return result;
  dprintf(STDERR_FILENO, "guest: has no serial ports: cannot %s: %m\n", doing);
  exit(1);
}

static size_t smaller(size_t one, size_t other) { return one < other ? one : other; }

static void drop(struct buffer *buffer, size_t count) {
  buffer->length -= count;
  memmove(buffer->bytes, buffer->bytes + count, buffer->length);
}

/* Appends what can be read now. Returns false at the end of the input, or after an error. */
static int fill(struct buffer *buffer, int fd) {
  const ssize_t count = read(fd, buffer->bytes + buffer->length, WINDOW - buffer->length);
  if (count > 0) buffer->length += (size_t)count;
  return count > 0 || (count < 0 && errno == EAGAIN);
}

static void disconnect(struct port *port) {
  if (port->peer >= 0) close(port->peer);
  port->peer = -1;
  port->is_resumed = 0;
}

/* A peer that does not keep up is dropped, and then resumes. */
static void tell(struct port *port, uint8_t type, const void *payload, size_t length) {
  uint8_t frame[HEADER + PAYLOAD_MAX] = {type, (uint8_t)(length >> 8), (uint8_t)length};
  memcpy(frame + HEADER, payload, length);
  if (send(port->peer, frame, HEADER + length, MSG_NOSIGNAL) != (ssize_t)(HEADER + length)) {
    disconnect(port);
  }
}

static void acknowledge(struct port *port) {
  const uint64_t taken = htobe64(port->taken);
  tell(port, ACK, &taken, sizeof taken);
}

static void greet(struct port *port, uint64_t client) {
  if (client != port->client) {
    // The former daemon may have written what it was sent.
    drop(&port->output, port->ever_sent);
    port->ever_sent = port->taken = port->acknowledged = 0;
    port->client = client;
    checked((int)getrandom(&port->session, sizeof port->session, 0), "get random bytes");
  }
  port->sent = port->input.length = port->line[0] = 0;
  const uint64_t reply[] = {port->session, htobe64(port->taken)};
  tell(port, HELLO, reply, sizeof reply);
}

/* Returns false if the frame breaks the protocol. */
static int take_frame(struct port *port, uint8_t type, const uint8_t *payload, size_t length) {
  uint64_t number = 0;
  if (length == sizeof number) memcpy(&number, payload, length);
  if (type == HELLO && length == sizeof number) {
    greet(port, number);
  } else if (type == ACK && length == sizeof number) {
    const uint64_t count = be64toh(number) - port->acknowledged;
    if (count > port->ever_sent) return 0;
    drop(&port->output, count);
    port->acknowledged += count;
    port->sent -= smaller(port->sent, count);
    port->ever_sent -= count;
    port->is_resumed = 1;
  } else if (type == DATA && length <= WINDOW - port->input.length) {
    memcpy(port->input.bytes + port->input.length, payload, length);
    port->input.length += length;
  } else if (type == PING) {
    acknowledge(port);
  } else {
    return 0;
  }
  return 1;
}

static void receive(struct port *port) {
  struct buffer *frames = &port->frames;
  if (!fill(frames, port->peer)) disconnect(port);
  while (port->peer >= 0 && frames->length >= HEADER) {
    const size_t length = (size_t)frames->bytes[1] << 8 | frames->bytes[2];
    if (length <= PAYLOAD_MAX && frames->length < HEADER + length) return;
    if (length > PAYLOAD_MAX ||
        !take_frame(port, frames->bytes[0], frames->bytes + HEADER, length)) {
      disconnect(port);
    } else {
      drop(frames, HEADER + length);
    }
  }
}

/* The kernel announces no change of a terminal's settings, so they are read at each event. */
static void tell_line(struct port *port) {
  struct termios2 now;
  checked(ioctl(port->slave, TCGETS2, &now), "read the settings of a port");
  const uint32_t flags = (now.c_cflag & CSTOPB ? 1 : 0) | (now.c_cflag & CRTSCTS ? 2 : 0);
  const uint32_t line[] = {htobe32(now.c_ospeed), htobe32(flags)};
  if (now.c_ospeed == 0 || memcmp(line, port->line, sizeof line) == 0) return;
  memcpy(port->line, line, sizeof line);
  tell(port, LINE, line, sizeof line);
}

static void drop_old_input(struct port *port) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  const uint64_t now_ms = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
  int unread = 0;
  ioctl(port->slave, TIOCINQ, &unread);
  const int is_read = unread == 0 || unread < port->unread;
  port->unread_ms = is_read ? 0 : port->unread_ms + smaller(now_ms - port->seen_ms, GAP_MS_MAX);
  port->seen_ms = now_ms;
  port->unread = unread;
  if (port->unread_ms <= UNREAD_MS_MAX) return;
  ioctl(port->slave, TCFLSH, TCIFLUSH);
  port->unread_ms = 0;
  port->unread = 0;
}

static void forward(struct port *port) {
  drop_old_input(port);
  // A program's exclusive use would outlast it, since the terminal stays open here.
  ioctl(port->slave, TIOCNXCL);
  const ssize_t count = write(port->master, port->input.bytes, port->input.length);
  if (count > 0) {
    drop(&port->input, (size_t)count);
    port->taken += (uint64_t)count;
    // A full terminal gets room only when a program reads.
    if (port->was_full) port->unread_ms = 0;
    if (port->is_resumed) acknowledge(port);
  }
  port->was_full = port->input.length > 0;
  if (port->is_resumed) tell_line(port);
  while (port->is_resumed && port->sent < port->output.length) {
    const size_t length = smaller(port->output.length - port->sent, PAYLOAD_MAX);
    tell(port, DATA, port->output.bytes + port->sent, length);
    port->sent += length;
    if (port->sent > port->ever_sent) port->ever_sent = port->sent;
  }
}

static void step(struct port *port, const struct pollfd events[3]) {
  if (events[0].revents & POLLIN) fill(&port->output, port->master);
  if (events[1].revents) receive(port);
  if (events[2].revents) {
    // The former connection may have died unnoticed.
    disconnect(port);
    port->peer = accept4(port->listener, NULL, NULL, SOCK_NONBLOCK);
    port->frames.length = 0;
  }
  if (events[0].revents || events[1].revents) forward(port);
}

static void open_port(struct port *port, int index) {
  port->peer = -1;
  port->master = checked(posix_openpt(O_RDWR | O_NOCTTY | O_NONBLOCK), "create a terminal");
  checked(unlockpt(port->master), "unlock a terminal");
  const char *path = ptsname(port->master);
  port->slave = checked(open(path, O_RDWR | O_NOCTTY), "open a terminal");
  // A new terminal would echo, and so send the device its own bytes.
  const struct termios2 raw = {.c_cflag = B9600 | CS8 | CREAD | CLOCAL, .c_cc[VMIN] = 1};
  checked(ioctl(port->slave, TCSETS2, &raw), "set up a terminal");
  checked(fchmod(port->slave, 0666), "open a terminal to all users");

  struct sockaddr_un address = {.sun_family = AF_UNIX};
  snprintf(address.sun_path, sizeof address.sun_path, "%d.sock", index);
  port->listener = checked(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0), "create a socket");
  checked(bind(port->listener, (struct sockaddr *)&address, sizeof address), "bind a socket");
  checked(listen(port->listener, 1), "listen");
  const char name[] = {(char)('0' + index), '\0'};
  checked(symlink(path, name), "link a terminal");
}

static _Noreturn void serve(const char *folder) {
  checked(chdir(folder), "enter its directory");
  for (int index = 0; index < PORTS; index++) open_port(&ports[index], index);
  for (;;) {
    struct pollfd events[3 * PORTS];
    for (int index = 0; index < PORTS; index++) {
      const struct port *port = &ports[index];
      const short wanted = (short)((port->output.length < WINDOW ? POLLIN : 0) |
                                   (port->input.length > 0 ? POLLOUT : 0));
      events[3 * index] = (struct pollfd){.fd = port->master, .events = wanted};
      events[3 * index + 1] = (struct pollfd){.fd = port->peer, .events = POLLIN};
      events[3 * index + 2] = (struct pollfd){.fd = port->listener, .events = POLLIN};
    }
    if (poll(events, 3 * PORTS, -1) < 0) continue;
    for (int index = 0; index < PORTS; index++) step(&ports[index], &events[3 * index]);
  }
}

/* Copies what one read returns. Returns false at the end of either side. */
static int copy(int from, int to) {
  uint8_t bytes[PAYLOAD_MAX];
  const ssize_t count = read(from, bytes, sizeof bytes);
  return count > 0 && write(to, bytes, (size_t)count) == count;
}

static int connect_to(const char *path) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
  const int fd = checked(socket(AF_UNIX, SOCK_STREAM, 0), "create a socket");
  checked(connect(fd, (struct sockaddr *)&address, sizeof address), "connect");
  struct pollfd events[] = {{.fd = STDIN_FILENO, .events = POLLIN}, {.fd = fd, .events = POLLIN}};
  while (poll(events, 2, -1) > 0) {
    if (events[0].revents && !copy(STDIN_FILENO, fd)) break;
    if (events[1].revents && !copy(fd, STDOUT_FILENO)) break;
  }
  return 0;
}

int main(int count, char **arguments) {
  if (count == 3 && strcmp(arguments[1], "serve") == 0) serve(arguments[2]);
  if (count == 3 && strcmp(arguments[1], "connect") == 0) return connect_to(arguments[2]);
  dprintf(STDERR_FILENO, "usage: serial serve FOLDER | serial connect SOCKET\n");
  return 2;
}
