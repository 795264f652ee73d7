/** Builds the status of a VM that commands return. */
import { describePlatform } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { advise, type Advised, joinClauses } from '@mycelium/interface/errors'
import { hostOf } from '@mycelium/lan/core'
import type { CommandResult } from '../commands.ts'
import { delayText } from '../../core/health/delay-texts.ts'
import { describeMissingPasst } from '../../core/describe/missing-passt.ts'
import { type HostCandidate, whyNotNew } from '../../core/placement/plan-vm-hosts.ts'
import { type GuestSize, isElastic, isGuessed, memoryFor } from '../../core/memory/vm-memory.ts'
import { UNPROTECTED } from '../../core/describe/service-state.ts'
import { isAppliance, type VmDefinition, volumeNameOf } from '../definition.ts'
import type { KnownHost } from '../placement/fit-hosts.ts'
import { hasOwnCpu } from '../../schemas/hardware.ts'
import { describeCopies, describeFiles, describeLoss, lacksFiles } from '../disks/describe-files.ts'
import { siteDelayField, linkField } from '../placement/host-link.ts'
import { emulationCostOf, hostWarnings } from '../placement/host-warnings.ts'
import { standbysIn, stateOf, type VmState, type VmView } from '../leases/vm-view.ts'
import type { VmManager } from '../vm-manager.ts'
import {
  diskMessage,
  type DiskView,
  isVolumeOutOfReach,
  standbysWithDisk,
} from '../volume/describe-disk.ts'

/** With fewer voters, one failure may leave no majority to grant the lease to a standby. */
const VOTERS_MIN = 3
const SAFE = {
  memory: 'protected',
  disk: 'its disk is protected',
  restart: 'boots elsewhere after a failure, without its scratch disk',
} as const

type Surroundings = Pick<VmManager, 'voterCount' | 'gateway'> &
  Partial<Pick<VmManager, 'pair' | 'gateways'>>

/**
 * Returns the status of a VM.
 * @param now - the state of its lease
 * @param candidates - the nodes that host VMs
 * @param disk - its volume
 */
export function describeVm(
  { voterCount, gateway, pair, gateways = [] }: Surroundings,
  definition: VmDefinition,
  now: VmView,
  candidates: readonly KnownHost[],
  disk?: DiskView,
): CommandResult<'vm.create'>['vm'] {
  const { name, image, memoryMebibytes, cpus, backups, unprotected } = definition
  const { hosts, network, accelerator, pacing, survive, volume } = definition
  const { active, view } = now
  const { state, why } = stateWithDisk(definition, now, { candidates, disk })
  const standbys = state === 'running' ? standbysWithFiles(now, candidates) : []
  const protectedBy = volume ? standbysWithDisk(standbys, disk) : [...standbys]
  const diskBytes = (volume ?? definition.disk)?.bytes
  const missing = hosts.filter((node) => node !== active && !protectedBy.includes(node))
  const copies = describeCopies(active, missing, candidates)
  const idle = state === 'stopped' ? [] : missing.filter((node) => !copies.has(node))
  const files = describeFiles(definition, state, candidates)
  return {
    name,
    image: image.name,
    ...describeAppliance(definition, gateways),
    state,
    // A stopped VM still has a holder until its lease is released.
    ...(active !== undefined && state === 'running' && { node: active }),
    hosts: [...hosts],
    backups,
    protectedBy,
    isProtected: protectedBy.length > 0 && toleratesFailure({ pair, voterCount }),
    ...(diskBytes && { diskMebibytes: Math.floor(diskBytes / 2 ** 20) }),
    unprotected,
    ...(network && { address: hostOf(network.address) }),
    ...gateway?.waysTo(definition),
    memoryMebibytes,
    cpus,
    unable: unableOf(definition, candidates),
    ...costsOf(definition, candidates),
    ...siteDelayField(definition, candidates, active),
    ...delayOf(definition, state === 'running' ? active : undefined, candidates),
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
    ...(why ??
      joinClauses(
        diskMessage(definition, state, disk) ??
          vmStatusMessage({
            ...{ name, state, backups, unprotected, survive },
            ...(definition.disk && { disk: definition.disk }),
            protectedBy: protectedBy.length,
            hosts: hosts.length,
            away: awayOf(missing, active, candidates),
            copying: [...copies.values()].join(', '),
            ...{ voterCount, pair, hasOwnLoader: definition.firmware !== undefined },
            // A VM with `always` stops only on request, so its last lines explain nothing.
            lastLines: definition.restart === 'always' ? undefined : now.record?.lastLines,
            wanted: wantedBy(definition),
          }),
        ...files,
        ...failuresOf(idle, candidates),
      )),
  }
}

