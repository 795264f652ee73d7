/** Tests trust scores, and the evidence that proves a member faulty. */
import { createCrypto } from '@mycelium/identity'
import { expect, test } from 'vitest'
import { DAY_MS } from '../src/constants.ts'
import { votesEvidenceOf } from '../src/core/evidence.ts'
import { encodeMessage } from '../src/core/messages.ts'
import * as api from '../src/index.ts'
import { change, code, Group } from './group-kit.ts'

const task = (byte: number): api.Task => ({ program: 'p', input: Uint8Array.of(byte) })
const trustIn = (group: Group): unknown[] =>
  [0, 1, 2, 3].map((at) => group.at(0).trustOf(group.node(at)))
const pardon = (group: Group, at: number): Promise<unknown> =>
  group.run(group.at(0).decide(api.encodeMemberChange({ type: 'pardon', node: group.node(at) })))

test('final results earn one certified point per day, and idleness loses points', async () => {
  const group = await new Group(4, 1).start()
  const peers = [0, 1, 2].map((at) => group.node(at))
  const { certificate } = await group.run(group.at(4).verifyFinally(task(1), { peers }))
  const roster = api.checkLineage(group.at(4).lineage())
  expect(api.checkResultCertificate(certificate, roster).isFinal).toBe(true)
  expect(() => api.checkResultCertificate(certificate)).toThrow(api.UnprovenError)
  const other = await group.run(group.at(0).verifyFinally(task(2), { peers }))
  const { sealProof } = other.certificate
  expect(() => api.checkResultCertificate({ ...certificate, sealProof }, roster)).toThrow(
    /not decided/,
  )
  expect(trustIn(group)).toEqual([101, 101, 101, 100])
  await group.clock.advance(DAY_MS)
  await group.run(group.at(0).verifyFinally(task(2), { peers }))
  await group.clock.advance(30 * DAY_MS)
  await group.run(group.at(0).decide(change('a')))
  expect(trustIn(group)).toEqual([102, 102, 102, 99])
  await group.clock.advance(200 * DAY_MS)
  await group.run(group.at(0).decide(change('a')))
  await group.start()
  const points = await group.at(4).explainTrust(group.node(0))
  expect(points.map(({ cause, trust }) => `${cause} ${trust}`)).toEqual([
    'founder 100',
    'agreed 101',
    'agreed 102',
    'idle 10',
  ])
  expect(api.checkDecisionCertificate(points[1]!.certificate!, roster).type).toBe('result')
})

test('a contradicted node is barred for two days, and the third time until pardoned', async () => {
  const group = await new Group(4).start()
  const peers = [1, 2, 3].map((at) => group.node(at))
  group.machines[3]!.output = 2
  for (const trust of [25, 6, 1]) {
    expect(group.at(0).barredUntil(group.node(3))).toBeUndefined()
    await group.run(group.at(0).verifyFinally(task(trust), { peers }))
    expect(trustIn(group)[3]).toBe(trust)
    await group.clock.advance(2 * DAY_MS - 1)
    const { certificate } = await group.run(group.at(0).verifyFinally(task(0), { peers }))
    expect(certificate.spec.body.workers).not.toContain(group.node(3))
    await group.clock.advance(1)
  }
  expect(group.at(0).barredUntil(group.node(3))).toBe(Infinity)
  await pardon(group, 3)
  expect([trustIn(group)[3], group.at(0).barredUntil(group.node(3))]).toEqual([10, undefined])
})

test('a wrong result counts once, however often it is contradicted', async () => {
  const group = await new Group(4).start()
  group.machines[3]!.output = 2
  const wrong = await group.run(
    group.at(0).verify(task(1), { peers: [group.node(3)], liarsMax: 0 }),
  )
  const peers = [0, 1, 2].map((at) => group.node(at))
  for (const counts of [true, false]) {
    const final = await group.run(group.at(0).verifyFinally(task(1), { peers }))
    const pair = [wrong.certificate, final.certificate] as const
    expect(await group.run(group.at(0).report({ type: 'result', pair }))).toBe(counts)
  }
  expect(trustIn(group)[3]).toBe(25)
})

