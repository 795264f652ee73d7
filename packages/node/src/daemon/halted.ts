/** The process of a node between `mycelium shutdown` and its next start. */
import { type HaltOrder, ShutDownError } from '@mycelium/component'
import { startAdminServer } from '@mycelium/component/host'
import type { Daemon, DaemonDeps, DaemonInit } from './daemon.ts'
import { startAgain } from './trial/start-again.ts'
import { groupOf } from './unix-group.ts'

/** An order to halt whose wait has begun. */
export interface Halt {
  readonly resumeCommand: string
  readonly resumed: Promise<void>
  resume(): void
}

/** Begins to wait at once, since another node may be back before this daemon has stopped. */
export function beginHalt(order: HaltOrder, signal: AbortSignal): Halt {
  const asked = new AbortController()
  return {
    resumeCommand: order.resumeCommand,
    resumed: order.untilResumed(AbortSignal.any([signal, asked.signal])),
    resume: () => asked.abort(),
  }
}

/**
 * Waits without a daemon, and then starts one. The process stays, because systemd would restart one
 * that exits. It stores nothing, so the next process starts as usual.
 *
 * @returns undefined if `signal` aborts first
 */
export async function waitForResume(
  deps: DaemonDeps,
  init: DaemonInit,
  halt: Halt,
  signal: AbortSignal,
): Promise<Daemon | undefined> {
  const { paths, version, effective } = init
  using _ended = { [Symbol.dispose]: () => halt.resume() }
  const server = await startAdminServer(
    {
      composition: effective.composition,
      execute: async ({ name }) => {
        if (name === halt.resumeCommand) halt.resume()
        throw new ShutDownError()
      },
      checks: () => [{ name: 'daemon', ok: false, message: new ShutDownError().message }],
      metrics: () => [],
    },
    { socket: paths.socket, version, ...groupOf('mycelium') },
  )
  deps.logger.log('info', 'node is shut down')
  await halt.resumed
  await server[Symbol.asyncDispose]()
  return signal.aborted ? undefined : await startAgain(deps, init)
}
