import type { MonotonicMs } from '@mycelium/interface'
import type { Check, Fault } from '../running-component.ts'

/** Checks fail for a moment while their component starts. One that fails this long is a fault. */
export const FAILING_MS_MIN = 10_000

/** Turns readiness checks that keep failing into faults, so that all members hear of them. */
export class FailedChecks {
  #since = new Map<string, MonotonicMs>()

  faultsOf(checks: readonly Check[], now: MonotonicMs): Fault[] {
    const failing = checks.filter(({ ok }) => !ok)
    this.#since = new Map(failing.map(({ name }) => [name, this.#since.get(name) ?? now]))
    return failing
      .filter(({ name }) => now - (this.#since.get(name) ?? now) >= FAILING_MS_MIN)
      .map(({ name, message }) => {
        const [cause, fix = 'read the log of that node'] = `${name}: ${message}`.split('. To do: ')
        return { name: 'check-failed', message: cause ?? name, fix }
      })
  }
}
