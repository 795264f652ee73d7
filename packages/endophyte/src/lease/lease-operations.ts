/** Performs the lease operations that the cores ask for. */
import type { Clock } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import type { HeldLease } from '@mycelium/lease'
import { decodeLease, type LeaseOperation, type LeaseResult } from '../core/lease/lease-request.ts'
import type { HeldLeases } from '../host-types.ts'

export interface LeaseOperationsDeps {
  readonly leases: HeldLeases
  readonly clock: Clock
  /** The name of the lease. */
  readonly name: string
}

/** Returns the result of an operation, or undefined if it was cancelled. Never rejects. */
export async function runLeaseOperation(
  deps: LeaseOperationsDeps,
  operation: LeaseOperation,
  signal: AbortSignal,
): Promise<LeaseResult<HeldLease> | undefined> {
  if (signal.aborted) return undefined
  try {
    const result = await perform(deps, operation, signal)
    return signal.aborted && result.type !== 'granted' ? undefined : result
  } catch (error) {
    return signal.aborted ? undefined : { type: 'lease-error', error: errorOf(error) }
  }
}

async function perform(
  deps: LeaseOperationsDeps,
  operation: LeaseOperation,
  signal: AbortSignal,
): Promise<LeaseResult<HeldLease>> {
  const { leases, clock, name } = deps
  switch (operation.type) {
    case 'read':
      return { type: 'read', view: decodeLease(await leases.read(name, { signal })) }
    case 'await-change':
      return { type: 'watched', hasChanged: await awaitChange(deps, operation, signal) }
    case 'acquire': {
      const { claim } = operation
      return { type: 'granted', claim, lease: await leases.acquire(name, claim.init, { signal }) }
    }
    case 'delay':
      await pause(operation.ms, signal, clock)
      return { type: 'delayed' }
  }
}

/** Waits for the lease to change after `version`. Returns false if it does not, or on an abort. */
async function awaitChange(
  { leases, clock, name }: LeaseOperationsDeps,
  { version, withinMs }: Extract<LeaseOperation, { type: 'await-change' }>,
  signal: AbortSignal,
): Promise<boolean> {
  const waiting = new AbortController()
  const either = AbortSignal.any([signal, waiting.signal])
  const cancel = clock.schedule(clock.now() + withinMs, () => waiting.abort())
  try {
    for await (const view of leases.watch(name, { signal: either })) {
      if (view.version > version) return true
      if (view.holder === undefined) return false // without a holder it cannot change
    }
    return true // the lease client was stopped, which the next read reports
  } catch (error) {
    if (!either.aborted) throw error
  } finally {
    cancel()
  }
  return false
}

/** Runs one operation at a time. A cancelled one must end before the next begins. */
export class LeaseOperations {
  readonly #deps: LeaseOperationsDeps
  readonly #answer: (result: LeaseResult<HeldLease>) => void
  #running: AbortController | undefined
  #last: Promise<void> = Promise.resolve()

  constructor(deps: LeaseOperationsDeps, answer: (result: LeaseResult<HeldLease>) => void) {
    this.#deps = deps
    this.#answer = answer
  }

  /** Resolves when the latest operation has ended, and its result was delivered. */
  get settled(): Promise<void> {
    return this.#last
  }

  start(operation: LeaseOperation): void {
    this.cancel()
    const running = new AbortController()
    this.#running = running
    this.#last = this.#last.then(() => this.#run(operation, running))
  }

  cancel(): void {
    this.#running?.abort()
    this.#running = undefined
  }

  async #run(operation: LeaseOperation, running: AbortController): Promise<void> {
    const result = await runLeaseOperation(this.#deps, operation, running.signal)
    if (this.#running === running) this.#running = undefined
    else if (result?.type !== 'granted') return
    if (result !== undefined) this.#answer(result)
  }
}
