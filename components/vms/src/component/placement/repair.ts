import { isTestCopy } from '@mycelium/component/core'
import { generationOfEpoch } from '@mycelium/storage/core'
import type { Clock, Logger, MonotonicMs, NodeId } from '@mycelium/interface'
import { GATEWAYS_MAX } from '@mycelium/lan/core'
import { isUnsettled } from '../../core/disks/conversion.ts'
import { readmitted } from '../../core/disks/older-copies.ts'
import type { VmDefinition } from '../definition.ts'
import { withExtraHost } from './extra-host.ts'
import type { Placement } from './placement.ts'
import type { Holding } from '../leases/host-survey.ts'
import { stateOf, type VmView } from '../leases/vm-view.ts'

/**
 * How long a host may be unreachable before it is replaced. Its replacement needs a full copy of
 * the guest's memory.
 */
const REPLACE_MS = 15_000
/**
 * How long no host may say that it has a VM's memory before that counts as lost, if one of them
 * does not answer. A standby takes over within seconds.
 */
const LOST_MS = 60_000
/** The same while a silent host process runs. It may only be starved, and have the last copy. */
const SILENT_MS = 300_000
/** Of the time between two questions, at most this counts. An overloaded network asks rarely. */
const COUNTED_MS_MAX = LOST_MS / 3
/**
 * How long after its own start a daemon waits for the machine with a guest's scratch disk, before
 * it boots that guest without. Machines that get their power back together boot minutes apart.
 */
const SCRATCH_HOST_MS = 300_000
/** The interval of the slower checks, such as whether a VM is lost. */
const POLL_INTERVAL_MS = 5_000

export interface HostRepairDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly self: NodeId
  readonly isReachable: (node: NodeId) => boolean
  readonly view: (name: string) => Promise<VmView>
  /** Asks the hosts of a VM what they hold of it. */
  readonly ask: (
    vm: Pick<VmDefinition, 'name' | 'hosts'>,
  ) => Promise<readonly (Holding | undefined)[]>
  readonly placement: Pick<Placement, 'plan' | 'withDrains' | 'unfitFor'>
  /** Returns true if no node runs the VM and this node has a complete copy of its disk. */
  readonly canBoot: (definition: VmDefinition) => boolean
  /** Returns true if every reachable host of the VM says that it cannot boot from its copy. */
  readonly lacksDisk: (definition: VmDefinition) => Promise<boolean>
  /** Returns the gateways of the VM's subnet. */
  readonly gatewaysOf: (definition: VmDefinition) => readonly NodeId[]
  /** Places the VM's volume, if it has one, on its hosts. */
  readonly placeVolume: (definition: VmDefinition) => Promise<void>
  /** Finishes or undoes a change of the VM, unless the daemon that began it is still at work. */
  readonly resume: (definition: VmDefinition) => Promise<void>
  /** Changes a definition, like `VmStore.change`. */
  readonly change: (
    name: string,
    change: (before: VmDefinition) => VmDefinition | undefined,
  ) => Promise<unknown>
}

/**
 * Replaces unreachable hosts, adds new gateways to VMs, and boots a VM from its disk when all its
 * hosts have failed, as after a power failure. Each VM is repaired by the first of its hosts that
 * is reachable.
 */
export class HostRepair implements AsyncDisposable {
  readonly #deps: HostRepairDeps
  readonly #away = new Map<NodeId, MonotonicMs>()
  /** For each VM that runs nowhere: when its hosts were last asked, and for how long in vain. */
  readonly #lost = new Map<string, { readonly at: MonotonicMs; readonly ms: number }>()
  readonly #startedAt: MonotonicMs
  #pollAt = 0
  #repairing: Promise<void> | undefined
  #isEnded = false

  constructor(deps: HostRepairDeps) {
    this.#deps = deps
    this.#startedAt = deps.clock.now()
  }

  /** When `reconcile` is needed next. That is at once while a host is unreachable. */
  get dueAt(): MonotonicMs {
    return this.#away.size > 0 ? 0 : this.#pollAt
  }

