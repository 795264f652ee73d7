import type { Fault } from '@mycelium/component'
import type { Clock } from '@mycelium/interface'
import type { HostState } from '../host-wire.ts'
import { RecentFault } from './recent-fault.ts'

/** Turns what the host process of one VM says about its QEMU into a fault. */
export class QemuCheck {
  readonly #name: string
  readonly #fault: RecentFault

  constructor(clock: Clock, name: string) {
    this.#name = name
    this.#fault = new RecentFault(clock)
  }

  get faults(): readonly Fault[] {
    return this.#fault.shown
  }

  /** @param state - undefined if there is no host process */
  follow(state: HostState | undefined): void {
    const name = this.#name
    const pid = state?.hungQemuPid
    if (pid !== undefined) {
      this.#fault.report({
        name: 'qemu-hung',
        message: `QEMU of VM ${name} hangs (process ${pid})`,
        fix:
          'wait a few seconds: it is replaced if another host has the VM. If it stays, run ' +
          `kill -CONT ${pid} there, or else mycelium vm stop ${name} and ` +
          `mycelium vm start ${name}, which loses its memory`,
      })
    }
    const isThere = state?.role === 'active' || state?.role === 'backup'
    if (pid !== undefined && isThere) return
    this.#fault.repaired({
      message: `QEMU of VM ${name} hung, and ${isThere ? 'answers again' : 'has been ended'}`,
      fix: `check the VM with mycelium vm show ${name}, and find out what stopped its QEMU`,
    })
  }
}
