/** Verifies the signatures in an entry, and extracts what it claims. */
import type { Crypto } from '@mycelium/identity/core'
import type { NodeId, UnixMs } from '@mycelium/interface'
import { ENTRY_BYTES_MAX, HOUR_MS } from '../constants.ts'
import { decode, type Hash } from '../wire.ts'
import type { Leaf } from './batch.ts'
import type { Roster } from './certificate.ts'
import type { ChangeEntry } from './entry.ts'
import { decodeEvidence, proveEvidence } from './evidence.ts'
import { decisionOf, finalityIn, SEAL_ENTRY } from './finality.ts'
import { MEMBERS_KEY } from './members.ts'
import { proveResult, RESULT_CERTIFICATE } from './results/certificate.ts'
import { isSoundSeal, isSoundSpec, taskOf, type Spec } from './results/documents.ts'
import { demand } from './signed.ts'

/** How far ahead a task may expire: one hour by its workers' clocks, plus room for their skew. */
export const AHEAD_MS_MAX: number = 2 * HOUR_MS

/**
 * Whether an entry can be decided. `superseded` means that it would have no effect. Any verdict but
 * `now` and `later` drops it.
 */
export type Verdict = 'now' | 'later' | 'superseded' | 'expired' | 'busy'

export interface SealClaim {
  readonly type: 'seal'
  /** The hash of the spec. */
  readonly id: Hash
  readonly spec: Spec
}

export interface ConductFinding {
  readonly node: NodeId
  readonly cause: 'agreed' | 'contradicted' | 'lied'
  /** The incident. A finding counts once per incident, in however many forms it is shown. */
  readonly occasion: string
}

/** The claim of a final result or of evidence. Its age is that of its votes and of its task. */
export interface ConductClaim {
  readonly type: 'conduct'
  readonly findings: readonly ConductFinding[]
  readonly height?: number
  readonly time?: UnixMs
}

export interface Item extends Leaf {
  readonly claim: ChangeEntry | SealClaim | ConductClaim
  /**
   * What the entry affects. A height has one entry per subject, so its entries can be judged
   * independently.
   */
  readonly subject: string
}

/**
 * Verifies an entry.
 * @param height - the next height; the members of later ones are not known
 * @throws {UnprovenError | MalformedError}
 */
export function proveEntry(
  crypto: Crypto,
  roster: Roster,
  height: number,
  { entry, id, sizeBytes }: Leaf,
): Item {
  const itemOf = (claim: Item['claim'], subject: string): Item => ({
    entry,
    id,
    sizeBytes,
    claim,
    subject,
  })
  if (entry.type === 'change') return itemOf(entry, `key ${entry.key}`)
  if (entry.type === 'seal') {
    const { spec, seal } = decode(SEAL_ENTRY, entry.data, ENTRY_BYTES_MAX)
    demand(spec.body.group?.log === roster.log, 'the task is of another log')
    demand(isSoundSpec(crypto, spec) && isSoundSeal(crypto, spec.body, seal), 'the seal is false')
    return itemOf({ type: 'seal', id: seal.body.spec, spec: spec.body }, `seal ${seal.body.spec}`)
  }
  const claim = (entry.type === 'result' ? resultIn : evidenceIn)(crypto, roster, entry.data)
  demand((claim.height ?? 0) <= height, 'it is of a height that this node has not reached')
  return itemOf(claim, `key ${MEMBERS_KEY}`)
}

const findingsOf = (
  nodes: readonly NodeId[],
  cause: ConductFinding['cause'],
  occasion: string,
): ConductFinding[] => nodes.map((node) => ({ node, cause, occasion }))

function resultIn(crypto: Crypto, roster: Roster, data: Uint8Array): ConductClaim {
  const certificate = decode(RESULT_CERTIFICATE, data, ENTRY_BYTES_MAX)
  const { height } = decisionOf(certificate).entry.header
  const { agreeing, differing, task } = proveResult(crypto, certificate, finalityIn(crypto, roster))
  const { spec, expiresAt } = certificate.seal.body
  const findings = [
    ...findingsOf(agreeing, 'agreed', spec),
    ...findingsOf(differing, 'contradicted', task),
  ]
  return { type: 'conduct', findings, height, time: expiresAt }
}

function evidenceIn(crypto: Crypto, roster: Roster, data: Uint8Array): ConductClaim {
  const evidence = decodeEvidence(data)
  const culprits = proveEvidence(crypto, evidence, roster)
  if (evidence.type === 'votes') {
    const { height } = evidence.pair[0].body
    return { type: 'conduct', findings: findingsOf(culprits, 'lied', `${height}`), height }
  }
  if (evidence.type === 'result') {
    const [{ spec }, final] = evidence.pair
    const findings = findingsOf(culprits, 'contradicted', taskOf(crypto, spec.body))
    const { height } = decisionOf(final).entry.header
    return { type: 'conduct', findings, height, time: spec.body.expiresAt }
  }
  const { spec, expiresAt } = evidence.pair[0].body
  return { type: 'conduct', findings: findingsOf(culprits, 'lied', spec), time: expiresAt }
}
