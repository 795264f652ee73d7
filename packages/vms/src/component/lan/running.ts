import { NotReadyError, type RunningComponent } from '@mycelium/component'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import type { HOUSE_COMMANDS } from './commands.ts'
import { addressDuties } from './duties.ts'
import { lanHandlers } from './handlers.ts'
import { type LanDeps, Publisher } from './publisher.ts'
import { StoredPlan } from './store.ts'

/** Creates the LAN component. Every node answers its commands, and gateways run a publisher. */
export function createLan(deps: LanDeps): RunningComponent<typeof HOUSE_COMMANDS> {
  const stored = new StoredPlan(deps)
  const ends = new AsyncDisposableStack()
  const stop = new AbortController()
  let publisher: Publisher | undefined
  const handlers = lanHandlers({
    ...deps,
    stored,
    stopped: stop.signal,
    publisher: () => publisher,
  })
  return {
    start: () => {
      const forget = deps.vms.own.whenOpen((gateway) => {
        const started = ends.use(new Publisher(deps, gateway))
        ends.use(stored.follow((plan) => started.want(plan)))
        deps.vms.loops.add(started.loop)
        ends.defer(() => void deps.vms.loops.delete(started.loop))
        publisher = started
      })
      stop.signal.addEventListener('abort', forget)
    },
    handlers,
    beforeLeaving: async (departure, options) =>
      departure.scope === 'network'
        ? addressDuties(await handlers['house.list']({}, options), departure)
        : [],
    faults: () => publisher?.faults ?? [],
    offers: () => publisher?.offers ?? [],
    [Symbol.asyncDispose]: async () => {
      stop.abort(new NotReadyError('the node stops'))
      await ends.disposeAsync()
    },
  }
}
