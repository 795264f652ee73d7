/** Detects whether a machine already uses an address in the pod or service range. */
import { POD_RANGE, SERVICE_RANGE } from '../constants.ts'

/** Matches the bridge and tunnels of Flannel, the default network of K3s. */
const OF_K3S = /^(?:cni0$|flannel)/
const STOP_K3S = 'stop the K3s that was installed here: systemctl disable k3s; k3s-killall.sh'

export interface OwnAddress {
  readonly interfaceName: string
  /** An IPv4 address. */
  readonly address: string
}

export function rangeConflictOf(
  addresses: readonly OwnAddress[],
): { readonly message: string; readonly fix: string } | undefined {
  for (const range of [POD_RANGE, SERVICE_RANGE]) {
    const own = addresses.find(({ address }) => address.startsWith(range.replace('0.0/16', '')))
    if (own === undefined) continue
    const { interfaceName, address } = own
    return {
      message: `Kubernetes takes ${range}, in which ${interfaceName} has ${address}`,
      fix: OF_K3S.test(interfaceName) ? STOP_K3S : `give ${interfaceName} another address`,
    }
  }
  return undefined
}
