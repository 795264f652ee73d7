import assert from 'node:assert/strict'
import type { MonotonicMs, Revision } from '../base.ts'
import type { KeyRange, KeyValueState, WatchBatch, WatchOptions } from '../key-value-state.ts'
import { Conditions } from './case-kit.ts'
import { inByteOrder, lineOf } from './key-value-state-lines.ts'

/** The source of time for a {@link WatchLog}. */
export interface WatchLogContext {
  readonly now: MonotonicMs
  drive<T>(promise: Promise<T>): Promise<T>
}

/** This many progress notifications without a change mean that the watch is looping. */
const PROGRESS_MAX = 100_000

/** Reads a watch eagerly, and checks each batch against the contract. */
export class WatchLog {
  /** The batches that contain changes. */
  readonly batches: WatchBatch[] = []
  /** The arrival time of each batch. */
  readonly times: MonotonicMs[] = []
  readonly #context: WatchLogContext
  readonly #controller = new AbortController()
  readonly #conditions = new Conditions()
  #progressCount = 0
  #first: WatchBatch | undefined
  #reached: Revision | undefined
  #end: { readonly error?: unknown } | undefined

  constructor(
    context: WatchLogContext,
    state: KeyValueState,
    range: KeyRange,
    options: Omit<WatchOptions, 'signal'> = {},
  ) {
    this.#context = context
    this.#reached = options.from === undefined ? undefined : options.from - 1n
    const { signal } = this.#controller
    void this.#collect(() => state.watch(range, { ...options, signal }))
  }

  /** One line per batch: its revision, and `key=value` or `key-` for each change. */
  get lines(): readonly string[] {
    return this.batches.map(({ revision, changes }) => {
      const parts = changes.map(({ key, current }) =>
        current === undefined ? `${key}-` : lineOf(current),
      )
      return [revision, ...parts].join(' ')
    })
  }

  /** Resolves with the first batch. */
  async began(): Promise<WatchBatch> {
    await this.#until(() => this.#first !== undefined)
    return this.#first as WatchBatch
  }

  /** Resolves when a batch of that revision or a later one came, with changes or without. */
  async until(revision: Revision): Promise<void> {
    await this.#until(() => this.#reached !== undefined && this.#reached >= revision)
  }

  /** Resolves with the error that ended the watch, or `undefined` if it ended normally. */
  async ended(): Promise<unknown> {
    await this.#context.drive(this.#conditions.until(() => this.#end !== undefined))
    return this.#end?.error
  }

  /** Ends the watch by abort. */
  async stop(): Promise<void> {
    const reason = new Error('seen enough')
    this.#controller.abort(reason)
    assert.equal(await this.ended(), reason)
  }

  async #until(holds: () => boolean): Promise<void> {
    await this.#context.drive(this.#conditions.until(() => this.#end !== undefined || holds()))
    if (!holds()) throw new Error('the watch ended early', { cause: this.#end?.error })
  }

  async #collect(watch: () => AsyncIterable<WatchBatch>): Promise<void> {
    try {
      for await (const batch of watch()) {
        this.#take(batch)
        this.#conditions.check()
      }
      this.#end = {}
    } catch (error) {
      this.#end = { error }
    }
    this.#conditions.check()
  }

  #take(batch: WatchBatch): void {
    const { revision, changes } = batch
    this.#first ??= batch
    if (this.#reached === undefined) {
      assert.equal(changes.length, 0, 'a watch from now did not say where it begins')
    } else if (changes.length > 0) {
      assert.ok(revision > this.#reached, `revision ${revision} after ${this.#reached}`)
    } else {
      assert.ok(revision >= this.#reached, `progress ${revision} after ${this.#reached}`)
    }
    this.#reached = revision
    if (changes.length === 0) {
      assert.ok(++this.#progressCount <= PROGRESS_MAX, `progress ${PROGRESS_MAX} times`)
      return
    }
    const keys = changes.map(({ key }) => key)
    assert.deepEqual(keys, inByteOrder([...new Set(keys)]), 'keys are not in order, or twice')
    for (const { key, current } of changes) {
      if (current === undefined) continue
      assert.equal(current.key, key)
      assert.equal(current.modRevision, revision)
    }
    this.batches.push(batch)
    this.times.push(this.#context.now)
  }
}
