/** Measures this machine, and keeps the samples of a day in memory. */
import { readFileSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import { availableParallelism, freemem, totalmem, uptime } from 'node:os'
import type { NodeContext } from '@mycelium/component'
import { SAMPLES_MAX } from '../../constants.ts'
import { type Counters, parseCounters, ratesBetween } from '../../core/load.ts'
import type { MachineLoad, Sample } from './commands.ts'

/** The shortest time over which the current rates are averaged. */
const AVERAGE_MS_MIN = 2_000

export class Sampler {
  readonly #context: NodeContext
  readonly #day: Sample[] = []
  #ofLastSample: Counters
  /** Two earlier readings. The older one is the base of the current rates. */
  #recent: readonly [older: Counters, newer: Counters]
  /** Callers share a measurement, so that a hung disk blocks only one thread. */
  #measuring: Promise<{ blocks: number; bavail: number; bsize: number }> | undefined

  constructor(context: NodeContext) {
    this.#context = context
    this.#ofLastSample = this.#readCounters()
    this.#recent = [this.#ofLastSample, this.#ofLastSample]
  }

  /** Adds a sample, with the average rates since the last one. */
  async addSample(): Promise<void> {
    const { now, counters } = await this.#measure(this.#ofLastSample)
    this.#ofLastSample = counters
    if (this.#day.push(now) > SAMPLES_MAX) this.#day.shift()
  }

  async report({ withDay }: { readonly withDay: boolean }): Promise<MachineLoad> {
    const { membership, version, members } = this.#context
    const { now, diskTotalBytes } = await this.#measure()
    return {
      node: membership.node,
      version,
      uptimeSeconds: Math.round(uptime()),
      cores: availableParallelism(),
      memoryTotalBytes: totalmem(),
      diskTotalBytes,
      now,
      day: withDay ? this.#day : [],
      peers: members()
        .filter(({ isSelf, state, isSilent }) => !isSelf && state !== 'away' && !isSilent)
        .map(({ node, rttMs }) => ({ node, rttMs })),
    }
  }

  async #measure(since?: Counters) {
    const { paths, clock } = this.#context
    this.#measuring ??= statfs(paths.dataFolder).finally(() => (this.#measuring = undefined))
    const { blocks, bavail, bsize } = await this.#measuring
    const counters = this.#readCounters()
    const [, newer] = this.#recent
    if (counters.atMs - newer.atMs >= AVERAGE_MS_MIN) this.#recent = [newer, counters]
    const now: Sample = {
      at: Math.floor(clock.unixMs()),
      // libuv reports the kernel's `MemAvailable` as free, so caches do not count as used.
      memoryBytes: totalmem() - freemem(),
      diskBytes: (blocks - bavail) * bsize,
      ...ratesBetween({ from: since ?? this.#recent[0], to: counters }),
    }
    return { now, counters, diskTotalBytes: blocks * bsize }
  }

  #readCounters(): Counters {
    return parseCounters({
      atMs: this.#context.clock.now(),
      stat: readFileSync('/proc/stat', 'latin1'),
      devices: readFileSync('/proc/self/net/dev', 'latin1'),
    })
  }
}
