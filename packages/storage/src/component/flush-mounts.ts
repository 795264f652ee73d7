/** Writes the caches of mounted volumes back, so that a snapshot has the files just written. */
import { unlessAborted } from '@mycelium/interface/system'
import { mounts } from './mount/kernel.ts'
import { isOfVolumeMount } from './mount/mount-files.ts'
import { run } from './mount/programs.ts'

const FLUSH_MS_MAX = 30_000

/**
 * Flushes all file systems, because the daemon may not open the directory of a mount. It gives up
 * if that fails or takes long, as with a NAS that is gone: a snapshot is consistent without it.
 */
export async function flushMounts(signal: AbortSignal): Promise<void> {
  const isMounted = mounts().some(
    ({ source, target }) => source.startsWith('/dev/nbd') || isOfVolumeMount(target),
  )
  if (!isMounted) return
  const until = AbortSignal.any([signal, AbortSignal.timeout(FLUSH_MS_MAX)])
  await unlessAborted(run('sync', []), until).catch(() => signal.throwIfAborted())
}
