import { readFile } from 'node:fs/promises'
import { mapsReplacedFile } from './core/health/replaced-files.ts'

/** Returns whether a host process or its QEMU runs a file that has been replaced on the disk. */
export async function runsReplacedFiles(
  host: Readonly<Record<'pid' | 'qemuPid', number | undefined>>,
): Promise<boolean> {
  for (const pid of [host.pid, host.qemuPid]) {
    if (pid === undefined) continue
    // The process may have ended since it was reported.
    const maps = await readFile(`/proc/${pid}/maps`, 'latin1').catch(() => '')
    if (mapsReplacedFile(maps)) return true
  }
  return false
}
