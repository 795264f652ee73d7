import {
  type Finding,
  isDrained,
  type KnownOffer,
  type NodeContext,
  NotReadyError,
  type Trust,
  type Workload,
} from '@mycelium/component'
import {
  judgeNode,
  type LabeledNode,
  type MachineUsage,
  placementFindings,
  trustDomainOf,
} from '@mycelium/component/core'
import type { Fabric } from '@mycelium/fabric'
import type { Clock, NodeId } from '@mycelium/interface'
import { NODE_LINKS_SERVICE } from '@mycelium/rhizomorph/component'
import { GATEWAY_SERVICE } from '@mycelium/lan/core'
import type { PrimaryState } from '@mycelium/spores/component'
import { type VolumesOfNode, ZONE_SERVICE } from '@mycelium/storage/component'
import { abilitiesIn, readsVersion, tpmLackIn } from '../offer/abilities.ts'
import { VMS_SERVICE } from '../../constants.ts'
import type { Room } from '../../core/load/machine-load.ts'
import { planVmHosts } from '../../core/placement/plan-vm-hosts.ts'
import { type GuestSize, memoryKept, memoryTaken } from '../../core/memory/vm-memory.ts'
import { sitePolicyOf, type Siting } from '../../core/placement/vm-sites.ts'
import { versionOf, type VmDefinition, volumeNameOf } from '../definition.ts'
import { drainedLast, mayBeOff, standbysWanted } from './drained-hosts.ts'
import { dependsOnActive, judgeHosts, type KnownHost, TOO_OLD } from './fit-hosts.ts'
import { delaysIn } from '../offer/delay-reports.ts'
import { reportIn } from '../offer/file-reports.ts'
import { type Holders, hostCandidates, readHolders, withHolders } from './host-candidates.ts'
import { isAwaitedIn, isShortIn, needIn } from '../offer/memory-needs.ts'
import { refusalIn } from '../offer/failed-starts.ts'

/** How long the lease holders are cached, since hosts may be planned many times a second. */
const HOLDERS_MS = 5_000

const NO_CEPH = 'it cannot use Ceph: see mycelium ceph show'
const FORMER = 'it has not set aside its copy of the disk yet'
const DRAINED = { isDemoted: true, isDrained: true } as const

/** What the choice of hosts needs to know of a VM that may not exist yet. */
export type VmToPlace = Pick<VmDefinition, 'name' | 'apartFrom' | 'rules' | 'tuning'> &
  Partial<Pick<VmDefinition, 'version' | 'id' | 'volumeId' | 'formerHosts' | 'tpm'>> &
  Partial<Omit<GuestSize, 'survive'>> & {
    readonly survive?: VmDefinition['survive'] | 'memory'
  }

export interface HostsOptions {
  /** The VMs to count, in place of the cached ones. */
  readonly all?: readonly VmDefinition[]
}

/** What the versions of definitions have added, for those that all of a VM's nodes must read. */
const FEATURES: ReadonlyMap<number, string> = new Map([
  [8, '--require'],
  [9, 'namespaces'],
  [10, 'this kind of VM'],
  [11, 'sealed user data'],
  [12, '--lan-device'],
  [13, '--tpm, --secure-boot and --cdrom'],
])

export interface PlacementDeps
  extends
    Pick<PrimaryState, 'directory' | 'listLeases'>,
    Pick<NodeContext, 'members' | 'labels' | 'machineSites'> {
  readonly clock: Clock
  readonly cephNodesFor?: VolumesOfNode['cephNodesFor']
  readonly workload?: Pick<Workload, 'drainOf'>
  readonly trust: Pick<Trust, 'standingOf'>
  readonly fabric: Pick<Fabric, 'nodeId' | 'roundTripMs' | 'checkPeers'>
  /** Returns the reachable nodes' offers for a service. */
  readonly offersOf: (service: string) => readonly KnownOffer[]
  /** Returns the gateways. */
  readonly gateways: () => readonly NodeId[]
  readonly definitions: () => readonly VmDefinition[]
  /** Returns the VM's active host. */
  readonly activeOf: (name: string) => Promise<NodeId | undefined>
}

/** Chooses hosts for VMs from what this node currently knows. */
export class Placement {
  readonly #deps: PlacementDeps
  #holders: { readonly all: Holders; readonly until: number } | undefined

