import { encodeCanonical } from '@mycelium/identity'
import { expect, it } from 'vitest'
import { signRecord, SporesRecordError } from '../../src/index.ts'
import { readVote, signVote } from '../../src/witness/record-wire.ts'
import { crypto, networkOf, signingNode } from '../signers.ts'

const [a, b, c] = [signingNode(1), signingNode(2), signingNode(3)]
const network = networkOf(1)
const deps = { crypto, network, signer: a.signer }
const pairing = { third: '@third/nas/name', self: `${a.id}/disk`, other: `${b.id}/disk` }
const free = { number: 2, holder: undefined, life: 'life', end: { term: 3, index: 4 }, at: 5 }
const withContent = (content: Uint8Array) => ({
  bytes: signRecord(a.signer, { network, key: 'third-name/2' }, { at: 5, content }),
})

it("a vote record is readable by the pair's other node, and encodes deterministically", () => {
  const held = { ...free, holder: pairing.self }
  const theirs = { ...pairing, self: pairing.other, other: pairing.self }
  expect(readVote(deps, theirs, signVote(deps, pairing, held))).toEqual(
    signVote(deps, pairing, held),
  )
})

it.each([
  ['of a stranger', signVote({ ...deps, signer: c.signer }, pairing, free)],
  ['of another network', signVote({ ...deps, network: networkOf(2) }, pairing, free)],
  ['of another number', signVote(deps, pairing, { ...free, number: 3 })],
  ['of another third', signVote(deps, { ...pairing, third: '@third/nas/other' }, free)],
  ['of another pair', signVote(deps, { ...pairing, other: `${b.id}/new` }, free)],
  ['held for the other', signVote(deps, pairing, { ...free, holder: pairing.other })],
  ['without fields', withContent(encodeCanonical(null))],
  ['that is no CBOR', withContent(Uint8Array.of(255))],
  ['that is empty', { bytes: new Uint8Array() }],
])('refuses a record %s', (_, { bytes }) => {
  expect(() => readVote(deps, pairing, { number: 2, bytes })).toThrow(SporesRecordError)
})
