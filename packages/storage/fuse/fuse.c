// mycelium-fuse shows a volume as the file FOLDER/disk, for a loop device. It must run as root, and
// ends when FOLDER is unmounted.
//
//   mycelium-fuse FOLDER RELAY_SOCKET DAEMON_SOCKET
//
// One thread turns FUSE requests (fuse(4)) into NBD requests, and answers each only after the
// server has. They go straight to the daemon, whose socket exists only while the volume is as this
// mount left it. When that fails they go to the relay, which waits for the daemon or gives up. Only
// one of the two has requests at a time, because each orders only its own writes of partial blocks.
#define _GNU_SOURCE
#include <endian.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

enum {
  // The most open requests, and the largest one. Their product, 16 MiB, bounds the memory.
  REQUESTS_MAX = 64,
  PAYLOAD_BYTES_MAX = 256 << 10,
  BLOCK_BYTES = 4096,
  // How long requests go to the relay before the daemon is tried again.
  DETOUR_MS = 1000,
  // How long the kernel may cache names and attributes, which never change.
  VALID_SECONDS = 86400,
  DISK_NODE = FUSE_ROOT_ID + 1,
};

// The NBD constants used here. packages/nbd/src/wire.ts has the full set.
enum { NBD_REQUEST_MAGIC = 0x25609513, NBD_REPLY_MAGIC = 0x67446698 };
enum { NBD_READ = 0, NBD_WRITE = 1, NBD_FLUSH = 3, NBD_WRITE_ZEROES = 6 };
enum { NBD_NO_HOLE = 2 };
enum { NBD_EPERM = 1, NBD_ESHUTDOWN = 108 };

// The headers of NBD, big-endian as on the wire. A cookie is an index into `requests`.
struct __attribute__((packed)) nbd_request {
  uint32_t magic;
  uint16_t flags, command;
  uint64_t cookie, offset;
  uint32_t length;
};
struct nbd_reply {
  uint32_t magic, error;
  uint64_t cookie;
};

// A message from the kernel.
struct message {
  struct fuse_in_header head;
  union {
    struct fuse_init_in init;
    struct fuse_read_in read;
    struct fuse_fallocate_in fallocate;
    char name[sizeof "disk"];
    struct {
      struct fuse_write_in write;
      char payload[PAYLOAD_BYTES_MAX];
    };
  };
};

static struct request {
  enum { FREE, QUEUED, SENT } state;
  struct nbd_request nbd;
} requests[REQUESTS_MAX];
// The message of each request. It is kept until the answer, so that it can be sent again.
static struct message messages[REQUESTS_MAX];

// The indexes of the queued requests in order, and how much of the first has been sent.
static size_t queue[REQUESTS_MAX], queued_count, partial_bytes;
static size_t sent_count;
static char inbox[2 * PAYLOAD_BYTES_MAX];
static size_t inbox_bytes;

// A closed connection is -1. `server` points to the one that is in use.
static int fuse_fd, relay_fd, daemon_fd = -1, *server = &relay_fd;
static const char* daemon_path;
static int64_t detour_until_ms;
static uint64_t disk_bytes;

static int64_t now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void begin_detour(void) { detour_until_ms = now_ms() + DETOUR_MS; }

// Connects to the only export of a server, or returns -1. A timeout of 0 means none.
static int connect_nbd(const char* path, time_t timeout_seconds, uint64_t* size_bytes) {
  // These are the flags FIXED_NEWSTYLE and NO_ZEROES, and the option EXPORT_NAME without a name.
  static const char hello[] = "\0\0\0\3IHAVEOPT\0\0\0\1\0\0\0\0";
  struct __attribute__((packed)) {
    char greeting[18];
    uint64_t size_bytes;
    uint16_t flags;
  } said;
  const struct timeval timeout = {.tv_sec = timeout_seconds};
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  if (strlen(path) >= sizeof address.sun_path) errx(2, "the path %s is too long", path);
  strcpy(address.sun_path, path);
  const int fd = socket(AF_UNIX, SOCK_STREAM, 0);
  if (fd < 0) return -1;
  if (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) != 0 ||
      setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) != 0 ||
      connect(fd, (struct sockaddr*)&address, sizeof address) != 0 ||
      send(fd, hello, sizeof hello - 1, MSG_NOSIGNAL) != sizeof hello - 1 ||
      recv(fd, &said, sizeof said, MSG_WAITALL) != sizeof said) {
    close(fd);
    return -1;
  }
  if (size_bytes != NULL) *size_bytes = be64toh(said.size_bytes);
  return fd;
}

