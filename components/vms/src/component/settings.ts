import { type Settings, textList, wholeNumber, yesOrNo } from '@mycelium/component'
import { parseIpv4Interface } from '@mycelium/lan/core'
import * as z from 'zod'

const shape = {
  /**
   * Whether guests with replicated memory move away from a full machine by themselves. Only the
   * leader's value counts, so set it for the whole network.
   */
  autoRebalance: yesOrNo.default(false),
  /**
   * The projects and VMs that boot before all others, the first one first. See
   * docs/reference/vms.md#boot-order.
   */
  bootOrder: textList(z.string().toLowerCase(), 256).default([]),
  /**
   * This machine's address in the VM subnet, such as `10.77.0.1/24`. If empty, no gateway is
   * configured. See docs/how-to/virtual-machines.md.
   */
  gateway: z
    .string()
    .refine(
      (text) => text === '' || parseIpv4Interface(text) !== undefined,
      'must be an address for a machine in a network of its own, as 10.77.0.1/24',
    )
    .default(''),
  /**
   * Whether the network card splits the large frames of a virtual IP. Turn it off if downloads from
   * one stall while short responses work.
   */
  gatewayOffload: yesOrNo.default(true),
  /**
   * The days between two comparisons of the disks of a guest with replicated memory. 0 disables
   * scheduled comparisons.
   */
  vmScrubDays: wholeNumber(0, 365).default(7),
  /** Whether this node hosts VMs if QEMU is installed. */
  vms: yesOrNo.default(true),
}

export type VmsShape = typeof shape

export const VMS_SETTINGS: Settings<VmsShape> = {
  shape,
  sharing: {
    autoRebalance: 'network',
    bootOrder: 'network',
    gateway: 'node',
    gatewayOffload: 'network',
    vmScrubDays: 'network',
    vms: 'network',
  },
  flags: {
    gateway: [
      '--gateway <address>',
      'act as a gateway with this address in the VM subnet, such as 10.77.0.1/24',
    ],
    vms: ['--no-vms', 'do not host VMs on this node'],
  },
}
