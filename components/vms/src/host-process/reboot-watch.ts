import type { BootingHost, BootingHostDeps } from '@mycelium/endophyte'
import type { Clock, MonotonicMs, NodeId } from '@mycelium/interface'
import type { RebootPhase } from '../core/health/reboot-phases.ts'
import { RebootTimeline } from '../core/health/reboot-timeline.ts'
import type { StateReporter } from './state-reporter.ts'

type WatchHost = NonNullable<BootingHostDeps['watchHost']>

export interface RebootWatchDeps {
  readonly clock: Clock
  readonly reporter: Pick<StateReporter, 'rebooted'>
}

/** Times the boot on this host, and reports it once if it has followed another host's failure. */
export class RebootWatch implements Disposable {
  readonly #timeline: RebootTimeline
  readonly #deps: RebootWatchDeps
  #fencing = ''
  #isReportDue = false
  #cancel = (): void => {}

  constructor(deps: RebootWatchDeps, init: { readonly isProject: boolean }) {
    this.#deps = deps
    this.#timeline = new RebootTimeline(init)
  }

  listen(host: Pick<BootingHost, 'addEventListener'>): void {
    host.addEventListener('lease', ({ detail: { epoch } }) => {
      this.#fencing = String(epoch)
      this.ended('lease')
    })
    host.addEventListener('machine', () => this.ended('QEMU'))
    host.addEventListener('traffic', ({ detail: { milestone } }) => {
      if (milestone === 'asked') this.#timeline.asked()
      else this.ended(milestone === 'sent' ? 'kernel' : 'first answer')
      this.#schedule()
    })
    host.addEventListener('output', ({ detail: { lines } }) => {
      for (const line of lines) this.#timeline.printed(line, this.#deps.clock.now())
      this.#schedule()
    })
  }

  /** Returns a `watchHost` that also notes when the former host has failed. */
  timing(watchHost: WatchHost, silentSince: (node: NodeId) => MonotonicMs): WatchHost {
    return (node, signal, changed) => {
      this.#timeline.hostReturned()
      watchHost(node, signal, (isDown) => {
        if (isDown) this.#timeline.hostFailed(silentSince(node), this.#deps.clock.now())
        else this.#timeline.hostReturned()
        changed(isDown)
      })
    }
  }

  /** Says that the guest ran on another host, which has not handed it over. */
  followsFailure(): void {
    this.#isReportDue = true
  }

  ended(phase: RebootPhase): void {
    this.#timeline.ended(phase, this.#deps.clock.now())
    this.#schedule()
  }

  /** Reports the phases of a guest that has booted, and ends before they are final. */
  [Symbol.dispose](): void {
    this.#cancel()
    if (this.#isReportDue && this.#timeline.finalAt !== Infinity) this.#report()
    this.#isReportDue = false
  }

  #schedule(): void {
    const { finalAt } = this.#timeline
    if (!this.#isReportDue || finalAt === Infinity) return
    this.#cancel()
    this.#cancel = this.#deps.clock.schedule(finalAt, () => this.#report())
  }

  #report(): void {
    this.#isReportDue = false
    const { phases: phasesMs, isUnfinished } = this.#timeline
    this.#deps.reporter.rebooted({ fencing: this.#fencing, phasesMs, isUnfinished })
  }
}
