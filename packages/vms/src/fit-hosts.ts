/** Which nodes can go on with a VM, and why others cannot. */
import {
  type GuestPlatform,
  type HostAbilities,
  platformsOn,
  type QemuAccelerator,
  type QemuArchitecture,
  whyUnfit,
} from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { type HostCandidate, planVmHosts, type VmHostsPlan } from './core/plan-vm-hosts.ts'
import type { VmDefinition } from './definition.ts'

/** With what it says that it can give guests. */
export interface KnownHost extends HostCandidate {
  /** Absent: it is of the first release, which tells nothing. */
  readonly abilities?: HostAbilities
  /** 0: not told. */
  readonly cores: number
}

/** Of what a guest finds, what decides where it can run. */
export type GuestNeeds = Pick<VmDefinition, 'version' | 'accelerator' | 'hardware' | 'cpus'>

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
 *   does not name
 */
export function judgeHosts(
  hosts: readonly KnownHost[],
  needs: GuestNeeds,
  active?: NodeId,
): readonly KnownHost[] {
  const platform = platformOf(needs, hosts.find(({ node }) => node === active)?.abilities)
  return hosts.map((host) => {
    const unfit = whyNot(host, needs, platform)
    return unfit === undefined ? host : { ...host, unfit }
  })
}

function whyNot(
  { abilities, cores }: KnownHost,
  { version, cpus }: GuestNeeds,
  platform: GuestPlatform | undefined,
): string | undefined {
  if (abilities === undefined) return version === 1 ? undefined : TOO_OLD
  if (cores > 0 && cores < cpus) return `it has ${cores} processors, and the VM ${cpus}`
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
}

/**
 * What a VM is to find that boots: what lets its hosts stay, which have its disk, and as many nodes
 * hold it as it wants; of several what it had, else the fastest. Where no processor can be shared,
 * it is emulated.
 */
export function planPlatform(
  hosts: readonly KnownHost[],
  { architecture, accelerator, cpus, before }: PlatformWishes,
  plan: Omit<VmHostsPlan, 'candidates'>,
): PlatformPlan | undefined {
  const abilities = hosts.flatMap((host) => host.abilities ?? [])
  const platforms = [...(before ? [before] : []), ...platformsOn(architecture, abilities)]
  const wanted = platforms.filter((one) => (accelerator ?? one.accelerator) === one.accelerator)
  const plans = wanted.map((platform) => {
    const candidates = judgeHosts(hosts, { version: 2, cpus, ...platform })
    return { platform, candidates, hosts: planVmHosts({ ...plan, candidates }) }
  })
  const leaving = ({ candidates }: PlatformPlan): number =>
    candidates.filter(({ node, unfit }) => unfit !== undefined && plan.hosts.includes(node)).length
  return plans.toSorted(
    (one, other) => leaving(one) - leaving(other) || other.hosts.length - one.hosts.length,
  )[0]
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
