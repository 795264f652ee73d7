/** The simulated memory, disk, channel and failure detector around the real {@link StandbyCore}. */
import type { CheckpointName, FencingEpoch, MonotonicMs } from '@mycelium/interface'
import type { KnownLease } from '../../src/core/lease/lease-request.ts'
import type {
  PromoteEffect,
  StandbyEffect,
  StandbyInput,
} from '../../src/core/standby/standby-steps.ts'
import { StandbyCore } from '../../src/core/standby/standby.ts'
import { decodeVmRecord } from '../../src/core/vm-record.ts'
import { after, note } from './events.ts'
import type { Host } from './host-types.ts'
import type { History } from './judge.ts'
import type { Lease } from './lease-client.ts'
import { LeaseOperations, viewFor } from './lease-operations.ts'
import type { ChannelEnd, ChannelMessage } from './network.ts'
import { VM } from './setup.ts'

const LOAD_MS_MAX = 40
/** The longest time that the end of the replication waits for a checkpoint in progress. */
const END_MS_MAX = 5

/** An opened channel, and the fencing epoch of the host at its other end. */
interface Source {
  readonly channel: ChannelEnd
  readonly fencing: FencingEpoch
}

export class Standby {
  checkpoint: { readonly name: CheckpointName; readonly memory: History } | undefined
  /** The time until which the detector wrongly reports the active host's machine as down. */
  falseAlarmUntil: MonotonicMs = 0
  /** True if the next checkpoint fails to apply. */
  refusesNext = false
  readonly #host: Host
  readonly #core: StandbyCore<Lease, Source>
  readonly #operations: LeaseOperations
  #followed: (Source & { isWatched: boolean; isSuspended: boolean; isDown: boolean }) | undefined
  #seen: KnownLease | undefined
  #isReplicating = true
  /** The messages that wait for the disk. The first one is being handled. */
  readonly #queue: { readonly channel: ChannelEnd; readonly message: ChannelMessage }[] = []

  /** @param kept - the final checkpoint of a guest that has just moved away from this host */
  constructor(host: Host, kept?: Standby['checkpoint']) {
    this.#host = host
    this.checkpoint = kept
    this.#core = new StandbyCore(host.config)
    this.#operations = new LeaseOperations(host, (result) => this.#step(result))
    this.#step({ type: 'lease-required', isOn: host.isLeaseRequired })
    if (kept) this.#step({ type: 'stayed' })
  }

  listen(channel: ChannelEnd): void {
    channel.receive = (message) => {
      if (this.#queue.push({ channel, message }) === 1) this.#receiveQueue()
    }
  }

  stalled(ms: number): void {
    this.#step({ type: 'stalled', ms })
  }

  close(): void {
    this.#followed?.channel.close()
  }

  /** Reports changes of the lease, the channel and the active host's machine. */
  poll(): void {
    const { scenario, leases, clock } = this.#host
    const { lastGrant } = scenario.grantor
    if (leases.isUp && lastGrant !== this.#seen) {
      this.#seen = lastGrant
      this.#step({ type: 'lease-seen', view: viewFor(this.#host, lastGrant) })
    }
    const followed = this.#followed
    if (followed === undefined) return
    const { channel } = followed
    const isAlarm = clock.now() < this.falseAlarmUntil
    if (channel.isOpen && (channel.isSilent || isAlarm) !== followed.isSuspended) {
      followed.isSuspended = !followed.isSuspended
      this.#step({ type: 'link', isUp: !followed.isSuspended })
    }
    if (!followed.isWatched || (channel.isMachineDown || isAlarm) === followed.isDown) return
    followed.isDown = !followed.isDown
    const isLinkUp = channel.isOpen && !followed.isSuspended
    this.#step({ type: 'machine', isDown: followed.isDown, isLinkUp })
  }

  #step(input: StandbyInput<Lease, Source>): void {
    const { clock, scenario } = this.#host
    const checkpoint = this.checkpoint?.name
    // The disk is filled and written together with the memory.
    const facts = { checkpoint, fencing: checkpoint?.fencing ?? 0n, isDiskWhole: true }
    const effects = this.#core.step(input, { ...facts, now: clock.now(), unixMs: clock.unixMs() })
    scenario.world.coverage.hit(`standby state: ${this.#core.state}`)
    for (const effect of effects) this.#perform(effect)
  }