test('a double vote convicts even after the decision, and an outsider can verify it', async () => {
  const group = await new Group(4).start([0, 1, 2])
  await group.run(group.at(0).decide(change('a')))
  const lie = group.lie(3)
  for (const { body, signature } of lie.pair as readonly api.Signed<api.Vote>[]) {
    group.machines[3]!.transport.send(
      group.node(1),
      encodeMessage({ type: 'vote', vote: body, signature }),
    )
  }
  await group.clock.advance(5_000)
  expect(trustIn(group)).toEqual([100, 100, 100, 0])
  const evidence = (await group.at(0).explainTrust(group.node(3))).at(-1)!.evidence!
  expect(api.evidenceIdOf(evidence)).toBe(api.evidenceIdOf(lie))
  const file = api.encodeDossier({ lineage: group.at(0).lineage(), evidence })
  expect(api.checkDossier(api.decodeDossier(file))).toEqual({
    log: group.at(0).status.log,
    culprits: [group.node(3)],
  })
  expect(await group.run(group.at(0).report(lie))).toBe(false)
  await pardon(group, 3)
  expect(await group.run(group.at(0).report(group.lie(3, { height: 2 })))).toBe(false)
  expect(await group.run(group.at(0).report(group.lie(3, { height: 4 })))).toBe(true)
})

test.each([
  [30, true],
  [31, false],
])('evidence that is %i days old counts: %s', async (days, counts) => {
  const group = await new Group(2).start()
  await group.run(group.at(0).decide(change('a')))
  await group.clock.advance(days * DAY_MS)
  expect(await group.run(group.at(0).report(group.lie(1)))).toBe(counts)
})

test("neither honest votes nor votes forged in a member's name count as evidence", async () => {
  const group = await new Group(2, 1).start()
  const value = 'ab'.repeat(32)
  const beside = (other: api.Signed<api.Vote>): api.Evidence =>
    votesEvidenceOf(createCrypto(), group.vote(1, {}), other)
  const honest = [
    {},
    { value, view: 2 },
    { value, height: 2 },
    { value, log: value },
    { value, kind: 'notarize' },
  ] as const
  for (const evidence of [
    ...honest.map((said) => beside(group.vote(1, said))),
    beside(group.vote(0, { value })),
    beside({ ...group.vote(0, { value }), signer: group.node(1) }),
    group.lie(1, { kind: 'notarize' }),
    group.lie(1, { log: value }),
    group.lie(2),
    { type: 'votes', pair: group.lie(1).pair.toReversed() } as never,
  ]) {
    await expect(group.at(0).report(evidence)).rejects.toMatchObject(code('UNPROVEN'))
  }
})

test('a certificate proves its entry and no other', async () => {
  const group = await new Group(4).start()
  const decisions = await group.run(
    Promise.all(['a', 'b', 'c'].map((key) => group.at(0).decide(change(key)))),
  )
  const roster = api.checkLineage(group.at(0).lineage())
  for (const { certificate, key } of decisions)
    expect(api.checkDecisionCertificate(certificate, roster)).toMatchObject({ key })
  const { votes, entry } = decisions[2]!.certificate
  const { body } = votes[0]!
  const third = (vote: api.Signed<api.Vote>): api.DecisionCertificate => ({
    entry,
    votes: [group.vote(0, body), group.vote(1, body), vote],
  })
  api.checkDecisionCertificate(third(group.vote(2, body)), roster)
  const others = [{ view: 2 }, { height: 2 }, { kind: 'notarize' }, { log: body.value! }] as const
  for (const forged of [
    ...others.map((said) => third(group.vote(2, { ...body, ...said }))),
    third(group.vote(1, body)),
    third({ ...group.vote(1, body), signer: group.node(2) }),
    { entry, votes: votes.slice(1) },
    { votes, entry: { ...entry, index: 6 } },
    { votes, entry: { ...entry, body: { ...entry.body, data: Uint8Array.of(1) } } },
    { votes, entry: { ...entry, header: { ...entry.header, time: 1 } } },
  ]) {
    expect(() => api.checkDecisionCertificate(forged, roster)).toThrow(api.UnprovenError)
  }
})

test('identityScoreOf maps trust points to an identity score', () => {
  expect([0, 1, 100, 1_000].map(api.identityScoreOf)).toEqual([0, 500, 550, 1_000])
})
