import { NotReadyError } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import type { Context } from '../context.ts'
import { Forwarder, type ForwarderInit } from '../forwarder.ts'
import type { Reconciler } from '../reconciler.ts'

export interface HandlerDeps extends Context {
  readonly reconciler: Reconciler
}

/** How long a command waits for a holder, a connection or an offer. */
export const WAIT_MS_MAX = 20_000

/** Rejects with `ERR_NODE_NOT_READY` if this node cannot listen at an address. */
export async function checkFree(address: Pick<ForwarderInit, 'host' | 'port'>): Promise<void> {
  using trial = new Forwarder({ ...address, open: () => Promise.reject(new Error('a trial')) })
  await trial.listen().catch((cause: unknown) => {
    throw new NotReadyError(`this node cannot ${messageOf(cause).replace(/^listen/, 'listen:')}`, {
      fix: 'choose another address or port',
      cause,
    })
  })
}
