import type { Finding } from '@mycelium/component'
import type { Clock } from '@mycelium/interface'
import { FINDINGS } from '../findings.ts'
import type { HostState } from '../../host-protocol/host-wire.ts'
import { RecentFault } from './recent-fault.ts'

/** Turns what the host process of one VM says about its QEMU into a fault. */
export class QemuCheck {
  readonly #name: string
  readonly #fault: RecentFault
  #isPaused = false

  constructor(clock: Clock, name: string) {
    this.#name = name
    this.#fault = new RecentFault(clock)
  }

  get faults(): readonly Finding[] {
    const paused = this.#isPaused ? [FINDINGS['lease-late']({ vm: this.#name })] : []
    return [...this.#fault.shown, ...paused]
  }

  /** @param state - undefined if there is no host process */
  follow(state: HostState | undefined): void {
    const vm = this.#name
    const pid = state?.hungQemuPid
    if (pid !== undefined) this.#fault.report(FINDINGS['qemu-hung']({ vm, pid }))
    const isThere = state?.role === 'active' || state?.role === 'backup'
    this.#isPaused = isThere && state.isLeaseLate === true
    if (pid !== undefined && isThere) return
    const outcome = isThere ? 'answers again' : 'has been ended'
    this.#fault.repaired(FINDINGS['qemu-repaired']({ vm, outcome }))
  }
}
