/** The faults and warnings of this node's replica of the shared state. */
import { type ComponentStatus, diskFault, type Fault } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import type { PairLimit } from '../core/pair-standing.ts'
import { describeLimit } from '../core/status-words.ts'
import type { PrimaryStatus } from '../primary-status.ts'
import { describeFailure } from './state-trouble.ts'
import { FREE_STATE } from './words.ts'

/** The fraction of its quota at which the shared state counts as nearly full. */
const NEARLY_FULL = 0.9

const LOG_MISSING: Fault = {
  ...diskFault('emptied'),
  message: 'the log of the shared state was deleted, or its disk is not mounted',
  fix:
    'if other voters run, restart that node: it gets the state from them. If it is the only ' +
    'voter, first save the state, which is still in its memory: mycelium kv backup FILE',
}

const REPLACE_WITNESS = 'or add another with mycelium witness add, and remove this one'

const WITNESS_FIXES: Partial<Readonly<Record<PairLimit, string>>> = {
  'place-away': `make the witness reachable from that machine, ${REPLACE_WITNESS}`,
  'place-full': `free up space on the witness, ${REPLACE_WITNESS}`,
  'place-empty': `mount the witness directory, ${REPLACE_WITNESS}`,
  'place-lost': 'keep both machines running: they set up a new vote',
  'place-apart':
    'share one directory between both machines, then remove the witness and add it again',
}

export function faultsOf(status: PrimaryStatus, self: NodeId): readonly Fault[] {
  const faults = [logFaultOf(status), failureOf(status), witnessFaultOf(status, self)]
  return faults.filter((fault) => fault !== undefined)
}

export function logFaultOf({ logFault }: PrimaryStatus): Fault | undefined {
  if (logFault === undefined) return undefined
  return logFault === 'hung' ? diskFault('hung') : LOG_MISSING
}

/**
 * Warns when the state is nearly full. That is no machine's fault, so each replica warns itself.
 */
export function warningsOf({ view }: PrimaryStatus): NonNullable<ComponentStatus['warnings']> {
  if (view === undefined || view.stateBytes < NEARLY_FULL * view.quotaBytes) return []
  const percent = Math.round((100 * view.stateBytes) / view.quotaBytes)
  const message = `the shared state is ${percent} % full; at 100 % it rejects new data`
  return [{ name: 'state-full', message, fix: FREE_STATE }]
}

function failureOf({ error }: PrimaryStatus): Fault | undefined {
  if (error === undefined) return undefined
  const [cause, fix = 'read the log of that node'] = describeFailure(error).split('. To do: ')
  return {
    name: 'state-failed',
    message: `its replica of the shared state has failed: ${cause}`,
    fix,
  }
}

function witnessFaultOf({ pair }: PrimaryStatus, self: NodeId): Fault | undefined {
  const { limit } = pair ?? {}
  const fix = limit?.node === self ? WITNESS_FIXES[limit.why] : undefined
  if (limit === undefined || fix === undefined) return undefined
  const [error, remedy = fix] = limit.error?.split('. To do: ') ?? []
  const cause = error === undefined ? '' : ` (${error})`
  const message = `the witness has no vote: ${describeLimit(limit, () => 'the node')}${cause}`
  return { name: 'witness-lost', message, fix: remedy }
}
