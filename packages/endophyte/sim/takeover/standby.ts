/** The standby role. It mirrors standby.ts. */
import type { CheckpointName, FencingEpoch, MonotonicMs, NodeId } from '@mycelium/interface'
import type { VmRecord } from '../../src/core/vm-record.ts'
import type { KnownLease } from './grantor.ts'
import type { Host } from './host-types.ts'
import type { History } from './judge.ts'
import type { Lease } from './lease-client.ts'
import type { ChannelEnd, ChannelMessage } from './network.ts'
import { after, note } from './events.ts'

const LOAD_MS_MAX = 40

/** One attempt to take over, which ends when contact is restored. */
interface Contention {
  /** The version of the lease that was tried last. */
  tried: bigint
  /** Set while the standby waits for an update that may still name it. */
  awaited?: { readonly record: VmRecord; readonly until: MonotonicMs } | undefined
  request?: Lease
}

export class Standby {
  checkpoint: History | undefined
  /** True if it has lost the active host, and found that it may not take over. */
  #isRefused = false
  /** The time until which the detector wrongly reports the active host's machine as down. */
  falseAlarmUntil: MonotonicMs = 0
  /** True if the next checkpoint fails to apply. */
  refusesNext = false
  readonly #host: Host
  #channel: ChannelEnd | undefined
  #followed: FencingEpoch | undefined
  /** The name of `checkpoint`. */
  #applied: CheckpointName | undefined
  #known: KnownLease | undefined
  #contention: Contention | undefined
  #isSuspended = false
  #isActiveDown = false
  #isTakingOver = false
  #hasActiveLeft = false
  /** True if it has loaded the guest before it got the lease. */
  #hasLoaded = false

  constructor(host: Host) {
    this.#host = host
  }

  listen(channel: ChannelEnd): void {
    channel.receive = (message) => this.#receive(channel, message)
  }

  close(): void {
    this.#channel?.close()
  }

