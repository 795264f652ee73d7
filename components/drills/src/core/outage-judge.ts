/**
 * The second rule of `drill week`: if the client has failed for 60 s, the verdict is not
 * `All is well`, and an alert follows.
 */

const OUTAGE_MS_MAX = 60_000

export interface VerdictSample {
  readonly askedAt: number
  readonly observer: string
  readonly isWell: boolean
}

/** Judges verdicts and alerts by what a client has seen. All times are from one clock. */
export class OutageJudge<Service extends string> {
  readonly #alertMs: number
  /** The last success of each service. An outage counts from then. */
  readonly #servedAt = new Map<Service, number>()
  /** The first failed attempt at each service. An outage counts from then until a success. */
  readonly #firstTriedAt = new Map<Service, number>()
  readonly #openAlerts = new Set<string>()
  /** Since when some machine has been giving verdicts, and so could have sent an alert. */
  #observedSince: number | undefined
  /** When the sender of alerts may last have changed. The next one begins the delay anew. */
  #senderSince = -Infinity
  /** The `All is well` that was given during a service's outage, unless it has answered since. */
  readonly #doubts = new Map<Service, { readonly askedAt: number; readonly violation: string }>()
  #longestMs = 0

  /** @param alertMs - how long the alert may take after the verdict is due */
  constructor(alertMs: number) {
    this.#alertMs = alertMs
  }

  get hasOpenAlert(): boolean {
    return this.#openAlerts.size > 0
  }

  /** Returns the time since which every service has succeeded at least once. */
  get servedAt(): number {
    return Math.min(...this.#servedAt.values())
  }

  served(service: Service, at: number): void {
    this.#longestMs = Math.max(this.#longestMs, at - (this.#servedAt.get(service) ?? at))
    this.#servedAt.set(service, at)
    this.#doubts.delete(service)
  }

  /**
   * Takes a failed attempt, and returns how an earlier `All is well` breaks the rule, if one does.
   * Only an attempt that began after the verdict shows that the outage had not just ended.
   */
  failed(service: Service, triedAt: number): string | undefined {
    if (!this.#firstTriedAt.has(service)) this.#firstTriedAt.set(service, triedAt)
    const doubt = this.#doubts.get(service)
    return doubt && triedAt >= doubt.askedAt ? doubt.violation : undefined
  }

  alerted(id: string, state: string): void {
    if (state === 'begun') this.#openAlerts.add(id)
    else this.#openAlerts.delete(id)
  }

  /** Notes that no machine runs. */
  blackedOut(): void {
    this.#observedSince = undefined
  }

  /** Notes that a machine has failed or recovered, so that another may send the alerts. */
  disturbed(at: number): void {
    this.#senderSince = at
  }

  /** Returns the longest outage that has ended since the last call. */
  takeLongestMs(): number {
    const longestMs = this.#longestMs
    this.#longestMs = 0
    return longestMs
  }

  /** Takes a verdict as soon as it is given, and returns a violation if an alert is overdue. */
  judge({ askedAt, observer, isWell }: VerdictSample): string | undefined {
    this.#observedSince ??= askedAt
    for (const [service, servedAt] of new Map([...this.#firstTriedAt, ...this.#servedAt])) {
      const failed = `${service} has failed for ${Math.round((askedAt - servedAt) / 1_000)} s`
      if (askedAt - servedAt < OUTAGE_MS_MAX) continue
      const violation = `${failed}, but ${observer} says that all is well`
      if (isWell && !this.#doubts.has(service)) this.#doubts.set(service, { askedAt, violation })
      if (isWell) continue
      const foundAt = Math.max(servedAt, this.#observedSince) + OUTAGE_MS_MAX
      const dueAt = Math.max(foundAt, this.#senderSince) + this.#alertMs
      if (askedAt >= dueAt && !this.hasOpenAlert) return `${failed}, but there is no alert`
    }
    return undefined
  }
}
