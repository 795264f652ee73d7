import type { Clock, Logger, NodeId, UnixMs } from '@mycelium/interface'
import { checkFields } from '@mycelium/interface/arguments'
import { messageOf } from '@mycelium/interface/errors'
import { createSystemClock } from '@mycelium/interface/system'
import type { Entry } from '../core/discovery/entry.ts'
import type { SeedContent, SeedState } from '../core/discovery/seed-plan.ts'
import { type SeedEffect, SeedSchedule } from '../core/discovery/seed-schedule.ts'
import { SporesRecordError } from '../errors.ts'
import type { KeyFiles } from './key-files.ts'
import type { SeedFiles } from './seed-files.ts'
import type { DroppedFile } from './seed-reader.ts'

const POLL_INTERVAL_MS = 1_000

/** The part of a `Gossip` that seed files are written from and merged into. */
export interface SeedGossip {
  readonly own: Entry
  readonly entries: readonly Entry[]
  stateOf(node: NodeId): string | undefined
  merge(bytes: Uint8Array, source: string): boolean
}

export interface SeedLoopDeps {
  readonly files: SeedFiles
  readonly gossip: SeedGossip
  /**
   * Returns unconnected members that the gossip may not know, such as those of an earlier run.
   * @default none
   */
  readonly missing?: () => readonly NodeId[]
  /** Returns the position of this node's replica, if it has one. */
  readonly state?: () => SeedState | undefined
  /** If given, rotated keys are written and fetched together with the seed files. */
  readonly keys?: KeyFiles
  /**
   * Describes a failed write for the status and the log.
   * @default the error's message
   */
  readonly explain?: (error: unknown) => string
  /** @default the system clock */
  readonly clock?: Clock
  /** @default none */
  readonly logger?: Logger
}

export interface SeedStatus {
  /** When this node last wrote its files. */
  readonly writtenAt?: UnixMs
  /** Why the last write failed, if it did. */
  readonly failure?: string
  /** How many times a file has failed verification. */
  readonly droppedCount: number
  /** The files that failed in the last read, while a member is still unreachable. */
  readonly dropped: readonly DroppedFile[]
}

/**
 * Keeps this node's seed files at one witness current, and reads those of unreachable members. It
 * runs from its construction until it is disposed of. A hung witness delays only its own loop.
 */
export class SeedLoop implements AsyncDisposable {
  readonly #deps: SeedLoopDeps & { readonly clock: Clock }
  readonly #schedule = new SeedSchedule()
  readonly #stopped = new AbortController()
  readonly #running = new Set<Promise<void>>()
  #cancel = (): void => {}
  #written: Pick<SeedStatus, 'writtenAt' | 'failure'> = {}
  /** The sequence of the last successful write. */
  #sequence = 0
  #droppedCount = 0
  #dropped: readonly DroppedFile[] = []

  constructor(deps: SeedLoopDeps) {
    checkFields('deps', deps, {
      files: ['publish'],
      gossip: ['merge'],
      missing: 'function?',
      state: 'function?',
      keys: 'object?',
      explain: 'function?',
    })
    this.#deps = { clock: createSystemClock(), ...deps }
    this.#poll()
  }

  get status(): SeedStatus {
    return { ...this.#written, droppedCount: this.#droppedCount, dropped: this.#dropped }
  }

  /** Writes a change without the usual delay. Resolves when the attempt has ended. */
  async flush(): Promise<void> {
    await Promise.all(this.#running)
    if (this.#stopped.signal.aborted) return
    this.#cancel()
    this.#poll()
    for (const effect of this.#schedule.step({ type: 'hurry' }, this.#deps.clock.now())) {
      this.#start(effect)
    }
    await Promise.all(this.#running)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the seed loop stops'))
    this.#cancel()
    await Promise.all(this.#running)
  }

  #poll(): void {
    const { clock, files, keys, gossip, missing } = this.#deps
    this.#cancel = clock.schedule(clock.now() + POLL_INTERVAL_MS, () => this.#poll())
    const content = this.#content()
    const known = new Set([...content.others.map(({ node }) => node), ...(missing?.() ?? [])])
    const unreachable = [...known].filter((node) => gossip.stateOf(node) !== 'alive')
    if (unreachable.length === 0) this.#dropped = []
    const fingerprint = files.fingerprint(content) + (keys?.fingerprint() ?? '')
    const effects = this.#schedule.step({ type: 'poll', fingerprint, unreachable }, clock.now())
    for (const effect of effects) this.#start(effect)
  }

  #start(effect: SeedEffect): void {
    const work = effect.type === 'write' ? this.#write() : this.#read(effect.nodes)
    const running: Promise<void> = work.finally(() => this.#running.delete(running))
    this.#running.add(running)
  }

  #content(): SeedContent {
    const { own, entries } = this.#deps.gossip
    const others = entries.filter(({ node }) => node !== own.node)
    return { own, others, state: this.#deps.state?.() }
  }

  async #write(): Promise<void> {
    const { clock, files, keys, logger, explain = messageOf } = this.#deps
    const { signal } = this.#stopped
    try {
      await files.publish(this.#content(), { signal })
      this.#sequence = files.sequence
      await this.#fetchKeys()
      await keys?.publish({ signal })
      this.#written = { writtenAt: Math.floor(clock.unixMs()) }
    } catch (error) {
      if (signal.aborted) return
      const failure = explain(error)
      if (failure !== this.#written.failure) {
        logger?.log('warn', 'the seed files cannot be written', { why: failure })
      }
      this.#written = { ...this.#written, failure }
    }
    this.#schedule.step({ type: 'written', isOk: !this.#written.failure }, clock.now())
  }

  async #read(nodes: readonly NodeId[]): Promise<void> {
    const { clock, files, keys, gossip, logger } = this.#deps
    const { signal } = this.#stopped
    const self = gossip.own.node
    const written = this.#sequence
    let isOwnLost = false
    try {
      const follows = ({ node }: Entry): boolean => gossip.stateOf(node) !== 'alive'
      const found = await files.read([self, ...nodes], { follows, signal })
      // The witness may have been restored, or a share mounted over the directory with the file.
      isOwnLost = (found.files.find(({ own }) => own.node === self)?.sequence ?? 0) < written
      for (const { node, bytes } of found.entries) if (node !== self) gossip.merge(bytes, 'seed')
      this.#report([...found.dropped, ...(await this.#fetchKeys())])
      // An unreachable node may be waiting for its key file.
      isOwnLost ||= (await keys?.isAnyOutdated(nodes, { signal })) === true
    } catch (error) {
      if (signal.aborted) return
      logger?.log('debug', 'the seed files cannot be read', { why: messageOf(error) })
    }
    this.#schedule.step({ type: 'read', isOwnLost }, clock.now())
  }

  /** Returns this node's key file if it fails verification. */
  async #fetchKeys(): Promise<DroppedFile[]> {
    const { keys, logger } = this.#deps
    try {
      const isNew = await keys?.fetch({ signal: this.#stopped.signal })
      if (isNew) logger?.log('info', 'a rotated key was fetched from a witness')
      return []
    } catch (error) {
      if (!(error instanceof SporesRecordError)) throw error
      return [{ path: error.key, why: error.message }]
    }
  }

  #report(dropped: readonly DroppedFile[]): void {
    const fresh = dropped.filter(({ path }) => !this.#dropped.some((one) => one.path === path))
    for (const { why } of fresh) this.#deps.logger?.log('warn', 'a seed file is dropped', { why })
    this.#droppedCount += dropped.length
    this.#dropped = dropped
  }
}
