/** Reports the age of a project's kernel and engine. */
import type { Finding } from '@mycelium/component'
import { toDo } from '@mycelium/interface/errors'
import type { VmDefinition } from '../definition.ts'
import { FINDINGS } from '../findings.ts'
import { COMPOSE, type ImageManager } from './image-manager.ts'

const DAY_MS = 86_400_000
/** The age from which an update is due. It restarts all services, so it is not asked for often. */
const DUE_DAYS = 30

interface Deps {
  readonly images: Pick<ImageManager, 'importedAt'>
}
type Guest = Pick<VmDefinition, 'name' | 'image' | 'belongsTo' | 'isStopped'>

/**
 * Returns the age in whole days. An earlier release has recorded none, but its system is at least
 * as old as this node's copy.
 */
function ageOf({ images }: Deps, { image, belongsTo }: Guest): number | undefined {
  if (image.name !== COMPOSE || belongsTo === undefined) return undefined
  const at = image.checkedAt ?? images.importedAt(image)
  return at === undefined ? undefined : Math.max(0, Math.floor((Date.now() - at) / DAY_MS))
}

/** Returns the advice of `status` for a running project whose update is due. */
export function updateAdvice(deps: Deps, vm: Guest): Finding[] {
  const days = ageOf(deps, vm) ?? 0
  if (days < DUE_DAYS || vm.isStopped) return []
  return [FINDINGS['old-system']({ vm: vm.name, days })]
}

/** Returns the fields of a VM's status. */
export function describeSystemAge(
  deps: Deps,
  vm: Guest,
): { readonly systemAgeDays?: number; readonly updateDue?: string } {
  const systemAgeDays = ageOf(deps, vm)
  if (systemAgeDays === undefined) return {}
  const [advice] = updateAdvice(deps, vm)
  const updateDue = advice && toDo(`An update is due: ${advice.message}`, advice.fix)
  return { systemAgeDays, ...(updateDue && { updateDue }) }
}
