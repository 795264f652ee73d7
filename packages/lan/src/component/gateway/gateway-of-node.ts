import type { AbortOptions } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'
import type { OwnGateway } from './own-gateway.ts'

/** This node's gateway, for the components that have `VMS_SERVICE`. */
export interface GatewayOfNode {
  readonly vms: {
    readonly own: Pick<OwnGateway, 'gateway' | 'whenOpen'>
    /** True once `definitions` may be read. */
    readonly areKnown: boolean
    readonly definitions: {
      readonly all: readonly VmDefinition[]
      /** Reads the current definition from the leader. */
      find(name: string, options: AbortOptions): Promise<VmDefinition | undefined>
    }
  }
}
