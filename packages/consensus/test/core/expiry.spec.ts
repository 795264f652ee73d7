/**
 * Tests entries that expire after starting a height. They would leave it empty and escape the
 * quotas.
 */
import { expect, test } from 'vitest'
import { crypto } from '../../sim/results/record.ts'
import { DAY_MS, EVIDENCE_DAYS } from '../../src/constants.ts'
import type { Entry } from '../../src/core/entry.ts'
import { encodeEvidence } from '../../src/core/evidence.ts'
import { SEAL_ENTRY } from '../../src/core/finality.ts'
import { COMMITMENT, NONCE_BYTES, SEAL, SPEC } from '../../src/core/results/documents.ts'
import { inOrder } from '../../src/core/results/evidence.ts'
import { hashOf, sign } from '../../src/core/signed.ts'
import { encode } from '../../src/wire.ts'
import { AUTHORS, Bench, NOW } from './replica-kit.ts'

const LIAR = AUTHORS[1]!
const HASH = '0'.repeat(64)

function sealOf({ ledger }: Bench, expiresAt: number): Entry {
  const spec = sign(LIAR, SPEC, {
    asker: LIAR.node,
    program: 'double',
    input: HASH,
    inputBytes: 0,
    workers: ledger.members.slice(2),
    liarsMax: 1,
    expiresAt,
    nonce: new Uint8Array(NONCE_BYTES),
    group: { log: ledger.roster.log, height: 1 },
  })
  const seal = { spec: hashOf(crypto, SPEC, spec.body), expiresAt, digests: [HASH, HASH] }
  return { type: 'seal', data: encode(SEAL_ENTRY, { spec, seal: sign(LIAR, SEAL, seal) }) }
}

function evidenceOf(countsUntil: number): Entry {
  const expiresAt = countsUntil - EVIDENCE_DAYS * DAY_MS
  const commit = (digest: string) => sign(LIAR, COMMITMENT, { spec: HASH, expiresAt, digest })
  const pair = inOrder(crypto, COMMITMENT, [commit(HASH), commit('1'.repeat(64))])
  return { type: 'evidence', data: encodeEvidence({ type: 'commitments', pair }) }
}

/**
 * Returns how many entries the member proposes two views later, or undefined if it abandons no
 * view.
 */
function outcomeOf(bench: Bench, entry: Entry): number | undefined {
  const { replica, now } = bench
  bench.offer(1, [entry])
  Object.assign(now, { monotonicMs: 1_250, unixMs: NOW + 1_250 })
  if (!replica.endTurn(now).some(({ type }) => type === 'note')) return undefined
  now.unixMs += 1_500
  const proof = [1, 2].map((view) => bench.quorum('nullify', view))
  return bench
    .hear(2, { type: 'enter', height: 1, proof })
    .flatMap((it) =>
      it.type === 'send' && it.message.type === 'propose' ? it.message.block.entries : [],
    ).length
}

test.each([
  [1_250, 1],
  [1_249, undefined],
  [1_250 - 600_000, undefined],
])('a seal with %i ms left is either proposed or starts no height', (leftMs, count) => {
  const bench = new Bench()
  expect(outcomeOf(bench, sealOf(bench, NOW + leftMs))).toBe(count)
})

test.each([
  [601_250, 1],
  [1_250, undefined],
])('evidence with %i ms left is either proposed or starts no height', (leftMs, count) => {
  expect(outcomeOf(new Bench(), evidenceOf(NOW + leftMs))).toBe(count)
})
