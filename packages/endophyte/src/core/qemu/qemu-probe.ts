/** The requirements on an installed QEMU, and the parsing of its responses. */

import type { QemuAccelerator, QemuArchitecture } from './qemu-machine.ts'

export interface QemuVersion {
  readonly major: number
  readonly minor: number
  readonly micro: number
}

/** The oldest supported version, that of Debian 12. */
export const QEMU_VERSION_MIN: QemuVersion = { major: 7, minor: 2, micro: 0 }

const PACKAGES = { x86_64: 'qemu-system-x86', aarch64: 'qemu-system-arm' } as const

/** Returns the name of QEMU's package in Debian and Ubuntu. */
export function qemuPackage(architecture: QemuArchitecture): string {
  return PACKAGES[architecture]
}

export function qemuBinary(architecture: QemuArchitecture): string {
  return `qemu-system-${architecture}`
}

/** Parses the output of `--version`. Returns undefined if it is not QEMU's. */
export function parseQemuVersion(text: string): QemuVersion | undefined {
  const match = /^QEMU emulator version (\d+)\.(\d+)\.(\d+)/m.exec(text)
  if (!match) return undefined
  return { major: Number(match[1]), minor: Number(match[2]), micro: Number(match[3]) }
}

export function isOlder(left: QemuVersion, right: QemuVersion): boolean {
  if (left.major !== right.major) return left.major < right.major
  if (left.minor !== right.minor) return left.minor < right.minor
  return left.micro < right.micro
}

export function formatVersion({ major, minor, micro }: QemuVersion): string {
  return `${major}.${minor}.${micro}`
}

const FAMILIES = { x86_64: 'pc-q35', aarch64: 'virt' } as const

/** Returns the machine type of this QEMU version, which all later versions have too. */
export function machineTypeOf(
  architecture: QemuArchitecture,
  { major, minor }: QemuVersion,
): string {
  return `${FAMILIES[architecture]}-${major}.${minor}`
}

/** Selects the machine types of supported versions. A guest may have any of them. */
export function supportedMachineTypes(
  architecture: QemuArchitecture,
  all: readonly string[],
): string[] {
  const type = new RegExp(`^${FAMILIES[architecture]}-(\\d+)\\.(\\d+)$`)
  return all.filter((name) => {
    const [, major, minor] = type.exec(name) ?? []
    if (major === undefined) return false
    return !isOlder({ major: Number(major), minor: Number(minor), micro: 0 }, QEMU_VERSION_MIN)
  })
}

/**
 * Returns the CPU model for guests that specify no hardware. It must not change, because hosts of
 * earlier releases run such guests with this model.
 * - KVM on x86-64: the features common to all 64-bit CPUs of AMD and Intel since 2011
 * - KVM on arm64 supports only `host`
 */
export function cpuModelOf(architecture: QemuArchitecture, accelerator: QemuAccelerator): string {
  if (architecture === 'x86_64') return accelerator === 'kvm' ? 'Nehalem-v1' : 'qemu64-v1'
  return accelerator === 'kvm' ? 'host' : 'cortex-a72'
}

const COMMANDS: readonly string[] = [
  'xen-save-devices-state',
  'migrate',
  'migrate-incoming',
  'query-cpus-fast',
  'stop',
  'cont',
]
const CAPABILITIES: readonly string[] = ['x-ignore-shared', 'events']

export interface QemuAnswers {
  readonly commands: readonly string[]
  readonly capabilities: readonly string[]
  readonly machineTypes: readonly string[]
}

/** Lists the required features that are missing, worded for an error message. */
export function missingFeatures(answers: QemuAnswers, machineType: string): string[] {
  return [
    ...missing(COMMANDS, answers.commands).map((name) => `QMP command ${name}`),
    ...missing(CAPABILITIES, answers.capabilities).map((name) => `migration capability ${name}`),
    ...missing([machineType], answers.machineTypes).map((name) => `machine type ${name}`),
  ]
}

function missing(needed: readonly string[], found: readonly string[]): string[] {
  const set = new Set(found)
  return needed.filter((name) => !set.has(name))
}
