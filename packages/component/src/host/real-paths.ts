import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { AbortOptions } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { NotReadyError } from '../errors.ts'

/** The time limit, in which a sleeping disk can spin up. */
const RESOLVE_MS_MAX = 30_000

/**
 * Resolves the symbolic links in absolute paths, which need not exist. A child process does that,
 * because a hung mount blocks a thread, and Node has only four.
 */
export async function realPathsOf(
  paths: readonly string[],
  { signal }: AbortOptions,
): Promise<string[]> {
  const timeout = AbortSignal.timeout(RESOLVE_MS_MAX)
  try {
    const { stdout } = await promisify(execFile)('realpath', ['-m', '-z', '--', ...paths], {
      cwd: '/',
      env: { PATH: `/usr/bin:/bin:${process.env['PATH'] ?? '/usr/local/bin'}` },
      signal: AbortSignal.any([timeout, ...(signal ? [signal] : [])]),
      killSignal: 'SIGKILL',
    })
    return stdout.split('\0').slice(0, -1)
  } catch (cause) {
    signal?.throwIfAborted()
    const why = timeout.aborted ? 'its mount hangs' : messageOf(cause)
    throw new NotReadyError(`${paths[0]} cannot be resolved: ${why}`, { cause })
  }
}
