/** What `vm` commands do, on a node that runs. */
import { randomBytes } from 'node:crypto'
import { ConflictError, NotReadyError, UsageError } from '@mycelium/component'
import { hostArchitecture } from '@mycelium/images'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { CommandInput, CommandResult } from './commands.ts'
import { describeLack, hasRoom } from './core/plan-vm-hosts.ts'
import { planVmNetwork, type VmNetworkPlan } from './core/plan-vm-network.ts'
import { hostOf, macOf, type VmDefinition } from './definition.ts'
import { backupsIn, describeVm, fixOfLost, unableOf } from './describe-vm.ts'
import { planPlatform, type PlatformPlan } from './fit-hosts.ts'
import { planBoot } from './host/plan-boot.ts'
import type { FoundImage } from './images/images-part.ts'
import { portsOf } from './images/made-images.ts'
import { stateOf, type VmView } from './vm-view.ts'
import type { VmsPart } from './vms-part.ts'

/** Of its console, beside how a VM is. */
const SHOWN_LINES_MAX = 20
/** For a backup to take a guest over whose lease is free, and to say so. */
const TAKEOVER_MS_MAX = 15_000
/** For a guest to be slowed down until it can be moved, and to go on there or where it was. */
const MOVE_MS_MAX = 45_000
/** Of a disk. */
const BLOCK_BYTES = 4_096

export async function vmCreate(
  vms: VmsPart,
  input: CommandInput<'vm.create'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.create'>> {
  const { definitions } = vms
  const {
    name,
    image: imageName,
    memoryMebibytes,
    cpus,
    backups,
    unprotected,
    ttlMs,
    pacing,
    sendMbitMax,
    apartFrom,
  } = input
  checkHolding(unprotected, backups)
  if (await definitions.find(name)) throw new ConflictError(`there is a VM ${name} already`)
  const way = input.network ? await networkFor(vms, input.address, options) : undefined
  const found = await vms.images.find(imageName, options)
  checkMemory(input, found)
  const { ref: image, diskBytes } = found
  const { platform, hosts } = await platformFor(vms, input, options)
  const { view } = await vms.view(name)
  const definition: VmDefinition = {
    version: 2,
    name,
    id: randomBytes(8).toString('hex'),
    image,
    memoryMebibytes,
    ...platform,
    ...(input.accelerator && { keepsAccelerator: true }),
    cpus,
    restart: input.restart,
    backups,
    unprotected,
    hosts: [...hosts],
    gateways: [...(way?.gateways ?? [])],
    ...(way && {
      network: { mac: macOf(hostOf(way.address)), address: way.address, router: way.router },
    }),
    ports: input.ports ?? portsOf(imageName).map((port) => ({ own: port, guest: port })),
    ttlMs,
    apartFrom,
    ...(pacing && { pacing }),
    ...(sendMbitMax !== undefined && { sendMbitMax }),
    isStopped: false,
    isNew: true,
    ...(diskBytes !== undefined && { disk: { bytes: wholeBlocks(diskBytes) } }),
    bootEpoch: String(view.epoch),
  }
  await definitions.create(definition, options)
  return { vm: await describeNow(vms, definition, { view }) }
}

/** What `vm.create` would refuse, all of it, without making anything. */
export async function vmPlan(
  vms: VmsPart,
  input: CommandInput<'vm.plan'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.plan'>> {
  const lacks: string[] = []
  const note = (error: unknown): void => {
    const isRefusal = [NotReadyError, UsageError, ConflictError].some((one) => error instanceof one)
    if (!isRefusal) throw error
    lacks.push((error as Error).message)
  }
  await vms.images
    .findMade(input.image)
    .then((found) => found && checkMemory(input, found))
    .catch(note)
  const plan = await platformFor(vms, input, options).catch(note)
  const hosts = [...(plan?.hosts ?? [])]
  if (input.network) await networkFor(vms, input.address, options).catch(note)
  return { hosts, lacks, unable: unableOf({ ...input, hosts }, plan?.candidates ?? []) }
}

export async function vmList(vms: VmsPart): Promise<CommandResult<'vm.list'>> {
  const all = vms.definitions.all.map(async (definition) => await describeNow(vms, definition))
  return { vms: await Promise.all(all) }
}

