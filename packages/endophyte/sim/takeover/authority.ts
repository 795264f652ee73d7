/**
 * The full node that stops the VM, or boots it from its disk. It mirrors `vmStop`, `writeOff`,
 * `HostSurvey` and `HostRepair` of @mycelium/vms.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { KnownLease } from '../../src/core/lease/lease-request.ts'
import { hostsThatCanEnd } from '../../src/core/lease/succession.ts'
import type { VmRecord } from '../../src/core/vm-record.ts'
import { LeaseClient } from './lease-client.ts'
import type { Holding, Machine } from './machine.ts'
import { QUORUM } from './network.ts'
import { after, note } from './events.ts'
import type { Scenario } from './scenario.ts'
import type { Definition } from './setup.ts'

const POLL_MS = 60
/** How long the VM may run nowhere before it is booted, if one of its hosts does not answer. */
const LOST_MS = 400

export class Authority {
  definition: Definition = { bootEpoch: 0n, isStopped: false }
  /** True once `vm stop` has succeeded. */
  isDone = false
  readonly #scenario: Scenario
  readonly #machines: ReadonlyMap<NodeId, Machine>
  readonly #leases: LeaseClient
  #lostSince: MonotonicMs | undefined
  #isReading = false

  constructor(scenario: Scenario, machines: ReadonlyMap<NodeId, Machine>) {
    this.#scenario = scenario
    this.#machines = machines
    this.#leases = new LeaseClient(scenario, QUORUM, scenario.world.clock)
    this.#poll()
  }

  /** Runs `vm stop`, again and again until it succeeds. */
  stop(): void {
    if (this.definition.isStopped) return
    note(this.#scenario, QUORUM, 'stop: requested')
    this.definition = { ...this.definition, isStopped: true }
    if (this.#scenario.setup.hasDisk) this.#awaitExpiry()
    else this.#writeOff()
  }

  #poll(): void {
    const { world, grantor, setup } = this.#scenario
    after(world.clock, POLL_MS, () => this.#poll())
    this.#leases.poll()
    if (!grantor.isUp) return
    for (const machine of this.#machines.values()) machine.follow(this.definition)
    if (!setup.hasDisk || this.#isReading) return
    this.#isReading = true
    this.#leases.read((view) => {
      this.#isReading = false
      if (!this.definition.isStopped) this.#repair(view)
    })
  }

  #repair({ epoch, holder, record }: KnownLease): void {
    const { world, setup, daemonBug } = this.#scenario
    const { bootEpoch } = this.definition
    if (holder !== undefined || epoch <= bootEpoch) {
      this.#lostSince = undefined
      const isBack = holder !== undefined && epoch === bootEpoch
      if (!isBack || daemonBug === 'an order to boot is never withdrawn') return
      if (!this.#ask(setup.hosts).includes('memory')) return
      return this.#setBootEpoch(epoch - 1n, 'repair: withdraws its order')
    }
    this.#lostSince ??= world.clock.now()
    const answers = setup.hasReleasedAuthority ? [undefined] : this.#ask(setup.hosts)
    if (answers.includes('memory')) return
    const isGone = record?.state === 'running' && answers.every((one) => one === 'nothing')
    if (!isGone && world.clock.now() < this.#lostSince + LOST_MS) return
    this.#setBootEpoch(epoch, 'repair: orders a boot')
  }

  #setBootEpoch(bootEpoch: bigint, event: string): void {
    note(this.#scenario, QUORUM, event)
    this.definition = { ...this.definition, bootEpoch }
  }

  #ask(hosts: readonly NodeId[]): readonly Holding[] {
    return hosts.map((id) => this.#machines.get(id)?.answer())
  }

  /** Returns why the guest is silent once this lease has expired, or undefined if it may not be. */
  #whyEnded({ record, holder }: KnownLease): string | undefined {
    const { setup } = this.#scenario
    if (setup.hasReleasedAuthority) return 'a released authority asks nobody'
    const hosts = record ? hostsThatCanEnd(record, holder) : []
    if (hosts.length === 0) return holder ? 'the expiry is enough' : 'the lease was released'
    const answers = this.#ask(hosts)
    if (answers.includes('ended')) return 'a host has ended'
    return holder && answers[hosts.indexOf(holder)] === 'nothing'
      ? 'the holder has no memory'
      : undefined
  }

  #awaitExpiry(): void {
    this.#leases.read(({ holder }) => {
      if (holder === undefined) this.#writeOff()
      else after(this.#scenario.world.clock, POLL_MS, () => this.#awaitExpiry())
    })
  }

  /**
   * Returns the record that writes the VM off, if one is written. Without it the judge is not told
   * of the stop: as in the released version, a standby with a disk may then still take over.
   */
  #recordOfEnded({ record, holder }: KnownLease): VmRecord | undefined {
    const { hasDisk, hasReleasedAuthority } = this.#scenario.setup
    if (record === undefined || record.state === 'stopped') return undefined
    if (!hasDisk) return { state: 'stopped', inSync: [] }
    const mayResume = record.isLasting === true && (holder ?? record.formerEpoch) !== undefined
    const inSync = [...new Set([...record.inSync, ...(holder ? [holder] : [])])]
    const isWritten = mayResume && inSync.length > 0 && !hasReleasedAuthority
    return isWritten ? { state: 'stopped', inSync } : undefined
  }

  #writeOff(): void {
    const { grantor, world, setup, judge, daemonBug } = this.#scenario
    const view = grantor.lastGrant
    const record = this.#recordOfEnded(view)
    this.isDone = record === undefined
    if (record === undefined) return
    const again = (): void => void after(world.clock, POLL_MS, () => this.#writeOff())
    const why = this.#whyEnded(view)
    if (why === undefined) return again()
    const done = (): void => {
      note(this.#scenario, QUORUM, `write-off: ${why}`)
      judge.writesOff()
      this.isDone = true
    }
    if (setup.hasDisk && daemonBug === 'a VM with a disk is stopped without a write') {
      return done()
    }
    this.#leases.acquire({
      ...{ record, expectVersion: view.version, lasts: false, seize: false, mayDiscard: true },
      granted: (lease) => {
        done()
        after(world.clock, 0, () => lease.change({ op: 'release' }))
      },
      refused: again,
    })
  }
}
