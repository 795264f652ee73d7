/** Signing nodes, each derived from one number. */
import {
  createCrypto,
  createSigner,
  encodeEnvelope,
  encodeFact,
  type NetworkId,
  networkIdOf,
  nodeIdOf,
  type Signer,
  signEnvelope,
} from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'

const SEED_BYTES = 32

export const crypto = createCrypto()

/** A node with its key. */
export interface SigningNode {
  readonly id: NodeId
  readonly signer: Signer
}

export function signingNode(number: number): SigningNode {
  const signer = createSigner(new Uint8Array(SEED_BYTES).fill(number))
  return { id: nodeIdOf(signer.publicKey), signer }
}

export function networkOf(number: number): NetworkId {
  return networkIdOf(crypto, signingNode(number).signer.publicKey)
}

/** Returns the envelope of a fact, signed by its issuer or by `signers`. */
export function factOf(
  { signer }: SigningNode,
  init: { readonly network: NetworkId; readonly number: number; readonly signers?: Signer[] },
): Uint8Array {
  const { network, number, signers = [signer] } = init
  const statement = { kind: 'authority-added', node: signer.publicKey } as const
  const fact = { network, issuer: signer.publicKey, number, at: 1, statement }
  return encodeEnvelope(signEnvelope({ kind: 'fact', body: encodeFact(fact), signers }))
}
