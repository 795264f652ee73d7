import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { isDrained } from '@mycelium/component'
import { VMS_MAX } from '@mycelium/gateway'
import type { NodeId } from '@mycelium/interface'
import { createUnixChannels, type UnixChannels } from '@mycelium/rhizomorph'
import { DAEMON_TIMES, idleKeepAliveOf } from '../../host-protocol/channel-times.ts'
import { DAEMON } from '../../host-protocol/host-wire.ts'
import type { VmManagerDeps } from '../context.ts'
import { afterEnd, type VmDefinition } from '../definition.ts'
import { diskFolderOf, hostFolderOf } from '../folders.ts'
import type { VmLeases } from '../leases/vm-leases.ts'
import { DelayReports } from '../offer/delay-reports.ts'
import type { KnownNodes } from '../placement/known-nodes.ts'
import type { NewFormats } from '../placement/new-formats.ts'
import type { Placement } from '../placement/placement.ts'
import type { VmStore } from '../store.ts'
import { serveDisk, type ServeDiskDeps } from '../volume/serve-disk.ts'
import { Consoles } from './consoles.ts'
import { endRevokedHosts } from './end-revoked-hosts.ts'
import { GuestTurns } from './guest-turns.ts'
import { LocalGrants } from './local-grants.ts'
import { LocalHosts, type LocalHostsDeps } from './local-hosts.ts'
import { LocalTuning } from './local-tuning.ts'
import { SharedKeepAlive } from './shared-keep-alive.ts'
import { listenForReleases } from './spawn-host.ts'
import { SurroundingsSurvey } from './surroundings.ts'

/** A host process has up to four channels to its daemon, and may overlap with its successor. */
const NEAR_CHANNELS_MAX = 8 * VMS_MAX

/** What the supervisor takes from the manager. */
export interface SupervisorParts
  extends
    Pick<LocalHostsDeps, 'near' | 'bootImage' | 'withUserData' | 'stateChanged' | 'changed'>,
    Pick<ServeDiskDeps, 'followVolume'> {
  readonly definitions: VmStore
  readonly leases: VmLeases
  readonly nodes: KnownNodes
  readonly placement: Placement
  readonly formats: NewFormats
  readonly bootOrder: readonly string[]
  readonly stopped: AbortSignal
}

/** Creates the Unix socket channels between a daemon and its host processes. */
export function createNearChannels({ clock, random, paths }: VmManagerDeps): UnixChannels {
  const folder = hostFolderOf(paths.socket)
  const init = { local: DAEMON, folder, sessionsMax: NEAR_CHANNELS_MAX, ...DAEMON_TIMES }
  return createUnixChannels({ clock, random, idleKeepAlive: idleKeepAliveOf }, init)
}

/** Runs this machine's host processes, and gives them their memory, CPUs and turns to boot. */
export class Supervisor implements AsyncDisposable {
  readonly keepAlive: SharedKeepAlive
  readonly hosts: LocalHosts
  readonly grants: LocalGrants
  readonly consoles: Consoles
  readonly #deps: VmManagerDeps
  readonly #parts: SupervisorParts
  readonly #tuning: LocalTuning
  readonly #surroundings: SurroundingsSurvey
  readonly #delays: DelayReports
  readonly #ends = new AsyncDisposableStack()

