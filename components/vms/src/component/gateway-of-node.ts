import type { OpenPort } from '@mycelium/gateway'
import type { AbortOptions } from '@mycelium/interface'
import type { OwnGateway } from '@mycelium/lan'
import type { VmDefinition } from './definition.ts'

/** A VM as its gateway sees it, with its whole definition. */
export interface ServedGuest {
  readonly definition: VmDefinition
  /** Its IPv4 address in the VM subnet. */
  readonly address: string
  readonly mac: string
  /** Its `.local` and HTTPS names. */
  readonly names: readonly string[]
  /** Its forwarded and published ports. A VM without a firewall has all others open too. */
  readonly ports: readonly OpenPort[]
}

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
