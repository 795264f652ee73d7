/** Clients that use registers continually, and the history of their calls. */
import { setTimeout } from 'node:timers/promises'
import type { ClientCall } from '@mycelium/drills/testing'
import type { RegisterCall, RegisterOutput } from '@mycelium/test-support/register'
import { expect, vi } from 'vitest'
import { unexplainedKey } from '../../components/drills/src/drill/linearizable.ts'

/** The options of `vi.waitFor`. */
export const PATIENT = { timeout: 120_000, interval: 50 } as const
/** The delay between two rounds of a client, which leaves CPU time to the members. */
const REST_MS = 50

/** Resolves to `undefined` if the call was certainly not executed. */
export type Caller = (call: RegisterCall) => Promise<RegisterOutput | undefined>

export class History implements Disposable {
  readonly #calls: ClientCall[] = []
  readonly #keys = new Set<string>()
  readonly #ended = new AbortController()
  readonly #running: Promise<void>[] = []
  /** The last error of each register, which explains one that is not written. */
  readonly #errors = new Map<string, string>()
  #values = 0

  /** Starts a client. It writes only over what it has read, so no write hides a lost one. */
  add(client: string, key: string, caller: Caller): void {
    this.#keys.add(key)
    const run = async (): Promise<void> => {
      for (; !this.#ended.signal.aborted; await setTimeout(REST_MS)) {
        const found = await this.#call({ client, key, kind: 'get' }, caller)
        const write = { client, key, value: String(++this.#values) }
        if (found === null) await this.#call({ ...write, kind: 'put' }, caller)
        if (typeof found !== 'string') continue
        await this.#call({ ...write, kind: 'cas', expected: found }, caller)
      }
    }
    this.#running.push(run())
  }

  async #call(
    input: RegisterCall & Pick<ClientCall, 'client' | 'key'>,
    caller: Caller,
  ): Promise<RegisterOutput | undefined> {
    // Until it is answered, a call has an unknown outcome.
    const call = { ...input, invokedAt: performance.now(), returnedAt: Infinity }
    this.#calls.push(call)
    const [answer] = await Promise.allSettled([caller(input)])
    if (answer.status === 'rejected') return void this.#errors.set(input.key, String(answer.reason))
    if (answer.value === undefined) this.#calls.splice(this.#calls.lastIndexOf(call), 1)
    else Object.assign(call, { output: answer.value, returnedAt: performance.now() })
    return answer.value
  }

  /** Waits until every register, and each of these clients, has a new acknowledged write. */
  async untilWritten(clients: readonly string[] = []): Promise<void> {
    const from = performance.now()
    await vi.waitFor(() => {
      const written = this.#calls.filter((call) => call.output === true && call.invokedAt > from)
      const names = new Set(written.flatMap(({ key, client }) => [key, client]))
      const missing = [...this.#keys, ...clients].filter((name) => !names.has(name))
      expect(missing, `last errors: ${[...this.#errors].join('; ')}`).toEqual([])
    }, PATIENT)
  }

  /** Stops the clients and checks their history. */
  async expectLinearizable(): Promise<void> {
    this.#ended.abort()
    await Promise.all(this.#running)
    const key = unexplainedKey(this.#calls)
    const calls = this.#calls.filter((call) => call.key === key)
    expect(key, JSON.stringify(calls.slice(-200))).toBeUndefined()
    for (const one of this.#keys) {
      const own = this.#calls.filter((call) => call.key === one)
      const unknown = own.filter(({ output }) => output === undefined)
      console.log(`${one}: ${own.length} calls, ${unknown.length} with an unknown outcome`)
    }
  }

  [Symbol.dispose](): void {
    this.#ended.abort()
  }
}