  /** Follows the lease, the channel and the active host's machine. */
  poll(): void {
    const { scenario, leases } = this.#host
    if (this.#isTakingOver) return
    const { lastGrant } = scenario.grantor
    if (leases.isUp && lastGrant !== this.#known) {
      this.#known = lastGrant
      if (lastGrant.holder === undefined && lastGrant.epoch === this.#followed) this.#contactLost()
      if (this.#mayTakeOver(lastGrant.record)) this.#reconsider()
      this.#loadIfFinal()
    }
    if (this.#channel !== undefined) this.#watch(this.#channel)
    if (this.#contention !== undefined) this.#awaitChange(this.#contention)
  }

  #watch(channel: ChannelEnd): void {
    const { clock, lasts } = this.#host
    const isAlarm = clock.now() < this.falseAlarmUntil
    if (channel.isOpen && (channel.isSilent || isAlarm) !== this.#isSuspended) {
      this.#isSuspended = !this.#isSuspended
      if (this.#isSuspended) this.#contactLost()
      else this.#contactRestored()
    }
    if (!lasts || (channel.isMachineDown || isAlarm) === this.#isActiveDown) return
    this.#isActiveDown = !this.#isActiveDown
    this.#contactRestored()
    if (this.#isActiveDown || this.#isSuspended || !channel.isOpen) this.#contactLost()
  }

  #receive(channel: ChannelEnd, message: ChannelMessage): void {
    const { disk } = this.#host.machine
    if (message.type === 'opened') this.#attach(channel, message.fencing)
    else if (message.type === 'closed') {
      channel.close()
      this.#hasActiveLeft = true
      this.#contactLost()
    } else if (this.#isTakingOver) {
      if (message.type === 'checkpoint') channel.send({ ...message, type: 'acknowledged' })
    } else if (this.#hasLoaded) {
      channel.close()
      this.#contactLost()
    } else if (message.type === 'fill') {
      this.checkpoint = undefined
      if (disk) disk.state = { kind: 'incomplete' }
    } else if (message.type === 'checkpoint') this.#apply(channel, message)
  }

  #attach(channel: ChannelEnd, fencing: FencingEpoch): void {
    if (this.#isTakingOver || fencing < (this.#followed ?? 0n)) return channel.close()
    if (this.#hasLoaded) {
      channel.close()
      return this.#host.end('it has loaded the guest for a move that did not happen')
    }
    this.#hasActiveLeft = false
    this.#channel?.close()
    this.#channel = channel
    this.#followed = fencing
    this.#isSuspended = false
    this.#isActiveDown = false
    this.#contactRestored()
  }

  #apply(channel: ChannelEnd, { epoch, history }: { epoch: number; history: History }): void {
    const { disk } = this.#host.machine
    if (this.refusesNext) {
      this.refusesNext = false
      return channel.send({ type: 'refused' })
    }
    this.checkpoint = history
    this.#applied = { fencing: this.#followed ?? 0n, counter: epoch }
    this.#host.hasMemory = true
    if (disk) {
      disk.state = { kind: 'replica', fencing: this.#followed ?? 0n, epoch }
      disk.flushed = history
    }
    channel.send({ type: 'acknowledged', epoch })
    this.#reconsider()
    this.#loadIfFinal()
  }

  #reconsider(): void {
    if (!this.#isRefused) return
    this.#contactRestored()
    this.#contactLost()
  }

  #contactRestored(): void {
    this.#isRefused = false
    this.#contention?.request?.step({ type: 'abandon' })
    this.#contention = undefined
  }

  #contactLost(): void {
    if (this.#isTakingOver || this.#contention !== undefined) return
    this.#contention = { tried: -1n }
    this.#contend(this.#contention)
  }

  #contend(contention: Contention): void {
    const known = this.#known
    const isNews = known !== undefined && known.version > contention.tried
    if (isNews && this.#mayTakeOver(known.record)) this.#decide(contention, known)
    else this.#host.leases.read((view) => this.#decide(contention, view))
  }

  #mayTakeOver(record: VmRecord | undefined): boolean {
    const isNamed = record?.state === 'running' && record.inSync.includes(this.#host.id)
    return isNamed && this.checkpoint !== undefined
  }

  #decide(contention: Contention, { epoch, version, record, holder }: KnownLease): void {
    const host = this.#host
    const { code, setup } = host.scenario
    if (contention !== this.#contention || record === undefined) return
    contention.tried = version
    if (record.state === 'stopped') return host.end('the guest has shut down')
    if (!this.#mayTakeOver(record)) {
      contention.awaited = { record, until: host.clock.now() + setup.ttlMs }
      return
    }
    const mustWait =
      host.isLeaseRequired && code.shellBug !== 'a standby seizes beside released nodes'
    const active = { followed: this.#followed, isDown: this.#isActiveDown && !mustWait }
    const seize = code.maySeize({ epoch, record }, active)
    const request = host.requestAfter({ epoch, record }, version)
    const isTransferred = holder === host.id && !host.isReleased && !this.#hasLoaded
    const acceptsTransfer = code.isSoleTarget(record, host.id) && !host.isReleased
    if (acceptsTransfer && this.#hasActiveLeft) this.#loadEarly()
    const kept = code.standbysKept(record, { self: host.id, isTransferred })
    note(host.scenario, host.id, seize ? 'standby: tries to seize' : 'standby: asks for the lease')
    contention.request = host.leases.acquire({
      ...request,
      seize,
      acceptsTransfer,
      granted: (lease) => this.#takeOver(lease, request.record, kept),
      refused: () => this.#contend(contention),
    })
  }

  #loadIfFinal(): void {
    const { scenario, id, isReleased } = this.#host
    const { epoch = 0n, record } = this.#known ?? {}
    const final = record && scenario.code.finalCheckpointFor({ epoch, record }, id)
    if (final === undefined || isReleased || this.#hasLoaded || !this.checkpoint) return
    if (final.fencing !== this.#applied?.fencing || final.counter !== this.#applied.counter) return
    note(scenario, id, 'move: the target loads while it is attached')
    this.#hasLoaded = true
  }

  #loadEarly(): void {
    note(this.#host.scenario, this.#host.id, 'move: the target loads early')
    this.#hasLoaded = true
    this.close()
  }

  #awaitChange(contention: Contention): void {
    const { scenario, clock, leases, id } = this.#host
    const { awaited, tried } = contention
    if (awaited === undefined || !leases.isUp) return
    const isChanged = (this.#known?.version ?? 0n) > tried
    if (!isChanged && this.#known?.holder !== undefined && clock.now() < awaited.until) return
    contention.awaited = undefined
    if (isChanged || this.#mayTakeOver(awaited.record)) return this.#contend(contention)
    note(scenario, id, 'standby: may not take over')
    this.#isRefused = true
    this.#host.hasMemory = false
  }

  #takeOver(lease: Lease, record: VmRecord, kept: readonly NodeId[]): void {
    const host = this.#host
    const { scenario, clock, id, lasts } = host
    const memory = this.checkpoint
    this.#isTakingOver = true
    host.holds(lease)
    if (scenario.code.shellBug !== 'the winner goes on acknowledging') this.close()
    if (memory === undefined) return host.end('the winner has no checkpoint')
    note(scenario, id, host.isReleased ? 'takeover by a released host' : 'takeover')
    const loadMs = scenario.world.random.below(LOAD_MS_MAX)
    after(clock, loadMs, () => host.run({ host: id, lasts, memory }, lease, record, kept))
  }
}
