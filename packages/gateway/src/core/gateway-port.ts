/**
 * The gateway's state machine for one VM, without I/O.
 *
 * Each outbound frame is tagged with the checkpoint that will record its sending, and is held until
 * the host reports that no failover can undo that checkpoint. Inbound frames are numbered and kept
 * until such a checkpoint is certain to contain them, so that a host that takes over receives them
 * again. Only the host with the newest lease is obeyed.
 */
import type { CheckpointName, FencingEpoch } from '@mycelium/interface'
import type { FrameBatch } from './frame-batch.ts'
import { FrameStore } from './frame-store.ts'

/** Identifies one connection from a host. */
export type HostId = number

/** A message from a host to a gateway. `received` is a frame's sequence number, or 0 for none. */
export type HostMessage =
  /**
   * This host now runs the guest, resumed from checkpoint `from` or booted if that is absent. It
   * already has the frames up to `received`, under the same lease.
   */
  | {
      readonly type: 'activate'
      readonly fencing: FencingEpoch
      readonly from?: CheckpointName
      readonly received: number
    }
  /** The guest sent these frames before `checkpoint` and after the previous checkpoint. */
  | {
      readonly type: 'sent'
      readonly fencing: FencingEpoch
      readonly checkpoint: number
      readonly frames: FrameBatch
    }
  /** Hold output from now on. Every future checkpoint contains the frames up to `received`. */
  | { readonly type: 'hold'; readonly fencing: FencingEpoch; readonly received: number }
  /** No failover can undo this checkpoint, and it contains the frames up to `received`. */
  | {
      readonly type: 'release'
      readonly fencing: FencingEpoch
      readonly checkpoint: number
      readonly received: number
    }
  /** No standby could take over, so all output is forwarded at once. */
  | { readonly type: 'open'; readonly fencing: FencingEpoch }

export type GatewayPortInput =
  | { readonly type: 'told'; readonly host: HostId; readonly message: HostMessage }
  | { readonly type: 'gone'; readonly host: HostId }
  /** Inbound frames for the guest. */
  | { readonly type: 'arrived'; readonly frames: FrameBatch }

/** A message from a gateway to a host. */
export type GatewayMessage =
  /** A gateway that names its `mac` needs only a share of the data that other gateways send on. */
  | { readonly type: 'activated'; readonly fencing: FencingEpoch; readonly mac?: number }
  /** A host with this newer fencing epoch owns the VM. */
  | { readonly type: 'fenced'; readonly fencing: FencingEpoch }
  /** Inbound frames for the guest. `sequence` is the number of the first one. */
  | { readonly type: 'arrived'; readonly sequence: number; readonly frames: FrameBatch }

export type GatewayPortEffect =
  /** Forward these frames to the outside. */
  | { readonly type: 'pass'; readonly frames: FrameBatch }
  | { readonly type: 'tell'; readonly host: HostId; readonly message: GatewayMessage }

/** Frame counters of one VM since the gateway began to serve it. */
export interface GatewayPortStats {
  /** Outbound frames that were forwarded. */
  readonly passed: number
  /** Outbound frames that were dropped because another host resumed from an earlier checkpoint. */
  readonly undone: number
  /** Outbound frames that were dropped because the buffer was full. */
  readonly overflowed: number
  /** Inbound frames that were delivered again after a takeover. */
  readonly repeated: number
  /** Inbound frames that were evicted from the full buffer before a checkpoint contained them. */
  readonly forgotten: number
  /**
   * Attempts of a deposed host to release output that its successor does not know. They are
   * refused. Any of them means that output commit has failed to fence that host.
   */
  readonly contradictions: number
  /** The outbound frames (`heldFrames`) and inbound frames (`keptFrames`) that are buffered now. */
  readonly heldFrames: number
  readonly keptFrames: number
}

interface Sent extends FrameBatch {
  readonly name: CheckpointName
}

interface Arrived extends FrameBatch {
  /** The sequence number of the first frame. */
  readonly sequence: number
}

/** The most consecutive takeovers without a release. After that, held output is dropped. */
export const ORIGINS_MAX = 16

export class GatewayPort {
  #fencing: FencingEpoch = 0n
  #host: HostId | undefined
  #isOpen = false
  /** The checkpoint that each host resumed from since the last release, by its fencing epoch. */
  readonly #origins = new Map<FencingEpoch, CheckpointName>()
  readonly #held = new FrameStore<Sent>()
  readonly #kept = new FrameStore<Arrived>()
  #nextSequence: number
  #givenUpTo: number
  #counts = { passed: 0, undone: 0, overflowed: 0, repeated: 0, forgotten: 0, contradictions: 0 }
  /** The checkpoint from which the current host resumed, if it did not boot. */
  #resumedFrom: CheckpointName | undefined
  readonly #mac: number | undefined

  /**
   * @param firstSequence - must exceed every number that an earlier port of this VM used here
   * @param mac - the gateway's MAC address, if it does not need all frames
   */
  constructor(firstSequence: number, mac?: number) {
    this.#mac = mac
    this.#nextSequence = firstSequence
    this.#givenUpTo = firstSequence - 1
  }

  /** The highest fencing epoch that was activated here, or 0n. */
  get fencing(): FencingEpoch {
    return this.#fencing
  }

  /** The host that runs the guest, if it is connected. */
  get host(): HostId | undefined {
    return this.#host
  }

  get stats(): GatewayPortStats {
    return {
      ...this.#counts,
      heldFrames: this.#held.frames,
      keptFrames: this.#kept.frames,
    }
  }

