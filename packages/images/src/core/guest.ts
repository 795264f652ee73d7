/** A guest that runs one program: what its first file system holds. See guest/init.c. */
import { parseIpv4Lenient } from '@mycelium/interface/ipv4'
import { consoleDevice, type GuestArchitecture } from './architecture.ts'
import type { CpioEntry } from './cpio.ts'

export interface GuestProgram {
  /** Its command line; the first is the program. */
  readonly arguments: readonly string[]
  /** NAME=value; nothing else is in its environment. @default [] */
  readonly environment?: readonly string[]
  /** @default '/' */
  readonly directory?: string
  /** @default root */
  readonly user?: {
    readonly uid: number
    readonly gid: number
    /** Further groups. */
    readonly groups?: readonly number[]
  }
}

export interface KernelModule {
  readonly name: string
  readonly content: Uint8Array
}

export interface GuestParts {
  /** Process 1. */
  readonly init: Uint8Array
  /** `system`: the disk holds a whole system, which is started as on any machine. */
  readonly program: GuestProgram | 'system'
  /** In the order of insertion. @default [] */
  readonly modules?: readonly KernelModule[]
  /** A device with the program's root file system; without it, that lies below `root/`. */
  readonly disk?: string
}

/**
 * What every guest of ours has beside the entries below `root/`. Where these may be more than its
 * memory takes, the last comes behind them: without it nothing is run.
 */
export function guestEntries({ init, program, modules = [], disk }: GuestParts): CpioEntry[] {
  const folder = (path: string): CpioEntry => ({ type: 'directory', path, mode: 0o755 })
  const description = describe(program, modules, disk)
  return [
    ...['dev', 'modules', 'root'].map(folder),
    // The kernel opens it for process 1 before anything is mounted.
    { type: 'character-device', path: 'dev/console', mode: 0o600, major: 5, minor: 1 },
    { type: 'file', path: 'init', mode: 0o755, content: init },
    ...modules.map(({ name, content }): CpioEntry => {
      return { type: 'file', path: `modules/${name}`, mode: 0o644, content }
    }),
    { type: 'file', path: 'guest', mode: 0o644, content: description },
  ]
}

/** @throws {TypeError} a text holds a zero, which would end it */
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

/** What a guest does when its program has ended. `on-failure`: unless its exit code is 0. */
export type GuestRestart = 'always' | 'on-failure' | 'no'

/** In what guests of one image differ. */
export interface GuestSettings {
  /** Of the host, as `shop`. @default none */
  readonly name?: string
  /** @default none */
  readonly network?: GuestNetwork
  /** Its address. @default none */
  readonly nameServer?: string
  /** @default 'no': it powers off */
  readonly restart?: GuestRestart
  /** Its root file system is grown to the size of its device. @default false */
  readonly growsDisk?: boolean
  /**
   * Texts by their names, for the Compose guest. No secrets: they stand in the kernel's command
   * line, which has room for about 1,000 bytes of them.
   *
   * @default none
   */
  readonly files?: Readonly<Record<string, string>>
}

/**
 * What tells a guest who it is, behind the image's own `kernelArguments`. It may differ from start
 * to start.
 *
 * @throws {TypeError} a name or an address is none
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
    ...Object.entries(settings.files ?? {}).map(fileArgument),
  ].join(' ')
}

function fileArgument([name, text]: readonly [string, string]): string {
  if (!/^\w[\w.-]*$/.test(name)) throw new TypeError(`files must have plain names, got ${name}`)
  // As `printf %b` reads it.
  const escaped = Array.from(new TextEncoder().encode(text), (byte) => {
    const letter = String.fromCharCode(byte)
    return /[\w+/=.-]/.test(letter) ? letter : `\\0${byte.toString(8).padStart(3, '0')}`
  })
  return `guest.file=${name}:${escaped.join('')}`
}

/** The network card of a guest, eth0. */
export interface GuestNetwork {
  /** IPv4 address and length of the network's part, as in `10.0.2.15/24`. */
  readonly address: string
  /** Address of the way out. @default none */
  readonly gateway?: string
}

/**
 * What tells the guest its network alone, as {@link guestSettingArguments} does.
 *
 * @throws {TypeError} an address is none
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

/** The kernel's command line for every guest that runs one program. */
export function programKernelArguments(
  architecture: GuestArchitecture,
  settings: readonly string[] = [],
): string {
  return [
    `console=${consoleDevice(architecture)}`,
    'quiet',
    'loglevel=1',
    // A panic resets the machine, so that it is seen.
    'panic=-1',
    // A guest that moves to another host must not doubt its clock because of the jump.
    ...(architecture === 'x86_64' ? ['tsc=reliable'] : []),
    ...settings,
  ].join(' ')
}
