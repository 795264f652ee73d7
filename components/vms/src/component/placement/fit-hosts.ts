/** Decides which nodes are compatible with a VM, and explains why others are not. */
import {
  type ArmTraits,
  gicVersionsFor,
  type GuestPlatform,
  type HostAbilities,
  platformsOn,
  type QemuAccelerator,
  type QemuArchitecture,
  whyCannotLoad,
  whyUnfit,
  withGicVersions,
  withOwnCpu,
} from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import {
  type HostCandidate,
  planVmHosts,
  type VmHostsPlan,
} from '../../core/placement/plan-vm-hosts.ts'
import type { DelayReport } from '../../core/health/delay-watch.ts'
import { hasOwnCpu } from '../../schemas/hardware.ts'
import type { VmDefinition } from '../definition.ts'
import type { FileReport } from '../offer/file-reports.ts'
import { withAvxOf, withoutAvx } from './guest-avx.ts'

/** A candidate host with the capabilities that it advertises. */
export interface KnownHost extends HostCandidate {
  /** Absent for a node of the first release, which advertises none. */
  readonly abilities?: HostAbilities
  /** Its number of CPUs, or 0 if unknown. */
  readonly cores: number
  /** Its report on this VM's files. It is absent if the node checks none. */
  readonly files?: FileReport
  /** What it reports that it cannot give of this VM's tuning. */
  readonly untuned?: string
  /** True if its release gives every guest the CPU that the definition names, and never its own. */
  readonly needsNamedCpu?: boolean
  /** True if its release has no target delay. */
  readonly ignoresMaxDelay?: boolean
  /** The speed of its network port, if that is known. */
  readonly portMbit?: number
  /** The speeds that the VMs which it runs have measured between their hosts. */
  readonly links?: readonly { readonly hosts: readonly NodeId[]; readonly bytesPerSecond: number }[]
  /** Its report on this VM's delay, if it runs the VM. */
  readonly delay?: DelayReport
  /** True if this VM waits there for the memory to boot. */
  readonly awaitsMemory?: boolean
}

/** The properties of a guest that decide where it can run. */
export type GuestNeeds = Pick<VmDefinition, 'version' | 'accelerator' | 'hardware' | 'cpus'> &
  Partial<Pick<VmHostsPlan, 'survive' | 'hosts'>>

/** The virtual hardware and the hosts that are planned for a VM. */
export interface PlatformPlan {
  readonly platform: GuestPlatform
  readonly hosts: readonly NodeId[]
  readonly candidates: readonly KnownHost[]
}

export const TOO_OLD = 'its mycelium is too old for this VM: update it'

/**
 * Marks each node that cannot take over a VM with the reason.
 *
 * @param active - the active host. It determines the hardware of version 1 guests, whose definition
 * names none. On arm64 the others must also be able to load its CPU state.
 */
export function judgeHosts(
  hosts: readonly KnownHost[],
  needs: GuestNeeds,
  active?: NodeId,
): readonly KnownHost[] {
  const abilities = hosts.find(({ node }) => node === active)?.abilities
  const platform = platformOf(needs, abilities)
  const named = judgeByNamedCpu(hosts, needs, platform)
  if (!hasOwnCpu(needs)) return judgeArmHosts(named, needs, abilities?.kvm?.arm, 'one')
  // A host of an older release would remove the hosts that lack the named CPU, so it must not share
  // a VM with them.
  const current = hosts.filter(({ node }) => needs.hosts?.includes(node))
  if (current.some((host) => host.needsNamedCpu)) return named
  const own = judgeByOwnCpu(hosts, needs, platform)
  if (current.some((host) => whyNot(host, needs, platform) !== undefined)) return own
  return own.map((host, index) => (host.needsNamedCpu ? named[index]! : host))
}

function judgeByNamedCpu(
  hosts: readonly KnownHost[],
  needs: GuestNeeds,
  platform: GuestPlatform | undefined,
): readonly KnownHost[] {
  return hosts.map((host) => marked(host, whyNot(host, needs, platform)))
}

