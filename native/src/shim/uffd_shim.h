/*
 * The message that the shim sends once, with the descriptor (SCM_RIGHTS). Both ends are on one
 * machine, so it uses native byte order. The shim is plain C, since it is loaded into other
 * programs.
 */
#ifndef MYCELIUM_UFFD_SHIM_H
#define MYCELIUM_UFFD_SHIM_H

#include <stdint.h>

#define MYCELIUM_UFFD_MAGIC 0x4446554dU /* "MUFD" */
#define MYCELIUM_UFFD_VERSION 1U

struct mycelium_uffd_message {
  uint32_t magic;
  uint32_t version;
  int32_t pid;
  int32_t error;      /* errno of userfaultfd(2), in which case no descriptor is sent; else 0 */
  uint32_t user_mode; /* 1: the descriptor has UFFD_USER_MODE_ONLY */
};

#endif
