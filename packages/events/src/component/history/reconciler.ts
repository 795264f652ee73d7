import { ReconcileLoop } from '@mycelium/component'
import { MachineChanges } from '../../core/machine-changes.ts'
import { type Context, machinesOf } from '../context.ts'
import type { Outbox } from './outbox.ts'

const POLL_INTERVAL_MS = 2_000

/** Reports the machines that go and return, while this node is a voter. Never rejects. */
export function watchMachines(
  context: Context,
  outbox: Outbox,
  signal: AbortSignal,
): Promise<void> {
  const { clock, members, membership, mesh, primary } = context
  const init = { name: 'changes of machines', intervalMs: POLL_INTERVAL_MS, signal }
  let changes: MachineChanges | undefined
  return new ReconcileLoop(context, init).run(() => {
    changes = mesh?.isVoter() ? (changes ?? new MachineChanges(membership.node)) : undefined
    if (changes === undefined) return
    const hasLeader = primary.status().leader !== undefined
    for (const change of changes.step(machinesOf(members()), hasLeader, clock.now()))
      outbox.add(change, change.agoMs)
  })
}
