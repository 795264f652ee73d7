import type { BulkChannelProvider, Clock, Logger, Startable } from '@mycelium/interface'
import type { Firewall } from './core/firewall.ts'
import type { GatewayPortStats } from './core/gateway-port.ts'
import type { RateLimit } from './core/token-bucket.ts'
import type { Segment } from './tap.ts'

/** One VM whose network a gateway is. */
export interface GatewayVm {
  /** The VM's name. */
  readonly vm: string
  /** Of its network card, as `52:54:00:12:34:56`. */
  readonly mac: string
  /** IPv4 addresses that it may use. */
  readonly addresses: readonly string[]
  /** Of what it sends. @default none */
  readonly limit?: RateLimit
}

export interface GatewayDeps {
  readonly channels: BulkChannelProvider
  /** Becomes the gateway's. */
  readonly segment: Segment
  readonly clock: Clock
  /** Hears of hosts that are refused or fail. @default nobody */
  readonly logger?: Logger
  /**
   * Whether frames of one VM for another go over this gateway: where both have several, one of them
   * must be chosen. @default they do
   */
  readonly carries?: (from: string, to: string) => boolean
  /** Judges all that comes for a VM, also from other VMs. @default none has one */
  readonly firewallOf?: (vm: string) => Firewall | undefined
  /** A guest has booted anew, and knows none of the connections that it had. */
  readonly booted?: (vm: string) => void
}

export interface GatewayInit {
  /** At most 64. */
  readonly vms: readonly GatewayVm[]
}

export interface GatewayVmStats extends GatewayPortStats {
  /** Frames refused, because they name a sender that is not the VM. */
  readonly foreign: number
  /** Frames dropped, because the VM sends more than its limit. */
  readonly limited: number
  /** Frames for the VM that its host did not get: its channel was too slow. */
  readonly unsent: number
  /** Hosts with a channel now, backups among them. */
  readonly hosts: number
}

/** Works between `start` and `stop`. */
export interface Gateway extends Startable {
  /**
   * Serves these VMs from now on, and no others. Connections of those that stay go on.
   *
   * @throws {RangeError} as {@link createGateway}; then nothing has changed
   */
  setVms(vms: readonly GatewayVm[]): void
  /** Whether the host that runs a VM is connected. */
  reaches(vm: string): boolean
  /** @throws {NoPortError} `ERR_GATEWAY_NO_PORT` */
  stats(vm: string): GatewayVmStats
}
