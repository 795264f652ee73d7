import type { MonotonicMs } from '@mycelium/interface'
import type { Finding } from '../core/findings.ts'
import { isAboutTestCopy } from '../core/test-copies.ts'
import { isDiskFault } from '../toolkit/disk-faults.ts'
import type { Fault } from '../contract/running-component.ts'

/** A finding without its kind. */
export type ShownFinding = Fault & { readonly isAdvice?: boolean }

/** Decides which of the reported findings show: those that have lasted, and have no known cause. */
export class ShownFindings {
  /** Since when each finding with a delay has been reported, by its code and subject. */
  #since = new Map<string, MonotonicMs>()

  /** @param reported - all that the components report now, which includes each delayed one */
  select(reported: readonly Finding[], now: MonotonicMs): Finding[] {
    const delayed = reported.filter(({ kind }) => kind.delayMs).map(keyOf)
    this.#since = new Map(delayed.map((key) => [key, this.#since.get(key) ?? now]))
    const due = reported.filter(
      (one) =>
        !isAboutTestCopy(one) &&
        now - (this.#since.get(keyOf(one)) ?? now) >= (one.kind.delayMs ?? 0),
    )
    const codes = new Set(due.map(({ name }) => name))
    return due.filter(({ kind }) => !kind.dependsOn?.some((cause) => codes.has(cause)))
  }
}

export function withoutKind({ kind: { severity }, ...finding }: Finding): ShownFinding {
  if (severity === 'warning') return finding
  return { ...finding, ...(severity === 'advice' ? { isAdvice: true } : { isCritical: true }) }
}

/** Keeps only the first fault of the data disk, and failed checks only if nothing explains them. */
export function withoutEffects(faults: readonly Fault[]): readonly Fault[] {
  const causes = faults.filter(({ name }) => name !== 'check-failed')
  const ofDisk = causes.find(isDiskFault)
  return causes.length === 0 ? faults : causes.filter((one) => one === ofDisk || !isDiskFault(one))
}

function keyOf({ name, subject = '' }: Finding): string {
  return `${name}/${subject}`
}
