/** What the roles may use of their host process, and what that may use of its machine. */
import type { CheckpointName, Clock, MonotonicMs, NodeId } from '@mycelium/interface'
import type { StandbyConfig } from '../../src/core/standby/standby-steps.ts'
import type { VmRecord } from '../../src/core/vm-record.ts'
import type { Disk } from './disk.ts'
import type { Guest } from './judge.ts'
import type { Lease, LeaseClient } from './lease-client.ts'
import type { ChannelEnd } from './network.ts'
import type { Scenario } from './scenario.ts'

export interface HostMachine {
  readonly id: NodeId
  readonly disk: Disk | undefined
  readonly peers: ReadonlyMap<NodeId, HostMachine>
  readonly isOn: boolean
  readonly isPaused: boolean
  readonly process: Host | undefined
  endProcess(isExcused: boolean): void
}

export interface Host {
  readonly scenario: Scenario
  readonly machine: HostMachine
  readonly id: NodeId
  readonly clock: Clock
  readonly leases: LeaseClient
  readonly isReleased: boolean
  readonly config: StandbyConfig
  readonly isLeaseRequired: boolean
  readonly isResponsive: boolean
  readonly ranAt: MonotonicMs
  readonly standby: { listen(channel: ChannelEnd): void } | undefined
  active: object | undefined
  hasMemory: boolean
  holds(lease: Lease): void
  run(guest: Guest, lease: Lease, record: VmRecord, kept?: readonly NodeId[]): void
  regain(guest: Guest, kept?: CheckpointName): void
  end(reason: string): void
}
