import { networkInterfaces } from 'node:os'
import { checkFields, checkType } from '@mycelium/interface/arguments'
import { guestSubnetTest } from '@mycelium/interface/net'
import type { ProbeTarget } from './watch-machine.ts'

/**
 * Leaves out the addresses that both machines have, such as those of loopback and of container
 * bridges, where this machine would answer for the other. If none remains, they are one machine.
 * It also leaves out the subnets of guests, whose addresses older releases advertise.
 *
 * @param own - the addresses of this machine
 */
export function targetsElsewhere(
  targets: readonly ProbeTarget[],
  own: readonly string[] = ownAddresses(),
): readonly ProbeTarget[] {
  checkType('targets', targets, 'array')
  for (const target of targets) checkFields('each of targets', target, { host: 'string' })
  checkType('own', own, 'array')
  const isOfGuests = guestSubnetTest()
  const usable = targets.filter(({ host }) => !isOfGuests(host))
  const foreign = usable.filter(({ host }) => !host.startsWith('127.') && !own.includes(host))
  return foreign.length > 0 ? foreign : usable
}

function ownAddresses(): string[] {
  return Object.values(networkInterfaces()).flatMap((all = []) => all.map((one) => one.address))
}
