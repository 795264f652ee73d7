import type { NodeContext } from '@mycelium/component'
import { NamedStore, type SignedRecordStoreDeps } from '@mycelium/component/records'
import { internalZoneOf, VMS_PREFIX } from '@mycelium/lan/core'
import * as z from 'zod'
import type { Guest } from '../core/directory.ts'

/** What is read of a VM's definition, whatever its version. */
const schema = z.object({
  name: z.string(),
  namespace: z.string().optional(),
  belongsTo: z.string().optional(),
  isIsolated: z.boolean().optional(),
  network: z.object({ mac: z.string(), address: z.string() }).optional(),
})

/** Reads the VMs that have a name in the network's zone. */
export class GuestStore extends NamedStore<z.output<typeof schema>> {
  /** The zone, such as `garden.internal`. */
  readonly zone: string

  constructor(deps: SignedRecordStoreDeps & Pick<NodeContext, 'membership'>) {
    super(deps, VMS_PREFIX, schema)
    this.zone = internalZoneOf(deps.membership.status().network?.name ?? '')
  }

  /** The guests that `follow` has seen. */
  get guests(): Guest[] {
    return this.all.flatMap(({ network, isIsolated, ...vm }) => {
      if (network === undefined || isIsolated) return []
      return { ...vm, mac: network.mac, address: network.address.replace(/\/.*/, '') }
    })
  }
}