// Answers the kernel, and frees the request.
static void answer(size_t index, int error, const void* body, size_t bytes) {
  struct fuse_out_header head = {sizeof head + bytes, -error, messages[index].head.unique};
  const struct iovec parts[] = {{&head, sizeof head}, {(void*)body, bytes}};
  // ENOENT means that the kernel no longer waits for this answer.
  if (writev(fuse_fd, parts, 2) < 0 && errno != ENOENT) err(1, "writing to /dev/fuse");
  requests[index].state = FREE;
}

static void enqueue(size_t index) {
  requests[index].state = QUEUED;
  queue[queued_count++] = index;
}

// Closes a connection, and queues its unanswered requests again.
static void hang_up(int* fd) {
  if (*fd >= 0) close(*fd);
  *fd = -1;
  begin_detour();
  if (fd != server) return;
  for (size_t index = 0; index < REQUESTS_MAX; index++) {
    if (requests[index].state == SENT) enqueue(index);
  }
  sent_count = partial_bytes = inbox_bytes = 0;
}

static void forward(size_t index, int command, int flags, uint64_t offset, uint32_t length) {
  requests[index].nbd = (struct nbd_request){
      .magic = htobe32(NBD_REQUEST_MAGIC),
      .flags = htobe16(flags),
      .command = htobe16(command),
      .cookie = index,
      .offset = htobe64(offset),
      .length = htobe32(length),
  };
  // The relay makes whole blocks of partial ones, which would end the daemon's native data path.
  if ((offset | length) % BLOCK_BYTES != 0) begin_detour();
  enqueue(index);
}

// Returns the length of a request if it has this command, and otherwise 0.
static size_t length_if(size_t index, int command) {
  const struct nbd_request* nbd = &requests[index].nbd;
  return be16toh(nbd->command) == command ? be32toh(nbd->length) : 0;
}

static struct fuse_attr attributes_of(uint64_t node) {
  if (node != DISK_NODE) return (struct fuse_attr){.ino = node, .mode = S_IFDIR | 0700, .nlink = 2};
  return (struct fuse_attr){.ino = node, .mode = S_IFREG | 0600, .nlink = 1, .size = disk_bytes};
}

// Answers a message that needs no server.
static void answer_locally(size_t index) {
  const struct message* in = &messages[index];
  switch (in->head.opcode) {
    case FUSE_INIT: {
      const struct fuse_init_out out = {
          .major = FUSE_KERNEL_VERSION,
          .minor = 28,  // the first version with `max_pages`
          .max_readahead = in->init.max_readahead,
          .flags = in->init.flags & (FUSE_ASYNC_DIO | FUSE_BIG_WRITES | FUSE_MAX_PAGES),
          .max_background = REQUESTS_MAX,
          .congestion_threshold = REQUESTS_MAX,
          .max_write = PAYLOAD_BYTES_MAX,
          .max_pages = PAYLOAD_BYTES_MAX / getpagesize(),
      };
      return answer(index, 0, &out, sizeof out);
    }
    case FUSE_LOOKUP: {
      if (memcmp(in->name, "disk", sizeof in->name) != 0) return answer(index, ENOENT, NULL, 0);
      const struct fuse_entry_out out = {
          .nodeid = DISK_NODE, .entry_valid = VALID_SECONDS, .attr = attributes_of(DISK_NODE)};
      return answer(index, 0, &out, sizeof out);
    }
    case FUSE_GETATTR: {
      const struct fuse_attr_out out = {VALID_SECONDS, .attr = attributes_of(in->head.nodeid)};
      return answer(index, 0, &out, sizeof out);
    }
    case FUSE_STATFS: {
      // A loop device discards in units of this block size.
      const struct fuse_statfs_out out = {.st.bsize = BLOCK_BYTES};
      return answer(index, 0, &out, sizeof out);
    }
    case FUSE_OPEN:
    case FUSE_OPENDIR:
      return answer(index, 0, &(struct fuse_open_out){0}, sizeof(struct fuse_open_out));
    case FUSE_READDIR:  // The file is not listed, so that no program that walks /run reads it.
    case FUSE_RELEASE:
    case FUSE_RELEASEDIR:
      return answer(index, 0, NULL, 0);
    case FUSE_FORGET:
    case FUSE_BATCH_FORGET:
    case FUSE_INTERRUPT:
      return;  // These take no answer.
    default:
      return answer(index, ENOSYS, NULL, 0);
  }
}

