import { PROCESS_TABLE_PREFIX } from '@mycelium/processes/component'
import type { Call } from '../call.ts'
import type { Input, Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { addUsage } from '../describe-usage.ts'
import { describe } from '../describe.ts'

/** Describes one project, or all of them. */
export async function list(
  context: Context,
  { name, withUsage }: Input<'project.list'>,
  { signal, actor }: Pick<Call, 'signal' | 'actor'>,
): Promise<Result<'project.list'>> {
  const { records, call, state } = context
  const all =
    name === undefined ? await records.list({ signal }) : [await records.get(name, { signal })]
  const lan = await call('house.list', {}, { signal })
  // Asking the component of processes would start it in a network that has none.
  const { items } = await state.range({ prefix: PROCESS_TABLE_PREFIX }, { limit: 1, signal })
  const projects = all.map(async (record) => {
    const view = await describe(context, record, lan, { signal, actor })
    return withUsage ? await addUsage(context, record, view, { signal }) : view
  })
  return { projects: await Promise.all(projects), ...(items.length > 0 && { hasProcesses: true }) }
}
