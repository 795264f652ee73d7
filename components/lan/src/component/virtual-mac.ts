import { hash } from 'node:crypto'

/**
 * Derives a locally administered MAC address. It depends on the network's id, so that another
 * Mycelium network on the same LAN is detected as a conflict.
 */
export function macIn(network: string, slot: string): string {
  return `02${hash('sha256', `${network} ${slot}`).slice(0, 10).replaceAll(/../g, ':$&')}`
}

/** Returns the slot of a VM's card on the LAN, which names its lease. */
export function deviceSlotOf(vm: string): string {
  return `device/${vm}`
}

/** Returns the MAC address of a VM's card on the LAN. A restored VM gets the same one. */
export function lanMacOf(network: string, vm: string): string {
  return macIn(network, deviceSlotOf(vm))
}