function judgeByOwnCpu(
  hosts: readonly KnownHost[],
  needs: GuestNeeds,
  platform: GuestPlatform | undefined,
): readonly KnownHost[] {
  return hosts.map((host) => {
    const processor = host.abilities?.kvm
    const own = platform && processor ? withOwnCpu(platform, processor, needs.cpus) : platform
    return marked(host, whyNot(host, needs, own) ?? (host.needsNamedCpu ? TOO_OLD : undefined))
  })
}

/** Whether {@link judgeHosts} needs to know which node runs the VM. */
export function dependsOnActive(needs: GuestNeeds): boolean {
  return needs.hardware === undefined || movesArmState(needs)
}

/** Whether the VM's hosts load each other's state of an arm64 CPU under KVM. */
function movesArmState({ accelerator, hardware, survive = 'memory' }: GuestNeeds): boolean {
  return accelerator === 'kvm' && hardware?.architecture !== 'x86_64' && survive === 'memory'
}

function judgeArmHosts(
  hosts: readonly KnownHost[],
  needs: GuestNeeds,
  source: ArmTraits | undefined,
  way: 'one' | 'both',
): readonly KnownHost[] {
  if (source === undefined || !movesArmState(needs)) return hosts
  const guest = { gicVersion: needs.hardware?.gicVersion, cpus: needs.cpus }
  return hosts.map((known) => {
    const host = known.abilities?.kvm?.arm
    return marked(known, known.unfit ?? (host && whyCannotLoad({ host, source }, guest, way)))
  })
}

function marked(host: KnownHost, unfit: string | undefined): KnownHost {
  return unfit === undefined ? host : { ...host, unfit }
}

function whyNot(
  { abilities, cores }: KnownHost,
  { version, cpus }: GuestNeeds,
  platform: GuestPlatform | undefined,
): string | undefined {
  if (abilities === undefined) return version === 1 ? undefined : TOO_OLD
  if (cores > 0 && cores < cpus) return `it has ${cores} processors, and the VM ${cpus}`
  const gic = platform?.hardware.gicVersion
  if (gic && !gicVersionsFor(cpus).includes(gic)) return `a GICv${gic} cannot serve ${cpus} CPUs`
  return platform && whyUnfit(abilities, platform)
}

function platformOf(
  { accelerator, hardware }: GuestNeeds,
  active: HostAbilities | undefined,
): GuestPlatform | undefined {
  if (hardware) return { accelerator, hardware }
  // Such a guest uses only CPU features that all processors have. Each standby checks the machine
  // type itself, because the active host's QEMU may have been updated since the boot.
  const found = active && platformsOn(active.architecture, [active])
  const platform = found?.find((one) => one.accelerator === accelerator)
  return platform && { accelerator, hardware: { ...platform.hardware, cpuFeatures: [] } }
}

export interface PlatformRequest extends Pick<GuestNeeds, 'cpus'> {
  /** The architecture of its image. */
  readonly architecture: QemuArchitecture
  /** If absent, the best one is chosen. */
  readonly accelerator?: QemuAccelerator | undefined
  /** The platform of its last boot. */
  readonly before?: GuestPlatform
  /** Its definition may name the GIC version, which earlier nodes cannot read. @default false */
  readonly namesGic?: boolean
  /** Its definition may enable AVX under KVM, which earlier hosts do not offer. @default false */
  readonly enablesAvx?: boolean
}

/**
 * Chooses the platform on which a VM boots. It prefers one that lets the current hosts stay, since
 * they have the disk, then one that gives the most hosts, then the previous one, then the fastest.
 * If the hosts must share a CPU model and do not, the VM is emulated. A VM whose memory is not
 * replicated leaves emulation as soon as all its hosts allow that.
 */
