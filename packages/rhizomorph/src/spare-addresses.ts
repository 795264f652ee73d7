/** Tells this machine's wired addresses from those of Wi-Fi, tunnels and container bridges. */
import { readdirSync, readFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { checkFields, checkType } from '@mycelium/interface/arguments'

/** Ethernet, InfiniBand and loopback: the `ARPHRD_` numbers of linux/if_arp.h. */
const WIRED_TYPES: ReadonlySet<string> = new Set(['1', '32', '772'])
/** The device types of radios and tunnels that present themselves as Ethernet. */
const SPARE_DEVICES = /^DEVTYPE=(?:wlan|wwan|bluetooth|vxlan|geneve)$/m
const LOWER = 'lower_'

/** The interfaces of a machine. */
export interface MachineInterfaces {
  readonly addresses: NodeJS.Dict<readonly { readonly address: string }[]>
  /** The directory in which sysfs describes them. */
  readonly folder: string
}

/**
 * Returns those of the addresses that this machine has on Wi-Fi, a tunnel or a container bridge. An
 * address that it does not have, or whose interface is unknown, counts as wired.
 */
export function spareAmong(
  addresses: readonly string[],
  own: MachineInterfaces = { addresses: networkInterfaces(), folder: '/sys/class/net' },
): string[] {
  checkType('addresses', addresses, 'array')
  checkFields('own', own, { addresses: 'object', folder: 'string' })
  return Object.entries(own.addresses).flatMap(([label, all = []]) => {
    const found = addresses.filter((wanted) => all.some(({ address }) => address === wanted))
    // A further address of an interface may have a label such as `eth0:1`.
    const [name = ''] = label.split(':')
    return found.length === 0 || isWired(own.folder, name, false) ? [] : found
  })
}

/**
 * Returns true if an interface leads to a cable. A bridge, bond or VLAN does if one below it does.
 *
 * @param isBridged - true below a bridge, where a veth leads to a container. Elsewhere a veth is
 * the way out of the container in which this node runs.
 */
function isWired(folder: string, name: string, isBridged: boolean): boolean {
  const path = (file: string): string => join(folder, name, file)
  try {
    const files = readdirSync(path(''))
    const isSpare =
      !WIRED_TYPES.has(readFileSync(path('type'), 'latin1').trim()) ||
      SPARE_DEVICES.test(readFileSync(path('uevent'), 'latin1')) ||
      files.includes('tun_flags')
    if (isSpare) return false
    const isBridge = files.includes('bridge')
    const below = files.flatMap((file) => (file.startsWith(LOWER) ? file.slice(LOWER.length) : []))
    if (isBridge || below.length > 0)
      return below.some((lower) => isWired(folder, lower, isBridged || isBridge))
    return !isBridged || files.includes('device')
  } catch {
    return !isBridged // it has just been removed, or sysfs shows another network namespace
  }
}