  step(input: GatewayPortInput): GatewayPortEffect[] {
    switch (input.type) {
      case 'told':
        return this.#told(input.host, input.message)
      case 'gone':
        if (input.host === this.#host) this.#host = undefined
        return []
      case 'arrived':
        return this.#arrived(input.frames)
    }
  }

  #told(host: HostId, message: HostMessage): GatewayPortEffect[] {
    const { fencing } = message
    if (fencing < this.#fencing) {
      if (this.#contradicts(message)) this.#counts.contradictions++
      return [{ type: 'tell', host, message: { type: 'fenced', fencing: this.#fencing } }]
    }
    if (message.type === 'activate') return this.#activate(host, message)
    // This message was still in flight on an earlier connection of the same host.
    if (fencing !== this.#fencing || host !== this.#host) return []
    switch (message.type) {
      case 'sent':
        return this.#sent({ ...message.frames, name: { fencing, counter: message.checkpoint } })
      case 'hold':
        this.#isOpen = false
        this.#forgetUpTo(message.received)
        return []
      case 'release':
        this.#forgetUpTo(message.received)
        return this.#release(message.checkpoint)
      case 'open':
        this.#isOpen = true
        return this.#release(Infinity)
    }
  }

  /** Returns true if a message of the former host would release what the current one lacks. */
  #contradicts(message: HostMessage): boolean {
    if (message.fencing !== this.#resumedFrom?.fencing) return false
    if (message.type === 'release') return message.checkpoint > this.#resumedFrom.counter
    return message.type === 'open'
  }

  #activate(
    host: HostId,
    { fencing, from, received }: Extract<HostMessage, { type: 'activate' }>,
  ): GatewayPortEffect[] {
    if (fencing > this.#fencing) this.#handOver(fencing, from)
    this.#host = host
    const mac = this.#mac
    const effects: GatewayPortEffect[] = [
      { type: 'tell', host, message: { type: 'activated', fencing, ...(mac && { mac }) } },
    ]
    // A number that this port never assigned comes from an earlier port, and is ignored.
    const had = received < this.#nextSequence ? received : 0
    for (const batch of this.#kept) {
      if (lastOf(batch) > had) effects.push(this.#give(host, batch))
    }
    return effects
  }

  /**
   * Switches to a host with a newer lease. Output of earlier hosts stays held until the new host's
   * first release, which forwards what its guest remembers sending. Nothing can be forwarded or
   * dropped yet: if this host fails before it releases anything, the next one may resume from an
   * older or a newer checkpoint.
   */
  #handOver(fencing: FencingEpoch, from: CheckpointName | undefined): void {
    if (from === undefined || this.#origins.size >= ORIGINS_MAX) this.#dropHeld()
    if (from !== undefined) this.#origins.set(fencing, from)
    // A freshly booted guest must not receive frames that were meant for its predecessor.
    else this.#kept.takeWhile(() => true)
    this.#resumedFrom = from
    this.#fencing = fencing
    this.#isOpen = false
  }

  #dropHeld(): void {
    this.#counts.undone += countOf(this.#held.takeWhile(() => true))
    this.#origins.clear()
  }

  /** Returns true if a guest at checkpoint `image` has sent the frames that are tagged `name`. */
  #contains(image: CheckpointName, name: CheckpointName): boolean {
    for (
      let at: CheckpointName | undefined = image;
      at !== undefined;
      at = this.#origins.get(at.fencing)
    ) {
      if (at.fencing === name.fencing) return name.counter <= at.counter
    }
    return false
  }

  #sent(batch: Sent): GatewayPortEffect[] {
    if (this.#isOpen) return [this.#pass(batch)]
    if (this.#held.fits(batch)) this.#held.push(batch)
    else this.#counts.overflowed += batch.count
    return []
  }

  #release(checkpoint: number): GatewayPortEffect[] {
    const image: CheckpointName = { fencing: this.#fencing, counter: checkpoint }
    const effects: GatewayPortEffect[] = []
    const isOver = ({ name }: Sent): boolean =>
      name.fencing < this.#fencing || name.counter <= checkpoint
    for (const batch of this.#held.takeWhile(isOver)) {
      if (this.#contains(image, batch.name)) effects.push(this.#pass(batch))
      else this.#counts.undone += batch.count
    }
    // No output of earlier hosts is left.
    this.#origins.clear()
    return effects
  }

  #pass(frames: FrameBatch): GatewayPortEffect {
    this.#counts.passed += frames.count
    return { type: 'pass', frames }
  }

  #arrived(frames: FrameBatch): GatewayPortEffect[] {
    const batch: Arrived = { ...frames, sequence: this.#nextSequence }
    this.#nextSequence += frames.count
    while (this.#kept.frames > 0 && !this.#kept.fits(batch)) {
      this.#counts.forgotten += this.#kept.shift()?.count ?? 0
    }
    this.#kept.push(batch)
    return this.#host === undefined ? [] : [this.#give(this.#host, batch)]
  }

  #give(host: HostId, { sequence, ...frames }: Arrived): GatewayPortEffect {
    if (sequence <= this.#givenUpTo) this.#counts.repeated += frames.count
    this.#givenUpTo = Math.max(this.#givenUpTo, sequence + frames.count - 1)
    return { type: 'tell', host, message: { type: 'arrived', sequence, frames } }
  }

  #forgetUpTo(received: number): void {
    this.#kept.takeWhile((batch) => lastOf(batch) <= received)
  }
}

function lastOf({ sequence, count }: Arrived): number {
  return sequence + count - 1
}

function countOf(batches: readonly FrameBatch[]): number {
  return batches.reduce((sum, { count }) => sum + count, 0)
}
