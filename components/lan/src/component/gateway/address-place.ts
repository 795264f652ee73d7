import { BlockList } from 'node:net'
import { PRIVATE_SUBNETS } from '@mycelium/gateway'
import { isUnicast, parseIpv4 } from '@mycelium/interface/ipv4'
import { localSubnets } from '../lan/link.ts'

/**
 * Says where an IPv4 address is, for a daemon that connects to it in place of a guest. A guest that
 * is confined reaches only the `internet`. Link-local and multicast addresses are `nowhere`.
 *
 * @param subnets - those of the gateways and the VMs, which may be public ones
 */
export function placeOfAddress(
  address: string,
  subnets: readonly string[],
): 'internet' | 'lan' | 'loopback' | 'nowhere' {
  if (address.startsWith('127.')) return 'loopback'
  if (!isUnicast(parseIpv4(address) ?? 0) || address.startsWith('169.254.')) return 'nowhere'
  const local = new BlockList()
  for (const subnet of [...PRIVATE_SUBNETS, ...subnets, ...localSubnets()]) {
    const [network = '', prefixLength = 32] = subnet.split('/')
    local.addSubnet(network, Number(prefixLength))
  }
  return local.check(address) ? 'lan' : 'internet'
}
