import { parseIpv4 } from '@mycelium/interface/ipv4'
import { isOverlapping } from '@mycelium/lan/core'
import { subnetOf, VLANS } from './networks.ts'

/** Returns the first VLAN id whose subnet overlaps none of these, such as `10.0.0.0/8`. */
export function freeVlan(subnets: readonly string[]): number | undefined {
  const parse = (subnet: string) => {
    const [address = '', length] = subnet.split('/')
    return { host: parseIpv4(address) ?? 0, prefixLength: Number(length) }
  }
  const taken = subnets.map(parse)
  return VLANS.find((vlan) => !taken.some((one) => isOverlapping(one, parse(subnetOf(vlan)))))
}
