/**
 * Fuzzes the decoders with 100 corrupt inputs per seed. Each must be refused as malformed, or be
 * the canonical encoding of what was read. Verifying that must accept or refuse it, and never fail
 * in another way.
 */
import assert from 'node:assert/strict'
import { decodeCanonical, encodeCanonical, type CborValue } from '@mycelium/identity'
import type { Random } from '@mycelium/interface'
import { createWorld, type SimulationResult } from '@mycelium/simulator'
import { RESULT_MARK } from '../src/core/results/messages.ts'
import { unlessRefused } from '../src/core/signed.ts'
import { gatherDecoders } from './decoders/corpus.ts'

export const name = 'decoders'

const INPUTS = 100
/** Only one input in this many is verified, because that costs twenty times as much as decoding. */
const CHECKED_ONE_IN = 10
/** CBOR header bytes: long and indefinite lengths, maps, tags, floats and `undefined`. */
const HEADS = [0x18, 0x1b, 0x3b, 0x5a, 0x5f, 0x7b, 0x81, 0x9a, 0x9f, 0xa1, 0xc2, 0xf7, 0xf9, 0xff]
const ODD: readonly CborValue[] = [
  ...[0, 1, -1, 32, 701, 2 ** 32, Number.MAX_SAFE_INTEGER],
  ...[null, true, {}, { length: 2 }, [], new Uint8Array(), new Uint8Array(32)],
  ...['', '__proto__', 'constructor', 'x'.repeat(257), `12D3KooW${'z'.repeat(44)}`],
]

const samples = Object.entries(await gatherDecoders()).flatMap(([what, decoder]) =>
  decoder.samples.map((bytes) => {
    decoder.read(bytes).check()
    const mark = bytes.subarray(0, bytes[0] === RESULT_MARK ? 1 : 0)
    const tree = decodeCanonical(bytes.subarray(mark.length), { bytesMax: Infinity })
    return { what, decoder, bytes, mark, tree }
  }),
)

const pick = <Item>(random: Random, items: readonly Item[]): Item =>
  items[random.below(items.length)] as Item

function damageBytes(random: Random, bytes: Uint8Array): Uint8Array {
  const at = random.below(bytes.length)
  const flipped = Uint8Array.of((bytes[at] ?? 0) ^ (1 << random.below(8)))
  const others = pick(random, samples).bytes.subarray(random.below(64))
  const put = pick(random, [
    flipped,
    flipped,
    Uint8Array.of(pick(random, HEADS)),
    random.bytes(random.below(9)),
    others,
  ])
  const skipped = pick(random, [0, 1, 1, put.length, bytes.length])
  return Buffer.concat([bytes.subarray(0, at), put, bytes.subarray(at + skipped)])
}

/** Corrupts a value but keeps it canonical CBOR, so that it reaches the schema checks. */
function damageTree(random: Random, value: CborValue): CborValue {
  if (value instanceof Uint8Array && value.length > 0 && random.below(2) === 0)
    return damageBytes(random, value)
  if (!Array.isArray(value) || value.length === 0 || random.below(16) === 0)
    return pick(random, ODD)
  const items = value as readonly CborValue[]
  const at = random.below(items.length)
  if (random.below(5) > 0) return items.with(at, damageTree(random, items[at] ?? null))
  const copies = new Array<CborValue>(pick(random, [0, 1, 2])).fill(pick(random, items))
  return items.toSpliced(at, 1, ...copies)
}

export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  const { random, coverage, trace } = world
  for (let count = 0; count < INPUTS; count++) {
    const { what, decoder, bytes, mark, tree } = pick(random, samples)
    const input =
      random.below(2) === 0
        ? damageBytes(random, bytes)
        : Buffer.concat([mark, encodeCanonical(damageTree(random, tree))])
    const read = unlessRefused(() => decoder.read(input))
    coverage.hit(`${what}: ${read ? 'read' : 'refused'}`)
    trace.add(String(input.length))
    if (read === undefined) continue
    assert.equal(Buffer.compare(read.again, input), 0, `${what} reads a second encoding`)
    if (random.below(CHECKED_ONE_IN) === 0) unlessRefused(() => read.check())
  }
  return world.result()
}
