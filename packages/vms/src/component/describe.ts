/** How a VM is, in words and figures for people and programs. */
import { describePlatform, holdersIn } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import type { CommandResult } from './commands.ts'
import { describeMissingPasst } from '../core/missing-passt.ts'
import { type HostCandidate, whyNotNew } from '../core/plan-vm-hosts.ts'
import { type GuestSize, memoryFor } from '../core/vm-memory.ts'
import { hostOf, isAppliance, type VmDefinition, volumeNameOf } from './definition.ts'
import type { KnownHost } from './fit-hosts.ts'
import { describeFiles, lacksFiles } from './health/describe-files.ts'
import { hostWarnings } from './host-warnings.ts'
import { stateOf, type VmState, type VmView } from './vm-view.ts'
import type { VmManager } from './vm-manager.ts'
import { spareCopies, diskMessage, type DiskView } from './volume/describe-disk.ts'

/** Of fewer that vote on leases one death may leave no majority, and nobody may take over. */
const KEEPERS_MIN = 3
const SAFE = {
  memory: 'protected',
  disk: 'its disk is protected',
  restart: 'boots elsewhere after a death, without its scratch disk',
} as const

/**
 * @param now - what its lease tells
 * @param candidates - nodes that host VMs
 * @param disk - its volume
 */
export function describeVm(
  {
    keeperCount,
    gateway,
    pair,
    gateways = [],
  }: Pick<VmManager, 'keeperCount' | 'gateway'> & Partial<Pick<VmManager, 'pair' | 'gateways'>>,
  definition: VmDefinition,
  now: VmView,
  candidates: readonly KnownHost[],
  disk?: DiskView,
): CommandResult<'vm.create'>['vm'] {
  const { name, image, memoryMebibytes, cpus, backups, unprotected } = definition
  const { hosts, network, accelerator, pacing, survive, volume } = definition
  const { active, view } = now
  const state = stateOf(definition, now)
  const copies = volume ? spareCopies(disk) : Infinity
  const protectedBy = state === 'running' ? backupsWithFiles(now, candidates).slice(0, copies) : []
  const diskBytes = (volume ?? definition.disk)?.bytes
  const missing = hosts.filter((node) => node !== active && !protectedBy.includes(node))
  const failures = candidates.flatMap(({ node, failure }) =>
    failure && state !== 'stopped' && missing.includes(node)
      ? `; last failure on ${node}: ${failure}`
      : [],
  )
  const files = describeFiles(definition, state, candidates).map((text) => `; ${text}`)
  return {
    name,
    image: image.name,
    ...describeAppliance(definition, gateways),
    state,
    // Until its lease is given back somebody still has one that is stopped.
    ...(active !== undefined && state !== 'stopped' && { node: active }),
    hosts: [...hosts],
    backups,
    protectedBy,
    isProtected: protectedBy.length > 0 && bearsDeath({ pair, keeperCount }),
    ...(diskBytes && { diskMebibytes: Math.floor(diskBytes / 2 ** 20) }),
    unprotected,
    ...(network && { address: hostOf(network.address) }),
    ...gateway?.waysTo(definition),
    memoryMebibytes,
    cpus,
    unable: unableOf(definition, candidates),
    ...hostWarnings(definition, candidates),
    ...(pacing && { pacing }),
    ...(survive && { survive }),
    ...(volume && {
      volume: {
        name: volumeNameOf(definition),
        mebibytes: Math.floor((disk?.sizeBytes ?? volume.bytes) / 2 ** 20),
        isEncrypted: volume.isEncrypted,
      },
    }),
    accelerator,
    epoch: String(view.epoch),
    message: (
      diskMessage(definition, state, disk) ??
      vmStatusMessage({
        ...{ name, state, backups, unprotected, survive },
        ...(definition.disk && { disk: definition.disk }),
        protectedBy: protectedBy.length,
        hosts: hosts.length,
        away: awayOf(missing, active, candidates),
        ...{ keeperCount, pair },
        // One that would have booted again was asked to end.
        lastLines: definition.restart === 'always' ? undefined : now.record?.lastLines,
        wanted: wantedBy(definition),
      })
    ).concat(...files, ...failures),
  }
}

function describeAppliance(
  vm: VmDefinition,
  offers: VmManager['gateways'],
): Partial<CommandResult<'vm.create'>['vm']> {
  const { image, belongsTo, privatePorts, gateways } = vm
  return {
    ...(isAppliance(vm) && { imageDigest: image.digest }),
    ...(belongsTo && { belongsTo }),
    ...(privatePorts && describeMissingPasst(gateways, offers)),
  }
}

/** Whether leases are still granted after the death of any one node. */
function bearsDeath({ pair, keeperCount }: Pick<VmManager, 'pair' | 'keeperCount'>): boolean {
  return pair ? pair.mayDie.length === 2 : keeperCount === 0 || keeperCount >= KEEPERS_MIN
}

