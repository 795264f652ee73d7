/** Puts drains, plans and managers into words. */
import type { Loss } from '@mycelium/component'
import type { Drain, TurnRecord } from '../../core/turn.ts'
import type { Plan } from './commands.ts'

/** Returns the words that follow "NODE is". */
export function describeDrain({
  purpose,
  phase,
  isForGood,
}: Pick<Drain, 'purpose' | 'phase' | 'isForGood'>): string {
  if (phase === 'resuming') return phase
  if (purpose === 'reboot') return phase === 'drained' ? 'rebooting' : 'draining for a reboot'
  if (purpose === 'shutdown') return `${phase} for a shutdown`
  return isForGood ? `${phase} for good` : phase
}

export function describeLoss({ message, fix }: Loss): string {
  return fix === undefined ? message : `${message} (to avoid that: ${fix})`
}

export function describePlan({ machines }: Plan): readonly string[] {
  return machines.flatMap(({ node, steps, losses }) => [
    `Without ${node}${losses.length > 0 ? ':' : ', nothing is lost.'}`,
    ...losses.map((loss) => `  ${loss.name}: ${describeLoss(loss)}`),
    ...steps.map((step) => `  wait for ${step}`),
  ])
}

/** Returns the lines of `status` about the work on machines. */
export function describeRecord(record: TurnRecord): string[] {
  const { turn, drains, queue = [], window, rebootWaits } = record
  const waitsIn = (waits: readonly string[] = []): string =>
    waits.length > 0 ? `, waiting for ${waits.join('; ')}` : ''
  const isOther = turn && !drains.some(({ purpose }) => purpose === turn.purpose)
  return [
    ...drains.map((drain) => {
      const { node, purpose, phase, isForGood, waits } = drain
      const isResumed = purpose === 'drain' && phase === 'drained' && !isForGood
      const next = isResumed ? `; to end that: mycelium resume ${node}` : ''
      return `${node} is ${describeDrain(drain)}${waitsIn(waits)}${next}`
    }),
    ...(isOther ? [`${turn.node} has the turn, for ${turn.purpose}`] : []),
    ...(queue.length > 0 ? [`still to reboot: ${queue.map(({ node }) => node).join(', ')}`] : []),
    ...(window ? [`needed reboots: ${window.from}-${window.to} (${window.timeZone})`] : []),
    ...(rebootWaits ? [`the next reboot has not begun${waitsIn(rebootWaits)}`] : []),
  ]
}

/** The nodes that run the managers which need a majority. */
export interface Managers {
  /** The leader of the shared state, if there is a majority. */
  readonly network: string | undefined
  /** The managers of an upgrade and of drains and reboots, if they are known. */
  readonly update?: readonly string[] | undefined
  /** The manager of a rollout of settings, if it is known. */
  readonly settings?: readonly string[] | undefined
}

/** Says where the managers run. */
export function describeManagers({ network, update, settings }: Managers): string {
  if (network === undefined) {
    return (
      'no majority in reach, so network, update and configuration wait; this node keeps its ' +
      'release and settings, and runs security and monitoring'
    )
  }
  const at = (nodes: readonly string[] | undefined): string => {
    if (nodes === undefined) return 'unknown'
    return nodes.length === 0 ? 'idle' : `on ${nodes.join(' and ')}`
  }
  const leased = `update ${at(update)}; configuration ${at(settings)}`
  return `network on ${network}; ${leased}; security, monitoring on each node`
}
