import { spawn } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ReadProjectInit } from './read-init.ts'

/** Waits for the end of its input, which the kernel closes when this process dies. */
const CLEANER = 'read -r _; command -p rm -rf -- "$1"'

export interface PrivateFolder {
  readonly path: string
  /** Idempotent. */
  readonly remove: () => Promise<void>
}

/**
 * Makes a folder for secrets, in memory where that is possible. A shell removes it if this process
 * is killed. The shell has a session of its own, so a signal to the process group spares it.
 */
export async function makePrivateFolder(
  make: ReadProjectInit['makeFolder'] = (parent) => mkdtemp(join(parent, 'mycelium-project-')),
): Promise<PrivateFolder> {
  const path = await make('/dev/shm').catch(() => make(tmpdir()))
  const cleaner = spawn('/bin/sh', ['-c', CLEANER, 'sh', path], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
    cwd: '/',
    env: {},
  })
  // Without a shell the folder is still removed below.
  const ended = new Promise((resolve) => cleaner.on('error', resolve).on('close', resolve))
  return {
    path,
    async remove() {
      await rm(path, { recursive: true, force: true }).finally(() => cleaner.stdin.destroy())
      await ended
    },
  }
}
