import type { NodeId } from '@mycelium/interface'
import type { Membership } from '@mycelium/raft/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  type Replica,
  type Plan,
  planMembers,
  type PlanInput,
  votersWanted,
} from '../../../src/core/membership/plan-members.ts'

const REPLACE_AFTER_MS = 60_000
const NOW = 1_000_000

const keeperArbitrary = (raftId: string): fc.Arbitrary<Replica> =>
  fc
    .record({
      maySteer: fc.boolean(),
      isSuperseded: fc.boolean(),
      isActive: fc.boolean(),
      silentMs: fc.constantFrom(1_000, 59_000, 61_000),
      lag: fc.constantFrom(0, 500, 5_000),
      uptimeMs: fc.nat(5),
      isDrained: fc.constantFrom(false, false, false, true),
      pin: fc.constantFrom(undefined, undefined, 'voter', 'learner', 'removed'),
    })
    .map(({ silentMs, pin, isActive, ...rest }) => ({
      raftId,
      node: raftId as NodeId,
      isActive,
      ...(!isActive && { silentSince: NOW - silentMs }),
      ...rest,
      ...(pin && { pin }),
    }))

/** Generates reachable group states: the leader is an active voter, and a majority is active. */
const inputArbitrary: fc.Arbitrary<PlanInput> = fc
  .record({ voters: fc.integer({ min: 1, max: 7 }), learners: fc.nat(5), others: fc.nat(3) })
  .chain(({ voters, learners, others }) => {
    const ids = Array.from({ length: voters + learners + others }, (_, at) => `n${at}`)
    return fc
      .tuple(fc.tuple(...ids.map(keeperArbitrary)), fc.constantFrom(1, 3, 5, 7))
      .map(([replicas, votersMax]) => {
        const majority = Math.floor(voters / 2) + 1
        const membership: Membership = {
          voters: ids.slice(0, voters),
          learners: ids.slice(voters, voters + learners),
          votersOutgoing: [],
          learnersNext: [],
          autoLeave: false,
        }
        return {
          self: 'n0',
          membership,
          replicas: replicas.map((one, at) => {
            if (at >= voters + learners) {
              const { lag: _, silentSince: __, ...rest } = one
              return { ...rest, isActive: false, maySteer: true, isSuperseded: false }
            }
            if (at >= majority) return one
            const { silentSince: _, ...rest } = one
            return { ...rest, isActive: true, isSuperseded: at !== 0 && one.isSuperseded }
          }),
          now: NOW,
          votersMax,
          replaceAfterMs: REPLACE_AFTER_MS,
        }
      })
  })

/** Returns the group after a plan has been executed. */
function carriedOut(input: PlanInput, plan: Plan): PlanInput {
  if (plan.type === 'hand-over') return { ...input, self: plan.to }
  const voters = new Set(input.membership.voters)
  const learners = new Set(input.membership.learners)
  for (const { type, id } of plan.change.changes) {
    voters.delete(id)
    learners.delete(id)
    if (type === 'add-voter') voters.add(id)
    if (type === 'add-learner') learners.add(id)
  }
  return {
    ...input,
    membership: { ...input.membership, voters: [...voters], learners: [...learners] },
    // An added node responds and catches up. A removed node no longer offers itself.
    replicas: input.replicas
      .filter(({ raftId, pin }) => voters.has(raftId) || learners.has(raftId) || !pin)
      .map((one) =>
        one.lag === undefined && learners.has(one.raftId)
          ? { ...one, lag: 0, isActive: true }
          : one,
      ),
  }
}

/** Executes plans until none is due, and returns every state on the way. */
function settled(input: PlanInput): readonly PlanInput[] {
  const all = [input]
  for (let steps = 0; steps < 40; steps++) {
    const last = all.at(-1) ?? input
    const plan = planMembers(last)
    if (plan === undefined) return all
    all.push(carriedOut(last, plan))
  }
  throw new Error(`no end: ${JSON.stringify(all.slice(-3).map(({ membership }) => membership))}`)
}

const byId = ({ replicas }: PlanInput): ReadonlyMap<string, Replica> =>
  new Map(replicas.map((one) => [one.raftId, one]))

