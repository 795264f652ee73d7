import { isTestCopy } from '@mycelium/component/core'
import type { MonotonicMs } from '@mycelium/interface'
import { type OwnGateway, POLL_INTERVAL_MS, SettlingLoop, type VmsView } from '@mycelium/lan'
import type { VmManagerDeps } from './context.ts'
import type { VmDefinition } from './definition.ts'
import type { DiskSweeper } from './disks/disk-sweeper.ts'
import type { IdleDisks } from './disks/idle-disks.ts'
import { nextCheckAt, type VmHealth } from './health/vm-health.ts'
import type { UserData } from './own-loader/user-data.ts'
import type { KnownNodes } from './placement/known-nodes.ts'
import type { HostRepair } from './placement/repair.ts'
import type { VmStore } from './store.ts'
import { bootRankOf } from './supervisor/guest-turns.ts'
import { INTRODUCTIONS } from './supervisor/introductions.ts'
import type { Supervisor } from './supervisor/supervisor.ts'

/** The parts of the manager that a pass reads or drives. */
interface ReconciledParts {
  readonly definitions: VmStore
  readonly nodes: KnownNodes
  readonly health: VmHealth
  readonly supervisor: Supervisor
  readonly idleDisks: IdleDisks
  readonly sweeper: DiskSweeper
  readonly gateway: OwnGateway<VmDefinition>
  readonly repair: HostRepair
  readonly userData: UserData
  readonly bootOrder: readonly string[]
}

/** Moves this node's host processes, disks and gateway towards the definitions of the VMs. */
export class VmReconciler {
  readonly #deps: VmManagerDeps
  readonly #parts: ReconciledParts
  /** True if the last pass has skipped a VM because its disk was open. */
  #awaitsDisk = false
  /** The ids of the test copies that were running before this daemon. They never boot again. */
  #formerCopies: readonly string[] | undefined

  constructor(deps: VmManagerDeps, parts: ReconciledParts) {
    this.#deps = deps
    this.#parts = parts
  }

  /**
   * Adds its loop to `loops`, and runs it until `signal` aborts.
   * @param changed - is called when a peer, a certificate, an offer or the gateway comes or goes
   */
  start(loops: VmsView['loops'], changed: () => void, signal: AbortSignal): void {
    const deps = this.#deps
    const timing = { dueAt: () => this.#dueAt(), firstDelayMs: POLL_INTERVAL_MS }
    const loop = new SettlingLoop(deps, { name: 'VMs', ...timing, signal })
    loops.add(loop)
    this.#parts.gateway.whenOpen(changed)
    deps.directory.watch?.(changed, signal)
    for (const name of ['peer:up', 'peer:down'] as const)
      INTRODUCTIONS.transportOf(deps).addEventListener(name, changed, { signal })
    for (const name of ['member:proven', 'member:revoked', 'fact'] as const)
      deps.membership.addEventListener(name, changed, { signal })
    void loop.run(() => this.reconcile())
  }

  /** Makes one pass. */
  reconcile(): void {
    const { hosting, membership, workload } = this.#deps
    const { definitions, nodes, health, supervisor, sweeper, gateway, repair } = this.#parts
    const { hosts } = supervisor
    if (!definitions.isWhole) return
    const rankOf = ({ name }: VmDefinition): number => bootRankOf(name, this.#parts.bootOrder)
    // After a power failure, the first in the owner's order get their repair and their host first.
    const all = definitions.all.toSorted((one, other) => rankOf(one) - rankOf(other))
    // The active host keeps the guest until it hands it over or fails, even if it is no longer
    // listed.
    const hosted = all.filter(
      (one) => one.hosts.includes(membership.node) || hosts.get(one.name)?.state.role === 'active',
    )
    health.reconcile(hosted)
    hosting.advertise({ files: health.reports })
    supervisor.reconcile(all, hosted)
    this.#startAndEndHosts(all, hosted)
    sweeper.reconcile(all, hosts)
    gateway.reconcile(all, nodes.gateways)
    // A repair would boot the guests that a shutdown has stopped.
    if (workload?.shutdownPhase?.() === undefined) repair.reconcile(all)
    this.#parts.userData.reconcile(all)
  }

  #startAndEndHosts(all: readonly VmDefinition[], hosted: readonly VmDefinition[]): void {
    const { definitions, supervisor, health, idleDisks } = this.#parts
    const { hosts } = supervisor
    const free = all.filter((one) => !idleDisks.isOpen(one) && !health.copies.isOpen(one))
    this.#awaitsDisk = free.length < all.length
    this.#formerCopies ??= all.flatMap((vm) => (isTestCopy(vm.name) && !vm.isStopped ? vm.id : []))
    const needed: VmDefinition[] = []
    for (const definition of free) {
      const { id, name, isStopped, isStopForced } = definition
      if (this.#formerCopies.includes(id) && !hosts.isHosting(name)) continue
      if (hosted.includes(definition) && !isStopped) needed.push(definition)
      else hosts.end(name, isStopped ? 'guest' : 'host', isStopForced)
    }
    supervisor.ensureHosts(needed)
    // The guest of a deleted VM ends.
    for (const name of hosts.byVm.keys()) if (!definitions.get(name)) hosts.end(name, 'guest')
  }

  /** Returns when the next pass is due if nothing changes. */
  #dueAt(): MonotonicMs {
    const { clock, mesh } = this.#deps
    const { gateway, supervisor, repair } = this.#parts
    const isWaiting = this.#awaitsDisk || gateway.firstPlan?.isPending === true
    // In a partial mesh, a member without a link comes and goes without an event.
    if (isWaiting || !supervisor.hosts.isSettled || mesh?.isPartial() === true) return 0
    return Math.min(nextCheckAt(clock.now()), repair.dueAt)
  }
}
