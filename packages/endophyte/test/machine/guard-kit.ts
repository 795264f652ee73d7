/** Helpers that start programs under the guard in tests. */
import { createDeadlineRegion, spawnGuarded } from '../../src/machine/guard.ts'
import type { GuardedInit, GuardedProcess } from '../../src/machine/guard.ts'

const BUSY = ['-c', 'while :; do :; done']
/** This lease is long enough to set up a test on a busy machine. */
export const TTL_MS = 1_500

/** This lease is long enough that its deadline never interferes. */
export const TTL_MS_MAX = 60_000

/** What {@link cleanUp} has to undo. */
export const stack: (() => void)[] = []

export function cleanUp(): void {
  for (const undo of stack.splice(0).reverse()) undo()
}

export function createPage(): GuardedInit['page'] {
  const region = createDeadlineRegion()
  stack.push(() => region.close())
  return { fd: region.fd, buffer: region.buffer.buffer as ArrayBuffer }
}

export async function start(init: Partial<GuardedInit> = {}): Promise<GuardedProcess> {
  const guarded = await spawnGuarded({ command: 'sh', args: BUSY, page: createPage(), ...init })
  stack.push(() => guarded.guard.kill('SIGKILL'))
  return guarded
}
