/** Makes a witness the third voter of a store of two members. */
import { hash } from 'node:crypto'
import { createCrypto, networkIdOf, nodeIdOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { ThirdDeps } from '../witness/witness-types.ts'
import type { MemberKeys } from './links/member-keys.ts'
import type { StoreWitness } from './store-types.ts'

const ID_DIGITS = 16

/** Another URL gives another id, so nobody looks for a voter's records in the wrong place. */
export function witnessIdOf({ url }: StoreWitness): string {
  return hash('sha256', url).slice(0, ID_DIGITS)
}

export function witnessDepsOf(
  keys: Pick<MemberKeys, 'signerOf'>,
  { self, witness }: { readonly self: NodeId; readonly witness: StoreWitness },
): ThirdDeps {
  const crypto = createCrypto()
  const places = [{ id: witnessIdOf(witness), place: witness }]
  return {
    crypto,
    signer: keys.signerOf(self),
    // The keys depend on the secret, so the records of another store are refused without an id.
    network: networkIdOf(crypto, new Uint8Array(32)),
    writerOf: (member) => nodeIdOf(keys.signerOf(member).publicKey),
    places: () => places,
  }
}
