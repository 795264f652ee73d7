/**
 * Builds the initramfs entries and kernel arguments of a single-program guest. See guest/init.c.
 */
import { parseIpv4Lenient } from '@mycelium/interface/ipv4'
import { consoleDevice, type GuestArchitecture, skippedBootTests } from './architecture.ts'
import type { CpioEntry } from './cpio.ts'

export interface GuestProgram {
  /** The command line, starting with the program. */
  readonly arguments: readonly string[]
  /**
   * The complete environment, as NAME=value.
   * @default []
   */
  readonly environment?: readonly string[]
  /** @default '/' */
  readonly directory?: string
  /** @default root */
  readonly user?: {
    readonly uid: number
    readonly gid: number
    /** The supplementary groups. */
    readonly groups?: readonly number[]
  }
}

export interface KernelModule {
  readonly name: string
  readonly content: Uint8Array
}

export interface GuestParts {
  /** The binary that runs as process 1. */
  readonly init: Uint8Array
  /** The program to run, or `system` to boot the full system on the disk. */
  readonly program: GuestProgram | 'system'
  /**
   * The kernel modules, in load order.
   * @default []
   */
  readonly modules?: readonly KernelModule[]
  /**
   * The device with the program's root file system. By default the root is `root/` in the
   * initramfs.
   */
  readonly disk?: string
}

/**
 * Returns the initramfs entries that every guest has outside `root/`. If the files may exceed the
 * guest's memory, write the last entry after all others: init runs nothing without it.
 */
export function guestEntries({ init, program, modules = [], disk }: GuestParts): CpioEntry[] {
  const folder = (path: string): CpioEntry => ({ type: 'directory', path, mode: 0o755 })
  const description = describe(program, modules, disk)
  return [
    ...['dev', 'modules', 'root'].map(folder),
    // The kernel opens the console for process 1 before anything is mounted.
    { type: 'character-device', path: 'dev/console', mode: 0o600, major: 5, minor: 1 },
    { type: 'file', path: 'init', mode: 0o755, content: init },
    ...modules.map(({ name, content }): CpioEntry => {
      return { type: 'file', path: `modules/${name}`, mode: 0o644, content }
    }),
    { type: 'file', path: 'guest', mode: 0o644, content: description },
  ]
}

/**
 * Encodes the file /guest.
 * @throws {TypeError} if a string contains a zero, which ends a record
 */
function describe(
  program: GuestParts['program'],
  modules: readonly KernelModule[],
  disk: string | undefined,
): Uint8Array {
  const records = [
    ...modules.map(({ name }) => `module=/modules/${name}`),
    ...(disk === undefined ? [] : [`disk=${disk}`]),
    ...(program === 'system' ? ['system=/sbin/init'] : describeProgram(program)),
  ]
  const bad = records.find((record) => record.includes('\0'))
  if (bad !== undefined) throw new TypeError(`program holds a zero in ${JSON.stringify(bad)}`)
  return new TextEncoder().encode(records.map((record) => `${record}\0`).join(''))
}

function describeProgram(program: GuestProgram): string[] {
  const { user = { uid: 0, gid: 0 } } = program
  return [
    ...program.arguments.map((one) => `arg=${one}`),
    ...(program.environment ?? []).map((one) => `env=${one}`),
    `directory=${program.directory ?? '/'}`,
    `uid=${user.uid}`,
    `gid=${user.gid}`,
    ...(user.groups ?? []).map((one) => `group=${one}`),
  ]
}

/** The restart policy for a guest's program. `on-failure` restarts it unless its exit code is 0. */
export type GuestRestart = 'always' | 'on-failure' | 'no'

