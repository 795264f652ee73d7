import type { NodeContext, RunningComponent, StateService } from '@mycelium/component'
import type { GatewayOfNode } from '@mycelium/vms'
import { directoryOf } from '../core/directory.ts'
import type { Commands } from './commands.ts'
import { GuestStore } from './guests.ts'
import { create, list, remove } from './handlers.ts'
import { NetworkStore } from './store.ts'

/** Creates the running component. On a gateway, it keeps the names and the switch up to date. */
export function createNetworks(
  deps: NodeContext & StateService & GatewayOfNode,
): RunningComponent<Commands> {
  const store = new NetworkStore(deps)
  const context = { ...deps, store }
  const ends = new AsyncDisposableStack()
  return {
    start: () => {
      const forget = deps.vms.own.whenOpen(({ names, vlans }) => {
        const vms = new GuestStore(deps)
        let directory = directoryOf(vms.zone, [], [])
        const update = (): void => {
          const networks = store.all.flatMap((record) => record.networks)
          directory = directoryOf(vms.zone, vms.guests, networks)
          vlans.set(directory.vlans)
        }
        ends.defer(() => vlans.set([]))
        ends.defer(names.add((query) => directory.resolve(query)))
        ends.use(vms.follow(update))
        ends.use(store.follow(update))
      })
      ends.defer(forget)
    },
    handlers: {
      'network.list': (_, options) => deps.askState(() => list(context, options)),
      'network.create': (input, options) => deps.askState(() => create(context, input, options)),
      'network.remove': (input, options) => deps.askState(() => remove(context, input, options)),
    },
    [Symbol.asyncDispose]: () => ends.disposeAsync(),
  }
}
