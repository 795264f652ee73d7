/**
 * Intrusion detection: every 10 s it checks the last minute's failures against its rules, per
 * source and in total. Counts are integers, and {@link SOURCES_MAX} bounds the memory.
 */
import type { MonotonicMs } from '@mycelium/interface'
import type { RefusalReason } from './model.ts'

/** The interval between checks of the rules. */
export const ROUND_MS = 10_000
/** The number of rounds that rules count over: one minute. */
const ROUNDS = 6
/** The maximum number of addresses counted separately. Others count only towards the total. */
export const SOURCES_MAX = 1_024
/** The maximum number of findings per round. Further ones appear only in the metrics. */
export const FINDINGS_MAX = 32
/** The `source` of a finding about all addresses together, such as a distributed attack. */
export const ALL_SOURCES = 'all'

export type SecurityCause =
  /** A peer failed to prove membership. */
  | 'authentication'
  /** A signature or other proof of possession was wrong, which human error does not explain. */
  | 'signature'
  /** A single-use credential was presented again. */
  | 'replay'
  /** Input was malformed, too slow or too frequent. */
  | 'abuse'

export interface SecurityEvent {
  readonly cause: SecurityCause
  /** The address without its port. */
  readonly source: string
}

export type SecurityRule = 'authentication' | 'signature' | 'replay' | 'rate'

/** A rule that was violated. */
export interface SecurityFinding {
  readonly rule: SecurityRule
  /** An address, or `all`. */
  readonly source: string
  /** The number of events in the last minute. */
  readonly count: number
}

export interface SecurityMetrics {
  readonly eventsTotal: Readonly<Record<SecurityCause, number>>
  readonly findingsTotal: Readonly<Record<SecurityRule, number>>
  /** The number of addresses currently tracked. */
  readonly sources: number
  /** The number of events whose address could not be tracked because the table was full. */
  readonly sourcelessTotal: number
}

const CAUSES: readonly SecurityCause[] = ['authentication', 'signature', 'replay', 'abuse']

/**
 * The events per minute that violate each rule, per source and in total. Lower limits detect
 * attacks sooner, but also flag people who mistype a token. A node that retries with an expired
 * certificate causes up to 6 per minute.
 */
export const RULES: readonly {
  readonly rule: SecurityRule
  readonly causes: readonly SecurityCause[]
  readonly perSource: number
  readonly inAll: number
}[] = [
  { rule: 'authentication', causes: ['authentication'], perSource: 10, inAll: 100 },
  { rule: 'signature', causes: ['signature'], perSource: 3, inAll: 10 },
  { rule: 'replay', causes: ['replay'], perSource: 3, inAll: 10 },
  { rule: 'rate', causes: CAUSES, perSource: 60, inAll: 600 },
]

type Counts = Record<SecurityCause, number>

interface Source {
  /** The counts per round. The last round is the current one. */
  readonly rounds: Counts[]
  /** The number of rounds until each rule may be reported again. */
  readonly quiet: Map<SecurityRule, number>
}

/** Classifies a refusal. Returns `undefined` for a harmless one, such as a version mismatch. */
export function securityCauseOf(reason: RefusalReason): SecurityCause | undefined {
  switch (reason) {
    case 'wrong-network':
    case 'certificate-missing':
    case 'certificate-expired':
    case 'certificate-not-yet-valid':
    case 'revoked':
    case 'distrusted':
    case 'token-unknown':
    case 'token-expired':
      return 'authentication'
    case 'certificate-invalid':
    case 'certificate-of-another':
    case 'no-possession':
    case 'stale-key-chain':
    case 'token-proof':
      return 'signature'
    case 'token-used':
      return 'replay'
    case 'malformed':
    case 'timeout':
    case 'busy':
    case 'slowed':
      return 'abuse'
    case 'incompatible':
      return undefined
  }
}

export class SecurityMonitorCore {
  readonly #sources = new Map<string, Source>()
  readonly #all = newSource()
  readonly #events: Counts = newCounts()
  readonly #findings: Record<SecurityRule, number> = {
    authentication: 0,
    signature: 0,
    replay: 0,
    rate: 0,
  }
  #sourceless = 0
  #roundEndsAt: MonotonicMs | undefined

  get metrics(): SecurityMetrics {
    return {
      eventsTotal: { ...this.#events },
      findingsTotal: { ...this.#findings },
      sources: this.#sources.size,
      sourcelessTotal: this.#sourceless,
    }
  }

  /** Counts an event. Returns the findings of rounds that ended before it. */
  observe({ cause, source }: SecurityEvent, now: MonotonicMs): readonly SecurityFinding[] {
    const findings = this.tick(now)
    this.#roundEndsAt ??= now + ROUND_MS
    this.#events[cause]++
    count(this.#all, cause)
    let own = this.#sources.get(source)
    if (own === undefined && this.#sources.size < SOURCES_MAX) {
      own = newSource()
      this.#sources.set(source, own)
    }
    if (own === undefined) this.#sourceless++
    else count(own, cause)
    return findings
  }

  /** Checks the rules once for each round that has ended. */
  tick(now: MonotonicMs): readonly SecurityFinding[] {
    const findings: SecurityFinding[] = []
    for (let rounds = 0; this.#roundEndsAt !== undefined && this.#roundEndsAt <= now; rounds++) {
      findings.push(...this.#endRound())
      // After a minute without events there is nothing left to check.
      const isIdle = this.#sources.size === 0 && sum(this.#all, CAUSES) === 0
      if (isIdle || rounds > ROUNDS) this.#roundEndsAt = undefined
      else this.#roundEndsAt += ROUND_MS
    }
    return findings
  }

  nextDeadline(): MonotonicMs | undefined {
    return this.#roundEndsAt
  }

  #endRound(): readonly SecurityFinding[] {
    const found = [...this.#examine(this.#all, ALL_SOURCES)]
    for (const [name, source] of this.#sources) found.push(...this.#examine(source, name))
    for (const { rule } of found) this.#findings[rule]++
    turn(this.#all)
    for (const [name, source] of this.#sources) {
      turn(source)
      if (sum(source, CAUSES) === 0) this.#sources.delete(name)
    }
    return found.slice(0, FINDINGS_MAX)
  }

  /** Returns the rules that a source violates. An ongoing violation is reported once a minute. */
  #examine(source: Source, name: string): readonly SecurityFinding[] {
    return RULES.flatMap(({ rule, causes, perSource, inAll }) => {
      const quiet = source.quiet.get(rule) ?? 0
      source.quiet.set(rule, Math.max(0, quiet - 1))
      const events = sum(source, causes)
      if (quiet > 0 || events < (source === this.#all ? inAll : perSource)) return []
      source.quiet.set(rule, ROUNDS - 1)
      return [{ rule, source: name, count: events }]
    })
  }
}

function newCounts(): Counts {
  return { authentication: 0, signature: 0, replay: 0, abuse: 0 }
}

function newSource(): Source {
  return { rounds: [newCounts()], quiet: new Map() }
}

function count({ rounds }: Source, cause: SecurityCause): void {
  const last = rounds.at(-1)
  if (last !== undefined) last[cause]++
}

function turn({ rounds }: Source): void {
  rounds.push(newCounts())
  if (rounds.length > ROUNDS) rounds.shift()
}

function sum({ rounds }: Source, causes: readonly SecurityCause[]): number {
  let all = 0
  for (const round of rounds) for (const cause of causes) all += round[cause]
  return all
}
