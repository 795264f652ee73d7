import { lookup } from 'node:dns/promises'
import { BlockList } from 'node:net'
import { networkInterfaces } from 'node:os'

/** Resolves to true if a host name or address refers to this machine. */
export async function isOwnHost(host: string): Promise<boolean> {
  const own = new BlockList()
  own.addSubnet('127.0.0.0', 8)
  own.addAddress('0.0.0.0')
  own.addSubnet('::', 127, 'ipv6')
  for (const { address, family } of Object.values(networkInterfaces()).flatMap(
    (all) => all ?? [],
  )) {
    own.addAddress(address, family === 'IPv4' ? 'ipv4' : 'ipv6')
  }
  const found = await lookup(host.replace(/^\[|\]$/g, ''), { all: true })
  return found.some(({ address, family }) => own.check(address, family === 4 ? 'ipv4' : 'ipv6'))
}
