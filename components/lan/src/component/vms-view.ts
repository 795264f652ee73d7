import type { ServiceKey } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import type { PairStanding } from '@mycelium/spores'
import type { NetworkedVm } from '../core/networked-vm.ts'
import type { OwnGateway } from './gateway/own-gateway.ts'
import type { ServiceGateway } from './gateway/service-gateway.ts'
import type { SettlingLoop } from './settling-loop.ts'

/** All that the LAN component takes from the component `vms`. */
export interface VmsView {
  /** Reading it throws `ERR_NODE_NOT_READY` until the VMs are known. */
  readonly definitions: {
    readonly all: readonly NetworkedVm[]
    get(name: string): NetworkedVm | undefined
    /** Reads the current definition from the leader. */
    find(name: string, options: AbortOptions): Promise<NetworkedVm | undefined>
  }
  /** Waits briefly until `definitions` may be read. */
  untilKnown(options: AbortOptions): Promise<void>
  readonly own: Pick<OwnGateway, 'firstPlan' | 'whenOpen'>
  /** This node's gateway, once it is open. */
  readonly gateway: ServiceGateway | undefined
  /** The loops that a change of the VMs or of the network wakes. */
  readonly loops: Set<Pick<SettlingLoop, 'changed'>>
  /** The status of a group of two machines and a witness, if this node is one of the two. */
  readonly pair: PairStanding | undefined
}

export const VMS_VIEW_SERVICE: ServiceKey<{ readonly vms: VmsView }> = { name: 'vms' }
