/** Tests which proposals a member refuses to sign. */
import { expect, it } from 'vitest'
import { approvalMotionOf, COMPONENT_NAMES_MAX } from '../../src/component/archive-approvals.ts'
import { isCurrent } from '../../src/component/signed-genesis.ts'
import { checkJudges } from '../../src/component/running.ts'
import {
  DAILY_SEATS_MAX,
  mandateOf,
  maySeat,
  objectionTo,
  type NetworkView,
  networkViewOf,
  ruleFor,
} from '../../src/component/proposal-checks.ts'
import { type Motion, PROPOSAL_BODY, describeMotion } from '../../src/component/proposal.ts'
import { INITIAL_STATE, decidedStateAfter } from '../../src/component/decided-state.ts'
import { DAY_MS } from '../../src/constants.ts'
import { encodeMemberChange } from '../../src/core/members.ts'
import { type Author, sign } from '../../src/core/signed.ts'
import { authorOf, networkOfFour, type PaperNetwork, seatOf, stateBy } from './network-kit.ts'

const ID = 'ab'.repeat(32)

const viewOn = ({ state, all }: PaperNetwork): NetworkView =>
  networkViewOf(state, [], {
    decidedState: INITIAL_STATE,
    deciders: all.map(({ node }) => node),
    barred: [],
    liars: [],
  })

const exclusionOf = ({ node }: Author, lastNumber = 0): Motion => ({
  type: 'exclude',
  node,
  lastNumber,
})

it('rejects a quorum policy that adds or drops a member or a permit', async () => {
  const view = viewOn(await networkOfFour())
  const { members, permits } = mandateOf(view)
  const objection = (changes: object): string | undefined =>
    objectionTo({ type: 'membership', mandate: { members, permits, ...changes } }, view)
  expect(objection({})).toBeUndefined()
  for (const changes of [
    { members: [...members, authorOf().node] },
    { members: members.slice(1) },
    { permits: [...permits, `node-revoked ${members[0]} removed`] },
    { permits: permits.slice(1) },
  ]) {
    expect(objection(changes)).toContain('out of date')
  }
})

it('rejects an exclusion that undoes admissions or allows later facts', async () => {
  const net = await networkOfFour()
  const signs = (last: number): boolean => !objectionTo(exclusionOf(net.all[0], last), viewOn(net))
  expect([2, 3, 4].map(signs)).toEqual([false, true, false])
})

it('does not let a node delay its exclusion by restating decided or known facts', async () => {
  const net = await networkOfFour()
  const [a, b, c, d] = net.all
  const body = {
    log: '00'.repeat(32),
    nonce: new Uint8Array(16),
    expiresAt: 0,
    motion: exclusionOf(c),
  }
  const decidedState = decidedStateAfter(INITIAL_STATE, sign(a, PROPOSAL_BODY, body))
  stateBy(net.state, d, { kind: 'node-revoked', node: c.signer.publicKey, reason: 'removed' })
  stateBy(net.state, d, { kind: 'authority-added', node: b.signer.publicKey })
  expect(objectionTo(exclusionOf(d), { ...viewOn(net), decidedState })).toBeUndefined()
})

it('has no rule that approves an exclusion without evidence or disabling the quorum', async () => {
  const net = await networkOfFour()
  const [honest, liar] = net.all
  const view = { ...viewOn(net), liars: [liar.node] }
  expect(ruleFor(exclusionOf(liar), view)).toBe('exclude-proven')
  expect(ruleFor(exclusionOf(honest), view)).toBeUndefined()
  expect(ruleFor({ type: 'membership', mandate: undefined }, view)).toBeUndefined()
  expect(
    objectionTo({ type: 'policy', name: 'membership', value: 'authority' }, view),
  ).toBeDefined()
})

it('has no rule that approves code, or changes who approves it', async () => {
  const view = viewOn(await networkOfFour())
  expect(ruleFor({ type: 'policy', name: 'volumes.copies', value: '2' }, view)).toBe('policy')
  for (const motion of [
    { type: 'policy', name: 'upgrades', value: 'authority' } as const,
    approvalMotionOf({ kind: 'release', name: 'mycelium', id: ID }),
    approvalMotionOf({ kind: 'component', name: 'x'.repeat(32), id: ID }),
  ]) {
    expect([objectionTo(motion, view), ruleFor(motion, view)]).toEqual([undefined, undefined])
  }
  expect(objectionTo({ type: 'policy', name: 'upgrades', value: '1' }, view)).toContain('or quorum')
})

it('limits the names of approved components, so that the policies fit in a genesis', async () => {
  const view = viewOn(await networkOfFour())
  const motionOf = (index: number) =>
    approvalMotionOf({ kind: 'component', name: `c${index}`, id: ID })
  const objection = (count: number, motion: Motion): string | undefined => {
    const policies = Array.from(
      { length: count },
      (_, index) => [motionOf(index).name, ID] as const,
    )
    return objectionTo(motion, { ...view, decidedState: { ...INITIAL_STATE, policies } })
  }
  expect(objection(COMPONENT_NAMES_MAX - 1, motionOf(999))).toBeUndefined()
  expect(objection(COMPONENT_NAMES_MAX, motionOf(999))).toContain('which is the most')
  expect(objection(COMPONENT_NAMES_MAX, motionOf(0))).toBeUndefined()
  expect(
    objection(COMPONENT_NAMES_MAX, approvalMotionOf({ kind: 'release', name: '', id: ID })),
  ).toBeUndefined()
})

it('takes its log for current only if an honest node is level and none is ahead', async () => {
  const { state, all } = await networkOfFour()
  const own = { log: ID, height: 5 }
  const given = (...heights: number[]): boolean =>
    isCurrent(own, state, new Map(heights.map((height, at) => [all[at]!.node, { ...own, height }])))
  expect([given(5), given(5, 9), given(5, 5, 9, 9)]).toEqual([false, false, false])
  expect([given(5, 5), given(5, 4, 9)]).toEqual([true, true])
})

it('masks control characters and free text from a proposer', () => {
  expect(describeMotion({ type: 'policy', name: '\u001b[2J', value: '1\n' })).toBe('policy ??2J 1?')
  expect(describeMotion({ type: 'policy', name: 'a.b', value: '1: run x' })).toBe(
    'policy a.b 1??run?x',
  )
})

it('limits the vote keys that one node gets per day', () => {
  const author = authorOf()
  const change = encodeMemberChange({ type: 'seat', seat: seatOf(author) })
  const body = { type: 'change', ...change, after: 0, proposer: author.node, expiresAt: 0 } as const
  const entries = Array.from({ length: DAILY_SEATS_MAX }, (_, time) => ({ body, header: { time } }))
  expect(maySeat(author.node, entries, DAY_MS - 1)).toBe(false)
  expect(maySeat(author.node, entries, DAY_MS)).toBe(true)
  expect(maySeat(authorOf().node, entries, DAY_MS - 1)).toBe(true)
})

it('refuses to request a final result while no quorum is reachable', () => {
  const members = Array.from({ length: 4 }, () => authorOf().node)
  expect(() => checkJudges(members, members.slice(1))).not.toThrow()
  expect(() => checkJudges(members, [...members.slice(2), authorOf().node])).toThrow('2 can vote')
})
