/** Makes one call, and observes everything that it does to its caller and to the process. */
import { setImmediate } from 'node:timers/promises'
import { warnOnce } from '@mycelium/interface/arguments'

/** How a call ended. `returned` is without a promise, and `pending` did not end in time. */
export type Outcome = { readonly hasWarned: boolean } & (
  | { readonly type: 'returned' | 'resolved'; readonly value: unknown }
  | { readonly type: 'failed'; readonly error: unknown }
  | { readonly type: 'pending' }
)

/** Twice the number of warnings that `warnOnce` remembers. */
const WARNINGS_TO_FORGET = 512
const CRASHES = ['unhandledRejection', 'uncaughtException'] as const

/** The messages of V8 about a value that the code did not expect. They name no argument. */
const NAMES_NO_CAUSE = [
  /Cannot (?:read|set|destructure|convert|mix|use 'in')/,
  /is not (?:a function|a constructor|(?:async )?iterable)/,
  /Invalid (?:typed )?array|Do not know how to serialize|Receiver must|called on/,
]

let fillersCount = 0

/** Catches the warnings and crashes of the process until it is disposed of. */
export class Observer implements Disposable {
  /** The unhandled rejections and uncaught exceptions. */
  readonly crashes: unknown[] = []
  readonly #restore: (() => void)[] = []
  #warningsCount = 0

  constructor() {
    const events: NodeJS.EventEmitter = process
    const note = (error: unknown): void => void this.crashes.push(error)
    for (const event of CRASHES) {
      const listeners = events.listeners(event) as (() => void)[]
      events.removeAllListeners(event).on(event, note)
      this.#restore.push(() => {
        events.off(event, note)
        for (const listener of listeners) events.on(event, listener)
      })
    }
    const { emitWarning } = process
    process.emitWarning = (): void => void this.#warningsCount++
    this.#restore.push(() => void Object.assign(process, { emitWarning }))
  }

  /** Calls `call`, and waits up to `waitMs` for its result. */
  async attempt(call: () => unknown, waitMs: number): Promise<Outcome> {
    // A warning is emitted only once, so the earlier ones are pushed out of memory.
    for (let count = 0; count < WARNINGS_TO_FORGET; count++) {
      warnOnce('MYCELIUM_MISUSE', String(fillersCount++))
    }
    const before = this.#warningsCount
    const late = Promise.withResolvers<{ readonly type: 'pending' }>()
    const timer = setTimeout(() => late.resolve({ type: 'pending' }), waitMs)
    const settle = async () => {
      const result = call()
      const type = result instanceof Promise ? 'resolved' : 'returned'
      return { type, value: await result } as const
    }
    const ending = await Promise.race([
      settle().catch((error: unknown) => ({ type: 'failed', error }) as const),
      late.promise,
    ])
    clearTimeout(timer)
    await setImmediate() // Node reports unhandled rejections before this.
    return { ...ending, hasWarned: this.#warningsCount > before }
  }

  [Symbol.dispose](): void {
    for (const restore of this.#restore) restore()
  }
}

/** Returns whether an error tells the caller what was wrong with the argument at `path`. */
export function namesCause(error: unknown, path = ''): boolean {
  if (!(error instanceof Error)) return false
  if (NAMES_NO_CAUSE.some((pattern) => pattern.test(error.message))) return false
  const code = 'code' in error ? error.code : undefined
  if (code === 'ERR_ASSERTION') return false
  if (code === 'ERR_INVALID_ARG_TYPE') {
    // Node names its own parameter, which helps only if ours has no other name.
    const names = path.split('.').filter((name) => Number.isNaN(Number(name)))
    return names.length === 0 || names.some((name) => error.message.includes(name))
  }
  return error instanceof TypeError || error instanceof RangeError || typeof code === 'string'
}
