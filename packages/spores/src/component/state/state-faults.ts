/** The faults and warnings of this node's replica of the shared state. */
import type { Finding } from '@mycelium/component'
import { SHARED_FINDINGS } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import type { PairLimit } from '../../core/witness/pair-standing.ts'
import { describeLimit } from '../../core/witness/status-words.ts'
import type { PrimaryStatus } from '../../primary/primary-status.ts'
import { FINDINGS } from './findings.ts'
import { describeFailure } from './state-trouble.ts'

/** The fraction of its quota at which the shared state counts as nearly full. */
const NEARLY_FULL = 0.9

const REPLACE_WITNESS = 'or add another with mycelium witness add URL, and remove this one'

const WITNESS_FIXES: Partial<Readonly<Record<PairLimit, string>>> = {
  'place-away': `make the witness reachable from that machine, ${REPLACE_WITNESS}`,
  'place-full': `free up space on the witness, ${REPLACE_WITNESS}`,
  'place-empty': `mount the witness directory, ${REPLACE_WITNESS}`,
  'place-lost': 'keep both machines running: they set up a new vote',
  'place-apart':
    'share one directory between both machines, then remove the witness and add it again',
}

export function faultsOf(status: PrimaryStatus, self: NodeId): readonly Finding[] {
  const faults = [
    logFaultOf(status),
    failureOf(status),
    splitOf(status),
    witnessFaultOf(status, self),
    blockageOf(status, self),
  ]
  return faults.filter((fault) => fault !== undefined)
}

export function logFaultOf({ logFault }: PrimaryStatus): Finding | undefined {
  if (logFault === undefined) return undefined
  return logFault === 'hung' ? SHARED_FINDINGS['data-disk-hung']() : FINDINGS['log-missing']()
}

/**
 * Warns when the state is nearly full. That is no machine's fault, so each replica warns itself.
 */
export function warningsOf({ view }: PrimaryStatus): Finding[] {
  if (view === undefined || view.stateBytes < NEARLY_FULL * view.quotaBytes) return []
  const percent = Math.round((100 * view.stateBytes) / view.quotaBytes)
  return [FINDINGS['state-full']({ percent })]
}

function failureOf({ error }: PrimaryStatus): Finding | undefined {
  if (error === undefined) return undefined
  return FINDINGS['state-failed']({ why: describeFailure(error) })
}

function splitOf({ group: own = '', rivals }: PrimaryStatus): Finding | undefined {
  return (
    rivals && FINDINGS['state-split']({ own, rivals: rivals.map(({ group }) => group).join(', ') })
  )
}

function witnessFaultOf({ pair }: PrimaryStatus, self: NodeId): Finding | undefined {
  const { limit } = pair ?? {}
  const fix = limit?.node === self ? WITNESS_FIXES[limit.why] : undefined
  if (limit === undefined || fix === undefined) return undefined
  const { error = '' } = limit
  const words = describeLimit(limit, () => 'the node') + (error && ` (${error})`)
  return FINDINGS['witness-lost']({ limit: words, fix })
}

function blockageOf({ pair }: PrimaryStatus, self: NodeId): Finding | undefined {
  if (pair?.blockedBy !== self || pair.limit === undefined) return undefined
  const limit = describeLimit(pair.limit, (node) => (node === self ? 'it' : 'the other machine'))
  return FINDINGS['state-blocked']({ limit })
}
