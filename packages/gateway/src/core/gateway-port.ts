/**
 * The port of one VM at one gateway, without I/O.
 *
 * Frames of the guest come with the checkpoint that will contain their sending, and wait until its
 * host says that no failover undoes it. Frames for the guest are numbered, and kept until a
 * checkpoint that nobody falls behind surely contains them: a host that takes over gets them again.
 * Only the host with the newest lease counts.
 */
import type { CheckpointName, FencingEpoch } from '@mycelium/interface'
import type { FrameBatch } from './frame-batch.ts'
import { FrameStore } from './frame-store.ts'

/** One connection of a host. */
export type HostId = number

/** What a host says. `received` is the number of a frame, 0 for none. */
export type HostMessage =
  /** The guest is this host's, and runs on from `from` (absent: from nothing). Frames up to
   * `received` it has had already, under the same lease. */
  | {
      readonly type: 'activate'
      readonly fencing: FencingEpoch
      readonly from?: CheckpointName
      readonly received: number
    }
  /** The guest has sent this before its checkpoint `checkpoint`, and after the one before. */
  | {
      readonly type: 'sent'
      readonly fencing: FencingEpoch
      readonly checkpoint: number
      readonly frames: FrameBatch
    }
  /** What is sent waits. Frames up to `received` are part of every checkpoint to come. */
  | { readonly type: 'hold'; readonly fencing: FencingEpoch; readonly received: number }
  /** No failover undoes this checkpoint any more, and frames up to `received` are part of it. */
  | {
      readonly type: 'release'
      readonly fencing: FencingEpoch
      readonly checkpoint: number
      readonly received: number
    }
  /** Nobody could take over: everything passes. */
  | { readonly type: 'open'; readonly fencing: FencingEpoch }

export type GatewayPortInput =
  | { readonly type: 'told'; readonly host: HostId; readonly message: HostMessage }
  | { readonly type: 'gone'; readonly host: HostId }
  /** From outside, for the guest. */
  | { readonly type: 'arrived'; readonly frames: FrameBatch }

/** What a gateway says to a host. */
export type GatewayMessage =
  | { readonly type: 'activated'; readonly fencing: FencingEpoch }
  /** The VM belongs to a host with this newer epoch. */
  | { readonly type: 'fenced'; readonly fencing: FencingEpoch }
  /** For the guest; `sequence` is the number of the first frame. */
  | { readonly type: 'arrived'; readonly sequence: number; readonly frames: FrameBatch }

export type GatewayPortEffect =
  /** May be seen outside. */
  | { readonly type: 'pass'; readonly frames: FrameBatch }
  | { readonly type: 'tell'; readonly host: HostId; readonly message: GatewayMessage }

/** Frames since the start. */
export interface GatewayPortStats {
  /** Sent by the guest and passed on. */
  readonly passed: number
  /** Sent by the guest, and undone: another host went on from a checkpoint before. */
  readonly undone: number
  /** Sent by the guest while too much waited. */
  readonly overflowed: number
  /** Given to a host that took over, after another host had had them. */
  readonly repeated: number
  /** For the guest, forgotten before a checkpoint contained them: too much came. */
  readonly forgotten: number
  /** Of now. */
  readonly heldFrames: number
  readonly keptFrames: number
}

interface Sent extends FrameBatch {
  readonly name: CheckpointName
}

interface Arrived extends FrameBatch {
  /** Of its first frame. */
  readonly sequence: number
}

/** Takeovers in a row in which nothing was released. After more, what was held is dropped. */
export const ORIGINS_MAX = 16

export class GatewayPort {
  #fencing: FencingEpoch = 0n
  #host: HostId | undefined
  #isOpen = false
  /** What hosts have run on from, since something was released last. */
  readonly #origins = new Map<FencingEpoch, CheckpointName>()
  readonly #held = new FrameStore<Sent>()
  readonly #kept = new FrameStore<Arrived>()
  #nextSequence: number
  #givenUpTo: number
  #counts = { passed: 0, undone: 0, overflowed: 0, repeated: 0, forgotten: 0 }

  /** @param firstSequence - above all numbers that an earlier port of this VM here has given */
  constructor(firstSequence: number) {
    this.#nextSequence = firstSequence
    this.#givenUpTo = firstSequence - 1
  }

  /** Highest lease that was active here; 0n: none. */
  get fencing(): FencingEpoch {
    return this.#fencing
  }

  /** The one that runs the guest, if it is connected. */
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
      return [{ type: 'tell', host, message: { type: 'fenced', fencing: this.#fencing } }]
    }
    if (message.type === 'activate') return this.#activate(host, message)
    // An earlier connection of the same host, of which something was still on its way.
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

  #activate(
    host: HostId,
    { fencing, from, received }: Extract<HostMessage, { type: 'activate' }>,
  ): GatewayPortEffect[] {
    if (fencing > this.#fencing) this.#handOver(fencing, from)
    this.#host = host
    const effects: GatewayPortEffect[] = [
      { type: 'tell', host, message: { type: 'activated', fencing } },
    ]
    // A number that was never given is of an earlier port: it says nothing of these frames.
    const had = received < this.#nextSequence ? received : 0
    for (const batch of this.#kept) {
      if (lastOf(batch) > had) effects.push(this.#give(host, batch))
    }
    return effects
  }

  /**
   * What is held of hosts before stays: it may be seen once the new host says so, as far as the
   * guest has sent it by then. Not now, and nothing is dropped now either: if this host dies before
   * it lets anything out, the next one may run on from an older checkpoint, or from a newer one.
   */
  #handOver(fencing: FencingEpoch, from: CheckpointName | undefined): void {
    if (from === undefined || this.#origins.size >= ORIGINS_MAX) this.#dropHeld()
    if (from !== undefined) this.#origins.set(fencing, from)
    // Who boots from nothing has no use for what came for another life.
    else this.#kept.takeWhile(() => true)
    this.#fencing = fencing
    this.#isOpen = false
  }

  #dropHeld(): void {
    this.#counts.undone += countOf(this.#held.takeWhile(() => true))
    this.#origins.clear()
  }

  /** Whether a guest at the checkpoint `image` has sent what was sent before `name`. */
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
    // Nothing of hosts before is left.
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
