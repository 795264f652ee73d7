/** Checks that idle daemons write nothing to disk. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { FullStatus } from '@mycelium/drills/testing'
import type { Clock } from '@mycelium/interface'
import { expect, it, vi } from 'vitest'
import { createLogger } from '../../packages/node/src/daemon/logger.ts'
import { startWebReceiver } from './receivers.ts'
import { must, Place } from '../../packages/node/test/commands-kit.ts'

const PATIENCE = { timeout: 60_000, interval: 50 }
/** The observation period. It exceeds a minute, to include tasks that run once a minute. */
const QUIET_MS = 65_000
/** The time within which startup writes finish. The audit log, for example, signs after 10 s. */
const SETTLING_MS = 60_000

/**
 * A clock that advances one step per event loop turn. A message between this process's daemons
 * therefore takes only a few steps however busy the machine is, and no node is presumed dead.
 */
class SteppedClock implements Clock, Disposable {
  stepMs = 2
  #now = 0
  readonly #begunAt = Date.now()
  readonly #waiting = new Set<{ readonly at: number; readonly callback: () => void }>()
  readonly #timer = setInterval(() => {
    this.#now += this.stepMs
    const due = [...this.#waiting].filter(({ at }) => at <= this.#now)
    for (const one of due) if (this.#waiting.delete(one)) one.callback()
  }, 1)

  now(): number {
    return this.#now
  }

  unixMs(): number {
    return Math.max(Date.now(), this.#begunAt + this.#now)
  }

  schedule(at: number, callback: () => void): () => void {
    const one = { at, callback }
    this.#waiting.add(one)
    return () => void this.#waiting.delete(one)
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }
}

/**
 * Lists modification times. A write changes its file's, and a short-lived file changes its
 * directory's.
 */
function marksOf(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => {
    return `${name} ${statSync(join(folder, name), { throwIfNoEntry: false })?.ctimeMs}`
  })
}

it('idle members write nothing to disk or to their log for a minute', async () => {
  using clock = new SteppedClock()
  await using web = await startWebReceiver()
  await using place = new Place()
  const at = (name: string): string[] => ['--data-dir', place.path(name)]
  const logger = createLogger({ level: 'info', form: 'json', write: () => {}, unixMs: Date.now })
  await must('init', '--name', 'garden', ...at('first'))
  const daemons = [await place.start('first', {}, { clock, logger })]
  for (const name of ['second', 'third']) {
    const token = await must('token', 'create', ...at('first'))
    await must('join', '--token-file', place.put('token', token), ...at(name))
    daemons.push(await place.start(name, {}, { clock, logger }))
  }
  const isWhole = (): boolean =>
    daemons.every(({ status }) => status.isReady && (status as FullStatus).primary.voters === 3)
  await vi.waitUntil(isWhole, PATIENCE)
  // The QEMU probe runs in real time, so wait for it.
  const probes = (): number => logger.recent.filter((line) => line.includes('hosted here')).length
  await vi.waitUntil(() => probes() === daemons.length, PATIENCE)
  // With a receiver, one node holds a lease and keeps checking the network.
  await must('alert', 'heartbeat', `${web.base}/ping`, ...at('first'))
  clock.stepMs = 25
  const settledAt = clock.now() + SETTLING_MS
  let seen = new Set<string>()
  for (let writtenAt = clock.now(); clock.now() < writtenAt + QUIET_MS;) {
    await new Promise<void>((resolve) => clock.schedule(clock.now() + 1_000, resolve))
    const marks = new Set([...marksOf(place.folder), ...logger.recent])
    const written = [...marks].filter((mark) => !seen.has(mark))
    if (clock.now() > settledAt) expect(written).toEqual([])
    if (written.length > 0) writtenAt = clock.now()
    seen = marks
  }
  expect(isWhole()).toBe(true)
  expect(web.at('/ping').length).toBeGreaterThan(1)
})