export async function vmShow(
  vms: VmsPart,
  { name }: CommandInput<'vm.show'>,
): Promise<CommandResult<'vm.show'>> {
  const definition = await definitionOf(vms, name)
  const host = vms.hosts.get(name)
  const { state, pid, qemuPid, vcpuThreads = [], takeover } = host ?? {}
  return {
    vm: await describeNow(vms, definition),
    ...(state && {
      here: {
        ...state,
        ...(pid && { pid }),
        ...(qemuPid && { qemuPid, vcpuThreads: [...vcpuThreads] }),
      },
    }),
    ...(takeover && { takeover }),
    ...trafficOf(vms, name),
    output: host?.console.read().lines.slice(-SHOWN_LINES_MAX) ?? [],
  }
}

export async function vmConsole(
  vms: VmsPart,
  { name, after, waitSeconds }: CommandInput<'vm.console'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.console'>> {
  await definitionOf(vms, name)
  const waitMs = waitSeconds * 1_000
  const part = await vms.consoles.read({ vm: name, after, waitMs }, options)
  return { ...part, lines: [...part.lines] }
}

function trafficOf(vms: VmsPart, name: string): Pick<CommandResult<'vm.show'>, 'traffic'> {
  const stats = vms.gateway?.stats(name)
  if (stats === undefined) return {}
  return {
    traffic: { packetsReleased: stats.passed, packetsDropped: stats.undone + stats.overflowed },
  }
}

export async function vmStop(
  vms: VmsPart,
  { name }: CommandInput<'vm.stop'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.stop'>> {
  await definitionOf(vms, name)
  const definition = await vms.definitions.change(
    name,
    (now) => (now.isStopped ? undefined : { ...now, isStopped: true }),
    options,
  )
  if (definition.disk === undefined) await vms.writeOff(name)
  else await vms.until(name, ({ active }) => active === undefined, options)
  return { vm: await describeNow(vms, definition) }
}

export async function vmStart(
  vms: VmsPart,
  { name }: CommandInput<'vm.start'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.start'>> {
  const before = await definitionOf(vms, name)
  const now = await vms.view(name)
  if (before.isStopped && now.active !== undefined) {
    throw new NotReadyError(`${name} is still being stopped`, { fix: 'try again' })
  }
  if (stateOf(before, now) === 'lost') {
    throw new NotReadyError(`nobody runs ${name}, and it was not stopped`, { fix: fixOfLost(name) })
  }
  const planned = await planBoot(vms, before)
  const definition = await vms.definitions.change(
    name,
    (latest) => {
      if (!latest.isStopped) return undefined
      const bootEpoch = String(now.view.epoch)
      const isNew = latest.isNew && latest.bootEpoch === bootEpoch
      return { ...latest, ...planned, isStopped: false, isNew, bootEpoch }
    },
    options,
  )
  return { vm: await describeNow(vms, definition, now) }
}

export async function vmProtect(
  vms: VmsPart,
  { name, backups }: CommandInput<'vm.protect'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.protect'>> {
  const before = await definitionOf(vms, name)
  checkHolding(before.unprotected, backups)
  const hosts = await vms.placement.plan({ ...before, backups })
  const change = (now: VmDefinition): VmDefinition => ({ ...now, backups, hosts: [...hosts] })
  const definition = await vms.definitions.change(name, change, options)
  return { vm: await describeNow(vms, definition) }
}

/** Of a VM whose output is held nothing would ever be seen without backups. */
function checkHolding(unprotected: VmDefinition['unprotected'], backups: number): void {
  if (unprotected === 'continue' || backups > 0) return
  throw new UsageError('what the VM says waits for a backup (--unprotected hold): it needs one')
}

