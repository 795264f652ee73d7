import assert from 'node:assert/strict'
import type { ComplianceCase, MonotonicMs, Revision } from '../base.ts'
import type {
  KeyRange,
  KeyValue,
  KeyValueState,
  Mutation,
  RangePage,
  ReadOptions,
  Transaction,
  TransactionResult,
  WatchOptions,
} from '../key-value-state.ts'
import { textOf, turn } from './case-kit.ts'
import { ALL, lineOf, put, remove } from './key-value-state-lines.ts'
import type { KeyValueStateSetup } from './key-value-state-setup.ts'
import { WatchLog } from './key-value-state-watch-log.ts'

/** The event loop turns to wait before advancing time, since many responses need no time. */
const IDLE_TURNS = 4

/** The step by which time advances during a wait. */
const STEP_MS = 5

/** The timeout of a wait. */
const WAIT_TIMEOUT_MS = 60_000

export function keyValueCase(
  name: string,
  body: (context: KeyValueContext) => Promise<void>,
): ComplianceCase<KeyValueStateSetup> {
  return {
    name,
    run: async (make) => {
      await using setup = await make()
      await body(new KeyValueContext(setup))
    },
  }
}

/** The context of all cases: three clients whose calls advance time until they settle. */
export class KeyValueContext {
  readonly setup: KeyValueStateSetup
  readonly a: KeyValueActor
  readonly b: KeyValueActor
  readonly c: KeyValueActor
  /** The setup call in progress. Only one runs at a time. */
  #moving: Promise<void> | undefined

  constructor(setup: KeyValueStateSetup) {
    const [a, b, c] = setup.clients.map(({ state }) => new KeyValueActor(this, state))
    assert.ok(a !== undefined && b !== undefined && c !== undefined, 'three clients are needed')
    this.setup = setup
    this.a = a
    this.b = b
    this.c = c
  }

  get now(): MonotonicMs {
    return this.setup.clock.now()
  }

  async elapse(ms: number): Promise<void> {
    await this.#alone(() => this.setup.elapse(ms))
  }

  /** Advances time until `promise` settles. */
  async drive<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    const settle = (): void => {
      isSettled = true
    }
    const watched = promise.then(settle, settle)
    for (let turns = 0; turns < IDLE_TURNS && !isSettled; turns++) {
      await Promise.race([watched, turn()])
    }
    const end = this.now + WAIT_TIMEOUT_MS
    while (!isSettled && this.now < end) await (this.#moving ?? this.elapse(STEP_MS))
    assert.ok(isSettled, `nothing happened in ${WAIT_TIMEOUT_MS} ms`)
    return await promise
  }

  /** Returns whether `promise` settles within `ms`. */
  async settles(promise: Promise<unknown>, ms: number): Promise<boolean> {
    let isSettled = false
    const settle = (): void => {
      isSettled = true
    }
    promise.then(settle, settle)
    const end = this.now + ms
    while (!isSettled && this.now < end) await this.elapse(STEP_MS)
    return isSettled
  }

  /** Returns the error with which `promise` rejects. */
  async errorOf(promise: Promise<unknown>): Promise<unknown> {
    return await this.drive(promise).then(
      () => 'no error',
      (error: unknown) => error,
    )
  }

  async rejectsWithCode(promise: Promise<unknown>, code: string): Promise<void> {
    assertFields(await this.errorOf(promise), { code })
  }

  /** Disconnects or reconnects the first client. */
  async connectA(isConnected: boolean): Promise<void> {
    await this.#alone(() => this.setup.setConnected(0, isConnected))
  }

  async restart(): Promise<void> {
    await this.#alone(() => this.setup.restart())
  }

  async compact(revision: Revision): Promise<void> {
    await this.#alone(() => this.setup.compact(revision))
  }

  async close(index: number): Promise<void> {
    await this.#alone(() => this.setup.close(index))
  }

  /** Runs setup calls one at a time, and starts synchronously if none is in progress. */
  async #alone(work: () => Promise<void>): Promise<void> {
    while (this.#moving !== undefined) await this.#moving
    this.#moving = work()
    try {
      await this.#moving
    } finally {
      this.#moving = undefined
    }
  }
}

/** A client wrapper that advances time until each call settles. */
export class KeyValueActor {
  readonly context: KeyValueContext
  /** The unwrapped client, for calls that the case awaits itself. */
  readonly state: KeyValueState

  constructor(context: KeyValueContext, state: KeyValueState) {
    this.context = context
    this.state = state
  }

  async get(key: string, options?: ReadOptions): Promise<KeyValue | undefined> {
    return await this.context.drive(this.state.get(key, options))
  }

  /** Returns a key's value as text. */
  async text(key: string, options?: ReadOptions): Promise<string | undefined> {
    const found = await this.get(key, options)
    return found === undefined ? undefined : textOf(found.value)
  }

  async range(range: KeyRange, options?: ReadOptions): Promise<RangePage> {
    return await this.context.drive(this.state.range(range, options))
  }

  async keys(range: KeyRange, options?: ReadOptions): Promise<readonly string[]> {
    return (await this.range(range, options)).items.map(({ key }) => key)
  }

  /** Returns every key with its value, as `key=value`. */
  async lines(options?: ReadOptions): Promise<readonly string[]> {
    return (await this.range(ALL, options)).items.map(lineOf)
  }

  async transact(transaction: Transaction): Promise<TransactionResult> {
    return await this.context.drive(this.state.transact(transaction))
  }

  /** Runs mutations unconditionally; returns the revision. */
  async write(...success: readonly Mutation[]): Promise<Revision> {
    const { succeeded, revision } = await this.transact({ compare: [], success })
    assert.equal(succeeded, true, 'a transaction without compares ran the other branch')
    return revision
  }

  async put(key: string, value = '', leaseId?: bigint): Promise<Revision> {
    return await this.write(put(key, value, leaseId))
  }

  async delete(range: KeyRange): Promise<Revision> {
    return await this.write(remove(range))
  }

  async grant(ttlMs: number): Promise<bigint> {
    return (await this.context.drive(this.state.grant(ttlMs))).leaseId
  }

  async keepAlive(leaseId: bigint): Promise<void> {
    await this.context.drive(this.state.keepAlive(leaseId))
  }

  async revoke(leaseId: bigint): Promise<void> {
    await this.context.drive(this.state.revoke(leaseId))
  }

  watch(range: KeyRange, options?: Omit<WatchOptions, 'signal'>): WatchLog {
    return new WatchLog(this.context, this.state, range, options)
  }

  /** Starts a watch without `from`, and waits until it is established. */
  async watchFromNow(range: KeyRange): Promise<WatchLog> {
    const log = this.watch(range)
    await log.began()
    return log
  }
}

/** Asserts that an error has these fields. */
export function assertFields(error: unknown, fields: Readonly<Record<string, unknown>>): void {
  assert.ok(error instanceof Error, String(error))
  const got = Object.fromEntries(
    Object.keys(fields).map((name) => [name, Reflect.get(error, name)]),
  )
  assert.deepEqual(got, fields, error.message)
}
