/** Decides when a receiver is told that trouble has begun, and that it is over. */
import { DistinctKeys } from './distinct-keys.ts'
import type { VerdictFinding } from './facts.ts'
import type { Overview } from './overview.ts'

/** An expected finding must last this many delays before it causes an alert. */
export const EXPECTED_DELAYS = 15
/** A critical finding that begins later than this after its possible cause is news of its own. */
const CONSEQUENCE_MS_MAX = 180_000

/** An alert that a receiver has got, and whose end it has not been told yet. */
export interface Incident {
  /** The key of its first finding, so that a message that is sent again keeps its id. */
  readonly id: string
  readonly title: string
  /** The keys of its findings that have not ended. */
  readonly keys: readonly string[]
}

/** The next thing to do for one receiver. `open` is its list of incidents afterwards. */
export type AlertStep = { readonly open: readonly Incident[] } & (
  | {
      readonly type: 'begun'
      readonly incident: Incident
      readonly findings: readonly VerdictFinding[]
    }
  | { readonly type: 'ended'; readonly incident: Incident }
  /**
   * Nothing is sent. Some findings of an incident have ended, so that their return is news again,
   * or it has gained consequences.
   */
  | { readonly type: 'narrowed' }
)

interface Age {
  /** For how long it has been seen in total. */
  readonly presentMs: number
  readonly seenAt: number
  readonly isExpected: boolean
}

/**
 * Tracks how long findings have lasted. A finding has ended only after it has been absent for half
 * the delay, so one that comes and goes causes one alert.
 */
export class FindingAges {
  readonly #delayMs: number
  readonly #ages = new Map<string, Age>()
  readonly #keys = new DistinctKeys()
  #present: readonly VerdictFinding[] = []
  #now = -Infinity
  /** Since when every overview has been complete. Only those prove that a finding is absent. */
  #completeSince = Infinity

  constructor(delayMs: number) {
    this.#delayMs = delayMs
  }

  /** The findings of the last overview, without advice. */
  get present(): readonly VerdictFinding[] {
    return this.#present
  }

