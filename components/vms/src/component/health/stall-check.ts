import type { Finding } from '@mycelium/component'
import type { Clock, MonotonicMs } from '@mycelium/interface'
import type { HostState } from '../../host-protocol/host-wire.ts'
import type { VmDefinition } from '../definition.ts'
import { FINDINGS } from '../findings.ts'
import { RecentFault } from './recent-fault.ts'

/** How long a handover may take once a disk counts as hung: a check, and the end of QEMU. */
export const HANDOVER_MS = 5_000

export type StalledVm = Pick<VmDefinition, 'name' | 'pacing' | 'survive'>

export interface StallCheckDeps {
  readonly clock: Clock
  /** Returns true if the daemon has found that the disk of its data directory hangs. */
  readonly isDataDiskHung: () => boolean
}

/** Turns what the host process of one VM says about its disk and its standbys into faults. */
export class StallCheck {
  readonly #deps: StallCheckDeps
  readonly #disk: RecentFault
  #excluded: readonly Finding[] = []
  #outcome = ''
  #hungSince: MonotonicMs | undefined

  constructor(deps: StallCheckDeps) {
    this.#deps = deps
    this.#disk = new RecentFault(deps.clock)
  }

  get faults(): readonly Finding[] {
    return [...this.#disk.shown, ...this.#excluded]
  }

  /** @param state - undefined if there is no host process */
  follow(definition: StalledVm, state: HostState | undefined): void {
    const { name: vm, survive } = definition
    const isActive = state?.role === 'active'
    const [[node, reason] = []] = Object.entries((isActive && state.excluded) || {})
    this.#excluded = node && reason ? [FINDINGS['standby-stalled']({ vm, node, reason })] : []
    // QEMU writes to a scratch disk by itself, so its host process does not see it hang.
    const isScratchHung = isActive && survive === 'restart' && this.#deps.isDataDiskHung()
    if (state?.isDiskHung !== true && !isScratchHung) {
      this.#hungSince = undefined
      return this.#disk.repaired(FINDINGS['vm-disk-hung-before']({ vm, outcome: this.#outcome }))
    }
    const now = this.#deps.clock.now()
    this.#hungSince ??= now
    const loss = lossOfMove(definition)
    // Whether a standby takes over is known only after a check of its disk.
    if (isActive && loss === undefined && now < this.#hungSince + HANDOVER_MS) return
    const why = loss ?? 'no standby with a working disk can take over'
    this.#outcome = isActive ? 'it stayed here' : 'it was handed to a standby'
    this.#disk.report(
      isActive ? FINDINGS['vm-disk-hung']({ vm, why }) : FINDINGS['vm-disk-left']({ vm }),
    )
  }
}

function lossOfMove({ survive, pacing }: StalledVm): string | undefined {
  if (survive === 'restart') return 'a move would lose its data with --survive restart'
  if (pacing?.outputCommit === 'best-effort') return 'a takeover would lose data with --best-effort'
  return undefined
}
