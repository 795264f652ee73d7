import { clientOf, codeOf, type Component, EXIT_FAILED, EXIT_OK } from '@mycelium/component'
import { type AddCommand, addNodeOptions, type NodeOptions, pathsOf } from '@mycelium/component/cli'
import { OVERVIEW_COMMANDS } from './commands.ts'

/** How long `status` waits for the verdict. */
const HEADLINE_MS_MAX = 3_000

const call = clientOf(OVERVIEW_COMMANDS)

/** Adds `mycelium overview`. */
export const addOverview: AddCommand = (program, act) => {
  addNodeOptions(
    program.command('overview').description(OVERVIEW_COMMANDS['overview.show'].summary),
  ).action(
    act(async (options: NodeOptions, context) => {
      const { renderOverview } = await import('./describe.ts')
      const init = { paths: pathsOf(options), signal: context.signal }
      const overview = await call('overview.show', {}, init)
      context.result('mycelium.overview/1', overview, () => renderOverview(overview, context))
      return overview.level === 'well' ? EXIT_OK : EXIT_FAILED
    }),
  )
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
