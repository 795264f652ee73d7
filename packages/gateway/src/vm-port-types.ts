import type { BulkChannelProvider, Clock, NodeId, VmPort } from '@mycelium/interface'

export interface VmPortDeps {
  readonly channels: BulkChannelProvider
  readonly clock: Clock
}

export interface VmPortInit {
  /** The VM's name, as its gateways know it. */
  readonly vm: string
  /** All get what the guest sends, each is a way to it. At least one. */
  readonly gateways: readonly NodeId[]
}

/** The port of a guest's network card to several gateways. */
export interface GatewaysVmPort extends VmPort {
  /**
   * These lead to the VM from now on, and no others.
   *
   * @throws {RangeError} there is none
   */
  setGateways(gateways: readonly NodeId[]): void
}
