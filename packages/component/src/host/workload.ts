import type { AbortOptions } from '@mycelium/interface'
import type { Workload } from '../contract/node-context.ts'
import type { RunningComponent } from '../contract/running-component.ts'
import { isAboutTestCopy } from '../core/test-copies.ts'
import { MAINTENANCE_HOOK, MANAGEMENT_HOOK, PROMOTIONS_HOOK } from '../keys/hooks.ts'
import { isDrained } from '../services/departure.ts'
import { joinProgress, type ShutdownPhase } from '../services/shutdown.ts'
import type { SlotDeps } from './component-slot.ts'
import type { Slots } from './slots.ts'

interface WorkloadDeps extends Pick<SlotDeps, 'isSelfRevoked'> {
  readonly shutdownPhase: () => ShutdownPhase | undefined
}

/** Returns the `workload` of the context, which passes each question to all components. */
export function workloadOf(slots: Slots, { isSelfRevoked, shutdownPhase }: WorkloadDeps): Workload {
  const listAll = (member: 'work' | 'fullNodeWork'): readonly string[] =>
    slots.on.flatMap((slot) => slot.read(member, (one) => one[member]?.()) ?? [])
  return {
    takesWork: () =>
      isSelfRevoked?.() !== true &&
      (slots.hook(PROMOTIONS_HOOK)?.takesWork() ?? true) &&
      !isDrained(slots.hook(MAINTENANCE_HOOK)?.own),
    drainOf: (node) => slots.hook(MAINTENANCE_HOOK)?.drainOf(node),
    irreplaceable: () => slots.askRunning('irreplaceable', (one) => one.irreplaceable?.()),
    inherit: (former, options) =>
      slots.askRunning('inherit', (one) => one.inherit?.(former, options)),
    beforeLeaving: (departure, options) =>
      askAll(slots, options, async (one) => await one.beforeLeaving?.(departure, options)),
    drain: async (departure, options) => {
      await askAll(slots, options, async (one) => void (await one.drain?.(departure, options)))
    },
    resume: (departure, options) =>
      askAll(slots, options, async (one) => await one.resume?.(departure, options)),
    renew: async (init, options) => {
      const all = await askAll(slots, options, async (one) => {
        const renewal = await one.renew?.(init, options)
        return renewal && [renewal]
      })
      return { waits: all.flatMap(({ waits }) => waits), left: all.flatMap(({ left }) => left) }
    },
    shutDown: async (step, options) => {
      const ask = async (one?: RunningComponent) => [(await one?.shutDown?.(step, options)) ?? {}]
      if (step.scope === 'network') return joinProgress(await askAll(slots, options, ask))
      // Without a majority nobody knows which components have records.
      return joinProgress((await Promise.all(slots.on.map(({ running }) => ask(running)))).flat())
    },
    shutdownPhase,
    work: () => listAll('work'),
    fullNodeWork: () => listAll('fullNodeWork'),
    placers: (options) => askAll(slots, options, async ({ placer }) => placer && [placer]),
    survey: async (options) => {
      const all = await askAll(slots, options, async (one) => await one.survey?.(options))
      return all.filter(({ name }) => !isAboutTestCopy({ subject: name }))
    },
  }
}

/**
 * Asks each component that runs or has records, and rejects with the first failure once all have
 * answered. A component that is still to start must not be taken for one with nothing to say.
 */
async function askAll<Item>(
  slots: Slots,
  options: AbortOptions,
  ask: (running: RunningComponent) => Promise<readonly Item[] | undefined>,
): Promise<readonly Item[]> {
  const management = slots.hook(MANAGEMENT_HOOK)
  const asked = slots.all.map(async (slot) => {
    const { records } = slot.component
    if (slot.phase === 'on' && slot.running) return (await ask(slot.running)) ?? []
    const isDue = slot.running ?? (records && (await management?.hasRecords?.(records, options)))
    return isDue ? ((await slots.use(slot, ask)) ?? []) : []
  })
  await Promise.allSettled(asked)
  return (await Promise.all(asked)).flat()
}
