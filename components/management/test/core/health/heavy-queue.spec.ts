import type { HeavyJob } from '@mycelium/component'
import { expect, test } from 'vitest'
import { HeavyQueue } from '../../../src/core/health/heavy-queue.ts'

const MINUTE_MS = 60_000

/** Returns a queue with these jobs. The name of each begins with its kind. */
function queueOf(cores: number, ranks: Record<string, number>) {
  const queue = new HeavyQueue<HeavyJob>(cores)
  const jobs = new Map<string, HeavyJob>()
  const add = (name: string, rank: number, now: number): void => {
    const job = { kind: name.split(' ')[0] as HeavyJob['kind'], name, rank }
    jobs.set(name, job)
    queue.add(job, now)
  }
  for (const [name, rank] of Object.entries(ranks)) add(name, rank, 0)
  return {
    add,
    end: (name: string) => queue.remove(jobs.get(name)!),
    take: (now = 0, isStalling = false) => queue.take(now, { isStalling }).map(({ name }) => name),
  }
}

test('boots go first, one for each core, then copies from the smallest, then upkeep', () => {
  const { take, end } = queueOf(2, {
    ...{ 'upkeep a': 0, 'upkeep b': 0, 'copy large': 9, 'copy small': 1, 'copy medium': 5 },
    ...{ 'boot media': 2, 'boot wiki': 2, 'boot dns': 0 },
  })
  expect(take()).toEqual(['boot dns', 'boot media'])
  end('boot dns')
  expect(take()).toEqual(['boot wiki', 'copy small', 'copy medium'])
  for (const name of ['boot media', 'boot wiki', 'copy small']) end(name)
  expect(take()).toEqual(['copy large'])
  for (const name of ['copy medium', 'copy large']) end(name)
  expect(take()).toEqual(['upkeep a'])
  end('upkeep a')
  expect(take()).toEqual(['upkeep b'])
})

test('a turn expires, so a guest that stays busy holds up no other', () => {
  const { take } = queueOf(1, { 'boot a': 0, 'boot b': 0 })
  const turnMs = 5 * MINUTE_MS
  expect([take(), take(turnMs - 1), take(turnMs)]).toEqual([['boot a'], [], ['boot b']])
})

test('upkeep waits for an hour at most while the machine stalls, and other work does not', () => {
  const { take, end } = queueOf(1, { 'upkeep a': 0, 'boot a': 0, 'copy a': 0 })
  expect(take(0, true)).toEqual(['boot a', 'copy a'])
  for (const name of ['boot a', 'copy a']) end(name)
  expect([take(60 * MINUTE_MS - 1, true), take(60 * MINUTE_MS, true)]).toEqual([[], ['upkeep a']])
})

test('upkeep that has begun holds up no boot and no copy', () => {
  const { take, add } = queueOf(1, { 'upkeep a': 0 })
  take()
  add('copy a', 0, 1)
  add('boot a', 0, 1)
  expect(take(1)).toEqual(['boot a', 'copy a'])
})
