import type { BulkChannelProvider, Clock, NodeId, VmPort } from '@mycelium/interface'

export interface VmPortDeps {
  readonly channels: BulkChannelProvider
  readonly clock: Clock
}

export interface VmPortInit {
  /** The VM's name, as its gateways know it. */
  readonly vm: string
  /**
   * The VM's gateways, at least one. Each receives all of the guest's output and can send it input.
   */
  readonly gateways: readonly NodeId[]
}

/** Connects a guest's network card to several gateways. */
export interface GatewaysVmPort extends VmPort {
  /**
   * Replaces the set of gateways.
   *
   * @throws {RangeError} the list is empty
   */
  setGateways(gateways: readonly NodeId[]): void
}