static void handle_message(size_t index) {
  const struct message* in = &messages[index];
  switch (in->head.opcode) {
    case FUSE_READ: {
      const uint64_t offset = in->read.offset, size = in->read.size;
      if (offset >= disk_bytes) return answer(index, 0, NULL, 0);
      const uint64_t rest = disk_bytes - offset;
      return forward(index, NBD_READ, 0, offset, size < rest ? size : rest);
    }
    case FUSE_WRITE:
      return forward(index, NBD_WRITE, 0, in->write.offset, in->write.size);
    case FUSE_FSYNC:
      return forward(index, NBD_FLUSH, 0, 0, 0);
    case FUSE_FALLOCATE: {
      const int mode = in->fallocate.mode & ~FALLOC_FL_KEEP_SIZE;
      const bool is_known = mode == FALLOC_FL_PUNCH_HOLE || mode == FALLOC_FL_ZERO_RANGE;
      if (!is_known || in->fallocate.length > UINT32_MAX) return answer(index, EOPNOTSUPP, NULL, 0);
      // A hole must read as zeroes, which NBD's trim does not promise.
      const int flags = mode == FALLOC_FL_PUNCH_HOLE ? 0 : NBD_NO_HOLE;
      return forward(index, NBD_WRITE_ZEROES, flags, in->fallocate.offset, in->fallocate.length);
    }
    default:
      return answer_locally(index);
  }
}

static void read_messages(void) {
  for (size_t index = 0; index < REQUESTS_MAX; index++) {
    if (requests[index].state != FREE) continue;
    if (read(fuse_fd, &messages[index], sizeof messages[index]) < 0) {
      if (errno == EAGAIN || errno == EINTR || errno == ENOENT || errno == ENODEV) return;
      err(1, "reading /dev/fuse");
    }
    handle_message(index);
  }
}

// Returns false if the server must be changed, and has yet to answer some requests.
static bool choose_server(void) {
  int* wanted = now_ms() < detour_until_ms ? &relay_fd : &daemon_fd;
  if (sent_count > 0 || partial_bytes > 0) return wanted == server;
  if (*wanted < 0) daemon_fd = connect_nbd(daemon_path, 1, NULL);
  if (*wanted < 0) begin_detour();
  server = *wanted < 0 ? &relay_fd : wanted;
  return true;
}

// Sends queued requests in one call. Returns true if it should be called when the socket has room.
static bool send_queued(void) {
  // `volume unmount --force` kills the relay to make all requests fail.
  if (relay_fd < 0) {
    hang_up(&daemon_fd);
    while (queued_count > 0) answer(queue[--queued_count], EIO, NULL, 0);
  }
  if (queued_count == 0) return false;
  const size_t count = choose_server() ? queued_count : partial_bytes > 0 ? 1 : 0;
  if (count == 0) return false;
  struct iovec parts[2 * REQUESTS_MAX];
  for (size_t at = 0; at < count; at++) {
    const size_t index = queue[at];
    parts[2 * at] = (struct iovec){&requests[index].nbd, sizeof(struct nbd_request)};
    parts[2 * at + 1] = (struct iovec){messages[index].payload, length_if(index, NBD_WRITE)};
  }
  for (size_t at = 0, left = partial_bytes; left > 0; at++) {
    const size_t skipped = left < parts[at].iov_len ? left : parts[at].iov_len;
    parts[at] = (struct iovec){(char*)parts[at].iov_base + skipped, parts[at].iov_len - skipped};
    left -= skipped;
  }
  const struct msghdr all = {.msg_iov = parts, .msg_iovlen = 2 * count};
  const ssize_t bytes = sendmsg(*server, &all, MSG_DONTWAIT | MSG_NOSIGNAL);
  if (bytes < 0) return true;  // If the connection has ended, `poll` reports it.
  partial_bytes += bytes;
  size_t done = 0;
  for (; done < count; done++) {
    const size_t whole = sizeof(struct nbd_request) + length_if(queue[done], NBD_WRITE);
    if (partial_bytes < whole) break;
    partial_bytes -= whole;
    requests[queue[done]].state = SENT;
  }
  sent_count += done;
  queued_count -= done;
  memmove(queue, queue + done, queued_count * sizeof *queue);
  return done < count;
}

