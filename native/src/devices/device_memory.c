/*
 * An LD_PRELOAD library that puts the memory of QEMU's devices, such as video memory, into a shared
 * file. QEMU has an option for that only from version 10 on.
 *
 * QEMU reserves address space for each block of memory, and then maps the block there as fixed,
 * private and anonymous (util/mmap-alloc.c). This library recognises a block by that and its size.
 *
 * MYCELIUM_DEVICE_MEMORY is "FD SIZE...". The file holds the blocks in this order, and then one
 * byte for each, which counts its mappings. The parent checks that each count is 1.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#define BLOCKS_MAX 4
#define BLOCK_FLAGS (MAP_FIXED | MAP_PRIVATE | MAP_ANONYMOUS)
#define EXPORTED __attribute__((visibility("default")))

static struct {
  size_t bytes;
  off_t offset;
  unsigned char mappings;
} blocks[BLOCKS_MAX];
static int block_count;
static int memory_fd;
static off_t counts_offset;

__attribute__((constructor)) static void read_layout(void) {
  char *text = getenv("MYCELIUM_DEVICE_MEMORY");
  if (text == NULL) return;
  memory_fd = (int)strtol(text, &text, 10);
  for (; block_count < BLOCKS_MAX && *text != '\0'; block_count++) {
    blocks[block_count].bytes = strtoul(text, &text, 10);
    blocks[block_count].offset = counts_offset;
    counts_offset += (off_t)blocks[block_count].bytes;
  }
}

EXPORTED void *mmap64(void *address, size_t bytes, int access, int flags, int fd, off64_t offset) {
  const int may_be_block = flags == BLOCK_FLAGS && access == (PROT_READ | PROT_WRITE);
  for (int at = 0; may_be_block && at < block_count; at++) {
    if (blocks[at].bytes != bytes) continue;
    blocks[at].mappings++;
    if (pwrite(memory_fd, &blocks[at].mappings, 1, counts_offset + at) != 1) return MAP_FAILED;
    flags = MAP_FIXED | MAP_SHARED;
    fd = memory_fd;
    offset = blocks[at].offset;
  }
  return (void *)syscall(SYS_mmap, address, bytes, (long)access, (long)flags, (long)fd, offset);
}