describe('planMembers', () => {
  it('terminates', async () => {
    await fc.assert(
      fc.property(inputArbitrary, (input) => void settled(input)),
      { numRuns: 500 },
    )
  })

  it('lets a drained machine lead or vote only if no other can', async () => {
    const property = fc.property(inputArbitrary, (input) => {
      const well = { maySteer: true, isSuperseded: false, isActive: true, lag: 0 }
      const replicas = input.replicas.map(({ pin: _, silentSince: __, ...one }) => ({
        ...one,
        ...well,
      }))
      const end = settled({ ...input, replicas }).at(-1) ?? input
      const { voters, learners } = end.membership
      const isDrained = (id: string): boolean => byId(end).get(id)?.isDrained === true
      if (isDrained(end.self)) expect(voters.filter((id) => !isDrained(id))).toEqual([])
      if (voters.some(isDrained)) expect(learners.filter((id) => !isDrained(id))).toEqual([])
    })
    await fc.assert(property, { numRuns: 500 })
  })

  it('never proposes a voter set without an active majority', async () => {
    const property = fc.property(inputArbitrary, (input) => {
      for (const step of settled(input)) {
        const plan = planMembers(step)
        if (plan?.type !== 'change') continue
        const { voters } = carriedOut(step, plan).membership
        const replicas = byId(step)
        const isHeard = (id: string): boolean =>
          id === step.self || replicas.get(id)?.isActive === true
        const heard = voters.filter(isHeard)
        const wereHeard = step.membership.voters.every((id) => voters.includes(id))
          ? heard.length * 2 > voters.length || step.membership.voters.length === voters.length
          : heard.length * 2 > voters.length
        expect(wereHeard).toBe(true)
      }
    })
    await fc.assert(property, { numRuns: 500 })
  })

  it('never reduces the number of voters because one is unreachable', async () => {
    const property = fc.property(inputArbitrary, (input) => {
      const unpinned = input.replicas.map(({ pin: _, ...rest }) => ({
        ...rest,
        isSuperseded: false,
      }))
      const start = { ...input, replicas: unpinned, votersMax: 7 }
      const voters = start.membership.voters.length
      const odd = voters % 2 === 1 ? voters : voters - 1
      for (const { membership } of settled(start)) {
        expect(membership.voters.length).toBeGreaterThanOrEqual(odd)
      }
    })
    await fc.assert(property, { numRuns: 500 })
  })

  it('ends with an odd number of voters, none of them pinned as removed or learner', async () => {
    const property = fc.property(inputArbitrary, (input) => {
      const end = settled(input).at(-1) ?? input
      const replicas = byId(end)
      const { voters } = end.membership
      const isGood = (id: string): boolean => {
        const pin = replicas.get(id)?.pin
        return pin !== 'removed' && pin !== 'learner'
      }
      const active = voters.filter((id) => id === end.self || replicas.get(id)?.isActive)
      // Nothing can change while too few voters are active, and some node must remain a voter.
      if (active.length < voters.length || !voters.some(isGood)) return
      expect(voters.filter((id) => !isGood(id))).toEqual([])
      // The planner waits for learners that are not ready, instead of demoting voters temporarily.
      const isReady = (id: string): boolean => {
        const one = replicas.get(id)
        return !one?.maySteer || (one.isActive && (one.lag ?? 0) <= 1_000)
      }
      if (end.membership.learners.every(isReady)) expect(voters.length % 2).toBe(1)
    })
    await fc.assert(property, { numRuns: 500 })
  })
})

describe('votersWanted', () => {
  it.each([
    [1, 5, 1],
    [2, 5, 1],
    [3, 5, 3],
    [4, 5, 3],
    [5, 5, 5],
    [9, 5, 5],
    [9, 7, 7],
    [0, 5, 1],
    [5, 3, 3],
  ])('with %i eligible nodes and a limit of %i is %i', (fit, votersMax, wanted) => {
    expect(votersWanted(fit, votersMax)).toBe(wanted)
  })
})

