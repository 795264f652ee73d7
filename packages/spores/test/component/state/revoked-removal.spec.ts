/** Tests that a revoked node's Raft membership and records are removed. */
import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { POLL_INTERVAL_MS, RevokedRemoval } from '../../../src/component/state/revoked-removal.ts'

const WELL = 'well' as NodeId
const REVOKED = 'revoked' as NodeId

/** Creates a network of two replicas, each of which has a record until it is removed. */
function makeNetwork() {
  const clock = createVirtualClock()
  const state = {
    mayRemove: true,
    hasLeader: true,
    isAllowed: true,
    revoked: new Set<NodeId>(),
    members: [WELL, REVOKED],
    records: [WELL, REVOKED].map((node) => ({ node, key: `nodes/${node}` })),
    staleReads: 0,
    logged: [] as string[],
  }
  const change = async (act: () => void): Promise<void> => {
    await Promise.resolve()
    if (!state.hasLeader) throw new Error('no leader')
    if (!state.isAllowed) throw new Error('refused')
    act()
  }
  const logger = {
    log: (level: string, event: string) => {
      if (level === 'warn') state.logged.push(event)
    },
  }
  const removal = new RevokedRemoval(
    { clock, logger },
    {
      mayRemove: () => state.mayRemove,
      isRevoked: (node) => state.revoked.has(node),
      records: () => state.records,
      members: async () => {
        state.staleReads++
        await Promise.resolve()
        if (!state.hasLeader) throw new Error('no leader')
        return state.members
      },
      deleteRecord: (key) => {
        return change(() => {
          state.records = state.records.filter((one) => one.key !== key)
        })
      },
      removeMember: (node) => {
        return change(() => {
          state.members = state.members.filter((one) => one !== node)
        })
      },
    },
  )
  return { clock, state, removal }
}

const ALL_GONE = { members: [WELL], records: [{ node: WELL, key: `nodes/${WELL}` }] }

it('removes a member and its records as soon as it is notified of a revocation', async () => {
  const { clock, state, removal } = makeNetwork()
  removal.reconcile()
  await clock.advance(0)
  expect(state.members).toHaveLength(2)
  state.revoked.add(REVOKED)
  removal.reconcile()
  await clock.advance(0)
  expect(state).toMatchObject({ ...ALL_GONE, logged: [] })
})

it('tries again until there is a leader', async () => {
  const { clock, state, removal } = makeNetwork()
  Object.assign(state, { hasLeader: false, revoked: new Set([REVOKED]) })
  removal.reconcile()
  await clock.advance(3 * POLL_INTERVAL_MS)
  expect(state.members).toHaveLength(2)
  state.hasLeader = true
  await clock.advance(POLL_INTERVAL_MS)
  expect(state).toMatchObject(ALL_GONE)
})

it('logs a refusal only once, however often it retries', async () => {
  const { clock, state, removal } = makeNetwork()
  Object.assign(state, { isAllowed: false, revoked: new Set([REVOKED]) })
  removal.reconcile()
  await clock.advance(5 * POLL_INTERVAL_MS)
  expect(state.staleReads).toBe(6)
  expect(state.logged).toEqual(['revoked nodes are not removed yet'])
  state.isAllowed = true
  await clock.advance(POLL_INTERVAL_MS)
  expect(state).toMatchObject(ALL_GONE)
})

it('starts once this node is permitted to remove, even without a notification', async () => {
  const { clock, state, removal } = makeNetwork()
  Object.assign(state, { mayRemove: false, revoked: new Set([REVOKED]) })
  removal.reconcile()
  await clock.advance(POLL_INTERVAL_MS)
  expect(state).toMatchObject({ staleReads: 0, members: [WELL, REVOKED] })
  state.mayRemove = true
  await clock.advance(POLL_INTERVAL_MS)
  expect(state).toMatchObject(ALL_GONE)
})

it('coalesces notifications during a pass into one more pass, and keeps one timer', async () => {
  const { clock, state, removal } = makeNetwork()
  for (let times = 0; times < 5; times++) removal.reconcile()
  await clock.advance(0)
  expect(state.staleReads).toBe(2)
  removal.reconcile()
  await clock.advance(0)
  expect(state.staleReads).toBe(3)
  expect(clock.pendingCount).toBe(1)
})

it('stops in the middle of a pass without logging a warning', async () => {
  const { state, removal } = makeNetwork()
  Object.assign(state, { isAllowed: false, revoked: new Set([REVOKED]) })
  removal.reconcile()
  await removal[Symbol.asyncDispose]()
  expect(state).toMatchObject({ staleReads: 1, logged: [] })
  expect(state.members).toHaveLength(2)
})

it('does nothing after it is disposed', async () => {
  const { clock, state, removal } = makeNetwork()
  removal.reconcile()
  await removal[Symbol.asyncDispose]()
  state.revoked.add(REVOKED)
  removal.reconcile()
  await clock.advance(POLL_INTERVAL_MS)
  expect(state.members).toHaveLength(2)
  expect(clock.pendingCount).toBe(0)
})
