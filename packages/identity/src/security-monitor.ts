import type { Clock, Defaulted } from '@mycelium/interface'
import { checkFields } from '@mycelium/interface/arguments'
import { withClock } from '@mycelium/interface/system'
import type { AuditEntry, AuditSink } from './core/audit-entry.ts'
import { ALL_SOURCES, SecurityMonitorCore, securityCauseOf } from './core/security-monitor.ts'
import type { SecurityEvent, SecurityFinding, SecurityMetrics } from './core/security-monitor.ts'
import type { RefusalReason } from './core/model.ts'

export interface SecurityMonitorDeps {
  readonly clock: Clock
  /** Receives every entry that the monitor receives, and the findings. */
  readonly audit: AuditSink
  /** Called for each finding, in addition to the audit entry. */
  readonly respond?: (finding: SecurityFinding) => void
}

/**
 * Intrusion detection in front of an audit log. It forwards entries, counts this node's refusals,
 * and adds a `security:finding` entry when a rule is violated.
 */
export interface SecurityMonitor extends AuditSink {
  readonly metrics: SecurityMetrics
  /** Counts an event that has no audit entry. */
  observe(event: SecurityEvent): void
  /** Stops monitoring. Later entries are still forwarded. Idempotent. */
  stop(): void
}

export function createSecurityMonitor(deps: Defaulted<SecurityMonitorDeps>): SecurityMonitor {
  checkFields('deps', deps, { audit: 'object' })
  return new EntryMonitor(withClock(deps))
}

class EntryMonitor implements SecurityMonitor {
  readonly #deps: SecurityMonitorDeps
  readonly #core = new SecurityMonitorCore()
  #cancelTimer: () => void = () => {}
  #isStopped = false

  constructor(deps: SecurityMonitorDeps) {
    this.#deps = deps
  }

  get metrics(): SecurityMetrics {
    return this.#core.metrics
  }

  append(entry: AuditEntry): void {
    this.#deps.audit.append(entry)
    const { event, reason, address } = entry
    if (event !== 'member:refused' || reason === undefined) return
    const cause = securityCauseOf(reason as RefusalReason)
    if (cause !== undefined) this.observe({ cause, source: address ?? 'unknown' })
  }

  observe(event: SecurityEvent): void {
    if (this.#isStopped) return
    this.#report(this.#core.observe(event, this.#deps.clock.now()))
    this.#arm()
  }

  stop(): void {
    this.#isStopped = true
    this.#cancelTimer()
  }

  #arm(): void {
    this.#cancelTimer()
    const at = this.#core.nextDeadline()
    if (at === undefined) return
    this.#cancelTimer = this.#deps.clock.schedule(at, () => {
      this.#report(this.#core.tick(this.#deps.clock.now()))
      this.#arm()
    })
  }

  #report(findings: readonly SecurityFinding[]): void {
    for (const finding of findings) {
      const { rule, source, count } = finding
      this.#deps.audit.append({
        event: 'security:finding',
        reason: rule,
        ...(source !== ALL_SOURCES && { address: source }),
        detail: { count },
      })
      this.#deps.respond?.(finding)
    }
  }
}