  constructor(deps: VmManagerDeps, parts: SupervisorParts) {
    this.#deps = deps
    this.#parts = parts
    const changed = (): void => this.#heardChanged()
    this.keepAlive = new SharedKeepAlive({ ...deps, changed }, parts.stopped)
    const hosts = (this.hosts = this.#ends.use(this.#createHosts()))
    this.grants = this.#ends.use(new LocalGrants(deps, hosts, parts.placement))
    this.#ends.defer(() => this.#endHostsIfRevoked())
    this.consoles = this.#ends.use(new Consoles({ ...deps, hosts, vms: parts.leases }))
    this.#tuning = new LocalTuning(deps.clock, deps.hosting.untuned)
    this.#surroundings = new SurroundingsSurvey(deps, parts)
    this.#delays = new DelayReports(deps)
    deps.hosting.measure(hosts.byVm)
  }

  /** Begins to accept the channels of host processes, and the lease releases of their guards. */
  async start(): Promise<void> {
    const { logger, primary } = this.#deps
    const { near, stopped: signal } = this.#parts
    const giveBack = (message: Uint8Array): void => {
      primary.leases.giveBack(message, { signal }).catch((error: unknown) => {
        logger.log('debug', 'lease not released', { error: String(error) })
      })
    }
    this.#ends.use(await listenForReleases(near.socketPath('release' as NodeId), giveBack))
    this.#accept().catch((error: unknown) => {
      if (!signal.aborted)
        logger.log('error', 'hosts of VMs are not served', { error: String(error) })
    })
  }

  /** Updates the keep-alives, the pinned CPUs, the reported delays and the grants of memory. */
  reconcile(all: readonly VmDefinition[], hosted: readonly VmDefinition[]): void {
    this.keepAlive.setPartners(hosted.flatMap((vm) => (vm.isStopped ? [] : vm.hosts)))
    void this.#tuning.reconcile(hosted, this.hosts)
    const delays = this.#delays.follow(hosted, (name) => this.hosts.get(name)?.state)
    this.#deps.hosting.advertise({ delays })
    this.grants.reconcile(all)
  }

  /** Makes sure that each of these VMs has a host process here. They start in this order. */
  ensureHosts(vms: readonly VmDefinition[]): void {
    for (const [vm, surroundings] of this.#surroundings.collect(vms))
      this.hosts.ensure(vm, surroundings)
  }

  /** Host processes keep running, unless this node is revoked. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#ends.disposeAsync()
  }

  async #accept(): Promise<void> {
    const { near, stopped: signal } = this.#parts
    for await (const channel of near.accept('vm/', { signal })) void this.hosts.serve(channel)
  }

  #heardChanged(): void {
    for (const host of this.hosts.byVm.values()) host.tellHeard()
    this.#deps.links.setIdleKeepAlive((channel) =>
      this.keepAlive.isHeard(channel.remote) ? idleKeepAliveOf(channel) : undefined,
    )
  }

  async #endHostsIfRevoked(): Promise<void> {
    const { clock, primary } = this.#deps
    if (this.#deps.isSelfRevoked?.() !== true) return
    const hasLeader = (): boolean => primary.status().leader !== undefined
    await endRevokedHosts({ clock, hosts: () => [...this.hosts.byVm.values()], hasLeader })
  }

  #createHosts(): LocalHosts {
    const deps = this.#deps
    const { logger, links, hosting, paths, primary, workload, seed, version } = deps
    const { definitions, leases, bootOrder, followVolume, stopped: signal } = this.#parts
    const { near, bootImage, withUserData, stateChanged, changed } = this.#parts
    const self = deps.membership.node
    const turns = new GuestTurns(
      {
        ...deps,
        self,
        definitions: () => definitions.all,
        hostOf: (vm) => this.hosts.get(vm),
        keepsMemoryFor: (vm) => this.grants.keepsMemoryFor(vm),
        activeOf: async (vm) => (await leases.view(vm)).active,
      },
      bootOrder,
    )
    return new LocalHosts(
      {
        ...{ ...deps, turns, near, bootImage, withUserData, stateChanged, changed },
        askNode: (to, question) => links.ask(to, question),
        isHeard: (node) => this.keepAlive.isHeard(node),
        isDrained: () => isDrained(workload?.drainOf?.(self)),
        isShuttingDown: () => workload?.shutdownPhase?.() !== undefined,
        claim: (vm, claim) => this.grants.relay(vm, claim),
        leaseListener: deps.leaseDoor,
        serveDisk: (channel) => serveDisk({ volumes: deps.volumes, logger, followVolume }, channel),
        ttlMsMin: () => primary.status().pair?.leaseTtlMs ?? 0,
        refusals: hosting.refusals,
        failures: hosting.failures,
        hasEnded: (definition) => this.#hasEnded(definition),
        notMoved: (vm, { attempt, why }) => {
          definitions.refuseMove(vm, attempt, why, { signal }).catch((error: unknown) => {
            logger.log('debug', 'failed migration not recorded', { vm, error: String(error) })
          })
        },
      },
      {
        ...{ self, seed, version },
        folder: hostFolderOf(paths.socket),
        logFolder: join(paths.dataFolder, 'endophytes'),
        diskFolder: diskFolderOf(paths.dataFolder),
        areBound: deps.isTemporary,
        startsMax: availableParallelism(),
      },
    )
  }

  /** Returns true if the guest has shut down, and applies its restart policy to the definition. */
  async #hasEnded({ name, bootEpoch }: VmDefinition): Promise<boolean> {
    const { definitions, leases, stopped: signal } = this.#parts
    const { view, record } = await leases.view(name)
    if (record?.state !== 'stopped' || view.epoch <= BigInt(bootEpoch)) return false
    const change = (now: VmDefinition): VmDefinition | undefined =>
      now.bootEpoch === bootEpoch ? afterEnd(now, view.epoch) : undefined
    await definitions.change(name, change, { signal })
    return true
  }
}
