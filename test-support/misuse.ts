/**
 * The misuse property of a library. From one valid call of each public function and method, it
 * derives calls with wrong types, repeated calls, aborted calls and calls after closing. None may
 * hang, crash the process, fail without naming the cause, or be refused and yet change stored data.
 * A wrong type or an unknown option must give an error or a warning.
 */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { namesCause, Observer, type Outcome } from './misuse/attempt.ts'
import { variantsOf, withSignal } from './misuse/variants.ts'

/** A valid call, with what the property cannot know about it. */
export interface Call {
  /** Give every optional field a value, because only what is here gets replaced. */
  readonly args: readonly unknown[] | (() => readonly unknown[])
  /**
   * The places that also take other types, each with all below it: `'1'` is the second argument,
   * `'0.key'` a field of the first, and `'1.unknownOption'` allows unknown fields. `''` is all.
   */
  readonly accepts?: readonly string[]
  /** Whether the valid call stays pending until its signal aborts. */
  readonly waits?: boolean
  /** Whether its signal only removes a listener, so that an aborted one is no error. */
  readonly listens?: boolean
  /** Whether the call may succeed after closing, without a warning. */
  readonly worksClosed?: boolean
  /** Continues the call with its result, such as by starting it. */
  use?(result: never): unknown
  /** Cleans up the result. By default, one that can be disposed of is. */
  end?(result: never): unknown
}

/** For each function or method: its valid arguments, a {@link Call}, or why it is not called. */
export type Calls = Readonly<Record<string, readonly unknown[] | Call | string>>

/** A module or an object under test, with what it needs. */
export interface Fixture extends Partial<AsyncDisposable> {
  readonly target: object
  /** Every function of `target` must be here, except for error classes and closing methods. */
  readonly calls: Calls
  /** Whether `calls` may leave functions out. */
  readonly isPartial?: boolean
  /** The time after which a call counts as hanging. The default suits a busy machine. */
  readonly hangMs?: number
  /** Returns what is stored, for a comparison. */
  stored?(isClosed: boolean): unknown
}

/** Options with a signal, for the table. The property replaces the signal, and aborts it. */
export const ABORTABLE: { readonly signal: AbortSignal } = { signal: new AbortController().signal }

/** The default of {@link Fixture.hangMs}. */
const HANG_MS = 30_000
/** The time for which a call that may wait forever is watched. */
const WATCH_MS = 50
const CLOSERS: readonly PropertyKey[] = ['close', 'stop', Symbol.asyncDispose]
/** The methods that every object or event target has. */
const INHERITED = /^(?:constructor|(?:add|remove)EventListener|\w*ispatchEvent|listenerCount|emit)$/

type Methods = Record<PropertyKey, ((...args: unknown[]) => unknown) | undefined>

/** Checks the property, and rejects with a list of all faults. It disposes of the fixture. */
export async function checkMisuse(fixture: Fixture): Promise<void> {
  using observer = new Observer()
  const trial = new Trial(fixture, observer)
  try {
    await trial.run()
  } finally {
    await fixture[Symbol.asyncDispose]?.()
  }
  const crashes = observer.crashes.map((error) => `the process crashes: ${String(error)}`)
  const faults = [...trial.faults.values(), ...crashes]
  assert(faults.length === 0, `${faults.length} faults:\n${faults.join('\n')}`)
}

/** Returns the hashes of the files below a directory whose paths match, for `Fixture.stored`. */
export async function filesIn(directory: string, pattern = /./): Promise<Record<string, string>> {
  const hashes: Record<string, string> = {}
  // This runs after every call, and synchronous reads take a fraction of the time.
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name)
    if (entry.isFile() && pattern.test(path)) hashes[path] = hash('sha256', readFileSync(path))
    // The directory of a lock has no files, and vanishes when its holder closes.
    if (!entry.isDirectory() || entry.name.startsWith('lock.')) continue
    Object.assign(hashes, await filesIn(path, pattern))
  }
  return hashes
}

class Trial {
  /** The first fault of each call and place. */
  readonly faults = new Map<string, string>()
  readonly #fixture: Fixture
  readonly #target: Methods
  readonly #observer: Observer
  readonly #hangMs: number
  #isClosed = false
  /** What was stored after the last call, if that was read. */
  #stored: unknown

  constructor(fixture: Fixture, observer: Observer) {
    this.#fixture = fixture
    this.#target = fixture.target as Methods
    this.#observer = observer
    this.#hangMs = fixture.hangMs ?? HANG_MS
  }

