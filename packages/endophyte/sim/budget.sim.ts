/**
 * Simulates the time budget of a guest in steps of a millisecond. The real {@link GuestBudget}
 * decides; the guest, the link, the standby's disk and the checkpoint loop are models. The guest
 * goes through loads of different kinds, each faster than its standby, with pauses between them.
 * The speeds of the link and the disk change in those pauses.
 *
 * Delay: once a load has settled, output and small requests wait at most the target. Its onset may
 * cost a bounded multiple. Speed: the bottleneck is mostly busy, input is slowed before the vCPUs
 * are, and a guest without clients is never paused.
 */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import { PAGE_BYTES } from '@mycelium/ram'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { CLIENTS_KEPT_MS } from '../src/core/network/client-watch.ts'
import { GuestBudget } from '../src/checkpoint/guest-budget.ts'
import { segmentOf } from '../test/segments.ts'

export const name = 'budget'

const MAX_DELAY_MS = 250
const [LOAD_MS, SETTLED_MS, IDLE_MS] = [4_000, 1_500, 8_000]
/** A checkpoint's fixed cost, during which its guest's pages cannot be counted. */
const FIXED_MS = 10
const REQUEST_BYTES = 128 * 1_024
/** The disk requests that the guest has queued, and that each pause completes. */
const QUEUED_BYTES = 8 * REQUEST_BYTES
const WINDOW_BYTES = 3 * 2 ** 20
const UPLOAD = Buffer.concat(Array.from({ length: 32 }, () => segmentOf({ from: 1, data: 1_448 })))
const REQUEST = segmentOf({ from: 2, data: 100 })

const LOADS = ['rewrite', 'read', 'write', 'upload', 'batch'] as const
type Load = (typeof LOADS)[number] | 'idle'

/** What a checkpoint holds, in bytes. */
const emptyContent = () => ({ pages: 0, link: 0, disk: 0, frames: 0, outputAt: Infinity })

/** The longest wait of output, and the time with a delayed request, a pause, and a busy standby. */
const nothingSeen = () => ({ delayMs: 0, inputMs: 0, pausedMs: 0, busyMs: 0 })

class Host {
  readonly #world: World
  readonly #budget: GuestBudget
  /** Bytes per millisecond. */
  #rates = { link: 1, disk: 1, guest: 1 }
  #load: Load = 'idle'
  #open = emptyContent()
  #flight: (ReturnType<typeof emptyContent> & { at: number; lagMs: number }) | undefined
  #unacknowledged = 0
  #isPaused = false
  #isDiskWaiting = false
  #askedAt: number | undefined
  #seen = nothingSeen()

  constructor(world: World) {
    this.#world = world
    const { clock } = world
    const deliver = (frames: Uint8Array): void => this.#delivered(frames)
    const config = { vm: 'simulated', self: 'a' as NodeId, peers: [], ttlMs: 1_000 }
    this.#budget = new GuestBudget({ clock, deliver, wake: () => {} }, config)
    this.#budget.profile = 'low'
  }

  run(load: Load): void {
    const { coverage, random, trace } = this.#world
    this.#advance('idle', load === 'batch' ? CLIENTS_KEPT_MS : IDLE_MS, load !== 'batch')
    const link = [12_000, 117_000][random.below(2)] ?? 0
    this.#rates = { link, disk: 10_000 + random.below(30_000), guest: link * (4 + random.below(5)) }
    const onset = this.#advance(load, SETTLED_MS, load !== 'batch')
    const steady = this.#advance(load, LOAD_MS, load !== 'batch')
    const text = `${load} at ${JSON.stringify(this.#rates)}: ${JSON.stringify({ onset, steady })}`
    trace.add(text)
    coverage.hit(load)
    if (load === 'batch') return assert.equal(onset.pausedMs + steady.pausedMs, 0, text)
    assert(onset.delayMs <= 3 * MAX_DELAY_MS && steady.delayMs <= MAX_DELAY_MS, `too late: ${text}`)
    assert(onset.inputMs + steady.inputMs === 0, `a small request waited: ${text}`)
    // An upload's window has to wait for its acknowledgements.
    assert(steady.busyMs >= (load === 'upload' ? 0.5 : 0.75) * LOAD_MS, `too slow: ${text}`)
    assert(load === 'rewrite' || steady.pausedMs === 0, `the vCPUs were paused: ${text}`)
  }

