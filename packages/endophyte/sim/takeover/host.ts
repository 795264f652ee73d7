/** The VM's host process on one machine. It holds the roles, and the real {@link RegainCore}. */
import type { CheckpointName, Clock, FencingEpoch, MonotonicMs, NodeId } from '@mycelium/interface'
import { holdsAll, type LastLease } from '../../src/core/disk/disk-state.ts'
import { bootRecords, isLasting, type KnownLease } from '../../src/core/lease/lease-request.ts'
import { RegainCore, type RegainEffect } from '../../src/core/active/regain.ts'
import type { StandbyConfig } from '../../src/core/standby/standby-steps.ts'
import { decodeVmRecord, type VmRecord } from '../../src/core/vm-record.ts'
import { Active } from './active.ts'
import type { Host, HostMachine } from './host-types.ts'
import { type Guest, NEW_GUEST } from './judge.ts'
import { type Lease, LeaseClient } from './lease-client.ts'
import { LeaseOperations } from './lease-operations.ts'
import { after, note, pick } from './events.ts'
import type { Scenario } from './scenario.ts'
import { VM } from './setup.ts'
import { Standby } from './standby.ts'

/** The longest time between two steps of the guest, and between two checks of any role. */
const POLL_MS_MAX = 50
/** How long the source of a move takes to become a standby. Its target may not wait that long. */
const STAY_MS_MAX = [20, 100, 600]

export class HostProcess implements Host {
  readonly scenario: Scenario
  readonly machine: HostMachine
  readonly id: NodeId
  readonly clock: Clock
  readonly leases: LeaseClient
  readonly isReleased: boolean
  readonly config: StandbyConfig
  readonly isLeaseRequired: boolean
  active: Active | undefined
  standby: Standby | undefined
  /** What it has told its daemon, which answers the authority. */
  hasMemory = false
  ranAt: MonotonicMs = 0
  /** The lease that it got last. */
  lease: Lease | undefined
  #guest: Guest | undefined
  readonly #epochs: FencingEpoch[] = []
  #isEnding = false

  constructor(scenario: Scenario, machine: HostMachine, clock: Clock) {
    const { setup, daemonBug } = scenario
    this.scenario = scenario
    this.machine = machine
    this.id = machine.id
    this.clock = clock
    this.leases = new LeaseClient(scenario, machine.id, clock)
    this.isReleased = setup.releasedHosts.includes(machine.id)
    this.config = {
      ...{ vm: VM, self: machine.id, ttlMs: setup.ttlMs, unprotected: setup.unprotected },
      outlastsLease: !this.isReleased,
      outputCommit: setup.isBestEffort ? 'best-effort' : 'strict',
    }
    const hasReleasedHost =
      setup.releasedHosts.length > 0 &&
      daemonBug !== 'output needs no lease beside a released standby'
    this.isLeaseRequired = !this.isReleased && (setup.hasReleasedAuthority || hasReleasedHost)
  }

  get isResponsive(): boolean {
    return this.machine.process === this && !this.machine.isPaused
  }

