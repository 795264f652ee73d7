/** What the compliance suites of several contracts share. */
import assert from 'node:assert/strict'
import { once } from 'node:events'

/** Waits for the next turn of the event loop. */
export { setImmediate as turn } from 'node:timers/promises'

export function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}

export function textOf(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes)
}

/** Returns the code of an error, or any other value as it is. */
export function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : error
}

export function expectCode(promise: Promise<unknown>, code: string): Promise<void> {
  return assert.rejects(promise, (error: unknown) => {
    assert.ok(error instanceof Error && 'code' in error, String(error))
    assert.equal(error.code, code)
    return true
  })
}

/** Resolves with the reason when the signal aborts. */
export async function aborted(signal: AbortSignal): Promise<unknown> {
  if (!signal.aborted) await once(signal, 'abort')
  return signal.reason
}

/** Conditions that cases wait for. The test runner's timeout is the only deadline. */
export class Conditions {
  readonly #checks = new Set<() => void>()

  /** Call it after each change. */
  check(): void {
    for (const check of this.#checks) check()
  }

  async until(holds: () => boolean): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const check = (): void => {
      if (holds()) resolve()
    }
    this.#checks.add(check)
    check()
    await promise
    this.#checks.delete(check)
  }
}
