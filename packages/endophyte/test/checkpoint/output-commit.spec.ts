import type { Clock, NodeId } from '@mycelium/interface'
import type { HeldLease } from '@mycelium/lease'
import { createBoottimeClock } from '@mycelium/ram'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, test } from 'vitest'
import type { ActiveEffect, ActiveInput } from '../../src/core/active/active-steps.ts'
import { ActiveCore } from '../../src/core/active/active.ts'
import { encodeVmRecord } from '../../src/core/vm-record.ts'
import { OutputCommit } from '../../src/checkpoint/output-commit.ts'
import { StatusLines } from '../../src/status-lines.ts'

function createCommit(
  lease: Partial<HeldLease>,
  shown: string[],
  unsettled: () => Promise<void> | undefined,
  clock: Clock = createBoottimeClock(),
): OutputCommit {
  return new OutputCommit(
    {
      lease: lease as HeldLease,
      clock,
      unprotected: 'continue',
      lines: new StatusLines(() => {}),
      signal: new AbortController().signal,
      emit: (name, detail) => {
        if (name === 'output' && 'lines' in detail) shown.push(...detail.lines)
      },
      waiting: () => {},
      unsettled,
      blocked: () => {},
      leaseChanged: () => {},
      confirmed: () => {},
      updated: () => {},
      stopped: () => {},
    },
    encodeVmRecord({ state: 'running', inSync: ['b' as NodeId] }),
  )
}

test('a departed standby stays in the record until flushed data is durable locally', async () => {
  const settled = Promise.withResolvers<void>()
  const updated = Promise.withResolvers<void>()
  let updates = 0
  const lease: Partial<HeldLease> = {
    update: async () => {
      updates++
      updated.resolve()
    },
  }
  const shown: string[] = []
  const commit = createCommit(lease, shown, () => settled.promise)
  commit.print(['committed'])
  commit.protect({ type: 'begin' })
  await new Promise((resolve) => setImmediate(resolve))
  expect([updates, shown]).toEqual([0, []])
  settled.resolve()
  await updated.promise
  await new Promise((resolve) => setImmediate(resolve))
  expect([updates, shown]).toEqual([1, ['committed']])
})

test('the screen waits for the next checkpoint, and asks for it', () => {
  const shown: string[] = []
  const commit = createCommit({ update: async () => {} }, [], () => undefined)
  commit.whenCommitted(() => shown.push('first'))
  expect(commit.isWaiting).toBe(true)
  commit.sealed(commit.capture(), 1)
  commit.whenCommitted(() => shown.push('second'))
  expect(shown).toEqual([])
  commit.protect({ type: 'acknowledged', epoch: 1, by: ['b' as NodeId] })
  expect(shown).toEqual(['first'])
  commit.isBestEffort = true
  commit.whenCommitted(() => shown.push('third'))
  expect(shown).toEqual(['first', 'second', 'third'])
})

test.for([
  [
    'is recorded after the slowest election without a split vote',
    2_500,
    { first: { type: 'transfer' } },
  ],
  [
    'is given up if no leader appears, so that the guest goes on',
    Infinity,
    { type: 'stay', error: { code: 'ERR_ENDOPHYTE_NOT_MOVED' } },
  ],
] as const)('a departure %s', async ([, leaderlessMs, expected]) => {
  const clock = createVirtualClock()
  const update = async (): Promise<void> => {
    if (clock.now() < leaderlessMs) throw new Error('there is no leader')
  }
  const commit = createCommit({ update }, [], () => undefined, clock)
  const [node, to] = ['a', 'b'] as [NodeId, NodeId]
  commit.protect({ type: 'acknowledged', epoch: 1, by: [to] })
  commit.protect({
    type: 'depart',
    departure: { node, to, checkpoint: 2, stoppedAt: 0, bootId: 'x' },
  })
  commit.protect({ type: 'acknowledged', epoch: 2, by: [to] })
  const core = new ActiveCore('vm')
  const lease = { epoch: 1n, lasts: true, validUntil: 0, lost: new AbortController().signal }
  const step = (input: ActiveInput): ActiveEffect | undefined => {
    const { inSync, hasDeparted } = commit
    const facts = { lease, hasDisk: false, inSync, connected: [to], hasDeparted }
    return core.step(input, { ...facts, now: clock.now() }).at(-1)
  }
  let effect = step({ type: 'arrived', to })
  while (effect === undefined && clock.now() < 10_000) {
    await clock.advance(50)
    effect = step({ type: 'tick' })
  }
  expect(effect).toMatchObject(expected)
})

test('a lease that becomes required holds output, even if it is found late just then', () => {
  const shown: string[] = []
  const late = { lasts: true, validUntil: 0, addEventListener: () => {}, update: async () => {} }
  const commit = createCommit(late, shown, () => undefined)
  commit.isLeaseRequired = true
  commit.print(['line'])
  commit.sealed(commit.capture(), 1)
  commit.protect({ type: 'acknowledged', epoch: 1, by: ['b' as NodeId] })
  expect(shown).toEqual([])
})
