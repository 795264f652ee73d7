import { PROCESS_TABLE_PREFIX } from '@mycelium/processes/component'
import { worstConditions } from '../../core/status/project-health.ts'
import { noteOf, stateWith } from '../../core/status/troubles.ts'
import { type Call, localCall } from '../call.ts'
import type { Input, Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { addUsage } from '../status/usage.ts'
import { describe, describeBooted } from '../status/describe.ts'
import { checkFullNode } from '../project-ca.ts'
import { BEING_CREATED, findTroubles, isBeingCreated } from '../status/troubles.ts'
import { describeUpdates } from '../updates/describe.ts'

/** Describes one project, or all of them. */
export async function list(
  context: Context,
  { name, withUsage, awaitsBoot }: Input<'project.list'>,
  { signal, actor }: Pick<Call, 'signal' | 'actor'>,
): Promise<Result<'project.list'>> {
  const { records, updates, call, state } = context
  const all =
    name === undefined ? await records.list({ signal }) : [await records.get(name, { signal })]
  if (awaitsBoot && name !== undefined) {
    checkFullNode(context)
    using own = localCall(signal, context.clock)
    for (const record of all) await describeBooted(context, record, { ...own, actor })
  }
  const lan = await call('house.list', {}, { signal })
  const network = await updates.read({ signal })
  // Asking the component of processes would start it in a network that has none.
  const { items } = await state.range({ prefix: PROCESS_TABLE_PREFIX }, { limit: 1, signal })
  const projects = all.map(async (record) => {
    const plain = await describe(context, record, lan, { signal, actor, withUsage })
    const { view, shortages } = withUsage
      ? await addUsage(context, record, plain, { signal })
      : { view: plain, shortages: undefined }
    const conditions = view.services.length > 0 ? worstConditions(view.services) : undefined
    const fresh = { conditions, ...(shortages && { shortages }) }
    const found = await findTroubles(context, { record, vm: view.vm, lan, fresh }, { signal })
    // The view already shows the services, as the engine has just listed them.
    const troubles = found.filter(({ kind }) => kind !== 'services' && kind !== 'replaced')
    const current = describeUpdates(context, record, network)
    const notes = [...new Set([...troubles.map(noteOf), ...view.notes, ...current.notes])]
    const isNew = view.state === 'unfinished' && (await isBeingCreated(context, record, { signal }))
    const state = stateWith(isNew ? 'starting' : view.state, troubles)
    return { ...view, ...current, state, ...(isNew && { message: BEING_CREATED }), notes }
  })
  return { projects: await Promise.all(projects), ...(items.length > 0 && { hasProcesses: true }) }
}
