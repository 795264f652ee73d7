/** The calls of a store that wait for its members. */
import { type AbortOptions, checkRange } from '@mycelium/interface'
import { ABORT_OPTIONS, checkOptions, checkType } from '@mycelium/interface/arguments'
import { READY_OPTIONS } from '../client/primary-ready.ts'
import type { Primary } from '../primary/primary-types.ts'
import type { Roster } from './roster.ts'
import type { Store } from './store-types.ts'

export interface ReadinessDeps {
  readonly primary: Pick<Primary, 'ready'>
  readonly roster: Roster
  /** Adds the end of the store to a caller's signal. */
  readonly signalOf: (options: AbortOptions | undefined) => AbortSignal
}

export function readinessOf(
  { primary, roster, signalOf }: ReadinessDeps,
  votersMax: number,
): Pick<Store, 'changes' | 'ready'> {
  return {
    ready: async (options) => {
      checkOptions('ready', options, READY_OPTIONS)
      const voters = options?.voters ?? 1
      checkRange('voters', voters, [1, votersMax])
      await roster.ready({ voters, signal: signalOf(options) }, (signal) =>
        primary.ready({ signal }),
      )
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
