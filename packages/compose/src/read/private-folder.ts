import { spawn } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { embed } from '@mycelium/interface/embed'
import type { ReadProjectInit } from './read-init.ts'

const CLEANER = embed('./remove-at-end.sh', import.meta.url)

export interface PrivateFolder {
  readonly path: string
  /** Idempotent. */
  readonly remove: () => Promise<void>
}

/**
 * Creates a directory for secrets, in memory if possible. A shell removes it if this process is
 * killed. The shell has its own session, so a signal to the process group does not reach it.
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
  // If there is no shell, `remove` still deletes the directory.
  const ended = new Promise((resolve) => cleaner.on('error', resolve).on('close', resolve))
  return {
    path,
    async remove() {
      await rm(path, { recursive: true, force: true }).finally(() => cleaner.stdin.destroy())
      await ended
    },
  }
}