  #perform(effect: StandbyEffect<Lease, Source>): void {
    const host = this.#host
    switch (effect.type) {
      case 'acquire':
        this.#note(`standby: ${effect.claim.init.seize ? 'tries to seize' : 'asks for the lease'}`)
        return this.#operations.start(effect)
      case 'read':
      case 'await-change':
      case 'delay':
        return this.#operations.start(effect)
      case 'cancel':
        return this.#operations.cancel()
      case 'follow': {
        this.close()
        const watch = { isWatched: effect.watchesMachine, isSuspended: false, isDown: false }
        this.#followed = { ...effect.channel, ...watch }
        return
      }
      case 'reject':
        return effect.channel.channel.close()
      case 'load-early': {
        const isAttached = this.#followed?.channel.isOpen === true
        this.#note(`move: the target loads ${isAttached ? 'while it is attached' : 'early'}`)
        this.#isReplicating = false
        const endMs = host.scenario.world.random.below(END_MS_MAX)
        return void after(host.clock, endMs, () => this.#step({ type: 'replication-ended' }))
      }
      case 'end-replication':
        this.#isReplicating = false
        return this.close()
      case 'promote':
        return this.#promote(effect)
      case 'contact-lost':
      case 'patient':
      case 'retrying':
        return
      case 'refused':
        this.#note('standby: may not take over')
        host.hasMemory = false
        return
      case 'end':
        return host.end(effect.error.message)
    }
  }

  #receiveQueue(): void {
    const { machine, clock } = this.#host
    const [next] = this.#queue
    if (next === undefined) return
    const { channel, message } = next
    const receive = (): void => {
      if (channel.isOpen) this.#receive(channel, message)
      this.#queue.shift()
      this.#receiveQueue()
    }
    const isWrite = message.type === 'fill' || message.type === 'checkpoint'
    if (isWrite && machine.disk) machine.disk.whenSynced(clock, receive)
    else receive()
  }

  #receive(channel: ChannelEnd, message: ChannelMessage): void {
    const { disk } = this.#host.machine
    if (message.type === 'opened') {
      const { fencing } = message
      const purpose = `vm/${VM}/ram/${fencing}`
      this.#step({ type: 'opened', channel: { channel, fencing }, purpose })
    } else if (message.type === 'closed' || !this.#isReplicating) {
      channel.close()
      const reason = message.type === 'closed' ? undefined : 'the standby was promoted'
      this.#step({ type: 'closed', reason })
    } else if (message.type === 'fill') {
      this.checkpoint = undefined
      if (disk) disk.state = { kind: 'incomplete' }
    } else if (message.type === 'checkpoint') this.#apply(channel, message)
  }

  #apply(channel: ChannelEnd, { epoch, history }: { epoch: number; history: History }): void {
    const { disk } = this.#host.machine
    if (this.refusesNext) {
      this.refusesNext = false
      return channel.send({ type: 'refused' })
    }
    const name = { fencing: this.#followed?.fencing ?? 0n, counter: epoch }
    this.checkpoint = { name, memory: history }
    this.#host.hasMemory = true
    this.#host.scenario.judge.stopsAwaiting(this.#host.id)
    if (disk) {
      disk.state = { kind: 'replica', fencing: name.fencing, epoch }
      disk.flushed = history
    }
    channel.send({ type: 'acknowledged', epoch })
    this.#step({ type: 'applied', checkpoint: name })
  }

  #promote({ lease, record, standbys }: PromoteEffect<Lease>): void {
    const host = this.#host
    const { scenario, clock, id, isReleased } = host
    const memory = this.checkpoint?.memory
    host.holds(lease)
    if (memory === undefined) return host.end('the winner has no checkpoint')
    if (isReleased) scenario.judge.stopsAwaiting()
    if (this.#followed === undefined) this.#note('move: the source takes over unconnected')
    this.#note(isReleased ? 'takeover by a released host' : 'takeover')
    after(clock, scenario.world.random.below(LOAD_MS_MAX), () => {
      this.#step({ type: 'promoted' })
      // A released host keeps no standby across a move.
      const kept = isReleased ? [] : standbys
      host.run({ host: id, lasts: lease.lasts, memory }, lease, decodeVmRecord(record), kept)
    })
  }

  #note(event: string): void {
    note(this.#host.scenario, this.#host.id, event)
  }
}
