import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/**
 * Returns the path of the shim, a library for `LD_PRELOAD`. It creates a userfaultfd inside the
 * program and sends it to the unix socket named by `MYCELIUM_UFFD_SOCKET`. Use it with
 * `writer.method: 'shim'` where ptrace is not allowed. In QEMU it also serves the dirty log for the
 * `log` tier, on the socket named by `MYCELIUM_DIRTY_LOG_SOCKET`, and pauses the guest on
 * requests from the socket named by `MYCELIUM_PAUSE_SOCKET`.
 */
export function shimPath(): string {
  // The package root is one level up from src/, from dist/, and from a bundle's dist/ when the
  // bundling package ships the prebuilds too.
  const root = fileURLToPath(new URL('..', import.meta.url))
  return join(root, `prebuilds/linux-${process.arch}/uffd_shim.so`)
}
