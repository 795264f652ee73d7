/* The protocol of the tier `log`, on a unix stream socket. The tracker sends one byte of any value.
 * The writer responds with this header and, unless `error` is set, with one bit for each page of
 * 4,096 bytes: the pages written since its last response, in 64-bit words, lowest bit first. The
 * first request starts the log, and its bits mean nothing.
 *
 * Both ends run on one machine, so the byte order is its own. */
#ifndef MYCELIUM_DIRTY_LOG_H
#define MYCELIUM_DIRTY_LOG_H

#include <stdint.h>

#define MYCELIUM_DIRTY_LOG_MAGIC 0x314c444dU /* "MDL1" */

struct mycelium_dirty_log_header {
  uint32_t magic;
  int32_t error;         /* an errno if the writer cannot keep the log; else 0 */
  uint64_t memory_bytes; /* the size of the memory that the bits describe */
};

#endif