  async run(): Promise<void> {
    const { target, calls, isPartial } = this.#fixture
    for (const name of isPartial ? [] : functionsOf(target)) {
      if (!(name in calls || CLOSERS.includes(name))) this.#fault(name, 'is not in the table')
    }
    const table: [string, Call][] = []
    for (const [name, call] of Object.entries(calls)) {
      if (typeof this.#target[name] !== 'function') this.#fault(name, 'is no function')
      else if (typeof call !== 'string') table.push([name, 'args' in call ? call : { args: call }])
    }
    for (const [name, call] of table) {
      await this.#callAborted(name, call)
      await this.#callWrongly(name, call)
      await this.#callTwice(name, call)
    }
    if (await this.#close()) for (const [name, call] of table) await this.#callClosed(name, call)
  }

  async #callAborted(name: string, call: Call): Promise<void> {
    const reason = new RangeError('the test has aborted the call')
    const signal = AbortSignal.abort(reason)
    const valid = argsOf(call)
    const args = valid.map((arg) => withSignal(arg, signal))
    if (call.listens || args.every((arg, index) => arg === valid[index])) return
    const label = `${name} with an aborted signal`
    const outcome = await this.#call(name, call, { args, label })
    const hasReason = outcome.type === 'failed' && outcome.error === reason
    if (!hasReason) this.#fault(label, "does not reject with the signal's reason")
  }

  async #callWrongly(name: string, call: Call): Promise<void> {
    for (const variant of variantsOf(argsOf(call))) {
      const { path, description } = variant
      const [label, key] = [`${name} with ${description}`, `${name} ${path}`]
      if (this.faults.has(key)) continue
      const args = variant.apply(argsOf(call))
      const outcome = await this.#call(name, call, { args, label, key, path })
      const isAllowed = call.accepts?.some((at) => at === '' || `${path}.`.startsWith(`${at}.`))
      if (outcome.type === 'failed' || outcome.hasWarned || variant.mayBeValid || isAllowed)
        continue
      this.#fault(label, 'is accepted without a warning', key)
    }
  }