  reconcile(all: readonly VmDefinition[]): void {
    this.#noteAway(all)
    if (this.#isEnded) return
    this.#repairing ??= this.#repair(all).finally(() => {
      this.#repairing = undefined
    })
  }

  /** Waits for a running repair, which fails when its dependencies stop. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isEnded = true
    await this.#repairing
  }

  #noteAway(all: readonly VmDefinition[]): void {
    const { clock, self, isReachable } = this.#deps
    const known = new Set(all.flatMap(({ hosts }) => hosts))
    const here = new Set([self, ...[...known].filter((node) => isReachable(node))])
    for (const node of this.#away.keys()) {
      if (here.has(node) || !known.has(node)) this.#away.delete(node)
    }
    for (const node of known) {
      if (!here.has(node) && !this.#away.has(node)) this.#away.set(node, clock.now())
    }
  }

  async #repair(all: readonly VmDefinition[]): Promise<void> {
    const { clock, self, logger } = this.#deps
    const now = clock.now()
    const away = [...this.#away].filter(([, at]) => at <= now - REPLACE_MS)
    const lost = new Set(away.map(([node]) => node))
    const isPollDue = now >= this.#pollAt
    if (isPollDue) this.#pollAt = now + POLL_INTERVAL_MS
    for (const definition of all) {
      const { name, hosts, isStopped, startsAgain } = definition
      try {
        if (isPollDue) await this.#readmit(definition)
        if (hosts.find((node) => !this.#away.has(node)) !== self) continue
        const lacksScratch = startsAgain && definition.survive === 'restart' && hosts[0] !== self
        if (lacksScratch && now < this.#startedAt + SCRATCH_HOST_MS) continue
        if (isPollDue && (startsAgain || definition.extraHost || isUnsettled(definition)))
          await this.#deps.resume(definition)
        // A test copy is not worth another host or another boot.
        if (isTestCopy(name)) continue
        // A stopped VM's disk and image need as many copies as a running one's.
        const isSteady = !definition.rollback && !definition.isFilling
        const isAtRisk =
          definition.disk ?? (!definition.conversion && hosts.some((node) => lost.has(node)))
        if (isStopped && isPollDue && isAtRisk && isSteady)
          await this.#replace(definition, lost, true)
        // A guest that runs for a conversion needs the scratch disk of its first host.
        if (isStopped || definition.conversion) continue
        await this.#addGateways(definition)
        await this.#replace(withExtraHost(definition), lost, isPollDue)
        if (isPollDue && definition.disk) await this.#boot(definition)
        if (isPollDue) await this.#deps.placeVolume(definition)
      } catch (error) {
        if (this.#isEnded) return
        logger.log('debug', 'hosts not replaced', { vm: name, error: String(error) })
      }
    }
  }

  /**
   * Takes back the hosts that `vm accept-loss` has removed, once their host processes have ended.
   * Such a process has the copy open that was set aside, and a resync would overwrite that. Every
   * node does this, because the only host may be a light node, which cannot change a definition.
   */
  async #readmit({ name, folderId, formerHosts = [] }: VmDefinition): Promise<void> {
    const { self, isReachable, ask, change } = this.#deps
    const hosts = formerHosts.filter((node) => node === self || isReachable(node))
    if (hosts.length === 0) return
    const answers = await ask({ name, hosts })
    const ended = hosts.filter((_, index) => answers[index] === 'ended')
    if (ended.length === 0) return
    await change(name, (now) => (now.folderId === folderId ? readmitted(now, ended) : undefined))
  }

  /**
   * Adds new gateways. Unreachable ones stay while there is room, so that they resume when they
   * return.
   */
  async #addGateways(definition: VmDefinition): Promise<void> {
    const { gatewaysOf, change, logger } = this.#deps
    const { name, gateways: before } = definition
    const there = gatewaysOf(definition)
    const found = there.filter((node) => !before.includes(node))
    if (found.length === 0) return
    const isThere = (node: NodeId): boolean => there.includes(node)
    const all = [...before.filter(isThere), ...found, ...before.filter((node) => !isThere(node))]
    const isFull = before.length + found.length > GATEWAYS_MAX
    const gateways = isFull ? all.slice(0, GATEWAYS_MAX) : [...before, ...found]
    if (gateways.join() === before.join()) return
    await change(name, (now) =>
      now.gateways.join() === before.join() ? { ...now, gateways } : undefined,
    )
    logger.log('info', 'gateways added to a VM', { vm: name, gateways: found })
  }

  async #replace(
    definition: VmDefinition,
    lost: ReadonlySet<NodeId>,
    isPollDue: boolean,
  ): Promise<void> {
    const { view, placement, change, logger, canBoot, self } = this.#deps
    const { name, hosts } = definition
    const { backups: standbyCount, lost: gone } = placement.withDrains(definition, lost)
    const unfit = isPollDue ? await placement.unfitFor(definition) : new Set()
    const mayStay = (node: NodeId): boolean => !gone.has(node) && !unfit.has(node)
    if (hosts.length === standbyCount + 1 && hosts.every(mayStay)) return
    const { active, record } = await view(name)
    // A standby that is not known yet is taking over the memory. A VM on a volume can boot
    // anywhere.
    if (!definition.survive && active === undefined && record?.state === 'running') return
    // Only the first host has the scratch disk of a stopped VM.
    const first = definition.isStopped && definition.survive === 'restart' ? hosts.slice(0, 1) : []
    const planned = [...new Set([...first, ...(await placement.plan(definition, lost))])]
    if (planned.join() === hosts.join()) return
    // Only a new host gives the image another copy.
    const isForImage = definition.isStopped && !definition.disk
    if (isForImage && planned.every((node) => hosts.includes(node))) return
    // An unreachable host may have the last copy of the disk.
    const isKept = canBoot(definition) && planned.includes(self)
    if (definition.disk && active === undefined && !isKept) return
    await change(name, (now) =>
      now.hosts.join() === hosts.join() ? { ...now, hosts: planned } : undefined,
    )
    logger.log('warn', 'hosts of a VM replaced', { vm: name, hosts: planned })
  }

  /** Boots a VM from its disk if its memory is lost. */
  async #boot(definition: VmDefinition): Promise<void> {
    const { clock, view, ask, change, logger } = this.#deps
    const { name, id } = definition
    const found = await view(name)
    if (stateOf(definition, found) !== 'lost') {
      this.#lost.delete(id)
      return await this.#withdrawBoot(definition, found)
    }
    const answers = await ask(definition)
    if (answers.includes('memory')) return void this.#lost.delete(id)
    const at = clock.now()
    const last = this.#lost.get(id) ?? { at, ms: 0 }
    const ms = last.ms + Math.min(at - last.at, COUNTED_MS_MAX)
    this.#lost.set(id, { at, ms })
    // A guest that has shut down follows its restart policy instead.
    const isGone = found.record?.state === 'running' && answers.every((one) => one === 'nothing')
    if (!isGone && ms < (answers.includes('unknown') ? SILENT_MS : LOST_MS)) return
    // The VM stays lost until a host with all its data returns, or its owner accepts the loss.
    if (await this.#deps.lacksDisk(definition)) return
    const bootEpoch = String(found.view.epoch)
    await change(name, (now) => (now.id === id ? { ...now, isNew: false, bootEpoch } : undefined))
    // A restore moves the version of every lease into its generation, but not the epoch.
    const isRestored = generationOfEpoch(found.view.version) > generationOfEpoch(found.view.epoch)
    const fields = { vm: name, ...(isRestored && { isRestored }) }
    logger.log('warn', 'all hosts of a VM have failed: it boots from its disk', fields)
  }

  /** Withdraws the order to boot a VM whose guest has come back under the lease that it had. */
  async #withdrawBoot(definition: VmDefinition, { active, view }: VmView): Promise<void> {
    const { ask, change, logger } = this.#deps
    const { name, bootEpoch } = definition
    if (active === undefined || view.epoch !== BigInt(bootEpoch)) return
    // A new leader treats every lease as renewed, so only a host knows whether the guest is there.
    if (!(await ask(definition)).includes('memory')) return
    const before = String(view.epoch - 1n)
    await change(name, (now) =>
      now.bootEpoch === bootEpoch ? { ...now, bootEpoch: before } : undefined,
    )
    logger.log('info', 'a VM is back with its memory: it does not boot', { vm: name })
  }
}
