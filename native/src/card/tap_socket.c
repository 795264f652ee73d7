/*
 * An LD_PRELOAD library that makes a stream socket look like a TAP device to QEMU, whose virtio
 * card offers offloads only with such a device (net/tap.c). ADR 133 has the reasons.
 *
 * The socket carries what it would for `-netdev stream`: complete frames, each after its length in
 * four big-endian bytes. QEMU uses it only while it holds its big lock.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <stdarg.h>
#include <stdbool.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "offload.h"

#define EXPORTED __attribute__((visibility("default")))
#define LENGTH_BYTES sizeof(uint32_t)
/* The longest frame: STREAM_FRAME_BYTES_MAX of the host process, and NET_BUFSIZE of QEMU. */
#define FRAME_BYTES_MAX 69632
#define BUFFER_BYTES (2 * FRAME_BYTES_MAX)
/* Linux doubles this, and may grant less. The host process reads up to 2 MB in each turn. */
#define SOCKET_BYTES (512 * 1024)
/* How long QEMU waits for a host process that does not read. Frames are then lost until it does. */
#define WAIT_MS_MAX 1000
/* A guest may have a second card, for the LAN. */
#define CARDS_MAX 2

struct buffer {
  size_t start, end;
  uint8_t bytes[BUFFER_BYTES];
};

struct card {
  _Atomic int fd;
  /* The size of the virtio header before each frame, which depends on the guest's driver. */
  size_t header_bytes;
  bool is_stalled;
  /* How many bytes at the end of `incoming` are still in the socket. They keep it readable, so that
   * QEMU comes back for the remaining frames when it stops reading in the middle of a batch. */
  size_t peeked_bytes;
  struct buffer outgoing, incoming;
};

static struct card cards[CARDS_MAX];
static _Atomic int card_count;
/* The card whose frame `finish_frame` is working on. */
static struct card *sending;

static void compact(struct buffer *buffer) {
  memmove(buffer->bytes, buffer->bytes + buffer->start, buffer->end - buffer->start);
  buffer->end -= buffer->start;
  buffer->start = 0;
}

/* Waits for room instead of reporting a full socket. QEMU would keep the frame, and its saved state
 * omits a kept frame. After a takeover the guest would never get that buffer back, and Linux does
 * not retransmit a segment that its card still has. */
static void flush_outgoing(struct card *card) {
  struct buffer *outgoing = &card->outgoing;
  while (outgoing->start < outgoing->end) {
    const ssize_t sent = send(card->fd, outgoing->bytes + outgoing->start,
                              outgoing->end - outgoing->start, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent > 0) {
      outgoing->start += (size_t)sent;
      card->is_stalled = false;
      continue;
    }
    if (errno != EAGAIN || card->is_stalled) break;
    struct pollfd writable = {.fd = card->fd, .events = POLLOUT};
    card->is_stalled = poll(&writable, 1, WAIT_MS_MAX) == 0;
  }
  if (outgoing->start > 0) compact(outgoing);
}

static void add_outgoing(const uint8_t *head, size_t head_bytes, const uint8_t *data,
                         size_t data_bytes) {
  struct buffer *outgoing = &sending->outgoing;
  const size_t bytes = LENGTH_BYTES + head_bytes + data_bytes;
  if (outgoing->end + bytes > BUFFER_BYTES) flush_outgoing(sending);
  if (outgoing->end + bytes > BUFFER_BYTES) return;
  const uint32_t length = htonl((uint32_t)(head_bytes + data_bytes));
  uint8_t *at = mempcpy(outgoing->bytes + outgoing->end, &length, LENGTH_BYTES);
  memcpy(mempcpy(at, head, head_bytes), data, data_bytes);
  outgoing->end += bytes;
}

static ssize_t send_frame(struct card *card, const struct iovec *parts, int count) {
  /* The parts are the guest's memory, which can change at any time. So only a copy is parsed. */
  static uint8_t copy[FRAME_BYTES_MAX];
  size_t bytes = 0;
  for (int at = 0; at < count; bytes += parts[at++].iov_len) {
    if (bytes + parts[at].iov_len > sizeof copy) continue;
    memcpy(copy + bytes, parts[at].iov_base, parts[at].iov_len);
  }
  if (bytes >= card->header_bytes && bytes <= sizeof copy) {
    struct virtio_net_hdr header;
    memcpy(&header, copy, sizeof header);
    sending = card;
    finish_frame(&header, copy + card->header_bytes, bytes - card->header_bytes, add_outgoing);
    flush_outgoing(card);
  }
  return (ssize_t)bytes;
}

