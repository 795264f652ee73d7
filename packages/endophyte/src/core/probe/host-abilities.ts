/**
 * Describes what hosts can offer guests, and which hosts can resume a given guest. A guest that has
 * booted needs the same machine type and the same CPU wherever it continues.
 */
import { type ArmTraits, gicVersionsFor } from './arm-hosts.ts'
import { INSTRUCTIONS, offeredFeatures } from './cpu-features.ts'
import type { GuestHardware, QemuAccelerator, QemuArchitecture } from '../qemu/qemu-machine.ts'
import { machineTypeOf, QEMU_VERSION_MIN } from '../qemu/qemu-probe.ts'

/** A host's CPU, as guests see it under KVM. */
export interface HostProcessor {
  /** The vendor string. On arm64 it includes the part and revision, which guests see too. */
  readonly maker: string
  /** The CPU features that guests may be given. */
  readonly features: readonly string[]
  /** Absent if this is not an arm64 CPU, or if its node is too old to report this. */
  readonly arm?: ArmTraits
}

/** What a machine can offer guests of its own architecture. */
export interface HostAbilities {
  readonly architecture: QemuArchitecture
  /** The machine types of its QEMU that belong to supported versions. */
  readonly machineTypes: readonly string[]
  /** The CPU under KVM. Absent if the host emulates. */
  readonly kvm?: HostProcessor
  /** Why the host has no KVM, and how to fix it. Absent if it has KVM or does not report this. */
  readonly emulation?: { readonly reason: string; readonly fix: string }
  /** Whether it can run guests with `deviceVersion: 2`. Absent if it does not report this. */
  readonly hasOffloads?: boolean
  /** How the host finds dirty pages. Absent if it does not report this. */
  readonly tracking?: {
    /** The best tier that works. */
    readonly tier: string
    /** For the tier `hash`: how long one scan takes, for each GiB in use. */
    readonly hashMsPerGibibyte?: number
  }
}

/** The accelerator and virtual hardware of a guest, which are the same on all of its hosts. */
export interface GuestPlatform {
  readonly accelerator: QemuAccelerator
  readonly hardware: GuestHardware
}

/** The features of x86-64-v2, which every host must give its guests. */
const NEEDED_FEATURES = ['cx16', 'lahf-lm', 'popcnt', 'pni', 'sse4.1', 'sse4.2', 'ssse3']

/**
 * Extracts the vendor and the features that guests may see.
 *
 * @param properties - the properties of QEMU's CPU model `host`
 * @throws {Error} if a required feature is missing
 */
export function readProcessor(properties: Readonly<Record<string, unknown>>): HostProcessor {
  const lacks = NEEDED_FEATURES.filter((name) => properties[name] !== true)
  const { vendor } = properties
  if (lacks.length > 0 || typeof vendor !== 'string') {
    throw new Error(`its virtual CPU lacks ${lacks.join(', ') || 'a vendor'}`)
  }
  return { maker: vendor, features: offeredFeatures(vendor, (name) => properties[name] === true) }
}

/** The oldest model with all of x86-64-v2. KVM can provide it on all CPUs since 2011. */
const X86_MODEL = 'Nehalem-v1'

/**
 * Returns the emulated platform, which is the same on every host. The CPU claims to be from AMD,
 * because kernels enable mitigations for Intel CPUs that make each emulated system call a third
 * slower. Without RDRAND, Linux spends seconds of each boot gathering entropy from timer jitter.
 */
export function emulatedPlatform(architecture: QemuArchitecture): GuestPlatform {
  const processor =
    architecture === 'x86_64'
      ? { cpuModel: X86_MODEL, cpuMaker: 'AuthenticAMD', cpuFeatures: [...INSTRUCTIONS, 'rdrand'] }
      : { cpuModel: 'cortex-a72' }
  return { accelerator: 'tcg', hardware: { ...machineOf(architecture), ...processor } }
}

/**
 * Lists the platforms for a new guest, the fastest first: one with KVM for each CPU vendor, the
 * most common vendor first, and then emulation.
 *
 * @param hosts - the hosts that may run the guest
 */
export function platformsOn(
  architecture: QemuArchitecture,
  hosts: readonly HostAbilities[],
): readonly GuestPlatform[] {
  const processors = hosts
    .filter((host) => host.architecture === architecture)
    .flatMap(({ kvm }) => kvm ?? [])
  const makers = [...new Set(processors.map(({ maker }) => maker))]
  const groups = makers
    .map((maker) => processors.filter((one) => one.maker === maker))
    .toSorted((one, other) => other.length - one.length)
  return [
    ...groups.map((group) => acceleratedPlatform(architecture, group)),
    emulatedPlatform(architecture),
  ]
}

/** Returns the virtual hardware except for the CPU. */
function machineOf(architecture: QemuArchitecture): Omit<GuestHardware, 'cpuModel'> {
  const machineType = machineTypeOf(architecture, QEMU_VERSION_MIN)
  return { architecture, machineType, hasAcpi: architecture === 'x86_64' }
}