/** Who can go on with it as it is now. */
export function backupsIn({ record, active }: VmView): readonly NodeId[] {
  // Who has just taken it over is in the record still.
  return record ? holdersIn(record).filter((node) => node !== active) : []
}

/** None counts while the active lacks a file, for the standby then has the only copy. */
function backupsWithFiles(now: VmView, candidates: readonly KnownHost[]): readonly NodeId[] {
  if (lacksFiles(now.active, candidates)) return []
  return backupsIn(now).filter((node) => !lacksFiles(node, candidates))
}

/** All of `missing` if none is reached. A node that has not heard of the active cannot tell. */
function awayOf(
  missing: readonly NodeId[],
  active: NodeId | undefined,
  reached: readonly KnownHost[],
): readonly NodeId[] {
  const isReached = (one: NodeId | undefined): boolean => reached.some(({ node }) => node === one)
  return isReached(active) && !missing.some(isReached) ? missing : []
}

/** Nodes that cannot go on with a VM, and why. */
export function unableOf(
  { hosts, ...guest }: Pick<VmDefinition, 'hosts'> & GuestSize,
  candidates: readonly HostCandidate[],
): { readonly node: NodeId; readonly why: string }[] {
  const needed = memoryFor(guest, 'backup')
  return candidates.flatMap((candidate) => {
    const { node, unfit, freeMebibytes = Infinity } = candidate
    const why = hosts.includes(node) ? unfit : whyNotNew(candidate)
    if (why !== undefined) return { node, why }
    if (hosts.includes(node) || freeMebibytes >= needed) return []
    return { node, why: `it has ${Math.max(0, freeMebibytes)} MiB for it, and needs ${needed}` }
  })
}

/** What lets a node go on with a VM, in words. */
function wantedBy({ hardware, accelerator, cpus, ...guest }: VmDefinition): string {
  const machine = hardware
    ? `${describePlatform({ accelerator, hardware })} with QEMU`
    : 'with QEMU'
  const processors = cpus > 1 ? `, ${cpus} processors` : ''
  return `${machine}${processors} and ${memoryFor(guest, 'backup')} MiB free`
}

export function fixOfLost({ name, disk }: Pick<VmDefinition, 'name' | 'disk'>): string {
  if (disk) return 'wait: if no backup takes over within a minute, it boots from its disk'
  const anew = `mycelium vm stop ${name}, then mycelium vm start ${name}`
  return `wait for a backup; if none takes over, its memory is lost, and it begins anew by ${anew}`
}

/** Process 1 of most guests says how their program ended, and before that perhaps why. */
function whyEnded(lastLines: readonly string[]): string {
  const said = lastLines.flatMap((line) => /^guest: (.*)$/.exec(line)?.[1] ?? [])
  const hint = said.find((line) => line.startsWith('the first line of '))
  const why = said.at(-1)
  if (why === undefined) return 'ended by itself'
  return `ended by itself: ${why}${hint === undefined ? '' : `; ${hint}`}`
}

function vmStatusMessage(
  vm: Pick<VmDefinition, 'name' | 'disk'> & {
    readonly state: VmState
    readonly backups: number
    readonly unprotected: VmDefinition['unprotected']
    readonly survive: VmDefinition['survive']
    readonly protectedBy: number
    readonly hosts: number
    /** The missing backups, if none of them is reached. */
    readonly away: readonly NodeId[]
    readonly keeperCount: number
    readonly pair: VmManager['pair']
    readonly lastLines: readonly string[] | undefined
    /** What node could hold a copy. */
    readonly wanted: string
  },
): string {
  switch (vm.state) {
    case 'stopped':
      return vm.lastLines === undefined ? 'stopped' : whyEnded(vm.lastLines)
    case 'starting':
      return 'starts'
    case 'lost':
      return `nobody runs it. To do: ${fixOfLost(vm)}`
    case 'running': {
      if (vm.backups === 0) return 'runs, not protected'
      if (vm.protectedBy >= vm.backups) {
        if (bearsDeath(vm)) return SAFE[vm.survive ?? 'memory']
        if (vm.pair) return 'held twice, but not every death is borne now: status says why'
        return 'held twice, but lost with the node that alone votes: add a place or a third node'
      }
      const isHeld = vm.unprotected === 'hold' && vm.protectedBy === 0
      const waits = 'what it says waits for a backup'
      if (vm.hosts <= vm.backups) {
        const count = vm.backups + 1 - vm.hosts
        const nodes = count === 1 ? 'node' : 'nodes'
        const wanted = `${count} more ${nodes} wanted: ${vm.wanted}`
        if (isHeld) return `${waits}: ${wanted}`
        return vm.protectedBy === 0 ? `runs without a backup: ${wanted}` : wanted
      }
      if (isHeld) return waits
      if (vm.away.length > 0) {
        const away = `${vm.away.join(', ')} cannot be reached`
        return vm.protectedBy === 0 ? `unprotected: ${away}` : `lacks a backup: ${away}`
      }
      return vm.protectedBy === 0
        ? 'unprotected: its backup is being filled'
        : 'one more backup is filled'
    }
  }
}
