import { encodeCanonical, encodeEnvelope, type Signer, signEnvelope } from '@mycelium/identity'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { RECORD_BYTES_MAX } from '../../src/constants.ts'
import { readRecord, type RecordPlace, signRecord, SporesRecordError } from '../../src/index.ts'
import { crypto, networkOf, signingNode } from '../signers.ts'

const A = signingNode(1)
const B = signingNode(2)
const NETWORK = networkOf(9)
const PLACE: RecordPlace = { network: NETWORK, key: 'nodes/a' }
const CONTENT = Uint8Array.from({ length: 40 }, (_, index) => index)
const RECORD = signRecord(A.signer, PLACE, { at: 7, content: CONTENT })

/** Signs any body as any kind of envelope. */
function signed(
  body: Parameters<typeof encodeCanonical>[0],
  signers: readonly Signer[] = [A.signer],
  kind: Parameters<typeof signEnvelope>[0]['kind'] = 'record',
): Uint8Array {
  return encodeEnvelope(signEnvelope({ kind, body: encodeCanonical(body), signers }))
}

function expectRefused(bytes: Uint8Array, why = /./, place = PLACE): void {
  let error: unknown
  try {
    readRecord(crypto, place, bytes)
  } catch (thrown) {
    error = thrown
  }
  expect(error).toBeInstanceOf(SporesRecordError)
  expect(error).toMatchObject({ code: 'ERR_SPORES_RECORD', key: place.key })
  expect((error as Error).message).toMatch(why)
}

describe('a record', () => {
  it('gives any reader the content that its writer signed for its key', async () => {
    await fc.assert(
      fc.property(
        fc.string({ unit: 'grapheme', maxLength: 9 }),
        fc.maxSafeNat(),
        fc.uint8Array({ maxLength: 40 }),
        (key, at, content) => {
          const place = { network: NETWORK, key }
          const bytes = signRecord(A.signer, place, { at, content })
          expect(readRecord(crypto, place, bytes)).toEqual({ writer: A.id, at, content })
        },
      ),
      { numRuns: 50 },
    )
  })

  it('identifies its signer, whoever presents it', () => {
    const bytes = signRecord(B.signer, PLACE, { at: 0, content: CONTENT })
    expect(readRecord(crypto, PLACE, bytes).writer).toBe(B.id)
  })

  it('is accepted up to the size limit, and no further', () => {
    const over = signRecord(A.signer, PLACE, { at: 7, content: new Uint8Array(60_000) })
    const most = RECORD_BYTES_MAX - (over.length - 60_000)
    const longest = signRecord(A.signer, PLACE, { at: 7, content: new Uint8Array(most) })
    expect(longest).toHaveLength(RECORD_BYTES_MAX)
    expect(readRecord(crypto, PLACE, longest).content).toHaveLength(most)
    expect(() => {
      signRecord(A.signer, PLACE, { at: 7, content: new Uint8Array(most + 1) })
    }).toThrow(new RangeError(`content must make a record of at most 65536 bytes, got 65537`))
  })
})

describe('an invalid record for this key is refused', () => {
  it('when any byte of it has changed', () => {
    for (let at = 0; at < RECORD.length; at++) {
      const bytes = Uint8Array.from(RECORD)
      bytes[at] = (bytes[at] as number) ^ (1 << (at % 8))
      expectRefused(bytes)
    }
  })

  it('when it is truncated or has trailing bytes', () => {
    for (let end = 0; end < RECORD.length; end++) expectRefused(RECORD.subarray(0, end))
    expectRefused(Uint8Array.of(...RECORD, 0))
  })

  it('when it is for another network or another key', () => {
    expectRefused(RECORD, /of another network/, { network: networkOf(8), key: PLACE.key })
    expectRefused(RECORD, /signed for another key/, { network: NETWORK, key: 'nodes/b' })
  })

  it('when it has no signature, two, or one for another purpose', () => {
    const body = { ...PLACE, at: 7, content: CONTENT }
    expect(readRecord(crypto, PLACE, signed(body)).writer).toBe(A.id)
    expectRefused(signed(body, [A.signer, B.signer]), /not signed by one writer/)
    expectRefused(signed(body, [A.signer], 'fact'), /not signed by one writer/)
    const unsigned: Signer = { publicKey: A.signer.publicKey, sign: () => new Uint8Array(64) }
    expectRefused(signed(body, [unsigned]), /not signed by one writer/)
  })

  it('when a field is missing or mistyped, even if it is signed', () => {
    const body = { ...PLACE, at: 7, content: CONTENT }
    expectRefused(signed({ ...body, at: -1 }), /lacks a field/)
    expectRefused(signed({ ...body, at: '7' }), /lacks a field/)
    expectRefused(signed({ ...body, content: 'text' }), /lacks a field/)
    expectRefused(signed({ ...body, key: CONTENT }), /signed for another key/)
    expectRefused(signed({ at: 7, content: CONTENT }), /of another network/)
    for (const other of [null, 7, 'text', [], {}]) expectRefused(signed(other))
  })

  it('when it exceeds the size limit, before anything is verified', () => {
    const verified: Uint8Array[] = []
    const counting: typeof crypto = {
      ...crypto,
      verify: (...all) => {
        verified.push(all[2])
        return crypto.verify(...all)
      },
    }
    const body = { ...PLACE, at: 7, content: new Uint8Array(RECORD_BYTES_MAX) }
    expect(() => readRecord(counting, PLACE, signed(body))).toThrow(SporesRecordError)
    expect(verified).toEqual([])
  })

  it('when it is arbitrary bytes', async () => {
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => expectRefused(bytes)))
  })
})
