/** Asks the node for a plan, and adapts the defaults of a new project to its hosts. */
import { codeOf } from '@mycelium/component'
import { withoutRemedy } from '@mycelium/interface/errors'
import { lacksIn } from '@mycelium/vms/core'
import {
  defaultsOf,
  type GuestSettings,
  preferDisk,
  type Selection,
  whyNotMemory,
} from '../../../core/read/select-model.ts'
import type { Result } from '../../commands.ts'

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
  const planned = { selection, defaults, ...(found && { found }) }
  if (!found?.isNew) return planned
  const cost = whyNotMemory(found)
  if (cost === undefined && found.lacks.length === 0) return planned
  const withDisk = await askNode({ ...defaults, survive: 'disk' })
  if (cost !== undefined) return { ...preferDisk(selection, cost), found: withDisk }
  if (lackOfMemoryMode(found, withDisk.lacks) === undefined) return planned
  // The obstacle may have passed between the two answers, as when a machine has just started.
  const again = await askNode(defaults)
  const why = lackOfMemoryMode(again, withDisk.lacks)
  if (why === undefined) return { ...planned, found: again }
  return { ...preferDisk(selection, why), found: withDisk }
}

/** Returns the obstacle that `disk` removes, unless it has an obstacle of its own. */
function lackOfMemoryMode(
  withMemory: Parameters<typeof lacksIn>[0],
  withDisk: readonly string[],
): string | undefined {
  if (!withDisk.every((lack) => withMemory.lacks.includes(lack))) return undefined
  const lack = lacksIn(withMemory).find(({ message }) => !withDisk.includes(message))
  return lack && `with --survive memory ${withoutRemedy(lack)}`
}
