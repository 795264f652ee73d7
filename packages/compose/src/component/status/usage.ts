/** Adds the use of disk and memory to a project's status, and explains a lack of memory. */
import { within } from '@mycelium/interface/system'
import { isElastic } from '@mycelium/vms/core'
import { ranOutOfMemory } from '../../core/status/service-status.ts'
import {
  type ProjectUsage,
  type Shortages,
  shortagesOf,
  sizeText,
  usageWarnings,
} from '../../core/status/usage.ts'
import type { Call } from '../call.ts'
import type { ProjectView } from '../commands.ts'
import type { Context } from '../context.ts'
import { withEngine } from '../guest/engine-access.ts'
import type { ProjectRecord } from '../store.ts'

/** The timeout for a measurement, which may have to start a container in an emulated guest. */
export const MEASURE_MS_MAX = 30_000

export async function measure(
  context: Context,
  record: ProjectRecord,
  signal: AbortSignal,
): Promise<ProjectUsage> {
  return await withEngine(context, record, (engine) =>
    within(MEASURE_MS_MAX, signal, (signal) => engine.usage({ signal })),
  )
}

/** Measures a project whose engine has just listed its containers. Nothing is cached. */
export async function addUsage(
  context: Context,
  record: ProjectRecord,
  view: ProjectView,
  { signal }: Pick<Call, 'signal'>,
): Promise<{ readonly view: ProjectView; readonly shortages?: Shortages }> {
  if (view.services.every(({ containerId }) => containerId === undefined)) return { view }
  try {
    const { containerMemoryBytes, silentShares, ...usage } = await measure(context, record, signal)
    const services = view.services.map((one) => {
      const memoryBytes = containerMemoryBytes[one.containerId ?? '']
      return memoryBytes === undefined ? one : { ...one, memoryBytes }
    })
    const notes = [...usageWarnings(view.name, usage), ...view.notes]
    const shortages = shortagesOf({ ...usage, silentShares }, services)
    return { view: { ...view, usage, services, notes }, shortages }
  } catch (error) {
    signal.throwIfAborted()
    const note =
      `Its use of disk and memory is unknown: ${(error as Error).message}. The guest may be ` +
      `overloaded, or its disk full. Try again, or see: mycelium data volumes ${view.name}`
    return { view: { ...view, notes: [note, ...view.notes] } }
  }
}

/** Returns a note with a remedy for each service that the kernel has killed for lack of memory. */
export function outOfMemoryNotes({ services, vm }: Pick<ProjectView, 'services' | 'vm'>): string[] {
  const guest = `deploy with a larger --memory than ${vm?.memoryMebibytes} MiB`
  const short =
    vm && isElastic(vm) && !vm.lacksCeiling
      ? ' Or its machines had no more to grant: see mycelium capacity.'
      : ''
  const notes = services.filter(ranOutOfMemory).map(({ name, containerId, memoryLimitBytes }) => {
    const cause = `A process of ${name} was killed for lack of memory.`
    if (memoryLimitBytes === undefined && containerId !== undefined)
      return `${cause} It has no limit, so the guest is too small: ${guest}.${short}`
    const size = memoryLimitBytes === undefined ? '' : ` of ${sizeText(memoryLimitBytes)}`
    return `${cause} Raise its memory limit${size}. If it stays below that, ${guest}.`
  })
  return [...new Set(notes)]
}