// Passes the server's replies to the kernel. Returns false if the connection is of no more use.
static bool receive_replies(void) {
  const ssize_t got = recv(*server, inbox + inbox_bytes, sizeof inbox - inbox_bytes, MSG_DONTWAIT);
  if (got <= 0) return got < 0 && errno == EAGAIN;
  inbox_bytes += got;
  const char* next = inbox;
  for (struct nbd_reply reply; inbox_bytes >= sizeof reply;) {
    memcpy(&reply, next, sizeof reply);
    const uint64_t index = reply.cookie;
    const uint32_t error = be32toh(reply.error);
    if (be32toh(reply.magic) != NBD_REPLY_MAGIC) return false;
    if (index >= REQUESTS_MAX || requests[index].state != SENT) return false;
    // The daemon has lost the lease, or is stopping.
    if (server == &daemon_fd && (error == NBD_EPERM || error == NBD_ESHUTDOWN)) return false;
    const size_t read_bytes = error == 0 ? length_if(index, NBD_READ) : 0;
    if (inbox_bytes < sizeof reply + read_bytes) break;
    if (error == 0 && messages[index].head.opcode == FUSE_WRITE) {
      const struct fuse_write_out out = {.size = messages[index].write.size};
      answer(index, 0, &out, sizeof out);
    } else {
      answer(index, error == 0 ? 0 : EIO, next + sizeof reply, read_bytes);
    }
    sent_count--;
    next += sizeof reply + read_bytes;
    inbox_bytes -= sizeof reply + read_bytes;
  }
  memmove(inbox, next, inbox_bytes);
  return true;
}

static void serve(void) {
  for (;;) {
    const bool needs_room = send_queued();
    int* other = server == &relay_fd ? &daemon_fd : &relay_fd;
    struct pollfd watched[] = {
        {.fd = fuse_fd, .events = queued_count + sent_count < REQUESTS_MAX ? POLLIN : 0},
        {.fd = *server, .events = POLLIN | (needs_room ? POLLOUT : 0)},
        {.fd = *other, .events = POLLIN},
    };
    if (poll(watched, 3, -1) < 0 && errno != EINTR) err(1, "poll");
    if (watched[0].revents & POLLERR) return;  // The file system was unmounted.
    if ((watched[1].revents & ~POLLOUT) && !receive_replies()) hang_up(server);
    if (watched[2].revents) hang_up(other);
    read_messages();
  }
}

int main(int argc, char** argv) {
  if (argc != 4) errx(2, "usage: mycelium-fuse FOLDER RELAY_SOCKET DAEMON_SOCKET");
  daemon_path = argv[3];
  relay_fd = connect_nbd(argv[2], 0, &disk_bytes);
  if (relay_fd < 0) errx(1, "no relay answers at %s", argv[2]);
  fuse_fd = open("/dev/fuse", O_RDWR | O_NONBLOCK);
  if (fuse_fd < 0) err(1, "/dev/fuse");
  char options[128];
  snprintf(options, sizeof options, "fd=%d,rootmode=%o,user_id=%u,group_id=%u,max_read=%d", fuse_fd,
           S_IFDIR, getuid(), getgid(), PAYLOAD_BYTES_MAX);
  if (mount("mycelium", argv[1], "fuse.mycelium", MS_NOSUID | MS_NODEV | MS_NOEXEC, options) != 0) {
    err(1, "mounting %s", argv[1]);
  }
  serve();
}
