import type { DrainState, NodeContext, WithHalt, WithProgram } from '@mycelium/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { Drain } from '../../core/turn.ts'
import type { ShutdownState } from './network-shutdown/state.ts'
import type { TurnStore } from './store.ts'

/** What the parts of the component share. */
export interface Context extends NodeContext, PrimaryState, WithHalt, WithProgram {
  readonly store: TurnStore
  readonly shutdown: ShutdownState
  readonly bootId: string
  /** An id of this run of the daemon. */
  readonly runId: string
}

/** The service under which a machine says that its system asks for a reboot. */
export const REBOOT_SERVICE = 'mycelium-reboot-required'

/** Returns what a drain means to other components. */
export function stateOf({
  phase,
  purpose,
  isForGood,
}: Pick<Drain, 'phase' | 'purpose' | 'isForGood'>): DrainState {
  if (phase === 'resuming') return phase
  if (isForGood) return 'for-good'
  return purpose === 'shutdown' ? purpose : 'maintenance'
}