/* Returns false if nothing has arrived. */
static bool fill_incoming(struct card *card) {
  struct buffer *incoming = &card->incoming;
  if (card->peeked_bytes > 0) {
    (void)!recv(card->fd, incoming->bytes + incoming->end - card->peeked_bytes, card->peeked_bytes,
                MSG_DONTWAIT);
  }
  compact(incoming);
  const ssize_t got = recv(card->fd, incoming->bytes + incoming->end, BUFFER_BYTES - incoming->end,
                           MSG_DONTWAIT | MSG_PEEK);
  card->peeked_bytes = got > 0 ? (size_t)got : 0;
  incoming->end += card->peeked_bytes;
  if (got == 0) {
    /* A closed socket stays readable, and QEMU would poll it without end. */
    const int silent = eventfd(0, EFD_NONBLOCK);
    dup2(silent, card->fd);
    close(silent);
  }
  return got > 0;
}

static ssize_t receive_frame(struct card *card, uint8_t *into, size_t room) {
  struct buffer *incoming = &card->incoming;
  /* The host reads again, so what has stayed behind in a stall can leave. */
  if (card->outgoing.end > 0) flush_outgoing(card);
  for (;;) {
    const size_t waiting = incoming->end - incoming->start;
    uint32_t length = 0;
    if (waiting >= LENGTH_BYTES) memcpy(&length, incoming->bytes + incoming->start, LENGTH_BYTES);
    const size_t bytes = ntohl(length);
    if (waiting < LENGTH_BYTES + bytes) {
      if (fill_incoming(card)) continue;
      errno = EAGAIN;
      return -1;
    }
    const uint8_t *frame = incoming->bytes + incoming->start + LENGTH_BYTES;
    incoming->start += LENGTH_BYTES + bytes;
    if (card->header_bytes + bytes > room) continue;
    /* An empty header makes the guest verify the checksums itself. */
    memset(into, 0, card->header_bytes);
    memcpy(into + card->header_bytes, frame, bytes);
    return (ssize_t)(card->header_bytes + bytes);
  }
}

static struct card *card_of(int fd) {
  for (int at = 0; at < card_count; at++)
    if (cards[at].fd == fd) return &cards[at];
  return NULL;
}

EXPORTED ssize_t writev(int fd, const struct iovec *parts, int count) {
  struct card *card = card_of(fd);
  return card ? send_frame(card, parts, count) : syscall(SYS_writev, (long)fd, parts, (long)count);
}

EXPORTED ssize_t read(int fd, void *into, size_t room) {
  struct card *card = card_of(fd);
  return card ? receive_frame(card, into, room) : syscall(SYS_read, (long)fd, into, room);
}

/* A socket that is asked for its TAP flags becomes a card. */
static bool adopt(int fd) {
  const int bytes = SOCKET_BYTES;
  if (card_of(fd)) return true;
  if (card_count == CARDS_MAX || setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes) != 0)
    return false;
  cards[card_count].fd = fd;
  cards[card_count].header_bytes = sizeof(struct virtio_net_hdr);
  card_count++;
  return true;
}

EXPORTED int ioctl(int fd, unsigned long request, ...) {
  va_list others;
  va_start(others, request);
  void *argument = va_arg(others, void *);
  va_end(others);
  if (request == TUNGETIFF && adopt(fd)) {
    ((struct ifreq *)argument)->ifr_flags = IFF_TAP | IFF_NO_PI | IFF_VNET_HDR;
    return 0;
  }
  struct card *card = card_of(fd);
  switch (card ? request : 0) {
    case TUNGETVNETHDRSZ:
      *(int *)argument = (int)card->header_bytes;
      return 0;
    case TUNSETVNETHDRSZ:
      card->header_bytes = (size_t) * (int *)argument;
      return 0;
    case TUNSETSTEERINGEBPF: /* QEMU removes any such program when it loads a state. */
      return 0;
    /* QEMU probes for further offloads with the first. Without them, every version offers the same
     * features. Without the second, it converts the headers of a big-endian guest itself. */
    case TUNSETOFFLOAD:
    case TUNSETVNETBE:
      errno = EINVAL;
      return -1;
  }
  /* The library for the memory of devices has this function too. */
  static int (*_Atomic next)(int, unsigned long, ...);
  if (next == NULL) next = dlsym(RTLD_NEXT, "ioctl");
  return next(fd, request, argument);
}
