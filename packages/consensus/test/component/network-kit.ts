/** A network of full nodes with real keys and facts, but no daemon. */
import { randomBytes } from 'node:crypto'
import {
  createMembership,
  createSigner,
  encodeEnvelope,
  encodeFact,
  type Membership,
  type MandatedState,
  nodeIdOf,
  signEnvelope,
  type Statement,
  mandatedOf,
} from '@mycelium/identity'
import { createMemoryStore } from '@mycelium/identity/testing'
import type { Seat } from '../../src/core/members.ts'
import type { Author } from '../../src/core/signed.ts'
import { createSeat } from '../../src/documents.ts'

/** The time at which all nodes but the first were admitted, in seconds. */
export const ADMITTED_AT = 1_700_000_000

export function authorOf(seed: Uint8Array = randomBytes(32)): Author {
  const signer = createSigner(seed)
  return { node: nodeIdOf(signer.publicKey), signer }
}

export const seatOf = ({ signer }: Author): Seat => createSeat({ signer, votes: { signer } })

export function stateBy(state: MandatedState, { signer }: Author, statement: Statement): void {
  const issuer = signer.publicKey
  const number = state.lastNumberOf(issuer) + 1
  const body = encodeFact({ network: state.network, issuer, number, at: ADMITTED_AT, statement })
  state.add(encodeEnvelope(signEnvelope({ kind: 'fact', body, signers: [signer] })), ADMITTED_AT)
}

export interface PaperNetwork {
  /** The first node's membership. */
  readonly membership: Membership
  readonly state: MandatedState
  readonly all: readonly [Author, Author, Author, Author]
}

export async function networkOfFour(): Promise<PaperNetwork> {
  const membership = await createMembership({ store: createMemoryStore() })
  await membership.createNetwork({ name: 'garden' })
  const { state } = mandatedOf(membership)
  const first = authorOf(membership.nodePrivateKey().subarray(0, 32))
  const others = [authorOf(), authorOf(), authorOf()] as const
  for (const { signer } of others)
    stateBy(state, first, { kind: 'authority-added', node: signer.publicKey })
  return { membership, state, all: [first, ...others] }
}
