import { join } from 'node:path'
import { packageRoot } from './addon.ts'

/**
 * Returns the path of the shim, a library for `LD_PRELOAD`. It creates a userfaultfd inside the
 * program and sends it to the unix socket named by `MYCELIUM_UFFD_SOCKET`. Use it with
 * `writer.method: 'shim'` where ptrace is not allowed. In QEMU it also serves the dirty log for the
 * `log` tier, on the socket named by `MYCELIUM_DIRTY_LOG_SOCKET`, and pauses the guest on
 * requests from the socket named by `MYCELIUM_PAUSE_SOCKET`.
 */
export function shimPath(): string {
  return join(packageRoot(), `prebuilds/linux-${process.arch}/uffd_shim.so`)
}
