/** The type of a benchmarked storage system, and a helper that starts its servers. */
import { join } from 'node:path'
import { MemberProcess } from '@mycelium/test-support/member-process'

export const SIZE_BYTES: number = 2 ** 28

/** A disk of {@link SIZE_BYTES}, and all processes that serve it. */
export interface Contender {
  readonly name: string
  readonly pids: readonly number[]
  readonly reach: { readonly nbd: string } | { readonly rbd: string; readonly config: string }
  /** Takes a snapshot, in place of the previous one. */
  readonly takeSnapshot?: () => Promise<void>
}

/** An empty directory, and the stack that stops the processes. */
export interface Site {
  readonly folder: string
  readonly stack: InstanceType<typeof AsyncDisposableStack>
}

export function startServer({ folder, stack }: Site, command: readonly string[]): MemberProcess {
  const server = new MemberProcess(command, join(folder, 'servers.log'))
  stack.defer(() => server.kill())
  return server
}
