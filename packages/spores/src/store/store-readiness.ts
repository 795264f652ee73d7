/** The calls of a store that wait for its members. */
import { type AbortOptions, checkRange, type NodeId } from '@mycelium/interface'
import { ABORT_OPTIONS, checkOptions, checkType } from '@mycelium/interface/arguments'
import { VOTERS_MAX } from '../constants.ts'
import { votersWanted } from '../core/plan-members.ts'
import { READY_OPTIONS } from '../primary-ready.ts'
import type { Primary } from '../primary.ts'
import type { Roster } from './roster.ts'
import type { Store } from './store-types.ts'

export interface ReadinessDeps {
  readonly primary: Pick<Primary, 'ready'>
  readonly roster: Roster
  /** Aborts if the founding fails. */
  readonly failed: AbortSignal
  readonly closed: AbortSignal
}

export function readinessOf(
  { primary, roster, failed, closed }: ReadinessDeps,
  members: readonly NodeId[],
): Pick<Store, 'changes' | 'ready'> {
  const signalOf = (options: AbortOptions | undefined): AbortSignal =>
    AbortSignal.any([failed, closed].concat(options?.signal ?? []))
  return {
    ready: async (options) => {
      checkOptions('ready', options, READY_OPTIONS)
      const voters = options?.voters ?? 1
      checkRange('voters', voters, [1, votersWanted(members.length, VOTERS_MAX)])
      const signal = signalOf(options)
      await primary.ready({ signal })
      await roster.ready(voters, signal)
    },
    changes: {
      staying: () => roster.listing().staying,
      leaving: () => roster.listing().leaving,
      hold: (check) => {
        checkType('check', check, 'function')
        return roster.hold(check)
      },
      available: async (options) => {
        checkOptions('available', options, ABORT_OPTIONS)
        await primary.ready({ signal: signalOf(options) })
      },
    },
  }
}
