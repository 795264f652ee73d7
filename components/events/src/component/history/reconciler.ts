import { ReconcileLoop } from '@mycelium/component'
import { FindingChanges } from '../../core/finding-changes.ts'
import { MachineChanges } from '../../core/machine-changes.ts'
import { type Context, machinesOf, ownName } from '../context.ts'
import type { Outbox } from './outbox.ts'

const POLL_INTERVAL_MS = 2_000
/** Findings about the network are read this rarely, because every component computes its own. */
const FINDINGS_INTERVAL_MS = 30_000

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

/**
 * Reports when findings about the network begin and end. All voters follow them, so that a new
 * leader repeats none, but only the leader reports. Never rejects.
 */
export function watchFindings(
  context: Context,
  outbox: Outbox,
  signal: AbortSignal,
): Promise<void> {
  const { membership, mesh, primary, warnings } = context
  const init = { name: 'changes of findings', intervalMs: FINDINGS_INTERVAL_MS, signal }
  const changes = new FindingChanges()
  return new ReconcileLoop(context, init).run(() => {
    const { leader } = primary.status()
    if (leader === undefined || !mesh?.isVoter()) return
    const events = changes.step(warnings?.() ?? [], ownName(context))
    if (leader === membership.node) for (const event of events) outbox.add(event)
  })
}