/** The settings that can differ between guests of one image. */
export interface GuestSettings {
  /**
   * The host name, such as `shop`.
   * @default none
   */
  readonly name?: string
  /** @default none */
  readonly network?: GuestNetwork
  /**
   * The address of the DNS server.
   * @default none
   */
  readonly nameServer?: string
  /** @default 'no', so the guest powers off */
  readonly restart?: GuestRestart
  /**
   * Whether to grow the root file system to the size of its device.
   * @default false
   */
  readonly growsDisk?: boolean
  /**
   * Whether eth1 is a card on the LAN, which gets its addresses by DHCP and router advertisements.
   * @default false
   */
  readonly hasLanCard?: boolean
  /**
   * Text files by name, for the Compose guest. They must not hold secrets, because they are passed
   * on the kernel command line, which has room for about 1,000 bytes of them.
   *
   * @default none
   */
  readonly files?: Readonly<Record<string, string>>
}

/**
 * Returns the kernel arguments for a guest's settings, to append to the image's `kernelArguments`.
 * They may differ at each boot.
 *
 * @throws {TypeError} if a name or an address is invalid
 */
export function guestSettingArguments(settings: GuestSettings): string {
  const { name, network, nameServer, restart, growsDisk = false } = settings
  checkAddress('nameServer', nameServer)
  if (name !== undefined && !/^[a-z\d][a-z\d-]{0,62}$/i.test(name)) {
    throw new TypeError(`name must be that of a host, got ${name}`)
  }
  return [
    ...(name === undefined ? [] : [`guest.name=${name}`]),
    ...(network ? [networkKernelArguments(network)] : []),
    ...(nameServer === undefined ? [] : [`guest.dns=${nameServer}`]),
    ...(restart === undefined || restart === 'no' ? [] : [`guest.restart=${restart}`]),
    ...(growsDisk ? ['guest.grow=1'] : []),
    ...(settings.hasLanCard ? ['guest.lan=1'] : []),
    ...Object.entries(settings.files ?? {}).map(fileArgument),
  ].join(' ')
}

function fileArgument([name, text]: readonly [string, string]): string {
  if (!/^\w[\w.-]*$/.test(name)) throw new TypeError(`files must have plain names, got ${name}`)
  // Escape the text for `printf %b`.
  const escaped = Array.from(new TextEncoder().encode(text), (byte) => {
    const letter = String.fromCharCode(byte)
    return /[\w+/=.-]/.test(letter) ? letter : `\\0${byte.toString(8).padStart(3, '0')}`
  })
  return `guest.file=${name}:${escaped.join('')}`
}

/** The configuration of a guest's network card, eth0. */
export interface GuestNetwork {
  /** The IPv4 address and prefix length, as in `10.0.2.15/24`. */
  readonly address: string
  /**
   * The address of the default gateway.
   * @default none
   */
  readonly gateway?: string
}

/**
 * Returns only the network arguments of {@link guestSettingArguments}.
 *
 * @throws {TypeError} if an address is invalid
 */
export function networkKernelArguments({ address, gateway }: GuestNetwork): string {
  const [, host = ''] = /^(.*)\/\d{1,2}$/.exec(address) ?? []
  if (parseIpv4Lenient(host) === undefined) {
    throw new TypeError(`network.address must be like 10.0.2.15/24, got ${address}`)
  }
  checkAddress('network.gateway', gateway)
  return `guest.address=${address}${gateway === undefined ? '' : ` guest.gateway=${gateway}`}`
}

function checkAddress(name: string, address: string | undefined): void {
  if (address === undefined || parseIpv4Lenient(address) !== undefined) return
  throw new TypeError(`${name} must be like 10.0.2.2, got ${address}`)
}

/** Returns the kernel command line of a single-program guest. */
export function programKernelArguments(
  architecture: GuestArchitecture,
  settings: readonly string[] = [],
): string {
  return [
    `console=${consoleDevice(architecture)}`,
    'quiet',
    'loglevel=1',
    // Reset the machine on a panic, so that the host notices.
    'panic=-1',
    // The kernel must not distrust the TSC when it jumps after a move to another host.
    ...(architecture === 'x86_64' ? ['tsc=reliable'] : []),
    ...skippedBootTests(architecture),
    ...settings,
  ].join(' ')
}
