/** Handles `vm.create` and `vm.plan`. */
import { randomBytes } from 'node:crypto'
import { type ActorOptions, ConflictError, NotReadyError, UsageError } from '@mycelium/component'
import { changeRules, DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { hostArchitecture } from '@mycelium/images'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { Advised } from '@mycelium/interface/errors'
import { checkPrivate } from '@mycelium/lan'
import { hostOf, macOf, planVmNetwork, type VmNetworkPlan } from '@mycelium/lan/core'
import { lackFields } from '../../core/placement/plan-lacks.ts'
import type { CommandInput, CommandResult } from '../commands.ts'
import { describeMissingPasst } from '../../core/describe/missing-passt.ts'
import { describeLack, whyNotNew } from '../../core/placement/plan-vm-hosts.ts'
import { whyReserved } from '../../core/reserved-names.ts'
import { isElastic, withColdCeiling } from '../../core/memory/vm-memory.ts'
import { versionOf, type VmDefinition } from '../definition.ts'
import { unableOf } from '../describe/describe-vm.ts'
import { planPlatform, type PlatformPlan } from '../placement/fit-hosts.ts'
import { checkKernelArguments } from '../supervisor/host-setup.ts'
import {
  emulationCostOf,
  hashCostOf,
  hostWarnings,
  whyCrowded,
} from '../placement/host-warnings.ts'
import { siteDelayField, linkField } from '../placement/host-link.ts'
import type { HostsOptions } from '../placement/placement.ts'
import type { FoundImage } from '../images/image-manager.ts'
import { portsOf } from '../images/made-images.ts'
import {
  checkMayHaveExtras,
  type Extras,
  findCdrom,
  makeExtras,
  wantsExtras,
} from '../own-loader/extras.ts'
import { planOwnLoader } from '../own-loader/plan.ts'
import { withoutUnmet } from '../manifest-changes.ts'
import { unmetOfNew } from './fit.ts'
import { vmStart } from './lifecycle.ts'
import { describeNow } from '../describe/describe-now.ts'
import { definitionOf } from '../store.ts'
import { checkHolding } from './protect.ts'
import { noteIn, planChange } from './plan-change.ts'
import type { VmManager } from '../vm-manager.ts'
import { checkMaxDelay, checkSurvival, planSurvival } from '../volume/plan-survival.ts'

type Way = VmNetworkPlan & { readonly opensGateways: boolean; readonly noWayOut?: string }

interface WayOptions extends AbortOptions {
  readonly opens?: boolean
  /** Addresses of VMs that are too new for this node's cache. */
  readonly taken?: readonly string[]
}

export async function vmCreate(
  vms: VmManager,
  given: CommandInput<'vm.create'>,
  options: ActorOptions,
): Promise<CommandResult<'vm.create'>> {
  const input = withResolvedRules(vms, inNamespace(given, options))
  checkNewName(input)
  const find = async (): Promise<FoundImage> => {
    // A build takes minutes, so a lack of room is refused first. A manifest is fitted to the room.
    if (!input.fits && !(await vms.images.findMade(input.image, input)))
      await platformFor(vms, input, options)
    return await vms.images[input.systemDisk ? 'findSystem' : 'find'](input.image, options)
  }
  const { view } = await vms.leases.view(input.name)
  const definition = await defineVm(vms, input, { ...options, find })
  const crowded = whyCrowded(definition, await vms.nodes.findHosts(definition, options))
  if (definition.volume) await vms.volumes.prepareNew(definition, options)
  const vm = definition.volume
    ? (await vmStart(vms, definition, options)).vm
    : await describeNow(vms, definition, { view })
  return { vm: crowded.length > 0 ? { ...vm, warnings: [...(vm.warnings ?? []), ...crowded] } : vm }
}

/**
 * Returns the input with the namespace for which the caller was admitted.
 * @throws {UsageError} the VM would have no firewall, which keeps a namespace from the LAN
 */
function inNamespace(
  input: CommandInput<'vm.create'>,
  { actor }: ActorOptions,
): CommandInput<'vm.create'> {
  const namespace = actor?.namespace ?? input.namespace ?? DEFAULT_NAMESPACE
  if (namespace === DEFAULT_NAMESPACE) return { ...input, namespace: undefined }
  if (input.privatePorts && input.systemDisk) return { ...input, namespace }
  throw new UsageError(`the namespace ${namespace} takes only projects: VMs are in default`)
}

/**
 * Checks the name of a VM without an owner. An owner, such as a project, may predate the rule.
 * @throws {UsageError} the name is reserved
 */
function checkNewName({ name, belongsTo }: CommandInput<'vm.create'>): void {
  const refusal = belongsTo === undefined && whyReserved(name)
  if (refusal) throw new UsageError(refusal)
}

/** @throws {UsageError} a rule names no label or node, or no machine meets the rules */
function withResolvedRules(
  { placement }: VmManager,
  input: CommandInput<'vm.create'>,
): CommandInput<'vm.create'> {
  return input.rules ? { ...input, rules: changeRules({}, input.rules, placement.members) } : input
}

interface DefineOptions extends AbortOptions {
  /** Returns its image. It is called after the quick checks, since it may have to build one. */
  readonly find: () => Promise<FoundImage>
  /** The default is new ones, as far as the input asks for them. */
  readonly extras?: Extras
  readonly fields?: Pick<Partial<VmDefinition>, 'isFilling' | 'fillId' | 'isIsolated' | 'isStopped'>
}

/** Plans a new VM, and stores its definition. Its rules must give nodes by their ids. */
export async function defineVm(
  vms: VmManager,
  asked: CommandInput<'vm.create'>,
  { find, fields, extras: inherited, ...options }: DefineOptions,
): Promise<VmDefinition> {
  const { definitions } = vms
  const { name, backups: standbyCount, unprotected } = asked
  checkPrivate(asked, asked.ports ?? [])
  checkHolding(unprotected, standbyCount)
  checkMaxDelay(asked)
  checkLanDevice(asked)
  if (await definitions.find(name)) throw new ConflictError(`there is a VM ${name} already`)
  if (asked.network) await networkFor(vms, asked, options)
  const found = await find()
  const place = (one: typeof asked) => platformFor(vms, one, options)
  const unmet = asked.fits ? await unmetOfNew(vms, asked, { image: found, place }) : []
  const input = withoutUnmet(asked, unmet)
  const loader = planOwnLoader(input, found)
  const wishes = { ...input, ...loader }
  checkSurvival(wishes)
  checkMayHaveExtras(vms.formats, input)
  checkMemory(input, found)
  const survival = planSurvival(wishes, found.diskBytes)
  const placeAmong = (counted: HostsOptions) =>
    platformFor(vms, { ...wishes, ...survival }, { ...options, ...counted })
  const first = await placeAmong({})
  const extras = inherited ?? (await makeExtras(vms.images, input, options))
  // Choose the address only now, because another VM may take one while the image is built.
  let way = input.network ? await networkFor(vms, input, { ...options, opens: true }) : undefined
  const { view } = await vms.leases.view(name)
  const id = randomBytes(8).toString('hex')
  const define = ({ platform, hosts }: PlatformPlan): VmDefinition => {
    const lan = lanOf(vms, input, hosts, way)
    const kind = {
      ...survival,
      ...applianceOf(input),
      ...loader,
      ...extras,
      ...platform,
      ...lan,
      ...fields,
    }
    const plain: VmDefinition = {
      ...kind,
      ...settingsOf(input),
      version: versionOf({ ...kind, rules: input.rules, tuning: input.tuning }),
      id,
      image: found.ref,
      hosts: [...hosts],
      ...(way ? connectionOf(way) : { gateways: [] }),
      isNew: true,
      bootEpoch: String(view.epoch),
    }
    const planned = vms.userData.sealed(vms.formats.withNewDevices(plain))
    checkKernelArguments(planned, found)
    vms.placement.checkReaders(planned)
    return planned
  }
  return await definitions.create(define(first), {
    ...options,
    elsewhere: async (taken) => {
      way = await networkFor(vms, input, { ...options, opens: true, taken })
      return define(first)
    },
    // Another VM may have taken the room since, or may be too new for this node's cache.
    admit: async (_, all) => define(await placeAmong({ all })),
  })
}

/** Returns the fields of a definition that only the input decides. */
function settingsOf(input: CommandInput<'vm.create'>) {
  const { name, image, memoryMebibytes, cpus, restart, backups, unprotected, tuning } = input
  const { ttlMs, pacing, maxDelayMs, sendMbitMax, apartFrom, rules } = input
  return {
    ...{ name, memoryMebibytes, cpus, restart, backups, unprotected, ttlMs, apartFrom },
    ...(input.accelerator && { keepsAccelerator: true as const }),
    ports:
      input.ports ??
      (input.privatePorts ? [] : portsOf(image)).map((port) => ({ own: port, guest: port })),
    ...(rules && { rules }),
    ...(pacing && { pacing }),
    ...(maxDelayMs && { maxDelayMs }),
    ...(tuning && { tuning }),
    ...(sendMbitMax !== undefined && { sendMbitMax }),
  }
}

/** @throws {UsageError} the VM would have a second card without a first */
function checkLanDevice({ lanDevice, network }: CommandInput<'vm.create'>): void {
  if (lanDevice && !network) throw new UsageError('--lan-device does not go with --no-network')
}

function lanOf(
  vms: VmManager,
  { name, lanDevice }: CommandInput<'vm.create'>,
  hosts: readonly NodeId[],
  way: Way | undefined,
): Pick<VmDefinition, 'lanMac'> {
  if (!lanDevice || !way) return {}
  return {
    lanMac: vms.formats.planLanMac({ name, hosts: [...hosts], gateways: [...way.gateways] }),
  }
}

function connectionOf({
  address,
  router,
  gateways,
  opensGateways,
}: Way): Pick<VmDefinition, 'gateways' | 'network' | 'opensGateways'> {
  return {
    ...(opensGateways && { opensGateways }),
    gateways: [...gateways],
    network: { mac: macOf(hostOf(address)), address, router },
  }
}

function applianceOf(input: CommandInput<'vm.create'>): Partial<VmDefinition> {
  const { systemDisk, belongsTo, bootFiles, privatePorts, shutdownSeconds } = input
  return {
    ...(systemDisk && { hasSystemDisk: true }),
    ...(belongsTo && { belongsTo }),
    ...(input.namespace && { namespace: input.namespace, isUncounted: input.isUncounted }),
    ...(bootFiles && { bootFiles }),
    ...(privatePorts && { privatePorts }),
    ...(shutdownSeconds && { shutdownSeconds }),
    ...(input.memoryFloorMebibytes && { memoryFloorMebibytes: input.memoryFloorMebibytes }),
  }
}

/**
 * Handles `vm.plan`: lists every reason for which `vm.create` would fail, without creating
 * anything.
 */
export async function vmPlan(
  vms: VmManager,
  given: CommandInput<'vm.plan'>,
  options: ActorOptions,
): Promise<CommandResult<'vm.plan'>> {
  const plan = await planAny(vms, inNamespace(given, options), options)
  return wantsExtras(given) ? { ...plan, hasExtras: true } : plan
}

async function planAny(
  vms: VmManager,
  asked: CommandInput<'vm.plan'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.plan'>> {
  if (!asked.fits) return await planNew(vms, asked, options)
  const existing = await vms.definitions.find(asked.name, options)
  // The caller was admitted only for its own namespace.
  if (existing && existing.namespace === asked.namespace)
    return await planChange(vms, asked, existing, options)
  // The plan itself reports an image that is missing.
  const image = await vms.images.findMade(asked.image, asked).catch(noteIn([]))
  const place = (one: typeof asked) => platformFor(vms, one, options)
  const unmet = await unmetOfNew(vms, asked, { image, place })
  return { ...(await planNew(vms, withoutUnmet(asked, unmet), options)), unmet }
}

async function planNew(
  vms: VmManager,
  input: CommandInput<'vm.plan'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.plan'>> {
  const lacks: Advised[] = []
  const note = noteIn(lacks)
  await vms.images
    .findMade(input.image, input)
    .then((found) => {
      const wishes = { ...input, ...planOwnLoader(input, found ?? { kernelArguments: '' }) }
      checkNewName(input)
      checkSurvival(wishes)
      checkMaxDelay(input)
      checkLanDevice(input)
      checkMayHaveExtras(vms.formats, input)
      checkPrivate(input, input.ports ?? [])
      if (found === undefined) return
      checkMemory(input, found)
      planSurvival(wishes, found.diskBytes)
    })
    .catch(note)
  await findCdrom(vms.images, input).catch(note)
  if (input.namespace !== undefined) {
    const after = { ...input, ...planSurvival(input, undefined) }
    await vms.definitions.checkQuota({ after }, options).catch(note)
  }
  const place = async () => await platformFor(vms, withResolvedRules(vms, input), options)
  const plan = await place().catch(note)
  const hosts = [...(plan?.hosts ?? [])]
  const way = input.network ? await networkFor(vms, input, options).catch(note) : undefined
  if (way) await vms.definitions.checkGatewayRoom(connectionOf(way), options).catch(note)
  try {
    lanOf(vms, input, hosts, way)
  } catch (error) {
    note(error)
  }
  const { noWayOut } = way ?? {}
  const unable = unableOf({ ...input, hosts }, plan?.candidates ?? [])
  return {
    hosts,
    ...lackFields(lacks),
    unable,
    noWayOut,
    ...(plan && costsOf(input, plan)),
    ...(input.survive && { survive: input.survive }),
    ...(input.lanDevice && { lanDevice: true }),
  }
}

function costsOf(
  input: CommandInput<'vm.plan'>,
  { platform, hosts, candidates }: PlatformPlan,
): Pick<
  CommandResult<'vm.plan'>,
  'warnings' | 'crowded' | 'hashPauseMs' | 'emulationCost' | 'link' | 'siteDelay'
> {
  const keepsAccelerator = input.accelerator !== undefined
  const vm = { ...input, ...platform, keepsAccelerator, hosts: [...hosts] }
  const cost = hashCostOf(vm, candidates)
  const crowded = whyCrowded(vm, candidates)
  return {
    ...hostWarnings(vm, candidates),
    ...(crowded.length > 0 && { crowded }),
    ...linkField(vm, candidates),
    ...siteDelayField(vm, candidates),
    ...(cost && { hashPauseMs: cost.pauseMs }),
    // Another mode may choose other hosts.
    ...emulationCostOf({ ...vm, hosts: [] }, candidates),
  }
}

/** The minimum memory for the guest's program beyond its files, since its real need is unknown. */
const SPARE_MEBIBYTES = 8
const MEMORY_STEP_MEBIBYTES = 16

/** @throws {UsageError} the image's files do not fit into the guest's memory */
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

/**
 * Chooses a new VM's platform and hosts. Rejects with `ERR_NODE_NOT_READY` if too few nodes can
 * host it.
 */
async function platformFor(
  vms: VmManager,
  input: CommandInput<'vm.create'> & Pick<VmDefinition, 'firmware' | 'growsRoot'>,
  options: AbortOptions & HostsOptions,
): Promise<PlatformPlan> {
  const { name, apartFrom, backups, memoryMebibytes, survive, cpus, accelerator } = input
  for (const other of apartFrom) await definitionOf(vms, other)
  const { namespace, firmware, tuning, rules, tpm, growsRoot = false } = input
  const version = versionOf({ namespace, tuning, growsRoot, tpm, ...(firmware && { firmware }) })
  const size = { memoryMebibytes, memoryFloorMebibytes: input.memoryFloorMebibytes, survive }
  const known = await vms.nodes.findHosts(
    { name, apartFrom, rules, tuning, version, tpm, ...size },
    options,
  )
  if (known.length === 0) {
    throw new NotReadyError('no reachable node can host VMs', {
      fix: 'install QEMU on some: sudo apt-get install qemu-system-x86 passt',
    })
  }
  const request = { hosts: [], backups, ...size, tuning, lost: new Set<NodeId>() }
  const namesGic = vms.placement.isReadByAll(5)
  const enablesAvx = vms.formats.mayEnableAvx
  const wishes = { architecture: hostArchitecture(), accelerator, cpus, namesGic, enablesAvx }
  const plan = planPlatform(known, wishes, request)
  const fit = plan?.candidates.filter((one) => whyNotNew(one) === undefined) ?? []
  if (plan === undefined || fit.length === 0) {
    const reasons = plan?.candidates.map((one) => `${one.node}: ${whyNotNew(one)}`) ?? ['no KVM']
    throw new NotReadyError(`no node can run it (${reasons.join('; ')})`)
  }
  const renewed = { ...size, tuning, hardware: { deviceVersion: 2 } }
  const mayHaveCeiling = (): boolean =>
    vms.formats.mayHaveNewDevices({ hosts: [...plan.hosts], gateways: [] }) &&
    isElastic(withColdCeiling(renewed, vms.formats.mayHaveColdCeilings))
  if (isElastic(size) && !mayHaveCeiling())
    return await platformFor(vms, { ...input, memoryFloorMebibytes: undefined }, options)
  if (plan.hosts.length >= Math.min(request.backups + 1, fit.length)) return plan
  const lack = { ...request, accelerator: plan.platform.accelerator, candidates: fit }
  throw new NotReadyError(describeLack(lack), {
    fix: 'choose a smaller --memory or fewer --standbys, or stop other guests or programs',
  })
}

/**
 * Chooses a new VM's address and gateways. If it has private ports, there is no gateway and `opens`
 * is set, this node becomes one.
 */
async function networkFor(
  vms: VmManager,
  { address: wanted, privatePorts }: CommandInput<'vm.create'>,
  { opens = false, taken: justTaken = [], ...options }: WayOptions,
): Promise<Way> {
  const leading = privatePorts && !opens ? vms.gateways : await vms.nodes.findGateways(options)
  const gateways = leading.filter(({ isOld }) => !isOld)
  if (gateways.length === 0 && privatePorts) {
    const { own, definitions } = vms
    gateways.push(opens ? await own.volunteer(definitions.all) : own.plan(definitions.all))
  }
  if (gateways.length === 0 && leading.length > 0) {
    const nodes = leading.map(({ node }) => node).join(', ')
    throw new NotReadyError(`no gateway can serve new VMs: ${nodes} must be updated`)
  }
  if (gateways.length === 0) {
    throw new NotReadyError('no reachable node is a gateway for VMs', {
      fix:
        'restart a node with mycelium up --gateway 10.77.0.1/24 (add --systemd if it runs as a ' +
        'service), or make the VM with --no-network',
    })
  }
  const taken = vms.definitions.all
    .flatMap(({ network }) => (network ? hostOf(network.address) : []))
    .concat(justTaken)
  const plan = planVmNetwork({ gateways, taken, ...(wanted !== undefined && { wanted }) })
  if (!('problem' in plan)) {
    const opensGateways = gateways.some(
      ({ node, isAutomatic }) => isAutomatic && plan.gateways.includes(node),
    )
    const missing = privatePorts && describeMissingPasst(plan.gateways, gateways)
    return { ...plan, opensGateways, ...missing }
  }
  throw plan.isTaken ? new ConflictError(plan.problem) : new UsageError(plan.problem)
}