/** Makes the node a backup first, if it is none. */
export async function vmMigrate(
  vms: VmsPart,
  { name, to }: CommandInput<'vm.migrate'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.migrate'>> {
  const before = await definitionOf(vms, name)
  const { hosts, memoryMebibytes, backups } = before
  const now = await vms.view(name)
  const { view, active } = now
  if (active === undefined) throw new NotReadyError(`${name} does not run`)
  const target = (to as NodeId | undefined) ?? backupsIn(now)[0]
  if (target === undefined) {
    const copy = `have a copy kept: mycelium vm protect ${name} --backups 1`
    throw new NotReadyError(`no other node holds ${name} now`, {
      fix: backups === 0 ? `name one with --to, or ${copy}` : 'name one with --to, or wait',
    })
  }
  if (target === active) throw new ConflictError(`${name} runs there already`)
  if (!hosts.includes(target)) {
    const all = await vms.placement.candidates(before)
    const candidates = all.filter(({ node }) => node === target)
    const [candidate] = candidates
    if (!candidate) throw new UsageError(`${target} is not reached, or runs no VMs`)
    const { unfit } = candidate
    if (unfit !== undefined) throw new ConflictError(`${name} cannot run on ${target}: ${unfit}`)
    if (!hasRoom(candidate, memoryMebibytes, 'active')) {
      throw new NotReadyError(describeLack({ backups: 0, memoryMebibytes, candidates }))
    }
    const change = (now: VmDefinition): VmDefinition => ({ ...now, hosts: [active, target] })
    await vms.definitions.change(name, change, options)
  }
  await vms.until(name, (latest) => backupsIn(latest).includes(target), options)
  const attempt = randomBytes(8).toString('hex')
  const move = { to: target, epoch: String(view.epoch), attempt }
  const definition = await vms.definitions.change(name, (now) => ({ ...now, move }), options)
  try {
    return { vm: await describeNow(vms, definition, await untilMoved(vms, definition, options)) }
  } catch (error) {
    // It must not happen later.
    await vms.definitions.change(name, (now) =>
      now.move?.attempt === attempt ? { ...now, move: undefined } : undefined,
    )
    throw error
  }
}

/** Until it runs there. Rejects `ERR_NODE_NOT_READY` with why it stays. */
async function untilMoved(
  vms: VmsPart,
  { name, move, ttlMs }: VmDefinition,
  options: AbortOptions,
): Promise<VmView> {
  const { to, epoch = '' } = move ?? {}
  const settled = new AbortController()
  const signal = AbortSignal.any([settled.signal, ...(options.signal ? [options.signal] : [])])
  const refusalIn = (now: VmDefinition | undefined): string | undefined =>
    now?.move?.attempt === move?.attempt ? now?.move?.refusal : undefined
  // With its record it may still have to go on where it was.
  const isOver = ({ active, record, view }: VmView): boolean =>
    active !== undefined && view.epoch > BigInt(epoch) && record?.departure === undefined
  try {
    const now = await Promise.race([
      vms.until(name, isOver, { signal, withinMs: ttlMs + MOVE_MS_MAX }),
      vms.definitions.until(name, refusalIn, signal).then((refusal) => {
        throw new NotReadyError(`${name} was not moved: ${refusal}`)
      }),
    ])
    if (now.active === to) return now
    throw new NotReadyError(`${to} did not go on with ${name}, which runs on ${now.active}`)
  } finally {
    settled.abort()
  }
}

/** Has the host that runs it die, for those who want to see what follows. */
export async function vmFailover(
  vms: VmsPart,
  { name }: CommandInput<'vm.failover'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.failover'>> {
  const { ttlMs } = await definitionOf(vms, name)
  const before = await vms.view(name)
  if (before.active === undefined) throw new NotReadyError(`${name} does not run`)
  if (backupsIn(before).length === 0) {
    const fix = `wait for a backup: mycelium vm show ${name}`
    throw new NotReadyError(`no other node holds ${name} now, which would be lost`, { fix })
  }
  const { epoch } = before.view
  const failover = { epoch: String(epoch) }
  const definition = await vms.definitions.change(name, (now) => ({ ...now, failover }), options)
  const within = { ...options, withinMs: ttlMs + TAKEOVER_MS_MAX }
  const isNext = ({ active, view }: VmView): boolean => active !== undefined && view.epoch > epoch
  try {
    const now = await vms.until(name, isNext, within)
    return { vm: await describeNow(vms, definition, now) }
  } catch (error) {
    // It must not happen later.
    await vms.definitions.change(name, (now) => ({ ...now, failover: undefined }))
    throw error
  }
}

export async function vmDelete(
  vms: VmsPart,
  { name }: CommandInput<'vm.delete'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.delete'>> {
  const check = ({ isStopped }: VmDefinition): void => {
    if (!isStopped) throw new ConflictError(`${name} runs: first mycelium vm stop ${name}`)
  }
  await vms.definitions.delete(name, check, options)
  return {}
}

