/** Warnings about hosts that serve a VM worse than its owner expects. */
import { hostArchitecture } from '@mycelium/images'
import type { NodeId } from '@mycelium/interface'
import { toDo } from '@mycelium/interface/errors'
import { guestFirst, mayJoin, whyNotNew } from '../../core/placement/plan-vm-hosts.ts'
import { type GuestSize, keptBeside, memoryFor } from '../../core/memory/vm-memory.ts'
import type { VmDefinition } from '../definition.ts'
import { type KnownHost, planPlatform, type PlatformPlan } from './fit-hosts.ts'
import { tuningWarnings } from './tuning-warnings.ts'

/** A VM that exists or is planned. */
type PlacedVm = Pick<
  VmDefinition,
  'accelerator' | 'keepsAccelerator' | 'hosts' | 'cpus' | 'backups' | 'tuning' | 'maxDelayMs'
> &
  GuestSize

const EMULATED = 'the guest is emulated, which is much slower'

/** The field `warnings` of a VM or a plan. It is absent if there are none. */
export function hostWarnings(vm: PlacedVm, known: readonly KnownHost[]): { warnings?: string[] } {
  const isFallback = vm.accelerator === 'tcg' && !vm.keepsAccelerator
  const warnings = [
    ...(isFallback ? whyEmulated(vm, hostsOf(vm, known)) : []),
    ...whyPaused(vm, known),
    ...whyNoTarget(vm, known),
    ...whyConfined(vm, known),
    ...whyCrowded(vm, known),
    ...tuningWarnings(vm, hostsOf(vm, known)),
  ]
  return warnings.length > 0 ? { warnings } : {}
}

/**
 * Estimates the cost of the tier `hash` for a VM with replicated memory: the pause of one
 * checkpoint with all memory in use, on the slowest host that has only that tier. Standbys count
 * too, since they run the VM after a takeover. Returns undefined if no host hashes or the VM has no
 * standby.
 */
export function hashCostOf(
  vm: PlacedVm,
  known: readonly KnownHost[],
): { readonly nodes: readonly NodeId[]; readonly pauseMs: number } | undefined {
  const hashing = hostsOf(vm, known).flatMap(({ node, abilities }) => {
    const { tier, hashMsPerGibibyte } = abilities?.tracking ?? {}
    return tier === 'hash' && hashMsPerGibibyte !== undefined ? { node, hashMsPerGibibyte } : []
  })
  if (hashing.length === 0 || vm.backups === 0) return undefined
  const slowest = Math.max(...hashing.map((one) => one.hashMsPerGibibyte))
  const pauseMs = Math.ceil((slowest * vm.memoryMebibytes) / 1_024)
  return { nodes: hashing.map(({ node }) => node), pauseMs }
}

function hostsOf({ hosts }: PlacedVm, known: readonly KnownHost[]): readonly KnownHost[] {
  return hosts.flatMap((node) => known.find((one) => one.node === node) ?? [])
}

function whyPaused(vm: PlacedVm, known: readonly KnownHost[]): string[] {
  const cost = (vm.survive ?? 'memory') === 'memory' ? hashCostOf(vm, known) : undefined
  if (cost === undefined) return []
  return [
    toDo(
      `each checkpoint pauses the guest for up to ${cost.pauseMs} ms, and each response waits ` +
        `for one. On ${cost.nodes.join(', ')} changed pages are found only by hashing all ` +
        `${vm.memoryMebibytes} MiB`,
      'see what doctor says there, or choose --survive disk',
    ),
  ]
}

/** Explains a missing standby that a machine in another site could be. */
function whyConfined({ hosts, backups }: PlacedVm, candidates: readonly KnownHost[]): string[] {
  const present = guestFirst(hosts, { candidates })
  const [guest] = present
  if (present.length > backups || guest?.siting === undefined) return []
  const isNear = mayJoin(guest, { backups, candidates })
  const spare = candidates.filter((one) => !present.includes(one) && !whyNotNew(one))
  if (spare.every(isNear)) return []
  return [
    toDo(
      `a standby is missing, and stays in the site ${guest.siting.site}`,
      'start a machine or ' +
        'free memory there, or accept the delay to another site with --sites spread',
    ),
  ]
}

/**
 * A named size and a larger one are admitted by reservations alone, although other programs may
 * have the memory.
 */