/**
 * Returns the state of a VM, which is also `lost` if it should run but cannot get its disk, and
 * `starting` while its boot waits for memory. `why` explains what its lease does not show.
 */
function stateWithDisk(
  vm: VmDefinition,
  now: VmView,
  { candidates, disk }: { candidates: readonly KnownHost[]; disk: DiskView | undefined },
): { readonly state: VmState; readonly why?: Advised } {
  const state = stateOf(vm, now)
  if (state === 'stopped') return { state }
  if (isVolumeOutOfReach(disk)) return { state: 'lost' }
  if (candidates.some(({ node, awaitsMemory }) => node === now.active && awaitsMemory))
    return { state: 'starting', why: { message: `waits for the memory to boot on ${now.active}` } }
  const loss = state === 'running' ? undefined : describeLoss(vm, candidates)
  if (loss === undefined) return { state }
  return { state: 'lost', why: advise(`no node runs it, and ${loss.problem}`, loss.fix) }
}

/** Returns a clause for each of these hosts that has failed to start. */
function failuresOf(nodes: readonly NodeId[], candidates: readonly KnownHost[]): Advised[] {
  return candidates.flatMap(({ node, failure, remedy }) =>
    failure && nodes.includes(node)
      ? { message: `last failure on ${node}: ${failure}`, remedy }
      : [],
  )
}

/** Returns what the VM's hosts cost it now, and what they would cost it with `memory`. */
function costsOf(
  vm: VmDefinition,
  candidates: readonly KnownHost[],
): Pick<CommandResult<'vm.create'>['vm'], 'warnings' | 'emulationCost' | 'link'> {
  const hosts = candidates.filter(({ node }) => vm.hosts.includes(node))
  return { ...hostWarnings(vm, candidates), ...emulationCostOf(vm, hosts), ...linkField(vm, hosts) }
}

function delayOf(
  { survive, maxDelayMs }: VmDefinition,
  active: NodeId | undefined,
  candidates: readonly KnownHost[],
): Pick<CommandResult<'vm.create'>['vm'], 'maxDelayMs' | 'delay'> {
  if (survive) return {}
  const { delay } = candidates.find(({ node }) => node === active) ?? {}
  return {
    ...(maxDelayMs && { maxDelayMs }),
    ...(delay && { delay: { ...delay, message: delayText(delay) } }),
  }
}

function describeAppliance(
  vm: VmDefinition,
  offers: VmManager['gateways'],
): Partial<CommandResult<'vm.create'>['vm']> {
  const { image, belongsTo, privatePorts, gateways, conversion, startsAgain } = vm
  return {
    ...(startsAgain && { startsAgain }),
    ...(vm.memoryFloorMebibytes && { memoryFloorMebibytes: vm.memoryFloorMebibytes }),
    ...(isGuessed(vm) && !isElastic(vm) && { lacksCeiling: true }),
    ...(vm.disk && vm.scrub && { scrub: vm.scrub }),
    ...(vm.rollback && { isRollingBack: true }),
    ...(conversion && { convertsTo: conversion.to }),
    ...(vm.isIsolated && { isIsolated: true }),
    ...(vm.lanMac && { lanMac: vm.lanMac }),
    ...(vm.firmware && { firmware: vm.firmware }),
    ...(vm.tpm && { tpm: true }),
    ...(vm.firmwareImage && { secureBoot: true }),
    ...(vm.cdromImage && { cdrom: vm.cdromImage.name }),
    ...(vm.diskBus && { diskBus: vm.diskBus }),
    ...(vm.networkModel && { networkModel: vm.networkModel }),
    ...(vm.tuning && { tuning: vm.tuning }),
    ...(isAppliance(vm) && { imageDigest: image.digest }),
    ...(belongsTo && { belongsTo }),
    ...(privatePorts && describeMissingPasst(gateways, offers)),
  }
}

/**
 * Adds to a status that a system with its own loader has not shut down in time.
 * @param ended - the state of its lease after the shutdown, if the caller has waited for one
 */
export function withPowerCut(
  status: CommandResult<'vm.create'>['vm'],
  { firmware, shutdownSeconds }: VmDefinition,
  ended: VmView | undefined,
): CommandResult<'vm.create'>['vm'] {
  // Only a guest that powers itself off leaves its last lines.
  if (!firmware || ended?.record?.state !== 'stopped' || ended.record.lastLines) return status
  const cut = `its power was cut before it had shut down (the timeout is ${shutdownSeconds} s)`
  return { ...status, message: `${status.message}; ${cut}` }
}

