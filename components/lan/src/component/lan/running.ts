import { NotReadyError, type RunningComponent } from '@mycelium/component'
import { ALLOCATION_KEY, allocationStore } from '../network-address/store.ts'
import { AddressChanges } from './address-changes.ts'
import { AddressChecker } from './address-checker.ts'
import type { LAN_COMMANDS } from './commands.ts'
import { addressDuties } from './duties.ts'
import { lanHandlers } from './handlers.ts'
import { type LanDeps, Publisher } from './publisher.ts'
import { StoredPlan } from './store.ts'

/** Creates the LAN component. Every node answers its commands, and gateways run a publisher. */
export function createLan(deps: LanDeps): RunningComponent<typeof LAN_COMMANDS> {
  const stored = new StoredPlan(deps)
  const ends = new AsyncDisposableStack()
  const stop = new AbortController()
  const changes = ends.use(new AddressChanges(deps))
  let publisher: Publisher | undefined
  let checker: AddressChecker | undefined
  const handlers = lanHandlers({
    ...deps,
    stored,
    changes,
    stopped: stop.signal,
    publisher: () => publisher,
  })
  return {
    start: () => {
      changes.start()
      checker = startChecker(deps, stored, ends)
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
    findings: () => [
      ...[publisher, checker].flatMap((one) => one?.faults ?? []),
      ...changes.findings,
    ],
    offers: () => [publisher, checker].flatMap((one) => one?.offers ?? []),
    [Symbol.asyncDispose]: async () => {
      stop.abort(new NotReadyError('the node stops'))
      await ends.disposeAsync()
    },
  }
}

function startChecker(
  deps: LanDeps,
  stored: StoredPlan,
  ends: AsyncDisposableStack,
): AddressChecker {
  const allocations = allocationStore(deps)
  const ownSlots = () => [...allocations.cached.values()].flatMap(({ value }) => value?.slot ?? [])
  const checker = ends.use(new AddressChecker({ ...deps, ownSlots }))
  ends.use(stored.follow(({ plan }) => checker.want(plan)))
  ends.use(allocations.follow({ prefix: ALLOCATION_KEY }, () => checker.want()))
  return checker
}