export function planPlatform(
  hosts: readonly KnownHost[],
  { architecture, accelerator, cpus, before: last, namesGic, enablesAvx }: PlatformRequest,
  plan: Omit<VmHostsPlan, 'candidates'>,
): PlatformPlan | undefined {
  const abilities = hosts.flatMap((host) => host.abilities ?? [])
  const fresh = platformsOn(architecture, abilities)
    .map((platform) => (enablesAvx ? platform : withoutAvx(platform)))
    .flatMap((platform) => (namesGic ? withGicVersions(platform, abilities, cpus) : platform))
  // A host that is unreachable may be the reason for emulation.
  const areAllKnown = plan.hosts.every((host) => hosts.some(({ node }) => node === host))
  const before = last && areAllKnown ? withAvxOf(fresh, last) : last
  const isFree = (plan.survive ?? 'memory') !== 'memory' && areAllKnown
  const faster = isFree && before?.accelerator === 'tcg' ? fresh.filter(isAccelerated) : []
  const platforms = [...faster, ...(before ? [before] : []), ...fresh]
  const wanted = platforms.filter((one) => (accelerator ?? one.accelerator) === one.accelerator)
  const plans = wanted.flatMap((platform) => {
    const needs = { version: 2, cpus, survive: plan.survive, ...platform } as const
    const placeOn = (candidates: readonly KnownHost[]): PlatformPlan => {
      const hosts = planVmHosts({ ...plan, accelerator: platform.accelerator, candidates })
      return { platform, candidates, hosts }
    }
    const named = judgeByNamedCpu(hosts, needs, platform)
    if (hasOwnCpu(needs)) {
      const own = placeOn(judgeByOwnCpu(hosts, needs, platform))
      const withOlder = hosts.some((host) => host.needsNamedCpu) ? [placeOn(named)] : []
      return isMisnamed(own, named) ? withOlder : [...withOlder, own]
    }
    // A VM must not fall back to emulation just because it boots while its hosts' kernels are being
    // updated.
    return (platform === before ? [named] : exchangeGroups(named, needs)).map(placeOn)
  })
  const leaving = ({ candidates }: PlatformPlan): number =>
    candidates.filter(({ node, unfit }) => unfit !== undefined && plan.hosts.includes(node)).length
  return plans.toSorted(
    (one, other) => leaving(one) - leaving(other) || other.hosts.length - one.hosts.length,
  )[0]
}

const isAccelerated = ({ accelerator }: GuestPlatform): boolean => accelerator === 'kvm'

/**
 * Whether a plan names a CPU that none of its hosts has. An older release could then not boot the
 * VM anywhere. The platform of another vendor gives the same hosts.
 *
 * @param named - the plan's candidates, judged by the named CPU
 */
function isMisnamed({ hosts, candidates }: PlatformPlan, named: readonly KnownHost[]): boolean {
  const isUsable = ({ node, unfit }: KnownHost): boolean => !unfit && hosts.includes(node)
  return candidates.some(isUsable) && !named.some(isUsable)
}

/**
 * Returns the hosts once for each kind of arm64 host, with those of other kinds marked as unfit.
 */
function exchangeGroups(
  hosts: readonly KnownHost[],
  needs: GuestNeeds,
): readonly (readonly KnownHost[])[] {
  const all = hosts.flatMap(({ abilities, unfit }) => (unfit ? [] : (abilities?.kvm?.arm ?? [])))
  const kinds = [...new Map(all.map((traits) => [JSON.stringify(traits), traits])).values()]
  if (kinds.length === 0) return [hosts]
  return kinds.map((source) => judgeArmHosts(hosts, needs, source, 'both'))
}

/**
 * Returns a platform that all of a VM's hosts support, or undefined if there is none or a host does
 * not say.
 */
export function sharedPlatform(
  known: readonly KnownHost[],
  { hosts, accelerator }: Pick<VmDefinition, 'hosts' | 'accelerator'>,
): GuestPlatform | undefined {
  const all = hosts.map((node) => known.find((one) => one.node === node)?.abilities)
  const told = all.filter((one) => one !== undefined)
  const [first] = told
  if (first === undefined || told.length < all.length) return undefined
  const platforms = platformsOn(first.architecture, told).map(withoutAvx)
  return platforms.find((platform) => {
    const isFit = (abilities: HostAbilities): boolean => whyUnfit(abilities, platform) === undefined
    return platform.accelerator === accelerator && told.every(isFit)
  })
}