  /** @param now - the time of a monotonic clock, in ms */
  observe({ findings, isComplete }: Pick<Overview, 'findings' | 'isComplete'>, now: number): void {
    this.#present = this.#keys.assign(findings.filter(({ severity }) => severity !== 'advice'))
    for (const { key, isExpected = false } of this.#present) {
      const age = this.#ages.get(key)
      const presentMs = age ? age.presentMs + now - this.#now : 0
      this.#ages.set(key, { presentMs, seenAt: now, isExpected })
    }
    this.#now = now
    this.#completeSince = isComplete ? Math.min(this.#completeSince, now) : Infinity
    for (const key of this.#ages.keys()) if (this.hasEnded(key)) this.#ages.delete(key)
  }

  isDue({ key, isExpected }: VerdictFinding): boolean {
    const { presentMs = 0 } = this.#ages.get(key) ?? {}
    return presentMs >= this.#delayMs * (isExpected ? EXPECTED_DELAYS : 1)
  }

  /** True if a finding has lasted for longer than anything is expected to. */
  isLasting(key: string): boolean {
    return (this.#ages.get(key)?.presentMs ?? 0) >= this.#delayMs * EXPECTED_DELAYS
  }

  /** True if the alert of the finding with that key also covers `finding`. */
  isConsequence(finding: VerdictFinding, key: string): boolean {
    const { dependsOn = [], severity } = finding
    const isCause = dependsOn.includes(key.replace(/\/.*/, '')) && !this.hasEnded(key)
    // A service passes through lesser states while it recovers.
    const isRecovery = dependsOn.length > 0 && this.#isSuccessor(finding, key)
    if (severity !== 'critical') return isCause || isRecovery
    // A start that has kept clients out is called a failure after a while, but is the same outage.
    const wasSilent = isStart(key) && this.#ages.get(key)?.isExpected === false
    if (isRecovery && wasSilent) return true
    const msOf = (key: string): number => this.#ages.get(key)?.presentMs ?? 0
    return isCause && msOf(key) - msOf(finding.key) <= CONSEQUENCE_MS_MAX
  }

  /** True if `finding` is only another form of the service's failure that has that key. */
  isSameFailure(finding: VerdictFinding, key: string): boolean {
    const isNext = this.#isSuccessor(finding, key) && !this.hasEnded(key)
    if (!isNext || !isFailure(key) || finding.severity !== 'critical') return false
    const { presentMs = 0, isExpected = false } = this.#ages.get(key) ?? {}
    // An owner may have put up with a partial failure, or with a start that kept no client out.
    if (key.endsWith('#degraded')) return presentMs <= CONSEQUENCE_MS_MAX
    return !(isExpected && this.isLasting(key))
  }

  hasEnded(key: string): boolean {
    const { seenAt = -Infinity } = this.#ages.get(key) ?? {}
    return this.#now - Math.max(seenAt, this.#completeSince) >= this.#delayMs / 2
  }

  /** True if `finding` is the state that a service has taken after the one with that key. */
  #isSuccessor(finding: VerdictFinding, key: string): boolean {
    const isGone = this.#ages.get(key)?.seenAt !== this.#now
    return isGone && withoutState(key) === withoutState(finding.key)
  }
}

/**
 * Returns the next step for a receiver that has these open incidents, if there is one. An alert
 * also covers the younger findings of its moment, because they mostly have the same cause. It
 * covers later ones if they depend on one of its own, or continue the failure that it has reported.
 */
export function nextAlert(open: readonly Incident[], ages: FindingAges): AlertStep | undefined {
  const told = new Set(open.flatMap(({ keys }) => keys))
  const findings = ages.present.filter(({ key }) => !told.has(key))
  for (const finding of findings) {
    const cause = open.find((one) => covers(one, finding, ages))
    if (cause === undefined) continue
    const widened = { ...cause, keys: [...cause.keys, finding.key] }
    const next = open.map((one) => (one === cause ? widened : one))
    return nextAlert(next, ages) ?? { type: 'narrowed', open: next }
  }
  // A machine that returns with a fault prolongs its outage. Only a lasting one is news of its own.
  const prolongs = ({ key, severity }: VerdictFinding): boolean =>
    severity !== 'critical' && told.has(outageOf(key))
  const due = findings.find((one) => ages.isDue(prolongs(one) ? { ...one, isExpected: true } : one))
  if (due !== undefined) {
    const keys = findings.map(({ key }) => key)
    let id = due.key
    while (open.some((one) => one.id === id)) id += '+'
    const more = findings.length > 1 ? ` (and ${findings.length - 1} more)` : ''
    const incident = { id, title: due.message + more, keys }
    return { type: 'begun', incident, findings, open: [...open, incident] }
  }
  // A service's trouble is not over while it starts, or has a critical or an untold finding.
  const going = ages.present.filter(
    ({ key, severity }) => severity === 'critical' || isStart(key) || !told.has(key),
  )
  const narrowed = open.map((one) => {
    // The all-clear for a machine does not wait for a service that has an alert of its own.
    const holds = ({ key }: VerdictFinding): boolean =>
      !told.has(key) || one.keys.includes(key) || withoutState(key) === withoutState(one.id)
    const troubled = new Set(going.filter(holds).map(({ key }) => withoutState(key)))
    for (const { key } of findings.filter(prolongs)) troubled.add(outageOf(key))
    // An unreachable machine reports no faults, which does not mean that they have ended.
    const isOver = (key: string): boolean =>
      ages.hasEnded(key) && ages.hasEnded(outageOf(key)) && !troubled.has(withoutState(key))
    return { ...one, keys: one.keys.filter((key) => !isOver(key)) }
  })
  const incident = open[narrowed.findIndex((one) => one.keys.length === 0 || isOutlived(one, ages))]
  if (incident) return { type: 'ended', incident, open: open.filter((one) => one !== incident) }
  const isNarrower = narrowed.some(({ keys }, index) => keys.length < open[index]!.keys.length)
  return isNarrower ? { type: 'narrowed', open: narrowed } : undefined
}

function covers({ id, keys }: Incident, finding: VerdictFinding, ages: FindingAges): boolean {
  const isReported = isFailure(id) && withoutState(id) === withoutState(finding.key)
  return keys.some(
    (key) => ages.isConsequence(finding, key) || (isReported && ages.isSameFailure(finding, key)),
  )
}

/**
 * True if a service has recovered from its alert, but stays unprotected. Nobody has been told of
 * that, so it needs an alert of its own.
 */
function isOutlived({ id, keys }: Incident, ages: FindingAges): boolean {
  const key = `${withoutState(id)}#unprotected`
  const isAlone = keys.length === 1 && keys[0] === key && !id.startsWith(key)
  return isAlone && ages.isLasting(key) && ages.present.some((one) => one.key === key)
}

/** Returns the key that says that the machine of a finding is unreachable, if it is about one. */
function outageOf(key: string): string {
  return `unreachable/${key.split('/')[1]}`
}

/** True for the states in which a service may keep clients out. */
function isFailure(key: string): boolean {
  return /#(?:down|degraded|starting)/.test(key)
}

function isStart(key: string): boolean {
  return key.endsWith('#starting')
}

function withoutState(key: string): string {
  return key.replace(/#.*/, '')
}
