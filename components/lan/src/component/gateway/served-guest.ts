import type { OpenPort } from '@mycelium/gateway'
import type { NetworkedVm } from '../../core/networked-vm.ts'

/** A VM as its gateway sees it. */
export interface ServedGuest<Vm extends NetworkedVm = NetworkedVm> {
  readonly definition: Vm
  /** Its IPv4 address in the VM subnet. */
  readonly address: string
  readonly mac: string
  /** Its `.local` and HTTPS names. */
  readonly names: readonly string[]
  /** Its forwarded and published ports. A VM without a firewall has all others open too. */
  readonly ports: readonly OpenPort[]
}
