import { expect, it } from 'vitest'
import { checkJudges } from '../../src/component/running.ts'
import {
  DAILY_SEATS_MAX,
  mandateOf,
  maySeat,
  objectionTo,
  type Outlook,
  outlookOf,
  ruleFor,
} from '../../src/component/proposal-checks.ts'
import { type Motion, PROPOSAL_BODY, wordsOf } from '../../src/component/proposal.ts'
import { NOTHING_RESOLVED, decidedStateAfter } from '../../src/component/decided-state.ts'
import { DAY_MS } from '../../src/constants.ts'
import { encodeMemberChange } from '../../src/core/members.ts'
import { type Author, sign } from '../../src/core/signed.ts'
import { authorOf, networkOfFour, type PaperNetwork, seatOf, stateBy } from './network-kit.ts'

const outlookOn = ({ state, all }: PaperNetwork): Outlook =>
  outlookOf(state, [], {
    resolved: NOTHING_RESOLVED,
    deciders: all.map(({ node }) => node),
    barred: [],
    liars: [],
  })

const exclusionOf = ({ node }: Author, lastNumber = 0): Motion => ({
  type: 'exclude',
  node,
  lastNumber,
})

it('signs no mandate that adds or drops a member or a permit', async () => {
  const outlook = outlookOn(await networkOfFour())
  const { members, permits } = mandateOf(outlook)
  const objection = (changes: object): string | undefined =>
    objectionTo({ type: 'membership', mandate: { members, permits, ...changes } }, outlook)
  expect(objection({})).toBeUndefined()
  for (const changes of [
    { members: [...members, authorOf().node] },
    { members: members.slice(1) },
    { permits: [...permits, `node-revoked ${members[0]} removed`] },
    { permits: permits.slice(1) },
  ]) {
    expect(objection(changes)).toContain('not as it says')
  }
})

it('signs no exclusion that undoes admissions, or leaves room for later facts', async () => {
  const net = await networkOfFour()
  const signs = (last: number): boolean =>
    !objectionTo(exclusionOf(net.all[0], last), outlookOn(net))
  expect([2, 3, 4].map(signs)).toEqual([false, true, false])
})

it('lets no node put its exclusion off by stating what is decided or known', async () => {
  const net = await networkOfFour()
  const [a, b, c, d] = net.all
  const body = {
    log: '00'.repeat(32),
    nonce: new Uint8Array(16),
    expiresAt: 0,
    motion: exclusionOf(c),
  }
  const resolved = decidedStateAfter(NOTHING_RESOLVED, sign(a, PROPOSAL_BODY, body))
  stateBy(net.state, d, { kind: 'node-revoked', node: c.signer.publicKey, reason: 'removed' })
  stateBy(net.state, d, { kind: 'authority-added', node: b.signer.publicKey })
  expect(objectionTo(exclusionOf(d), { ...outlookOn(net), resolved })).toBeUndefined()
})

it('has no rule for an exclusion without evidence, nor for the end of the quorum', async () => {
  const net = await networkOfFour()
  const [honest, liar] = net.all
  const outlook = { ...outlookOn(net), liars: [liar.node] }
  expect(ruleFor(exclusionOf(liar), outlook)).toBe('exclude-proven')
  expect(ruleFor(exclusionOf(honest), outlook)).toBeUndefined()
  expect(ruleFor({ type: 'membership', mandate: undefined }, outlook)).toBeUndefined()
  expect(
    objectionTo({ type: 'policy', name: 'membership', value: 'authority' }, outlook),
  ).toBeDefined()
})

it('shows neither control characters nor sentences of a proposer', () => {
  expect(wordsOf({ type: 'policy', name: '\u001b[2J', value: '1\n' })).toBe('policy ??2J 1?')
  expect(wordsOf({ type: 'policy', name: 'a.b', value: '1: run x' })).toBe('policy a.b 1??run?x')
})

it('bounds the vote keys that one node gets in a day', () => {
  const author = authorOf()
  const change = encodeMemberChange({ type: 'seat', seat: seatOf(author) })
  const body = { type: 'change', ...change, after: 0, proposer: author.node, expiresAt: 0 } as const
  const entries = Array.from({ length: DAILY_SEATS_MAX }, (_, time) => ({ body, header: { time } }))
  expect(maySeat(author.node, entries, DAY_MS - 1)).toBe(false)
  expect(maySeat(author.node, entries, DAY_MS)).toBe(true)
  expect(maySeat(authorOf().node, entries, DAY_MS - 1)).toBe(true)
})

it('asks for no final result while a quorum is away', () => {
  const members = Array.from({ length: 4 }, () => authorOf().node)
  expect(() => checkJudges(members, members.slice(1))).not.toThrow()
  expect(() => checkJudges(members, [...members.slice(2), authorOf().node])).toThrow('2 can vote')
})
