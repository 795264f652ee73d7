/* The part of the shim that serves QEMU's log of dirty pages to the tier `log` (dirty_log.h), over
 * the unix socket that MYCELIUM_DIRTY_LOG_SOCKET names.
 *
 * QEMU merges KVM's dirty log, the writes of its emulated CPUs and those of its devices into one
 * bitmap for each of its clients. Live migration depends on that, but QMP offers no way to read a
 * bitmap. So the shim takes the place of the client for displays, which the guest's RAM otherwise
 * does not have, and calls the functions that QEMU's display modules call. A QEMU that was built
 * with modules exports them. They are no stable interface: whoever sets the variable must know
 * that this QEMU has them as they are declared here. ADR 54 has the reasons. */
#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "connect.h"
#include "dirty_log.h"
#include "qemu_symbols.h"

/* The id of the memory backend that holds the guest's RAM. */
#define RAM_ID "mem"
#define DISPLAY_CLIENT 0 /* DIRTY_MEMORY_VGA */
#define PAGE_BYTES 4096
#define BYTES_PER_WORD (64 * PAGE_BYTES)

/* QEMU's DirtyBitmapSnapshot. Its range is rounded outwards to whole words. */
struct snapshot {
  uint64_t start;
  uint64_t end;
  uint64_t words[];
};

OF_QEMU void *qemu_ram_block_by_name(const char *name);
OF_QEMU void *qemu_ram_get_host_addr(void *block);
OF_QEMU uint64_t qemu_ram_get_used_length(void *block);
OF_QEMU void *memory_region_from_host(void *address, uint64_t *offset);
OF_QEMU void memory_region_set_log(void *region, bool is_on, unsigned client);
OF_QEMU void memory_region_set_dirty(void *region, uint64_t offset, uint64_t bytes);
OF_QEMU struct snapshot *memory_region_snapshot_and_clear_dirty(void *region, uint64_t offset,
                                                                uint64_t bytes, unsigned client);
OF_QEMU void g_free(void *memory);

static int tracker = -1;
/* The guest's RAM. It is null until the log has started and passed its test. */
static void *ram;
static uint64_t ram_bytes;

static bool is_exported(void) {
  return qemu_add_machine_init_done_notifier && qemu_set_fd_handler && qemu_ram_block_by_name &&
         qemu_ram_get_host_addr && qemu_ram_get_used_length && memory_region_from_host &&
         memory_region_set_log && memory_region_set_dirty &&
         memory_region_snapshot_and_clear_dirty && g_free;
}

static struct snapshot *take_snapshot(void *region) {
  return memory_region_snapshot_and_clear_dirty(region, 0, ram_bytes, DISPLAY_CLIENT);
}

/* Marks the last page as written, and checks that it comes back as the last bit. */
static bool passes_test(void *region) {
  g_free(take_snapshot(region)); /* a new log has all bits set */
  memory_region_set_dirty(region, ram_bytes - PAGE_BYTES, PAGE_BYTES);
  struct snapshot *snapshot = take_snapshot(region);
  const bool passes = snapshot->end - snapshot->start == ram_bytes &&
                      snapshot->words[ram_bytes / BYTES_PER_WORD - 1] >> 63 != 0;
  g_free(snapshot);
  return passes;
}

/* Returns 0 or an errno. */
static int start_log(void) {
  void *block = qemu_ram_block_by_name(RAM_ID);
  if (block == NULL) return ENODEV;
  uint64_t offset = 0;
  void *region = memory_region_from_host(qemu_ram_get_host_addr(block), &offset);
  ram_bytes = qemu_ram_get_used_length(block);
  if (region == NULL || ram_bytes == 0 || ram_bytes % BYTES_PER_WORD != 0) return EINVAL;
  memory_region_set_log(region, true, DISPLAY_CLIENT);
  if (!passes_test(region)) {
    memory_region_set_log(region, false, DISPLAY_CLIENT);
    return ENOTSUP;
  }
  ram = region;
  return 0;
}

static bool respond(void) {
  const int error = ram == NULL ? start_log() : 0;
  const struct mycelium_dirty_log_header header = {MYCELIUM_DIRTY_LOG_MAGIC, error, ram_bytes};
  if (error != 0) return send_all(tracker, &header, sizeof(header));
  struct snapshot *snapshot = take_snapshot(ram);
  const bool is_sent =
      send_all(tracker, &header, sizeof(header)) &&
      send_all(tracker, snapshot->words, ram_bytes / BYTES_PER_WORD * sizeof(uint64_t));
  g_free(snapshot);
  return is_sent;
}

/* Serves one request. QEMU's main loop calls it with the big lock that the functions above need. */
static void serve_request(void *unused) {
  (void)unused;
  char request;
  const ssize_t got = recv(tracker, &request, 1, MSG_DONTWAIT);
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (got == 1 && respond()) return;
  qemu_set_fd_handler(tracker, NULL, NULL, NULL);
  close(tracker);
}

static void listen_for_requests(struct notifier *self, void *unused) {
  (void)self;
  (void)unused;
  qemu_set_fd_handler(tracker, serve_request, NULL, NULL);
}

/* A program that lacks the functions does not connect, and is tracked by another tier. */
__attribute__((constructor)) static void mycelium_qemu_dirty_log(void) {
  static struct notifier machine_is_ready = {listen_for_requests, {NULL, NULL}};
  const char *path = getenv("MYCELIUM_DIRTY_LOG_SOCKET");
  if (path == NULL) return;
  if (is_exported()) tracker = connect_to(path);
  /* QEMU has no main loop yet. */
  if (tracker >= 0) qemu_add_machine_init_done_notifier(&machine_is_ready);
  unsetenv("MYCELIUM_DIRTY_LOG_SOCKET");
}