export function whyCrowded(vm: PlacedVm, known: readonly KnownHost[]): string[] {
  return hostsOf(vm, known).flatMap((host, index) => {
    const { node, freeMebibytes = Infinity, keptMebibytes, othersMebibytes } = host
    if (othersMebibytes === undefined) return []
    const needed = memoryFor(vm, index === 0 ? 'active' : 'backup')
    // A machine that keeps memory back has already taken their use from what is free.
    const unreserved =
      freeMebibytes + (keptMebibytes === undefined ? 0 : keptBeside(othersMebibytes))
    if (needed + othersMebibytes <= unreserved) return []
    return toDo(
      `the guest may need ${needed} MiB on ${node}, but other programs use ${othersMebibytes} of ` +
        `the ${unreserved} MiB that are not reserved, and could be killed`,
      'end some, or choose a smaller size',
    )
  })
}

function whyNoTarget(vm: PlacedVm, known: readonly KnownHost[]): string[] {
  if (!vm.maxDelayMs || (vm.survive ?? 'memory') !== 'memory') return []
  const nodes = hostsOf(vm, known).flatMap((one) => (one.ignoresMaxDelay ? one.node : []))
  if (nodes.length === 0) return []
  return [
    toDo(
      `--max-delay has no effect while the guest runs on ${nodes.join(' or ')}`,
      'update mycelium there',
    ),
  ]
}

function whyEmulated(vm: PlacedVm, hosts: readonly KnownHost[]): string[] {
  const lacking = hosts.filter(({ abilities }) => abilities && !abilities.kvm)
  if (lacking.length === 0) return whyKvmIsNotShared(vm, hosts)
  const nodesByCause = new Map<string, string[]>()
  for (const { node, abilities } of lacking) {
    const { reason, fix } = abilities?.emulation ?? {
      reason: 'no KVM',
      fix: 'see what doctor says there',
    }
    const cause = toDo(reason, fix)
    nodesByCause.set(cause, [...(nodesByCause.get(cause) ?? []), node])
  }
  return [...nodesByCause].map(([cause, nodes]) => `${EMULATED}. On ${nodes.join(', ')}: ${cause}`)
}

/**
 * The field `emulationCost` of a VM or a plan: what replicated memory costs if these hosts can use
 * KVM only for a guest that reboots. It is absent otherwise.
 */
export function emulationCostOf(
  vm: PlacedVm,
  hosts: readonly KnownHost[],
): { emulationCost?: string } {
  if (vm.keepsAccelerator) return {}
  const disk = planOn(hosts, { ...vm, survive: 'disk' })
  if (disk?.platform.accelerator !== 'kvm') return {}
  const withMemory = { ...vm, survive: 'memory' } as const
  if (planOn(hosts, withMemory)?.platform.accelerator !== 'tcg') return {}
  const [why] = obstaclesToKvm(withMemory, hostsOf({ ...vm, hosts: [...disk.hosts] }, hosts))
  if (why === undefined) return {}
  const lacks = disk.platform.hardware.architecture === 'x86_64' ? ' and lacks AVX2 and AES' : ''
  return { emulationCost: `the guest would be emulated, which is much slower${lacks}. ${why}` }
}

function whyKvmIsNotShared(vm: PlacedVm, hosts: readonly KnownHost[]): string[] {
  const obstacles = obstaclesToKvm(vm, hosts)
  const isReplicated = (vm.survive ?? 'memory') === 'memory'
  if (obstacles.length === 0) {
    const areAllReady = hosts.filter(({ abilities }) => abilities).length === vm.hosts.length
    if (isReplicated || !areAllReady || hosts.length === 0) return []
    return [toDo(`${EMULATED}. Its hosts can use KVM by now`, 'stop it, and start it again')]
  }
  const steps = [
    ...(hosts.some((host) => host.needsNamedCpu) ? ['update mycelium on its hosts'] : []),
    ...(isReplicated ? ['choose --survive disk, with which each host uses its own CPU'] : []),
  ]
  const fix = [
    ...(steps.length > 0 ? [steps.join(' and ')] : []),
    'add a node like the others, or create the VM with fewer --standbys',
  ].join(', or ')
  return obstacles.map((why) => toDo(`${EMULATED}. ${why}`, fix))
}

/** Returns a sentence for each of these hosts that could not share the VM under KVM. */
function obstaclesToKvm(vm: PlacedVm, hosts: readonly KnownHost[]): string[] {
  const { candidates = [] } = planOn(hosts, { ...vm, backups: hosts.length }, 'kvm') ?? {}
  return candidates.flatMap(({ node, unfit: why }) =>
    why === undefined ? [] : `With KVM ${node} could not take it over: ${why}`,
  )
}

function planOn(
  hosts: readonly KnownHost[],
  vm: PlacedVm,
  accelerator?: 'kvm',
): PlatformPlan | undefined {
  const { architecture = hostArchitecture() } = hostsOf(vm, hosts)[0]?.abilities ?? {}
  const wishes = { architecture, accelerator, cpus: vm.cpus, namesGic: true }
  return planPlatform(hosts, wishes, { ...vm, lost: new Set<NodeId>() })
}