  start(bootEpoch: FencingEpoch): void {
    this.leases.read((view) => this.#chooseRole(view, bootEpoch))
    this.#poll()
  }

  holds(lease: Lease): void {
    this.lease = lease
    this.hasMemory = true
  }

  run(guest: Guest, lease: Lease, record: VmRecord, kept: readonly NodeId[] = []): void {
    const { disk } = this.machine
    this.standby = undefined
    this.#guest = guest
    this.#epochs.push(lease.epoch)
    this.scenario.judge.runs(guest, lease.epoch)
    if (disk) disk.state = { kind: 'used', fencing: lease.epoch }
    this.active = new Active(this, guest, lease, record, kept)
    this.active.start()
  }

  /**
   * Keeps a paused guest until it runs elsewhere, or resumes it.
   * @param kept - the checkpoint from which this host then goes on as a standby
   */
  regain(guest: Guest, kept?: CheckpointName): void {
    // A released host returns only after a move.
    const core = new RegainCore<Lease>(this.config, this.isReleased ? [] : this.#epochs)
    let reason = ''
    const perform = (effect: RegainEffect<Lease>): void => {
      if (effect.type === 'discard' && kept) return this.#stay(guest, kept)
      if (effect.type === 'discard') return this.end('the guest runs elsewhere')
      if (effect.type === 'fail') return this.end(effect.error.message)
      if (effect.type === 'acquire') reason = reasonToReturn(effect.claim.after, this.#epochs)
      if (effect.type !== 'resume') return operations.start(effect)
      note(this.scenario, this.id, `return: ${reason}`)
      const { lease, record } = effect
      this.holds(lease)
      const resume = (): void => this.run(guest, lease, decodeVmRecord(record))
      after(this.clock, this.scenario.network.delayMs(), resume)
    }
    const operations = new LeaseOperations(this, (result) => perform(core.step(result)))
    perform(core.step({ type: 'begin' }))
  }

  /** Ends the VM here, because the operator has stopped it. */
  shutDown(): void {
    this.#isEnding = true
    if (this.active) this.active.shutDown()
    else this.end('the VM is stopped')
  }

  /** Ends the process of its own accord. */
  end(reason: string): void {
    if (this.machine.process !== this) return
    note(this.scenario, this.id, `end: ${reason}`)
    this.machine.endProcess(this.#isEnding)
  }

  /** Does what the kernel and the guard do after the end of the process. */
  cleanUp(isExcused: boolean): void {
    if (this.#guest) this.scenario.judge.ends(this.#guest, isExcused)
    this.active?.finish()
    if (!this.machine.isOn) return
    this.standby?.close()
    this.lease?.sendRelease()
  }

  #stay(guest: Guest, name: CheckpointName): void {
    const { disk } = this.machine
    const { judge, world } = this.scenario
    judge.ends(guest, false)
    this.#guest = this.lease = undefined
    this.#epochs.length = 0
    after(this.clock, world.random.below(pick(world.random, STAY_MS_MAX)), () => {
      note(this.scenario, this.id, 'move: the source stays')
      if (disk) disk.state = { kind: 'replica', fencing: name.fencing, epoch: name.counter }
      this.standby = new Standby(this, { name, memory: guest.memory })
    })
  }

  #poll(): void {
    const { world, setup } = this.scenario
    const dueAt = this.clock.now() + 1 + world.random.below(POLL_MS_MAX)
    this.clock.schedule(dueAt, () => {
      this.#poll()
      this.ranAt = this.clock.now()
      const lateMs = this.ranAt - dueAt
      if (lateMs > 0 && setup.hasStalls && !this.isReleased) this.standby?.stalled(lateMs)
      // The role goes first, because a process that was paused may see output before any timer.
      this.active?.poll()
      this.standby?.poll()
      if (this.machine.process === this) this.leases.poll()
    })
  }

  #chooseRole({ epoch, version, record }: KnownLease, bootEpoch: FencingEpoch): void {
    const { disk } = this.machine
    const mayBoot = record
      ? disk !== undefined && holdsAll(disk.state, { epoch, record }, this.id)
      : this.id === this.scenario.setup.hosts[0]
    if (epoch === bootEpoch && mayBoot) this.#boot(version, bootEpoch)
    else this.standby = new Standby(this)
  }

  #boot(expectVersion: bigint, bootEpoch: FencingEpoch): void {
    const { scenario, id: host, config } = this
    const { disk } = this.machine
    const lasts = isLasting(config)
    const { requested, initial } = bootRecords(config, disk !== undefined)
    this.leases.acquire({
      ...{ expectVersion, lasts, seize: false, mayDiscard: true },
      record: requested,
      granted: (lease) => {
        note(scenario, host, expectVersion > 0n ? 'boot from disk' : 'first boot')
        this.holds(lease)
        this.run({ host, lasts, memory: disk?.flushed ?? NEW_GUEST }, lease, initial)
      },
      refused: (why) => {
        if (why !== 'changed') this.end('the grantor is away')
        else if (scenario.daemonBug === 'a late update ends an attempt to boot') {
          this.standby = new Standby(this)
        } else this.leases.read((view) => this.#chooseRole(view, bootEpoch))
      },
    })
  }
}

function reasonToReturn({ epoch, record }: LastLease, epochs: readonly FencingEpoch[]): string {
  if (record.departure !== undefined) return 'after a failed move'
  if (epochs.includes(epoch)) return 'after a released leader refused a renewal'
  const isLatest = String(epochs.at(-1)) === record.formerEpoch
  return isLatest ? 'after its successor failed' : 'under an earlier epoch'
}
