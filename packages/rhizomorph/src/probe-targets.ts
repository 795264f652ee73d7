import { networkInterfaces } from 'node:os'
import type { ProbeTarget } from './watch-machine.ts'

/**
 * Leaves out the addresses that both machines have, such as those of loopback and of container
 * bridges, where this machine would answer for the other. If none remains, they are one machine.
 *
 * @param own - the addresses of this machine
 */
export function targetsElsewhere(
  targets: readonly ProbeTarget[],
  own: readonly string[] = ownAddresses(),
): readonly ProbeTarget[] {
  const foreign = targets.filter(({ host }) => !host.startsWith('127.') && !own.includes(host))
  return foreign.length > 0 ? foreign : targets
}

function ownAddresses(): string[] {
  return Object.values(networkInterfaces()).flatMap((all = []) => all.map((one) => one.address))
}