/** Returns true if leases can still be granted after any one node fails. */
function toleratesFailure({ pair, voterCount }: Pick<VmManager, 'pair' | 'voterCount'>): boolean {
  return pair ? pair.mayDie.length === 2 : voterCount === 0 || voterCount >= VOTERS_MIN
}

/**
 * Returns the in-sync standbys that have the VM's files. None counts while the active host lacks a
 * file, because the standby then has the only copy.
 */
export function standbysWithFiles(
  now: VmView,
  candidates: readonly KnownHost[],
): readonly NodeId[] {
  if (lacksFiles(now.active, candidates)) return []
  return standbysIn(now).filter((node) => !lacksFiles(node, candidates))
}

/**
 * Returns `missing` if all of those nodes are unreachable. A node that does not reach the active
 * host cannot tell, and returns none.
 */
function awayOf(
  missing: readonly NodeId[],
  active: NodeId | undefined,
  reached: readonly KnownHost[],
): readonly NodeId[] {
  const isReached = (one: NodeId | undefined): boolean => reached.some(({ node }) => node === one)
  return isReached(active) && !missing.some(isReached) ? missing : []
}

/** Returns the nodes that cannot take over a VM, with the reasons. */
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
    return { node, why: `it has ${Math.max(0, freeMebibytes)} MiB free, and needs ${needed}` }
  })
}

/** Describes what a node needs in order to be a standby for this VM. */
function wantedBy(guest: VmDefinition): string {
  const { accelerator, cpus } = guest
  const hardware = guest.hardware && { ...guest.hardware }
  if (hasOwnCpu(guest)) delete hardware?.cpuMaker
  const machine = hardware
    ? `${describePlatform({ accelerator, hardware })} with QEMU`
    : 'with QEMU'
  const processors = cpus > 1 ? `, ${cpus} processors` : ''
  const tpm = guest.tpm ? ', swtpm' : ''
  return `${machine}${tpm}${processors} and ${memoryFor(guest, 'backup')} MiB free`
}

/** Returns the remedy for a VM that should be running but runs nowhere. */
export function fixOfLost({ name, disk }: Pick<VmDefinition, 'name' | 'disk'>): string {
  if (disk) return 'wait: if no standby takes over within a minute, it boots from its disk'
  const anew = `mycelium vm stop ${name}, then mycelium vm start ${name}`
  return `wait for a standby; if none takes over, its memory is lost: reboot it with ${anew}`
}

/**
 * Says why a guest exited. The init process of most guests prints the exit status, and sometimes a
 * hint before it.
 */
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
    /** The missing standbys, if all of them are unreachable. */
    readonly away: readonly NodeId[]
    /** The progress of the standbys that are being filled, if any. */
    readonly copying: string
    readonly voterCount: number
    readonly pair: VmManager['pair']
    readonly hasOwnLoader: boolean
    readonly lastLines: readonly string[] | undefined
    /** What a node needs in order to be a standby. */
    readonly wanted: string
  },
): string | Advised {
  switch (vm.state) {
    case 'stopped':
      if (vm.lastLines === undefined) return 'stopped'
      return vm.hasOwnLoader ? 'has shut down' : whyEnded(vm.lastLines)
    case 'starting':
      return 'starts'
    case 'lost':
      return advise('no node runs it', fixOfLost(vm))
    case 'running': {
      if (vm.backups === 0) return 'it stops if its machine fails, since no standby was asked for'
      if (vm.protectedBy >= vm.backups) {
        if (toleratesFailure(vm)) return SAFE[vm.survive ?? 'memory']
        if (vm.pair) return 'replicated, but not every failure is tolerated now: status says why'
        return 'replicated, but lost if the only voter fails: add a witness or a third node'
      }
      const isHeld = vm.unprotected === 'hold' && vm.protectedBy === 0
      const waits = 'its output is held until a standby is in sync'
      if (vm.hosts <= vm.backups) {
        const count = vm.backups + 1 - vm.hosts
        const nodes = count === 1 ? 'node' : 'nodes'
        const wanted = `${count} more ${nodes} wanted: ${vm.wanted}`
        if (isHeld) return `${waits}: ${wanted}`
        return vm.protectedBy === 0 ? `runs without a standby: ${wanted}` : wanted
      }
      if (isHeld) return vm.copying ? `${waits}: ${vm.copying}` : waits
      if (vm.away.length > 0) {
        const away = `${vm.away.join(', ')} cannot be reached`
        return vm.protectedBy === 0 ? UNPROTECTED + away : `lacks a standby: ${away}`
      }
      return vm.protectedBy === 0
        ? UNPROTECTED + (vm.copying || 'its standby is not in sync')
        : vm.copying || 'one more standby is syncing'
    }
  }
}
