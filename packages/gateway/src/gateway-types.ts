import type {
  BulkChannelProvider,
  Clock,
  Logger,
  MonotonicMs,
  NodeId,
  RateLimit,
  Startable,
} from '@mycelium/interface'
import type { Firewall } from './core/firewall.ts'
import type { GatewayPortStats } from './core/gateway-port.ts'
import type { VlanSwitch } from './core/vlan-switch.ts'
import type { LanDevices } from './lan-devices.ts'
import type { Segment } from './tap.ts'

/** A VM that a gateway serves. */
export interface GatewayVm {
  /** The VM's name. */
  readonly vm: string
  /** The MAC address of its network card, such as `52:54:00:12:34:56`. */
  readonly mac: string
  /** IPv4 addresses that it may use. */
  readonly addresses: readonly string[]
  /**
   * A limit on its outbound traffic.
   * @default none
   */
  readonly limit?: RateLimit
}

export interface GatewayDeps {
  readonly channels: BulkChannelProvider
  /** The outside network. The gateway takes ownership of it. */
  readonly segment: Segment
  readonly clock: Clock
  /**
   * Receives warnings about hosts that are refused or fail.
   * @default none
   */
  readonly logger?: Logger
  /**
   * Returns true if this gateway forwards frames from one VM to another. If two VMs share several
   * gateways, only one of them may do so.
   * @default always true
   */
  readonly carries?: (from: string, to: string) => boolean
  /**
   * Returns the firewall for all of a VM's inbound frames, including those from other VMs.
   * @default no firewalls
   */
  readonly firewallOf?: (vm: string) => Firewall | undefined
  /**
   * The private networks between the VMs. Their frames pass no firewall, and never reach `segment`.
   * @default none
   */
  readonly vlans?: VlanSwitch
  /**
   * Gets the frames of the VMs' cards on the LAN, which have the tag `LAN_DEVICE_VLAN`.
   * @default none
   */
  readonly lanDevices?: LanDevices
  /**
   * Returns when a node's machine was last heard, if it has gone silent. It makes `waitedMs` exact
   * where idle channels ping rarely.
   * @default unknown
   */
  readonly silentSince?: (node: NodeId) => MonotonicMs | undefined
  /** Called when a guest has rebooted and has therefore lost its connections. */
  readonly booted?: (vm: string) => void
  /** Called when the output of a protected guest flows again after a takeover or a move. */
  readonly resumed?: (vm: string, takeover: GatewayTakeover) => void
  /** Called with the first frame of a guest that has booted again, and the time since its last. */
  readonly rebooted?: (vm: string, reboot: GatewayTakeover) => void
}

/** A change of a guest's host, as a gateway has seen it. */
export interface GatewayTakeover {
  /** The fencing epoch of the new host. */
  readonly fencing: bigint
  /** The time from the former host's last sign of life to the new host's first release. */
  readonly waitedMs: number
}

export interface GatewayInit {
  /** The VMs to serve, at most 64. */
  readonly vms: readonly GatewayVm[]
  /**
   * The gateway's MAC address on the segment. With it, hosts leave out most data of the TCP
   * connections that arrive through other gateways.
   * @default none, and the gateway gets every frame
   */
  readonly mac?: string
}

/** The frame counters and the host count of one VM at a gateway. */
export interface GatewayVmStats extends GatewayPortStats {
  /** Outbound frames that were refused because their source address is not the VM's. */
  readonly foreign: number
  /** Outbound frames that were dropped by the VM's rate limit. */
  readonly limited: number
  /** Inbound frames that were not sent to the host because its channel was congested. */
  readonly unsent: number
  /** The number of connected hosts, including standbys. */
  readonly hosts: number
}

/** Connects VMs to the outside between `start` and `stop`. */
export interface Gateway extends Startable {
  /**
   * Replaces the set of served VMs. Unchanged VMs keep their connections.
   *
   * @throws {RangeError} as {@link createGateway}; then nothing has changed
   */
  setVms(vms: readonly GatewayVm[]): void
  /** Returns true if the VM's active host is connected. */
  reaches(vm: string): boolean
  /**
   * Returns the VM's counters.
   * @throws {NoPortError} `ERR_GATEWAY_NO_PORT`
   */
  stats(vm: string): GatewayVmStats
}
