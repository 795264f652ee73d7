/** Combines and alters signed documents, to frame honest peers or to certify a wrong result. */
import assert from 'node:assert/strict'
import { proveResult, type ResultCertificate } from '../../src/core/results/certificate.ts'
import { proveResultEvidence, type ResultEvidence } from '../../src/core/results/evidence.ts'
import { hashOfBytes, unlessRefused, type Signed } from '../../src/core/signed.ts'
import { compute, crypto, type SeedRecord } from './record.ts'

export function forge(record: SeedRecord): void {
  const { random, coverage } = record.world
  const seals = [...record.askings.values()].flatMap((asking) => [...asking.seals.values()])
  const two = <A, B>(
    as: readonly Signed<A>[],
    bs: readonly Signed<B>[],
    change: Partial<B>,
  ): [Signed<A>, Signed<B>][] => {
    const a = record.pick(as)
    const b = record.pick(bs.filter(({ signer }) => signer === a?.signer || random.below(4) === 0))
    if (a === undefined || b === undefined) return []
    return [
      [a, b],
      [a, { ...b, body: { ...b.body, ...change } }],
    ]
  }
  const digest = hashOfBytes(crypto, random.bytes(1))
  const { commitments, openings, certificates } = record
  const forged: ResultEvidence[] = [
    ...two(commitments, commitments, { digest }).map((pair) => ({
      type: 'commitments' as const,
      pair,
    })),
    ...two(seals, seals, { digests: [digest] }).map((pair) => ({ type: 'seals' as const, pair })),
    ...two(commitments, openings, { result: digest }).map((pair) => ({
      type: 'opening' as const,
      pair,
    })),
  ]
  const [one, other] = [record.pick(certificates), record.pick(certificates)]
  if (one !== undefined && other !== undefined) {
    forged.push({ type: 'result', pair: [one, other] })
    const lies = one.openings.filter(({ signer }) => record.liars.includes(signer))
    checkSpliced(record, {
      ...one,
      openings: record.pick([lies, [...lies, ...lies], other.openings]) ?? [],
    })
  }
  for (const evidence of forged) {
    const guilty = unlessRefused(() => proveResultEvidence(crypto, evidence, record.isFinal))
    assert.ok(!guilty?.some((node) => record.honest.includes(node)), `S5: by ${evidence.type}`)
    coverage.hit(`${guilty ? 'evidence' : 'forgery refused'}: ${evidence.type}`)
  }
}

function checkSpliced(record: SeedRecord, certificate: ResultCertificate): void {
  const proven = unlessRefused(() => proveResult(crypto, certificate, record.isFinal))
  const right = hashOfBytes(crypto, compute(record.askingOf(certificate.seal.body.spec).input))
  assert.equal(proven?.result ?? right, right, 'S2: a wrong result is certified')
}
