import type { Check } from '@mycelium/component'
import type { Metric } from '@mycelium/component/core'
import type { PrimaryStatus } from '../../primary/primary-status.ts'
import type { StateStatus } from './commands.ts'
import { logFaultOf } from './state-faults.ts'
import { describeFailure } from './state-trouble.ts'

/** Returns the health check of the shared state on this node. */
export function checkOf(status: PrimaryStatus): Check {
  const { phase, leader, message, error } = status
  const fault = logFaultOf(status)
  if (fault !== undefined) return { name: 'primary', ok: false, message: fault.message }
  // A node that an operator has removed uses other replicas, like a client.
  const isClient = phase === 'client' || phase === 'removed'
  const ok = isClient || (phase === 'member' && leader !== undefined)
  return { name: 'primary', ok, ...(error ? describeFailure(error) : { message }) }
}

/** Describes the shared state for the `primary` field of the node's status. */
export function primaryStatusOf({
  phase,
  group,
  leader,
  isLeader,
  view,
  pair,
  probeElections,
  message,
}: PrimaryStatus): StateStatus['primary'] {
  const members = view?.members ?? []
  const voters = members.filter(({ role }) => role !== 'learner').length
  return {
    phase,
    ...(group !== undefined && { group }),
    ...(leader !== undefined && { leader }),
    isLeader,
    voters,
    learners: members.length - voters,
    ...(view && { revision: String(view.revision) }),
    ...(pair && { pair: { ...pair, mayDie: [...pair.mayDie] } }),
    ...(probeElections && { probeElections }),
    message,
  }
}

export function metricsOf({ probeElections }: PrimaryStatus): readonly Metric[] {
  const { started = 0, needless = 0 } = probeElections ?? {}
  return [
    {
      name: 'mycelium_probe_elections_total',
      type: 'counter',
      help: "Elections called for because the leader's machine did not answer probes.",
      values: [{ value: started }],
    },
    {
      name: 'mycelium_probe_elections_needless_total',
      type: 'counter',
      help: 'Those elections after which the leader turned out to be alive.',
      values: [{ value: needless }],
    },
  ]
}
