import type { Clock, FencingEpoch } from '@mycelium/interface'
import type { HeldLease } from '@mycelium/lease'
import { RegainCore } from '../core/active/regain.ts'
import type { HeldLeases, VmConfig } from '../host-types.ts'
import { runLeaseOperation } from '../lease/lease-operations.ts'
import type { TakenOver } from '../standby/standby.ts'

/**
 * Waits, after a handover or the loss of the lease, until the guest runs elsewhere or must resume
 * here. This is the I/O shell around {@link RegainCore}.
 *
 * @param epochs - the leases under which this copy of the guest has run here
 * @returns the lease, if the guest must resume here
 */
export async function regain(
  { leases, clock }: { readonly leases: HeldLeases; readonly clock: Clock },
  config: VmConfig,
  { epochs, signal }: { readonly epochs: readonly FencingEpoch[]; readonly signal: AbortSignal },
): Promise<TakenOver | undefined> {
  const core = new RegainCore<HeldLease>(config, epochs)
  let effect = core.step({ type: 'begin' })
  for (;;) {
    if (effect.type === 'resume') return { lease: effect.lease, record: effect.record }
    if (effect.type === 'discard') return undefined
    if (effect.type === 'fail') throw effect.error
    const result = await runLeaseOperation({ leases, clock, name: config.vm }, effect, signal)
    if (result === undefined) return undefined
    effect = core.step(result)
  }
}