  constructor(deps: PlacementDeps) {
    this.#deps = deps
  }

  /** The members of the network, whose names and labels a rule may give. */
  get members(): readonly LabeledNode[] {
    return this.#deps.members()
  }

  /** Returns a warning for each rule of the VM that is broken. */
  brokenRules({ name, rules, hosts }: VmDefinition): Finding[] {
    const work = { subject: `the VM ${name}`, rules, nodes: hosts }
    return placementFindings(work, this.#deps.labels?.() ?? new Map())
  }

  /**
   * Checks that the hosts and gateways of a VM with one of the newer features can read its
   * definition. An older daemon would take the VM for deleted.
   *
   * @throws {NotReadyError} one of them cannot
   */
  checkReaders(vm: VmDefinition): void {
    const { hosts, gateways } = vm
    const version = versionOf(vm)
    const feature = FEATURES.get(version)
    if (feature === undefined) return
    const { offersOf } = this.#deps
    const outdated = [...offersOf(VMS_SERVICE), ...offersOf(GATEWAY_SERVICE)]
      .filter(({ node }) => hosts.includes(node) || gateways.includes(node))
      .find(({ details }) => !readsVersion(details, version))
    if (outdated === undefined) return
    throw new NotReadyError(`${outdated.node} runs a release without ${feature}`, {
      fix: 'update mycelium there',
    })
  }

  /** Returns the nodes that should host the VM. */
  async plan(
    definition: VmDefinition,
    lost: ReadonlySet<NodeId> = new Set(),
  ): Promise<readonly NodeId[]> {
    const active = await this.#deps.activeOf(definition.name)
    const candidates = await this.candidates(definition)
    const wish = this.withDrains(definition, lost)
    const hosts = planVmHosts({
      ...this.withNeed(definition),
      ...wish,
      candidates,
      ...(active && { active }),
    })
    return drainedLast({ ...definition, hosts: [...hosts] }, this.#deps.workload)
  }

  /** Returns the VM with the memory that its hosts have published as its need. */
  withNeed(vm: VmDefinition): VmDefinition & GuestSize {
    const needs = this.#deps
      .offersOf(VMS_SERVICE)
      .flatMap(({ details }) => needIn(details, vm.name) ?? [])
    return needs.length === 0 || vm.isStopped ? vm : { ...vm, neededMebibytes: Math.max(...needs) }
  }

  /** Returns the hosts, the number of standbys and the lost hosts, given the drains. */
  withDrains(vm: VmDefinition, lost: ReadonlySet<NodeId> = new Set()) {
    const { workload } = this.#deps
    return {
      hosts: drainedLast(vm, workload),
      backups: standbysWanted(vm, workload),
      lost: new Set([...lost].filter((node) => !mayBeOff(node, vm, workload))),
    }
  }

  /**
   * Returns the nodes that host VMs, with their free memory and any reason why they cannot host
   * this one.
   */
  async candidates(definition: VmDefinition): Promise<readonly KnownHost[]> {
    const active = dependsOnActive(definition)
      ? await this.#deps.activeOf(definition.name)
      : undefined
    const offers = new Map(this.#deps.offersOf(VMS_SERVICE).map((one) => [one.node, one]))
    return judgeHosts(await this.hosts(definition), definition, active).map((candidate) => {
      // A node that seems compatible may have reported that it failed to start this guest.
      const { details } = offers.get(candidate.node) ?? {}
      const unfit = refusalIn(details, definition)
      const failure = refusalIn(details, definition, 'failed')
      const remedy = refusalIn(details, definition, 'failed-remedy')
      const files = reportIn(details, definition.id)
      const untuned = definition.isStopped ? undefined : refusalIn(details, definition, 'untuned')
      const delay = delaysIn(details).get(definition.name)
      const found = {
        ...(unfit && { unfit }),
        ...(failure && { failure }),
        ...(remedy && { remedy }),
        ...(delay && { delay }),
        ...(isAwaitedIn(details, definition.name) && { awaitsMemory: true }),
      }
      return { ...candidate, ...found, ...(files && { files }), ...(untuned && { untuned }) }
    })
  }

  /** Returns those of the nodes that are still connected, but do not answer now. */
  async silentAmong(nodes: readonly NodeId[]): Promise<readonly NodeId[]> {
    return (await this.#deps.fabric.checkPeers?.(nodes)) ?? []
  }

  /** Returns the VM's other reachable hosts that report a good copy of its disk. */
  diskSources({ id, hosts }: VmDefinition): readonly NodeId[] {
    const { offersOf, fabric } = this.#deps
    return offersOf(VMS_SERVICE)
      .filter(({ details }) => reportIn(details, id)?.disk === 'good')
      .map(({ node }) => node)
      .filter((node) => node !== fabric.nodeId && hosts.includes(node))
  }

  /**
   * Returns the nodes that host VMs, with their trust rank and the memory that other VMs leave
   * free.
   */
  async hosts(vm: VmToPlace, { all }: HostsOptions = {}): Promise<readonly KnownHost[]> {
    const { fabric, directory, offersOf, gateways, definitions, trust } = this.#deps
    const recordOf = (node: NodeId) => directory.node(node)
    const hosts = hostCandidates(
      { fabric, recordOf },
      {
        vm,
        nodes: offersOf(VMS_SERVICE).map(({ node, details }) => [node, abilitiesIn(details)]),
        gateways: gateways(),
        vms: (all ?? definitions()).flatMap((one) =>
          one.name === vm.name ? [] : this.withNeed(one),
        ),
        holders: await this.#readHolders(),
      },
    )
    const version = Math.max(vm.rules?.require ? 8 : 0, vm.version ?? 0)
    const isTooOld = (details: KnownOffer['details']): boolean =>
      ((version === 6 || version >= 8) && !readsVersion(details, version)) ||
      (vm.hasColdCeiling === true && !details?.['keepsColdCeilings'])
    const labels = this.#deps.labels?.()
    const zones = new Map(offersOf(ZONE_SERVICE).map((one) => [one.node, one.details?.['zone']]))
    const able = this.#cephNodesFor(vm)
    const offered = new Map(offersOf(VMS_SERVICE).map((one) => [one.node, one.details]))
    const sitingOf = this.#sitingFor(vm)
    return hosts.map((host) => {
      const { node } = host
      const details = offered.get(node)
      return {
        ...host,
        // An outage of Ceph must not remove standbys, so such a host is not `unfit`.
        ...(able.length > 0 && !able.includes(node) && { unmet: NO_CEPH }),
        ...judgeNode(vm.rules, { node, labels: labels?.get(node) }),
        ...(vm.tpm && tpmLackIn(details)),
        ...(offered.has(node) && isTooOld(details) && { unfit: TOO_OLD }),
        ...(vm.formerHosts?.includes(node) && { unfit: FORMER }),
        ...(offered.has(node) && !details?.['givesOwnCpu'] && { needsNamedCpu: true }),
        ...this.#networkOf(node, details),
        ...(isShortIn(details) && { isShort: true }),
        ...trust.standingOf(node),
        zone: zones.get(node)?.[0],
        siting: sitingOf(node),
        ...(vm.survive === 'disk' && { domain: trustDomainOf(node, labels?.get(node)) }),
        ...(details?.['demoted'] && { isDemoted: true }),
        ...(isDrained(this.#deps.workload?.drainOf?.(node)) && DRAINED),
      }
    })
  }

  /** Returns the memory of each node that hosts VMs and has reported it, and what they reserve. */
  async reservations(): Promise<readonly (MachineUsage & Room)[]> {
    const { directory, offersOf, definitions } = this.#deps
    const hosted = withHolders(
      definitions().map((vm) => this.withNeed(vm)),
      await this.#readHolders(),
    )
    return offersOf(VMS_SERVICE).flatMap(({ node, details }) => {
      const memoryMebibytes = Math.floor((directory.node(node)?.memoryBytes ?? 0) / 2 ** 20)
      if (memoryMebibytes === 0) return []
      const [reservedMebibytes, kept] = [memoryTaken(node, hosted), memoryKept(node, hosted)]
      const freeMebibytes = memoryMebibytes - reservedMebibytes - kept
      const short = isShortIn(details) && { isShort: true }
      return {
        ...{ node, memoryMebibytes, reservedMebibytes, freeMebibytes },
        ...{ keptMebibytes: kept || undefined, ...short },
      }
    })
  }

  /**
   * Returns true if all reachable hosts and gateways read definitions of this version. With
   * `forGood`, one that only tries its release does not count as a reader.
   */
  isReadByAll(version: VmDefinition['version'], { forGood = false } = {}): boolean {
    return [VMS_SERVICE, GATEWAY_SERVICE]
      .flatMap((service) => this.#deps.offersOf(service))
      .every(
        ({ details }) => readsVersion(details, version) && !(forGood && details?.['triesRelease']),
      )
  }

  /** Returns true if all of these hosts are reachable, and can give a guest's card offloads. */
  haveOffloads(hosts: readonly NodeId[]): boolean {
    const able = this.#deps
      .offersOf(VMS_SERVICE)
      .filter(({ details }) => abilitiesIn(details)?.hasOffloads)
    return hosts.every((host) => able.some(({ node }) => node === host))
  }

  /** Returns the VM's hosts that are unreachable or do not read definitions of this version. */
  unknownToRead(
    { hosts }: Pick<VmDefinition, 'hosts'>,
    version: VmDefinition['version'],
  ): readonly NodeId[] {
    const offers = this.#deps.offersOf(VMS_SERVICE)
    const readers = offers.filter(({ details }) => readsVersion(details, version))
    return hosts.filter((host) => !readers.some(({ node }) => node === host))
  }

  /** Returns the VM's reachable hosts whose release cannot grow their copy of its disk. */
  unableToGrow({ hosts }: VmDefinition): readonly NodeId[] {
    return this.#deps
      .offersOf(VMS_SERVICE)
      .filter(({ node, details }) => hosts.includes(node) && !details?.['growsDisks'])
      .map(({ node }) => node)
  }

  /** Returns the nodes that cannot take over the VM. */
  async unfitFor(definition: VmDefinition): Promise<ReadonlySet<NodeId>> {
    const candidates = await this.candidates(definition)
    return new Set(candidates.flatMap(({ node, unfit }) => (unfit === undefined ? [] : node)))
  }

  /** Returns a function that gives the site of a node, with what the VM asks of it. */
  #sitingFor(vm: VmToPlace): (node: NodeId) => Siting | undefined {
    const sites = this.#deps.machineSites?.()
    if (sites === undefined || sites.byNode.size === 0) return () => undefined
    const labels = this.#deps.labels?.()
    const hostSites = this.#deps.directory
      .offersOf(VMS_SERVICE)
      .filter(({ node }) => !judgeNode(vm.rules, { node, labels: labels?.get(node) }).unmet)
      .map(({ node }) => sites.byNode.get(node))
    const policy = sitePolicyOf(vm, sites)
    return (node) => {
      const site = sites.byNode.get(node)
      const hostCount = hostSites.filter((one) => one === site).length
      return site === undefined ? undefined : { site, policy, hostCount, sites }
    }
  }

  /** Returns what a host's offers say about its way to other hosts. */
  #networkOf(node: NodeId, details: KnownOffer['details']): Partial<KnownHost> {
    const portMbit = Number(details?.['portMbit']?.[0])
    const links = [...delaysIn(details)].flatMap(([name, { linkBytesPerSecond }]) => {
      const vm = linkBytesPerSecond && this.#deps.definitions().find((one) => one.name === name)
      return vm ? { hosts: vm.hosts, bytesPerSecond: linkBytesPerSecond } : []
    })
    const tested = this.#deps.offersOf(NODE_LINKS_SERVICE.name).find((one) => one.node === node)
    for (const text of tested?.details?.['rates'] ?? []) {
      const [peer, rate] = text.split(' ')
      if (Number(rate) > 0)
        links.push({ hosts: [node, peer as NodeId], bytesPerSecond: Number(rate) })
    }
    return {
      ...(!details?.['takesMaxDelay'] && { ignoresMaxDelay: true }),
      ...(portMbit > 0 && { portMbit }),
      ...(links.length > 0 && { links }),
    }
  }

  /** Returns the nodes that can open the VM's volume, or none if that is not on Ceph. */
  #cephNodesFor({ id, survive = 'memory', ...vm }: VmToPlace): readonly string[] {
    if (survive === 'memory') return []
    const name = id === undefined ? undefined : volumeNameOf({ ...vm, id })
    return this.#deps.cephNodesFor?.(name) ?? []
  }

  async #readHolders(): Promise<Holders> {
    const { clock } = this.#deps
    const now = clock.now()
    if (this.#holders === undefined || now >= this.#holders.until) {
      this.#holders = { all: await readHolders(this.#deps), until: now + HOLDERS_MS }
    }
    return this.#holders.all
  }
}
