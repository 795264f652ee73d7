import type { RunningComponent } from '@mycelium/component'
import { holderDuties } from '../lan/duties.ts'
import type { LanDeps } from '../lan/publisher.ts'
import { describeDevices } from './describe.ts'
import { DeviceReconciler } from './reconciler.ts'

/** Creates the component. Only a gateway runs its reconciler. */
export function createLanDevices(deps: LanDeps): RunningComponent<Record<never, never>> {
  const ends = new AsyncDisposableStack()
  let reconciler: DeviceReconciler | undefined
  let forget = (): void => {}
  return {
    start: () => {
      forget = deps.vms.own.whenOpen((gateway) => {
        const { loop } = (reconciler = ends.use(new DeviceReconciler(deps, gateway)))
        deps.vms.loops.add(loop)
        ends.defer(() => void deps.vms.loops.delete(loop))
      })
    },
    handlers: {},
    beforeLeaving: async (departure, options) => {
      if (departure.scope !== 'network') return []
      const devices = await deps.askState(async () => {
        await deps.vms.untilKnown(options)
        return await describeDevices(deps, options)
      })
      return holderDuties(devices, departure, { kind: 'card', noun: 'card on the LAN' })
    },
    findings: () => reconciler?.faults ?? [],
    offers: () => reconciler?.offers ?? [],
    [Symbol.asyncDispose]: async () => {
      forget()
      await ends.disposeAsync()
    },
  }
}
