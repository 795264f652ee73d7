/** Asks the node for a plan, and adapts the defaults of a new project to its hosts. */
import { codeOf } from '@mycelium/component'
import {
  defaultsOf,
  type GuestSettings,
  preferDisk,
  type Selection,
  whyNotMemory,
} from '../../core/read/select-model.ts'
import type { Result } from '../commands.ts'

interface HostedPlan {
  readonly selection: Selection
  readonly defaults: GuestSettings
  /** The node's plan. Absent if no node runs here. */
  readonly found?: Result<'project.plan'>
}

/**
 * Requests a plan. The node applies defaults only to a new project, and options override them.
 *
 * @param needsNode - if false and no node runs, the plan is made without one
 */
export async function planOnHosts(
  selection: Selection,
  askNode: (defaults: GuestSettings) => Promise<Result<'project.plan'>>,
  needsNode: boolean,
): Promise<HostedPlan> {
  const defaults = defaultsOf(selection)
  const found = await askNode(defaults).catch((error: unknown) => {
    if (needsNode || codeOf(error) !== 'ERR_NODE_NOT_RUNNING') throw error
    return undefined
  })
  const cost = found?.isNew ? whyNotMemory(found) : undefined
  if (cost === undefined) return { selection, defaults, ...(found && { found }) }
  const preferred = preferDisk(selection, cost)
  return { ...preferred, found: await askNode(preferred.defaults) }
}
