import type { AbortOptions } from '@mycelium/interface'
import type { OwnGateway, ServedGuest as ServedVm } from '@mycelium/lan'
import type { VmDefinition } from './definition.ts'

/** A VM as its gateway sees it, with its whole definition. */
export type ServedGuest = ServedVm<VmDefinition>

/** This node's gateway, for the components that have `VMS_SERVICE`. */
export interface GatewayOfNode {
  readonly vms: {
    readonly own: Pick<OwnGateway<VmDefinition>, 'gateway' | 'whenOpen'>
    /** True once `definitions` may be read. */
    readonly areKnown: boolean
    readonly definitions: {
      readonly all: readonly VmDefinition[]
      /** Reads the current definition from the leader. */
      find(name: string, options: AbortOptions): Promise<VmDefinition | undefined>
    }
  }
}
