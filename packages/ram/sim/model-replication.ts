/**
 * A model of the layer below `replicate`, whose own protocol `replication.sim.ts` simulates. An
 * image has 8 bytes and is its own hash, and every checkpoint carries all of it.
 */
import type { BulkChannel, Clock, NodeId, Random } from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'
import type {
  Acknowledgement,
  Checkpoint,
  EpochCapture,
  RamPrimaryEvents,
  RamStandbyEvents,
  Region,
  StandbyPhase,
  StandbyStatus,
} from '../src/index.ts'
import { INCARNATION_BYTES } from '../src/replicated/constants.ts'
import type { Receiver, Replication, Sender } from '../src/replicated/replication.ts'
import type { ModelChannel } from './model-channels.ts'

export const IMAGE_BYTES = 8
const NAME = { fencing: 0n, counter: 0 }

export function modelReplication(clock: Clock, random: Random): Replication {
  return {
    newIncarnation: () => Buffer.from(random.bytes(INCARNATION_BYTES)).toString('hex'),
    createRegion: () => {
      const buffer = new Uint8Array(IMAGE_BYTES)
      return { buffer, hashPages: async () => buffer.slice(), close: () => {} } as unknown as Region
    },
    createSender: (region) => new ModelSender(region),
    createReceiver: (region, applied) => new ModelReceiver(region, applied),
    nextTurn: () => new Promise((resolve) => void clock.schedule(clock.now() + 1, resolve)),
  }
}

class ModelSender extends TypedTarget<RamPrimaryEvents> implements Sender {
  readonly #region: Region
  readonly #standbys = new Map<NodeId, { channel: ModelChannel; phase: StandbyPhase }>()
  readonly #awaited = new Set<NodeId>()
  readonly #by = new Set<NodeId>()
  #acknowledged = Promise.withResolvers<Acknowledgement>()

  constructor(region: Region) {
    super()
    this.#region = region
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {}

  attach(given: BulkChannel): void {
    const channel = given as unknown as ModelChannel
    const id = channel.remote
    const standby = { channel, phase: 'filling' as StandbyPhase }
    this.#standbys.set(id, standby)
    channel.addEventListener('closed', () => void this.detach(id))
    channel.onMessage = (): void => {
      standby.phase = 'in-sync'
      this.#by.add(id)
      this.emit('backup:phase', { id, phase: standby.phase })
      this.#stopAwaiting(id)
    }
    this.emit('backup:phase', { id, phase: standby.phase })
  }

  async detach(id: NodeId): Promise<void> {
    if (!this.#standbys.delete(id)) return
    this.#by.delete(id)
    this.emit('backup:lost', { id, reason: new Error('the channel has ended') })
    this.#stopAwaiting(id)
  }

  standbys(): StandbyStatus[] {
    return [...this.#standbys].map(([id, { phase }]) =>
      this.#awaited.has(id)
        ? { id, phase, missingPages: 0, isAwaited: true }
        : { id, phase, missingPages: 0 },
    )
  }

  async beginEpoch(): Promise<EpochCapture> {
    return { capture: async () => 1, seal: async () => this.#seal() } as EpochCapture
  }

  #seal(): Checkpoint {
    this.#acknowledged = Promise.withResolvers()
    this.#by.clear()
    for (const [id, { channel }] of this.#standbys) {
      this.#awaited.add(id)
      channel.post({ image: this.#region.buffer.slice() })
    }
    if (this.#awaited.size === 0) this.#acknowledged.resolve({ name: NAME, by: [] })
    return { name: NAME, dirtyPages: 1, acknowledged: this.#acknowledged.promise }
  }

  #stopAwaiting(id: NodeId): void {
    if (!this.#awaited.delete(id) || this.#awaited.size > 0) return
    this.#acknowledged.resolve({ name: NAME, by: [...this.#by] })
  }
}

class ModelReceiver extends TypedTarget<RamStandbyEvents> implements Receiver {
  readonly #region: Region
  readonly #applied: (root: bigint) => void
  #channel: ModelChannel | undefined

  constructor(region: Region, applied: (root: bigint) => void) {
    super()
    this.#region = region
    this.#applied = applied
  }

  async attach(given: BulkChannel): Promise<void> {
    const channel = (this.#channel = given as unknown as ModelChannel)
    channel.addEventListener('closed', () => this.emit('detached', {}))
    channel.onMessage = ({ image = new Uint8Array() }): void => {
      this.#region.buffer.set(image)
      this.#applied(Buffer.from(image).readBigUInt64LE())
      channel.post({})
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#channel?.abort()
  }
}
