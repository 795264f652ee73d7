/** The proposals that a full node puts to the members. */
import type { Mandate } from '@mycelium/identity'
import type { NodeId, UnixMs } from '@mycelium/interface'
import { DAY_MS } from '../constants.ts'
import type { Change } from '../core/entry.ts'
import { kind, signed, type Signed, unlessRefused } from '../core/signed.ts'
import { bytes, decode, encode, HASH, type Hash, integer, list, NODE } from '../wire.ts'
import { oneOf, optional, struct, text, union } from '../wire.ts'
import { describeApproval } from './archive-approvals.ts'
import { asOneWord, MEMBERSHIP, ROTATED, type Rotated } from './terms.ts'

/** How long a proposal stays open. */
export const PROPOSAL_MS = 7 * DAY_MS
/** The maximum size of a proposal, which must fit in a log entry. */
export const PROPOSAL_BYTES_MAX = 60_000
/** The maximum number of open proposals per proposer. */
export const PROPOSALS_MAX = 256
/**
 * The maximum number of members, and of permits, in a quorum policy. It must fit in the genesis of
 * a new log.
 */
export const MANDATE_ITEMS_MAX = 4_096

/** The change that a proposal asks for. */
export type Motion =
  | { readonly type: 'policy'; readonly name: string; readonly value: string }
  /** Switches to a quorum policy with the current members and keys, or back to one signature. */
  | { readonly type: 'membership'; readonly mandate: Mandate | undefined }
  | { readonly type: 'admit'; readonly node: NodeId; readonly isFull: boolean }
  /** Excludes a node. Its facts up to `lastNumber` stay valid. */
  | { readonly type: 'exclude'; readonly node: NodeId; readonly lastNumber: number }
  /** Rotates a key. `next` is the public network key, or the hash of the isolation key. */
  | { readonly type: 'rotate'; readonly what: Rotated; readonly next: Uint8Array }
  | { readonly type: 'pardon'; readonly node: NodeId }

export type Proposal = Signed<{
  readonly log: Hash
  readonly nonce: Uint8Array
  readonly expiresAt: UnixMs
  readonly motion: Motion
}>

export const MANDATE = struct<Mandate>({
  members: list(NODE, MANDATE_ITEMS_MAX),
  permits: list(text(160), MANDATE_ITEMS_MAX),
})

export const PROPOSAL_BODY = kind(
  'motion',
  struct<Proposal['body']>({
    log: HASH,
    nonce: bytes(16),
    expiresAt: integer(),
    motion: union<Motion>({
      policy: { name: text(64), value: text(64) },
      membership: { mandate: optional(MANDATE) },
      admit: { node: NODE, isFull: oneOf(true, false) },
      exclude: { node: NODE, lastNumber: integer() },
      rotate: { what: oneOf(...ROTATED), next: bytes(32) },
      pardon: { node: NODE },
    }),
  }),
)

/** The codec of a signed proposal, whose hash is the proposal's id. */
export const PROPOSAL = kind('signed-motion', signed(PROPOSAL_BODY))

/** All proposals share one key, so each is checked against the state that earlier ones left. */
const KEY = 'network/proposal'

export const changeOf = (proposal: Proposal): Change => ({
  key: KEY,
  data: encode(PROPOSAL, proposal),
})

export const proposalIn = ({ key, data }: Change): Proposal | undefined =>
  key === KEY ? unlessRefused(() => decode(PROPOSAL, data, PROPOSAL_BYTES_MAX)) : undefined

/** Formats a motion as it is typed after `mycelium propose`. */
export function describeMotion(motion: Motion): string {
  switch (motion.type) {
    case 'policy':
      return (
        describeApproval(motion) ?? `policy ${asOneWord(motion.name)} ${asOneWord(motion.value)}`
      )
    case 'membership':
      return `policy ${MEMBERSHIP} ${motion.mandate ? 'quorum' : 'authority'}`
    case 'admit':
      return `admit ${motion.node}${motion.isFull ? '' : ' --light'}`
    case 'rotate':
      return `rotate ${motion.what}`
    case 'exclude':
    case 'pardon':
      return `${motion.type} ${motion.node}`
  }
}