  #advance(load: Load, ms: number, hasClients: boolean): ReturnType<typeof nothingSeen> {
    const { clock } = this.#world
    this.#load = load
    this.#seen = nothingSeen()
    // The backlog of a job without clients is the first request's to wait for.
    for (let step = 0; step < ms || (load === 'idle' && this.#flight?.pages); step++) {
      clock.advanceSync(1)
      if (hasClients && step % 50 === 0) this.#ask()
      if (this.#isPaused) this.#seen.pausedMs++
      else this.#work()
      this.#replicate(clock.now())
    }
    return this.#seen
  }

  #ask(): void {
    this.#askedAt = this.#world.clock.now()
    this.#budget.receive(REQUEST, false)
    if (this.#askedAt !== undefined) this.#seen.inputMs++
  }

  #delivered(frames: Uint8Array): void {
    if (frames.length === REQUEST.length) {
      this.#askedAt = undefined
      this.#open.outputAt = Math.min(this.#open.outputAt, this.#world.clock.now())
    } else {
      this.#open.frames += frames.length
      this.#dirty(1.5 * frames.length, frames.length)
    }
  }

  #dirty(pages: number, link: number): void {
    this.#open.pages += pages
    this.#open.link += link
  }

  #work(): void {
    const { guest, link } = this.#rates
    const load = this.#load
    if (load === 'rewrite' || load === 'batch') {
      const bytes = guest * (1 - this.#budget.intensity)
      if (this.#open.pages < 48 * 2 ** 20) this.#dirty(bytes, bytes)
    } else if (load === 'upload') {
      if (this.#unacknowledged + UPLOAD.length > WINDOW_BYTES) return
      for (let bytes = 0; bytes < 2 * link; bytes += UPLOAD.length) {
        this.#unacknowledged += UPLOAD.length
        this.#budget.receive(UPLOAD, true)
      }
    } else if (load !== 'idle') {
      // A guest that writes does some other work meanwhile, which its link could carry easily.
      if (load === 'write') this.#dirty(link / 4, link / 40)
      for (let bytes = 0; bytes < guest && !this.#isDiskWaiting; bytes += REQUEST_BYTES) {
        this.#isDiskWaiting = !this.#budget.hasRoom(load === 'read' ? 'reads' : 'writes')
        if (!this.#isDiskWaiting) this.#useDisk(REQUEST_BYTES)
      }
    }
  }

  /** Reads are sent in full, as to a standby of an earlier release. Writes are references. */
  #useDisk(bytes: number): void {
    this.#budget.add(this.#load === 'read' ? 'reads' : 'writes', bytes)
    if (this.#load === 'read') this.#dirty(bytes, bytes)
    else this.#open.disk += bytes
  }

  #replicate(now: number): void {
    const budget = this.#budget
    if (this.#flight && now >= this.#flight.at + this.#flight.lagMs) this.#arrive(now)
    if (now >= budget.countAt) {
      const isEncoding = this.#flight !== undefined && now < this.#flight.at + FIXED_MS
      budget.counted(isEncoding ? undefined : this.#open.pages / PAGE_BYTES)
      const mustPause = this.#flight !== undefined && budget.mustPause
      if (mustPause !== this.#isPaused) budget.running(!(this.#isPaused = mustPause), false)
    }
    const isWanted = budget.isDue || this.#open.outputAt < Infinity || this.#open.pages > 0
    if (this.#flight === undefined && isWanted) this.#capture(now)
  }

  #capture(now: number): void {
    if (this.#isDiskWaiting && this.#load !== 'idle') this.#useDisk(QUEUED_BYTES)
    const content = this.#open
    const workMs = content.link / this.#rates.link + content.disk / this.#rates.disk
    this.#flight = { ...content, at: now, lagMs: FIXED_MS + workMs }
    this.#open = emptyContent()
    this.#isPaused = this.#isDiskWaiting = false
    this.#budget.captured(content.pages / PAGE_BYTES, now)
    this.#budget.running(true, false)
  }

  #arrive(now: number): void {
    const { lagMs = 0, link = 0, disk = 0, frames = 0, outputAt = now } = this.#flight ?? {}
    this.#flight = undefined
    this.#unacknowledged -= frames
    this.#seen.busyMs += lagMs - FIXED_MS
    this.#seen.delayMs = Math.max(this.#seen.delayMs, now - outputAt)
    this.#budget.arrived({ lagMs, diskMs: disk / this.#rates.disk, cpuMs: FIXED_MS, bytes: link })
  }
}

export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  const host = new Host(world)
  for (let count = 0; count < 4; count++)
    host.run(LOADS[world.random.below(LOADS.length)] ?? 'idle')
  return world.result()
}
