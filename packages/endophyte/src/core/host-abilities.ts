/**
 * What hosts can give guests, and which of them can go on with one: a guest that has booted goes on
 * only where it finds the same machine and the same processor.
 */
import { type ArmTraits, gicVersionsFor } from './arm-hosts.ts'
import { offeredFeatures } from './cpu-features.ts'
import type { GuestHardware, QemuAccelerator, QemuArchitecture } from './qemu-command.ts'
import { machineTypeOf, QEMU_VERSION_MIN } from './qemu-probe.ts'

/** A processor that guests see by KVM. */
export interface HostProcessor {
  /** As it names itself; on arm64 with its part and revision, which guests see too. */
  readonly maker: string
  /** Of those that guests may be given. */
  readonly features: readonly string[]
  /** Absent: it is no arm64 CPU, or its node is too old to tell. */
  readonly arm?: ArmTraits
}

/** What a machine can give guests of its own architecture. */
export interface HostAbilities {
  readonly architecture: QemuArchitecture
  /** Those of its QEMU that supported versions have. */
  readonly machineTypes: readonly string[]
  /** Absent: it emulates. */
  readonly kvm?: HostProcessor
  /** Why it has no KVM and what to do, for people. Absent: it has KVM, or does not tell. */
  readonly emulation?: { readonly reason: string; readonly fix: string }
  /** How it finds a guest's changed pages. Absent: it does not tell. */
  readonly tracking?: {
    /** The best that works. */
    readonly tier: string
    /** For the tier `hash`: how long one scan takes, for each GiB in use. */
    readonly hashMsPerGibibyte?: number
  }
}

/** What runs a guest, alike on all of its hosts. */
export interface GuestPlatform {
  readonly accelerator: QemuAccelerator
  readonly hardware: GuestHardware
}

/** Of x86-64-v2, which every host gives its guests. */
const NEEDED_FEATURES = ['cx16', 'lahf-lm', 'popcnt', 'pni', 'sse4.1', 'sse4.2', 'ssse3']

/**
 * What guests may see of a processor.
 *
 * @param properties - of the model `host`, by QEMU's names
 * @throws {Error} it lacks what all hosts give
 */
export function readProcessor(properties: Readonly<Record<string, unknown>>): HostProcessor {
  const lacks = NEEDED_FEATURES.filter((name) => properties[name] !== true)
  const { vendor } = properties
  if (lacks.length > 0 || typeof vendor !== 'string') {
    throw new Error(`it shows guests no ${lacks.join(', ') || 'maker'}`)
  }
  return { maker: vendor, features: offeredFeatures(vendor, (name) => properties[name] === true) }
}

/** The first that have all of x86-64-v2, which KVM gives on all processors since 2011. */
const X86_MODEL = 'Nehalem-v1'

/**
 * An emulated processor, the same on every host. Guests are told that AMD made it, because their
 * kernels protect themselves from faults of Intel's, which makes each system call of an emulated
 * guest a third dearer. It has AVX, which costs nothing while no program uses it.
 */
export function emulatedPlatform(architecture: QemuArchitecture): GuestPlatform {
  const processor =
    architecture === 'x86_64'
      ? { cpuModel: X86_MODEL, cpuMaker: 'AuthenticAMD', cpuFeatures: ['xsave', 'avx'] }
      : { cpuModel: 'cortex-a72' }
  return { accelerator: 'tcg', hardware: { ...machineOf(architecture), ...processor } }
}

/**
 * What a new guest may find, the fastest first: by KVM on processors of one maker, those of which
 * there are most first; and emulated.
 *
 * @param hosts - those that may run it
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

/** Without its processor. */
function machineOf(architecture: QemuArchitecture): Omit<GuestHardware, 'cpuModel'> {
  const machineType = machineTypeOf(architecture, QEMU_VERSION_MIN)
  return { architecture, machineType, hasAcpi: architecture === 'x86_64' }
}

/**
 * The machine of a new guest under KVM, with the features that all `processors` have.
 *
 * @param processors - at least one, all of one maker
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
 * A platform once for each GIC version that some host has, the best first. Only KVM on arm64 needs
 * that: emulation chooses alike on all hosts. Other platforms are returned as they are.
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

const MACHINES = { x86_64: 'an x86 machine', aarch64: 'an ARM machine' } as const
const MAKERS: Readonly<Record<string, string>> = { GenuineIntel: 'Intel', AuthenticAMD: 'AMD' }

/** A description names this many features, and counts the rest. */
const FEATURES_NAMED_MAX = 11

/** What machine can give guests this, for people. */
export function describePlatform({ accelerator, hardware }: GuestPlatform): string {
  const { architecture, cpuMaker = '', cpuFeatures = [] } = hardware
  const machine = MACHINES[architecture]
  if (accelerator === 'tcg') return machine
  const named = cpuFeatures.slice(0, FEATURES_NAMED_MAX).join(', ')
  const more = cpuFeatures.length - FEATURES_NAMED_MAX
  const features = named === '' ? '' : ` that has ${named}${more > 0 ? ` and ${more} more` : ''}`
  return `${machine} with KVM on a processor of ${MAKERS[cpuMaker] ?? cpuMaker}${features},`
}

/** Why a host cannot go on with a guest, for people; nothing: it can. */
export function whyUnfit(
  { architecture, machineTypes, kvm }: HostAbilities,
  { accelerator, hardware }: GuestPlatform,
): string | undefined {
  const { machineType, cpuMaker = '', cpuFeatures = [], gicVersion } = hardware
  if (architecture !== hardware.architecture) {
    return `it is ${MACHINES[architecture]}, and the VM runs on ${MACHINES[hardware.architecture]}`
  }
  if (!machineTypes.includes(machineType)) return `its QEMU has no ${machineType}`
  if (accelerator === 'tcg') return undefined
  if (kvm === undefined) return 'it has no KVM, by which the VM runs'
  if (kvm.maker !== cpuMaker) {
    const [own, other] = [kvm.maker, cpuMaker].map((maker) => MAKERS[maker] ?? maker)
    return `its processor is of ${own}, and the VM has one of ${other}`
  }
  if (gicVersion !== undefined && !kvm.arm?.gicVersions.includes(gicVersion)) {
    return kvm.arm
      ? `its KVM has no GICv${gicVersion}, the interrupt controller of the VM`
      : 'it does not tell its GIC versions: update its mycelium'
  }
  const lacks = cpuFeatures.filter((one) => !kvm.features.includes(one))
  return lacks.length > 0 ? `its processor lacks ${lacks.join(', ')}` : undefined
}
