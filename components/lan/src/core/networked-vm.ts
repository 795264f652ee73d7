/** What the LAN knows of a VM, and the values that it derives from that. */
import type { NodeId } from '@mycelium/interface'
import { ipv4Bytes } from '@mycelium/interface/ipv4'
import type { UsedByVms } from './vm-gateways.ts'

/** The fields of a VM's definition that gateways and virtual IPs depend on. */
export interface NetworkedVm {
  readonly name: string
  /** Distinguishes this VM from a later one with the same name. */
  readonly id: string
  readonly namespace?: string | undefined
  readonly isStopped: boolean
  /** True if the guest gets no route out and cannot reach other VMs. */
  readonly isIsolated?: boolean | undefined
  readonly hosts: readonly NodeId[]
  readonly gateways: readonly NodeId[]
  /** If true, its hosts and `gateways` become gateways of its subnet. */
  readonly opensGateways?: boolean
  /** Absent if it has no network. Its address has the prefix length. */
  readonly network?:
    | { readonly mac: string; readonly address: string; readonly router?: string | undefined }
    | undefined
  /** The MAC address of its second card, if it is a device on the LAN. */
  readonly lanMac?: string | undefined
  /** The ports that a gateway without a TAP interface forwards from its machine to the guest. */
  readonly ports: readonly { readonly own: number; readonly guest: number }[]
  /** TCP ports that only daemons may reach. If set, all unpublished ports are closed. */
  readonly privatePorts?: readonly number[]
  readonly sendMbitMax?: number
}

/** Returns the addresses and gateways that these VMs use. */
export function usedBy(definitions: readonly NetworkedVm[]): UsedByVms {
  return {
    addresses: new Set(
      definitions.flatMap(({ network }) => (network ? hostOf(network.address) : [])),
    ),
    gateways: new Set(definitions.flatMap(({ gateways }) => gateways)),
  }
}

/** Removes the prefix length from an address. */
export function hostOf(address: string): string {
  return address.replace(/\/.*$/, '')
}

/** Derives a locally administered MAC address (IEEE 802) from the guest's IPv4 address. */
export function macOf(address: string): string {
  const parts = Array.from(ipv4Bytes(address), (part) => part.toString(16).padStart(2, '0'))
  return ['52', '54', ...parts].join(':')
}