it('keeps a witness only for its own pair, and adds one only for two active voters', async () => {
  const [old, offered] = ['@third/nas/old', '@third/nas/new']
  const few = inputArbitrary.filter(({ membership: { voters } }) => voters.length <= 3)
  await fc.assert(
    fc.property(few, fc.boolean(), fc.boolean(), (input, isOffered, isWitnessListed) => {
      const { voters: machines, learners } = input.membership
      const voters = machines.length === 2 ? [old, ...machines] : machines
      const plan = planMembers({
        ...input,
        replicas: input.replicas.slice(0, machines.length + learners.length),
        membership: { ...input.membership, voters },
        offeredWitness: isOffered ? offered : undefined,
        isWitnessListed,
      })
      const next = new Set(voters)
      for (const { type, id } of plan?.type === 'change' ? plan.change.changes : []) {
        if (type === 'add-voter') next.add(id)
        else next.delete(id)
        if (id === old) expect(type).toBe('remove')
      }
      if (next.has(old)) expect([...next]).toEqual(voters)
      if (!next.has(offered)) return
      const there = input.replicas.filter(({ raftId, isActive }) => isActive && next.has(raftId))
      expect([next.size, there.length]).toEqual([3, 2])
      expect(input.votersMax).toBeGreaterThan(1)
    }),
    { numRuns: 1_000 },
  )
})

describe('with sites', () => {
  /** Returns a healthy group. Each letter is the site of a node, and the first three vote. */
  function groupIn(sites: string, more: Record<number, Partial<Replica>> = {}): PlanInput {
    const ids = [...sites].map((_, at) => `n${at}`)
    const replicas = ids.map((raftId, at) => ({
      ...{ raftId, node: raftId as NodeId, site: sites.charAt(at), uptimeMs: 0, lag: 0 },
      ...{ maySteer: true, isSuperseded: false, isActive: true, ...more[at] },
    }))
    const joint = { votersOutgoing: [], learnersNext: [], autoLeave: false }
    const membership = { ...joint, voters: ids.slice(0, 3), learners: ids.slice(3) }
    const limits = { votersMax: 5, replaceAfterMs: REPLACE_AFTER_MS }
    return { self: 'n0', membership, replicas, now: NOW, ...limits }
  }

  function votingSites(input: PlanInput): string[] {
    const last = settled(input).at(-1) ?? input
    return last.membership.voters.map((id) => byId(last).get(id)?.site ?? '').sort()
  }

  const silent = (ms: number) => ({ isActive: false, silentSince: NOW - ms })
  const PINNED = { pin: 'voter' } as const

  it.each<[string, Record<number, Partial<Replica>>, string]>([
    ['aaabc', {}, 'abc'],
    ['aabbc', {}, 'aabbc'],
    ['aaabb', {}, 'aaabb'],
    ['abca', { 2: silent(1_000) }, 'abc'],
    ['abca', { 2: silent(REPLACE_AFTER_MS) }, 'aab'],
    ['abcac', { 2: silent(REPLACE_AFTER_MS) }, 'abc'],
    ['abca', { 2: { isDrained: true } }, 'aab'],
    ['aabc', { 0: PINNED, 1: PINNED }, 'aab'],
  ])('of %s with %j, %s vote', (sites, more, expected) => {
    expect(votingSites(groupIn(sites, more)).join('')).toBe(expected)
  })

  it('a majority remains without any one of three or more sites', async () => {
    const sites = fc.array(fc.constantFrom(...'abcd'), { minLength: 3, maxLength: 12 })
    const several = sites.filter((all) => new Set(all).size >= 3)
    await fc.assert(
      fc.property(several, fc.constantFrom(3, 5, 7), (all, votersMax) => {
        const voting = votingSites({ ...groupIn(all.join('')), votersMax })
        for (const site of all)
          expect(2 * voting.filter((one) => one !== site).length).toBeGreaterThan(voting.length)
      }),
    )
  })

  it('the changes end in any state', async () => {
    const sites = fc.array(fc.constantFrom(undefined, ...'abc'), { minLength: 15, maxLength: 15 })
    await fc.assert(
      fc.property(inputArbitrary, sites, (input, all) => {
        const replicas = input.replicas.map((one, at) => ({ ...one, site: all[at] }))
        expect(planMembers(settled({ ...input, replicas }).at(-1)!)).toBeUndefined()
      }),
      { numRuns: 1_000 },
    )
  })
})
