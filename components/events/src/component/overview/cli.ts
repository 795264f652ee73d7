import { clientOf, codeOf, type Component } from '@mycelium/component'
import { type AddCommand, plainCommands } from '@mycelium/component/cli'
import { OVERVIEW_COMMANDS } from './commands.ts'

/** How long `status` waits for the verdict. */
const HEADLINE_MS_MAX = 3_000

const call = clientOf(OVERVIEW_COMMANDS)

/** Adds `mycelium overview`. */
export const addOverview: AddCommand = (program, act) => {
  const add = plainCommands(program, act, OVERVIEW_COMMANDS)
  add('overview.show', {
    word: 'overview',
    schema: 'mycelium.overview/1',
    loadLines: async () => {
      const { renderOverview } = await import('./describe.ts')
      return (overview, typed) => renderOverview(overview, { typed })
    },
    isFailure: ({ level }) => level !== 'well',
  })
}

/** Returns the first rows of `status`. */
export const fetchHeadline: NonNullable<Component['headline']> = async (init) => {
  try {
    const brief = { ...init, silenceMs: HEADLINE_MS_MAX }
    const { verdict, level } = await call('overview.show', {}, brief)
    const more = level === 'well' ? [] : [['', '-> mycelium overview says what to do'] as const]
    return [['verdict', verdict], ...more]
  } catch (error) {
    init.signal?.throwIfAborted()
    // A daemon of an earlier release has no such command.
    if (codeOf(error) === 'ERR_NODE_USAGE') return []
    return [['verdict', 'unknown: try mycelium overview']]
  }
}
