/** Which nodes can go on with a VM, and why others cannot. */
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
} from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { type HostCandidate, planVmHosts, type VmHostsPlan } from '../core/plan-vm-hosts.ts'
import type { VmDefinition } from './definition.ts'
import type { FileReport } from './health/file-reports.ts'

/** With what it says that it can give guests. */
export interface KnownHost extends HostCandidate {
  /** Absent: it is of the first release, which tells nothing. */
  readonly abilities?: HostAbilities
  /** 0: not told. */
  readonly cores: number
  /** What it says of the files of the VM in question. Absent: it checks none. */
  readonly files?: FileReport
}

/** Of what a guest finds, what decides where it can run. */
export type GuestNeeds = Pick<VmDefinition, 'version' | 'accelerator' | 'hardware' | 'cpus'> &
  Pick<VmHostsPlan, 'survive'>

/** What a new VM is to find, and where. */
export interface PlatformPlan {
  readonly platform: GuestPlatform
  readonly hosts: readonly NodeId[]
  readonly candidates: readonly KnownHost[]
}

const TOO_OLD = 'its mycelium is too old for this VM: update it'

/**
 * Says of each node why it cannot go on with a VM.
 *
 * @param active - runs it: it knows what guests of the first version find, which their definition
 *   does not name, and on arm64 the others must be able to load its state
 */
export function judgeHosts(
  hosts: readonly KnownHost[],
  needs: GuestNeeds,
  active?: NodeId,
): readonly KnownHost[] {
  const abilities = hosts.find(({ node }) => node === active)?.abilities
  const platform = platformOf(needs, abilities)
  const judged = hosts.map((host) => marked(host, whyNot(host, needs, platform)))
  return judgeArmHosts(judged, needs, abilities?.kvm?.arm, 'one')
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
  // Of its features it has none that not all processors have. Whether a backup has its machine
  // type, that backup finds out: the one of its active may have been updated since it booted.
  const found = active && platformsOn(active.architecture, [active])
  const platform = found?.find((one) => one.accelerator === accelerator)
  return platform && { accelerator, hardware: { ...platform.hardware, cpuFeatures: [] } }
}

export interface PlatformWishes extends Pick<GuestNeeds, 'cpus'> {
  /** Of what it boots from. */
  readonly architecture: QemuArchitecture
  /** Absent: whatever is best. */
  readonly accelerator?: QemuAccelerator | undefined
  /** What it found when it booted last. */
  readonly before?: GuestPlatform
  /** Its definition may name the GIC version, which earlier nodes cannot read. @default false */
  readonly namesGic?: boolean
}

/**
 * What a VM is to find that boots: what lets its hosts stay, which have its disk, and as many nodes
 * hold it as it wants; of several what it had, else the fastest. Where no processor can be shared,
 * it is emulated.
 */
export function planPlatform(
  hosts: readonly KnownHost[],
  { architecture, accelerator, cpus, before, namesGic }: PlatformWishes,
  plan: Omit<VmHostsPlan, 'candidates'>,
): PlatformPlan | undefined {
  const abilities = hosts.flatMap((host) => host.abilities ?? [])
  const fresh = platformsOn(architecture, abilities).flatMap((platform) =>
    namesGic ? withGicVersions(platform, abilities, cpus) : platform,
  )
  const platforms = [...(before ? [before] : []), ...fresh]
  const wanted = platforms.filter((one) => (accelerator ?? one.accelerator) === one.accelerator)
  const plans = wanted.flatMap((platform) => {
    const needs = { version: 2, cpus, survive: plan.survive, ...platform } as const
    const judged = judgeHosts(hosts, needs)
    // A VM is not given up to emulation because it boots while its hosts' kernels are updated.
    const groups = platform === before ? [judged] : exchangeGroups(judged, needs)
    return groups.map((candidates) => {
      return { platform, candidates, hosts: planVmHosts({ ...plan, candidates }) }
    })
  })
  const leaving = ({ candidates }: PlatformPlan): number =>
    candidates.filter(({ node, unfit }) => unfit !== undefined && plan.hosts.includes(node)).length
  return plans.toSorted(
    (one, other) => leaving(one) - leaving(other) || other.hosts.length - one.hosts.length,
  )[0]
}

/** The hosts once for each kind of arm64 host, with those marked that are not of that kind. */
function exchangeGroups(
  hosts: readonly KnownHost[],
  needs: GuestNeeds,
): readonly (readonly KnownHost[])[] {
  const all = hosts.flatMap(({ abilities, unfit }) => (unfit ? [] : (abilities?.kvm?.arm ?? [])))
  const kinds = [...new Map(all.map((traits) => [JSON.stringify(traits), traits])).values()]
  if (kinds.length === 0) return [hosts]
  return kinds.map((source) => judgeArmHosts(hosts, needs, source, 'both'))
}

/** What all who host a VM can go on giving it; nothing: they cannot, or do not tell. */
export function sharedPlatform(
  known: readonly KnownHost[],
  { hosts, accelerator }: Pick<VmDefinition, 'hosts' | 'accelerator'>,
): GuestPlatform | undefined {
  const all = hosts.map((node) => known.find((one) => one.node === node)?.abilities)
  const told = all.filter((one) => one !== undefined)
  const [first] = told
  if (first === undefined || told.length < all.length) return undefined
  return platformsOn(first.architecture, told).find((platform) => {
    const isFit = (abilities: HostAbilities): boolean => whyUnfit(abilities, platform) === undefined
    return platform.accelerator === accelerator && told.every(isFit)
  })
}
