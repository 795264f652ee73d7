import { isTestCopy } from '@mycelium/component/core'
import type { MonotonicMs } from '@mycelium/interface'
import type { OwnGateway } from '@mycelium/lan'
import type { VmDefinition } from './definition.ts'
import type { UserData } from './own-loader/user-data.ts'
import type { VmStore } from './store.ts'
import type { LocalGrants } from './supervisor/local-grants.ts'
import { DelayReports } from './offer/delay-reports.ts'
import { nextCheckAt, type VmHealth } from './health/vm-health.ts'
import type { Surroundings } from '../host-protocol/host-wire.ts'
import type { SharedKeepAlive } from './supervisor/shared-keep-alive.ts'
import type { LocalHosts } from './supervisor/local-hosts.ts'
import type { HostRepair } from './placement/repair.ts'
import type { IdleDisks } from './disks/idle-disks.ts'
import { LocalTuning } from './supervisor/local-tuning.ts'
import { bootRankOf } from './supervisor/guest-turns.ts'
import type { VmManagerDeps } from './context.ts'
import { DiskSweeper } from './disks/disk-sweeper.ts'
import type { KnownNodes } from './placement/known-nodes.ts'
import { SurroundingsSurvey } from './supervisor/surroundings.ts'

/** The parts of the manager that a pass reads or drives. */
export interface ReconciledParts {
  readonly definitions: VmStore
  readonly hosts: LocalHosts
  readonly grants: LocalGrants
  readonly repair: HostRepair
  readonly health: VmHealth
  readonly idleDisks: IdleDisks
  readonly own: OwnGateway<VmDefinition>
  readonly nodes: KnownNodes
  readonly userData: UserData
  readonly keepAlive: Pick<SharedKeepAlive, 'setPartners'>
  readonly bootOrder: readonly string[]
}

/** Moves this node's host processes, disks and gateway towards the definitions of the VMs. */
export class VmReconciler {
  readonly sweeper: DiskSweeper
  readonly #deps: VmManagerDeps
  readonly #parts: ReconciledParts
  readonly #tuning: LocalTuning
  readonly #surroundings: SurroundingsSurvey
  readonly #delays: DelayReports
  /** True if the last pass has skipped a VM because its disk was open. */
  #awaitsDisk = false
  /** The ids of the test copies that were running before this daemon. They never boot again. */
  #formerCopies: readonly string[] | undefined

  constructor(deps: VmManagerDeps, parts: ReconciledParts) {
    this.#deps = deps
    this.#parts = parts
    this.#tuning = new LocalTuning(deps.clock, deps.hosting.untuned)
    this.#surroundings = new SurroundingsSurvey(deps, parts.nodes)
    this.#delays = new DelayReports(deps)
    this.sweeper = new DiskSweeper(deps)
  }

  /** When the next pass is due if nothing changes. */
  get dueAt(): MonotonicMs {
    const { clock, mesh } = this.#deps
    const { own, hosts, repair } = this.#parts
    const isWaiting = this.#awaitsDisk || own.firstPlan?.isPending === true
    // In a partial mesh, a member without a link comes and goes without an event.
    if (isWaiting || !hosts.isSettled || mesh?.isPartial() === true) return 0
    return Math.min(nextCheckAt(clock.now()), repair.dueAt)
  }

  reconcile(): void {
    const { hosting, membership } = this.#deps
    const { definitions, hosts, repair, health, own, nodes, userData } = this.#parts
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
    this.#parts.keepAlive.setPartners(hosted.flatMap((vm) => (vm.isStopped ? [] : vm.hosts)))
    void this.#tuning.reconcile(hosted, hosts)
    hosting.files = health.reports
    hosting.delays = this.#delays.follow(hosted, (name) => hosts.get(name)?.state)
    this.#parts.grants.reconcile(all)
    this.#startAndStopHosts(all, hosted)
    this.sweeper.reconcile(all, hosts)
    for (const vm of hosts.vms) if (definitions.get(vm) === undefined) hosts.unwant(vm, 'guest')
    own.reconcile(all, nodes.gateways)
    // A repair would boot the guests that a shutdown has stopped.
    if (this.#deps.workload?.shutdownPhase?.() === undefined) repair.reconcile(all)
    userData.reconcile(all)
  }

  #startAndStopHosts(all: readonly VmDefinition[], hosted: readonly VmDefinition[]): void {
    const { hosts, health, idleDisks } = this.#parts
    let surroundingsOf: ((definition: VmDefinition) => Surroundings) | undefined
    const free = all.filter((one) => !idleDisks.isOpen(one) && !health.isDiskOpen(one))
    this.#awaitsDisk = free.length < all.length
    this.#formerCopies ??= all.flatMap((vm) => (isTestCopy(vm.name) && !vm.isStopped ? vm.id : []))
    for (const definition of free) {
      const { id, name, isStopped, isStopForced } = definition
      if (this.#formerCopies.includes(id) && !hosts.isHosting(name)) continue
      if (hosted.includes(definition) && !isStopped) {
        surroundingsOf ??= this.#surroundings.take()
        hosts.want(definition, surroundingsOf(definition))
      } else if (hosts.isHosting(name)) {
        hosts.unwant(name, isStopped ? 'guest' : 'host', isStopForced)
      }
    }
  }
}