/** @param now - what its lease tells, if that is known already */
export async function describeNow(
  vms: VmsPart,
  definition: VmDefinition,
  now?: VmView,
): Promise<CommandResult<'vm.create'>['vm']> {
  const candidates = await vms.placement.candidates(definition)
  return describeVm(vms, definition, now ?? (await vms.view(definition.name)), candidates)
}

export async function definitionOf(vms: VmsPart, name: string): Promise<VmDefinition> {
  const definition = await vms.definitions.find(name)
  if (definition === undefined) throw new UsageError(`there is no VM ${name}`)
  return definition
}

/** What the files of a guest leave its program, at least, where nobody knows what it needs. */
const SPARE_MEBIBYTES = 8
const MEMORY_STEP_MEBIBYTES = 16

/** @throws {UsageError} a guest would find half of its files */
function checkMemory(
  { image, memoryMebibytes }: CommandInput<'vm.create'>,
  { memoryMebibytesMin }: FoundImage,
): void {
  if (memoryMebibytes >= memoryMebibytesMin) return
  const steps = Math.ceil((memoryMebibytesMin + SPARE_MEBIBYTES) / MEMORY_STEP_MEBIBYTES)
  const enough = steps * MEMORY_STEP_MEBIBYTES
  throw new UsageError(
    `the files of ${image} lie in its VM's memory and need ${enough} MiB of it, not ` +
      `${memoryMebibytes}: --memory ${enough}, or import it with --disk`,
  )
}

function wholeBlocks(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES
}

/** What a new VM finds, and who hosts it. Rejects `ERR_NODE_NOT_READY` if too few can. */
async function platformFor(
  vms: VmsPart,
  { name, apartFrom, backups, memoryMebibytes, cpus, accelerator }: CommandInput<'vm.create'>,
  options: AbortOptions,
): Promise<PlatformPlan> {
  for (const other of apartFrom) await definitionOf(vms, other)
  const known = await vms.findHosts({ name, apartFrom }, options)
  if (known.length === 0) {
    throw new NotReadyError('no node that is reached can host VMs', {
      fix: 'install QEMU on some: sudo apt-get install qemu-system-x86',
    })
  }
  const request = { hosts: [], backups, memoryMebibytes, lost: new Set<NodeId>() }
  const wishes = { architecture: hostArchitecture(), accelerator, cpus }
  const plan = planPlatform(known, wishes, request)
  const fit = plan?.candidates.filter(({ unfit }) => unfit === undefined) ?? []
  if (plan === undefined || fit.length === 0) {
    const reasons = plan?.candidates.map(({ node, unfit }) => `${node}: ${unfit}`) ?? ['no KVM']
    throw new NotReadyError(`no node can run it (${reasons.join('; ')})`)
  }
  if (plan.hosts.length >= Math.min(backups + 1, fit.length)) return plan
  throw new NotReadyError(describeLack({ ...request, candidates: fit }), {
    fix: 'choose a smaller --memory or fewer --backups, or delete VMs',
  })
}

async function networkFor(
  vms: VmsPart,
  wanted: string | undefined,
  options: AbortOptions,
): Promise<VmNetworkPlan> {
  const leading = await vms.findGateways(options)
  const gateways = leading.filter(({ isOld }) => !isOld)
  if (gateways.length === 0 && leading.length > 0) {
    const nodes = leading.map(({ node }) => node).join(', ')
    throw new NotReadyError(`no node leads to new VMs: ${nodes} must be updated`)
  }
  if (gateways.length === 0) {
    throw new NotReadyError('no node that is reached leads to VMs', {
      fix: 'start one with mycelium up --gateway 10.77.0.1/24, or make the VM with --no-network',
    })
  }
  const taken = vms.definitions.all.flatMap(({ network }) =>
    network ? hostOf(network.address) : [],
  )
  const plan = planVmNetwork({ gateways, taken, ...(wanted !== undefined && { wanted }) })
  if (!('problem' in plan)) return plan
  throw plan.isTaken ? new ConflictError(plan.problem) : new UsageError(plan.problem)
}