  async #callTwice(name: string, call: Call): Promise<void> {
    const once = (label: string, mayChange: boolean): Promise<Outcome> =>
      this.#call(name, call, { args: argsOf(call), label, mayChange })
    const outcome = await once(`${name} with valid arguments`, false)
    if (outcome.type === 'failed' && outcome.error instanceof TypeError) {
      this.#fault(`${name} with valid arguments`, `fails: ${String(outcome.error)}`)
    }
    await Promise.all([1, 2].map(() => once(`${name} twice at once`, true)))
  }

  /** Calls each closing method twice at once. Returns whether there is any. */
  async #close(): Promise<boolean> {
    const closers = CLOSERS.filter((name) => typeof this.#target[name] === 'function')
    if (closers[0] === Symbol.asyncDispose) this.#fault('close or stop', 'is missing')
    for (const name of closers) {
      const closeTwice = (): unknown => Promise.all([1, 2].map(() => this.#target[name]?.()))
      const outcome = await this.#observer.attempt(closeTwice, this.#hangMs)
      if (outcome.type === 'pending') this.#fault(String(name), 'hangs')
      if (outcome.type === 'failed') this.#fault(String(name), `fails: ${String(outcome.error)}`)
    }
    this.#stored = undefined
    this.#isClosed = closers.length > 0
    return this.#isClosed
  }

  async #callClosed(name: string, call: Call): Promise<void> {
    const label = `${name} after closing`
    const outcome = await this.#call(name, call, { args: argsOf(call), label })
    if (call.worksClosed || outcome.hasWarned) return
    if (outcome.type === 'resolved') this.#fault(label, 'succeeds')
    if (outcome.type === 'pending') this.#fault(label, 'waits')
  }

  /** Makes a call, notes the faults that no call may have, and cleans up after it. */
  async #call(name: string, call: Call, init: CallInit): Promise<Outcome> {
    const { label, key = label } = init
    const fault = (what: string): void => this.#fault(label, what, key)
    const isCompared = init.mayChange !== true
    const before = isCompared && (this.#stored ?? (await this.#fixture.stored?.(this.#isClosed)))
    this.#stored = undefined
    const stop = new AbortController()
    const args = init.args.map((arg) => (isAborted(arg) ? arg : withSignal(arg, stop.signal)))
    const hasSignal = args.some((arg, index) => arg !== init.args[index])
    const begin = (): unknown => invoke(this.#target, name, args)
    const outcome = await this.#follow(begin, call, { stop, hasSignal, fault })
    if (outcome.type === 'failed' && !namesCause(outcome.error, init.path)) {
      fault(`names no cause: ${String(outcome.error)}`)
    }
    for (const crash of this.#observer.crashes.splice(0)) fault(`crashes: ${String(crash)}`)
    if (isCompared && (outcome.type === 'failed' || this.#isClosed)) {
      this.#stored = await this.#fixture.stored?.(this.#isClosed)
      if (!isDeepStrictEqual(before, this.#stored)) fault('changes stored data')
    }
    return outcome
  }

  /** Follows a call through its promise, the use of its result or an iterator's first item. */
  async #follow(
    begin: () => unknown,
    call: Call,
    { stop, hasSignal, fault }: Following,
  ): Promise<Outcome> {
    const wait = async (step: () => unknown, mayWait: boolean): Promise<Outcome> => {
      let running: unknown
      const first = await this.#observer.attempt(
        () => (running = step()),
        mayWait && !this.#isClosed ? WATCH_MS : this.#hangMs,
      )
      if (first.type !== 'pending') return first
      if (!mayWait) fault('hangs')
      stop.abort(new RangeError('the test has stopped waiting'))
      // A call that was only slow may yet fail, or return something that needs cleaning up.
      const last = await this.#observer.attempt(() => running, hasSignal ? this.#hangMs : WATCH_MS)
      if (last.type === 'pending' && hasSignal) fault('ignores its signal')
      const isStopped = last.type === 'failed' && last.error === stop.signal.reason
      return isStopped ? first : { ...last, hasWarned: first.hasWarned || last.hasWarned }
    }
    let outcome = await wait(begin, call.waits === true)
    if (!('value' in outcome)) return outcome
    const result = outcome.value as never
    const iterator = (outcome.value as Partial<AsyncIterable<unknown>> | undefined)?.[
      Symbol.asyncIterator
    ]
    const isStream = iterator !== undefined && outcome.type === 'returned'
    if (call.use ?? isStream) {
      const use = (): unknown => (call.use ? call.use(result) : iterator?.call(result).next())
      const used = await wait(use, call.use === undefined || call.waits === true)
      const hasWarned = outcome.hasWarned || used.hasWarned
      outcome = 'value' in used ? { ...outcome, hasWarned } : { ...used, hasWarned }
    }
    const ended = await this.#observer.attempt(() => this.#end(call, result), this.#hangMs)
    if (ended.type === 'pending') fault('returns something that hangs when it is closed')
    stop.abort(new RangeError('the test has ended the call'))
    return outcome
  }

  #end(call: Call, result: unknown): unknown {
    if (call.end) return call.end(result as never)
    // Disposing of a generator waits for its pending `next`, which only the signal can end.
    if (!(result instanceof Object) || result === this.#target || 'next' in result) return undefined
    const closer = CLOSERS.find((name) => name in result)
    return closer && (result as Methods)[closer]?.()
  }

  #fault(label: string, what: string, key: string = label): void {
    if (!this.faults.has(key)) this.faults.set(key, `${label} ${what}`)
  }
}

interface CallInit {
  readonly args: readonly unknown[]
  readonly label: string
  /** Only the first fault with this key is reported. The default is the label. */
  readonly key?: string
  readonly path?: string
  /** Whether another call may change the stored data meanwhile. */
  readonly mayChange?: boolean
}

interface Following {
  readonly stop: AbortController
  /** Whether the call has got the signal of `stop`. */
  readonly hasSignal: boolean
  readonly fault: (what: string) => void
}

function argsOf({ args }: Call): readonly unknown[] {
  return typeof args === 'function' ? args() : args
}

function isAborted(arg: unknown): boolean {
  const signal = arg instanceof AbortSignal ? arg : (arg as typeof ABORTABLE | undefined)?.signal
  return signal instanceof AbortSignal && signal.aborted
}

function invoke(target: Methods, name: string, args: readonly unknown[]): unknown {
  const callee = target[name] as () => unknown
  const isClass = /^class\b/.test(String(callee))
  return isClass ? Reflect.construct(callee, args) : Reflect.apply(callee, target, args)
}

/** Returns the names of the functions of a module, or of the methods of an object. */
function functionsOf(target: object | null): string[] {
  if (target === null || target === Object.prototype) return []
  const own = Object.entries(Object.getOwnPropertyDescriptors(target))
    .filter(([name, { value }]) => typeof value === 'function' && !INHERITED.test(name))
    .filter(([, { value }]) => !((value as () => void).prototype instanceof Error))
  return [...own.map(([name]) => name), ...functionsOf(Object.getPrototypeOf(target) as object)]
}