/**
 * Returns the platform of a new guest under KVM, with the features common to all `processors`.
 *
 * @param processors - at least one, all from the same vendor
 */
export function acceleratedPlatform(
  architecture: QemuArchitecture,
  processors: readonly HostProcessor[],
): GuestPlatform {
  const [{ maker: cpuMaker, features } = { maker: '', features: [] }] = processors
  const cpuFeatures = features.filter((one) => processors.every((it) => it.features.includes(one)))
  // KVM on arm64 knows only `host`.
  const cpuModel = architecture === 'x86_64' ? X86_MODEL : 'host'
  const hardware = { ...machineOf(architecture), cpuModel, cpuMaker, cpuFeatures }
  return { accelerator: 'kvm', hardware }
}

/**
 * Returns a variant of the platform for each GIC version that some host has, the best first. Only
 * KVM on arm64 needs this, because emulation makes the same choice on all hosts. Other platforms
 * are returned unchanged.
 */
export function withGicVersions(
  platform: GuestPlatform,
  hosts: readonly HostAbilities[],
  cpus: number,
): readonly GuestPlatform[] {
  const { accelerator, hardware } = platform
  const named = gicVersionsFor(cpus)
    .map((gicVersion) => ({ accelerator, hardware: { ...hardware, gicVersion } }))
    .filter((one) => accelerator === 'kvm' && hosts.some((host) => !whyUnfit(host, one)))
  return named.length > 0 ? named : [platform]
}

/**
 * Returns the platform with the vendor, features and GIC of a host's own CPU, for a guest that
 * boots there and never continues elsewhere. An emulated platform is returned unchanged.
 */
export function withOwnCpu(
  platform: GuestPlatform,
  { maker: cpuMaker, features: cpuFeatures, arm }: HostProcessor,
  cpus: number,
): GuestPlatform {
  const { accelerator, hardware } = platform
  if (accelerator === 'tcg') return platform
  const best = gicVersionsFor(cpus).find((version) => arm?.gicVersions.includes(version))
  const gic = hardware.gicVersion && best && { gicVersion: best }
  return { accelerator, hardware: { ...hardware, cpuMaker, cpuFeatures, ...gic } }
}

const MACHINES = { x86_64: 'an x86 machine', aarch64: 'an ARM machine' } as const
const MAKERS: Readonly<Record<string, string>> = { GenuineIntel: 'Intel', AuthenticAMD: 'AMD' }

/** A description names this many features, and counts the rest. */
const FEATURES_NAMED_MAX = 11

/** Describes, for a message, the kind of machine that can provide this platform. */
export function describePlatform({ accelerator, hardware }: GuestPlatform): string {
  const { architecture, cpuMaker, cpuFeatures = [] } = hardware
  const machine = MACHINES[architecture]
  if (accelerator === 'tcg') return machine
  if (cpuMaker === undefined) return `${machine} with KVM,`
  const named = cpuFeatures.slice(0, FEATURES_NAMED_MAX).join(', ')
  const more = cpuFeatures.length - FEATURES_NAMED_MAX
  const features = named === '' ? '' : ` that has ${named}${more > 0 ? ` and ${more} more` : ''}`
  return `${machine} with KVM on a processor of ${MAKERS[cpuMaker] ?? cpuMaker}${features},`
}

/** Explains why a host cannot run a guest of this platform. Returns undefined if it can. */
export function whyUnfit(
  { architecture, machineTypes, kvm, hasOffloads }: HostAbilities,
  { accelerator, hardware }: GuestPlatform,
): string | undefined {
  const { machineType, cpuMaker = '', cpuFeatures = [], gicVersion } = hardware
  if (architecture !== hardware.architecture) {
    return `it is ${MACHINES[architecture]}, and the VM runs on ${MACHINES[hardware.architecture]}`
  }
  if (!machineTypes.includes(machineType)) return `its QEMU has no ${machineType}`
  if (hardware.deviceVersion === 2 && !hasOffloads) {
    return hasOffloads === undefined
      ? "its mycelium is too old for the VM's network card: update it"
      : "its QEMU cannot load network_card.so for the VM's card: use the distribution's QEMU"
  }
  if (accelerator === 'tcg') return undefined
  if (kvm === undefined) return 'it has no KVM, which the VM needs'
  if (kvm.maker !== cpuMaker) {
    const [own, other] = [kvm.maker, cpuMaker].map((maker) => MAKERS[maker] ?? maker)
    return `its CPU is from ${own}, but the VM's is from ${other}`
  }
  if (gicVersion !== undefined && !kvm.arm?.gicVersions.includes(gicVersion)) {
    return kvm.arm
      ? `its KVM has no GICv${gicVersion}, the interrupt controller of the VM`
      : 'it does not report its GIC versions: update its mycelium'
  }
  const lacks = cpuFeatures.filter((one) => !kvm.features.includes(one))
  return lacks.length > 0 ? `its processor lacks ${lacks.join(', ')}` : undefined
}
