/**
 * The host's state machine for a VM's gateways, without I/O. All gateways get the same messages,
 * except that each gets only its share of the frames, and each numbers its own inbound frames. A
 * gateway that connects late or reconnects is sent the current state.
 */
import type { CheckpointName, FencingEpoch, VmPortActivation } from '@mycelium/interface'
import { joinBytes } from '@mycelium/interface/bytes'
import type { FrameBatch } from './frame-batch.ts'
import { ConnectionPaths, FrameShare, type RoutedFrame } from './frame-shares.ts'
import type { GatewayMessage, HostMessage } from './gateway-port.ts'

export type HostPortInput<Gateway> =
  | { readonly type: 'connected' | 'gone'; readonly gateway: Gateway }
  | { readonly type: 'told'; readonly gateway: Gateway; readonly message: GatewayMessage }
  | ({ readonly type: 'activate' } & VmPortActivation)
  | { readonly type: 'deactivate' }
  | { readonly type: 'send'; readonly frames: FrameBatch }
  | { readonly type: 'capture' }
  | { readonly type: 'hold' }
  | { readonly type: 'release'; readonly checkpoint: number }
  | { readonly type: 'open' }

export type HostPortEffect<Gateway> =
  | { readonly type: 'tell'; readonly gateway: Gateway; readonly message: HostMessage }
  /** Deliver these to the guest's network card at once, because the next capture assumes it. */
  | { readonly type: 'deliver'; readonly frames: FrameBatch }
  /** A gateway knows a host with this newer fencing epoch. */
  | { readonly type: 'fenced'; readonly fencing: FencingEpoch }

/**
 * The most checkpoint marks that are kept while nothing is released. A dropped mark only makes
 * gateways keep more frames than necessary.
 */
export const MARKS_MAX = 64

/**
 * The most held output that is joined into one message. Larger messages wake the gateways less
 * often. Smaller ones leave less to send during the pause, and are smoother for a rate limit.
 */
export const JOINED_BYTES_MAX: number = 64 * 1024

/** The last frame that was received from a gateway when a checkpoint was captured. */
interface Mark {
  readonly checkpoint: number
  readonly received: number
}

interface Connection<Gateway> {
  isConnected: boolean
  /** True if the gateway has acknowledged the activation under the current lease. */
  hasAgreed: boolean
  /** The sequence number of the last frame that was delivered to the guest's card. */
  received: number
  marks: Mark[]
  /** What the gateway has named in its acknowledgement. Without it, the gateway gets all frames. */
  mac?: number | undefined
  share?: FrameShare<Gateway> | undefined
}

/** @typeParam Gateway - the type that identifies a gateway */
export class HostPort<Gateway> {
  readonly #connections = new Map<Gateway, Connection<Gateway>>()
  #paths = new ConnectionPaths<Gateway>()
  #active: { readonly fencing: FencingEpoch; readonly from?: CheckpointName } | undefined
  /** The number of the next checkpoint. */
  #checkpoint = 1
  #isOpen = false
  /** True if the guest has sent frames since the last capture. */
  #hasSent = false
  /** The frames of the next checkpoint that no gateway has yet. */
  readonly #unsent: FrameBatch[] = []
  #unsentBytes = 0

  /**
   * True if a connected gateway has acknowledged. One is enough, because another may have died with
   * the former host. One that is only late gets the same messages in order, and loses nothing.
   */
  get isAgreed(): boolean {
    return [...this.#connections.values()].some(({ hasAgreed }) => hasAgreed)
  }

  step(input: HostPortInput<Gateway>): HostPortEffect<Gateway>[] {
    switch (input.type) {
      case 'connected':
        return this.#connected(input.gateway)
      case 'gone': {
        const connection = this.#connection(input.gateway)
        connection.isConnected = false
        connection.hasAgreed = false
        // Whichever gateway takes its place has all frames from now on.
        this.#paths = new ConnectionPaths()
        return []
      }
      case 'told':
        return this.#told(input.gateway, input.message)
      case 'activate':
        return this.#activate(input)
      case 'deactivate':
        // A gateway that has restarted would take the old lease for the current one.
        this.#active = undefined
        for (const connection of this.#connections.values()) connection.hasAgreed = false
        return []
      case 'capture':
        return this.#capture()
      case 'send':
      case 'hold':
      case 'release':
      case 'open':
        return this.#fromGuest(input)
    }
  }

  #fromGuest(
    input: Extract<HostPortInput<Gateway>, { type: 'send' | 'hold' | 'release' | 'open' }>,
  ): HostPortEffect<Gateway>[] {
    if (this.#active === undefined) return []
    const { fencing } = this.#active
    switch (input.type) {
      case 'send':
        return this.#send(input.frames)
      case 'hold':
        this.#isOpen = false
        // No standby could take over until now, so any takeover will use a later checkpoint.
        return this.#tellAll(({ marks }) => {
          return { type: 'hold', fencing, received: marks.at(-1)?.received ?? 0 }
        })
      case 'open':
        this.#isOpen = true
        return [...this.#flush(), ...this.#tellAll(() => ({ type: 'open', fencing }))]
      case 'release':
        return this.#tellAll((connection) => this.#release(fencing, connection, input.checkpoint))
    }
  }

  /**
   * Joins frames that the gateways would only hold, because each message wakes all of them. The
   * first ones of a checkpoint leave at once: a lone response then adds nothing to the pause.
   */
  #send(frames: FrameBatch): HostPortEffect<Gateway>[] {
    const isJoined = this.#hasSent && !this.#isOpen
    const isFull = this.#unsentBytes + frames.bytes.length > JOINED_BYTES_MAX
    const effects = isFull ? this.#flush({ isComplete: false }) : []
    this.#unsent.push(frames)
    this.#unsentBytes += frames.bytes.length
    this.#hasSent = true
    return isJoined ? effects : [...effects, ...this.#flush()]
  }

  /** @param isComplete - false if another flush follows before these frames can be released */
  #flush({ isComplete } = { isComplete: true }): HostPortEffect<Gateway>[] {
    const batches = this.#unsent.splice(0)
    this.#unsentBytes = 0
    if (batches.length === 0 || this.#active === undefined) return []
    const all = {
      bytes: joinBytes(batches.map(({ bytes }) => bytes)),
      count: batches.reduce((sum, { count }) => sum + count, 0),
    }
    const { fencing } = this.#active
    let routed: RoutedFrame<Gateway>[] | undefined
    return this.#tellAll(({ share }) => {
      const isShared = share !== undefined && this.#connections.size > 1
      const frames = isShared
        ? share.take(all, (routed ??= this.#paths.route(all)), isComplete)
        : all
      if (frames.count === 0) return undefined
      return { type: 'sent', fencing, checkpoint: this.#checkpoint, frames }
    })
  }

  #activate({ fencing, from }: VmPortActivation): HostPortEffect<Gateway>[] {
    this.#unsent.length = 0
    this.#unsentBytes = 0
    this.#hasSent = false
    this.#active = { fencing, ...(from && { from }) }
    this.#checkpoint = 1
    this.#isOpen = false
    this.#paths = new ConnectionPaths()
    for (const connection of this.#connections.values()) {
      connection.hasAgreed = false
      connection.share = undefined
      connection.received = 0
      connection.marks = []
    }
    return this.#tellAll((connection) => this.#activation(connection))
  }

  #connected(gateway: Gateway): HostPortEffect<Gateway>[] {
    const connection = this.#connection(gateway)
    connection.isConnected = true
    connection.hasAgreed = false
    connection.share = undefined
    if (this.#active === undefined) return []
    const { fencing } = this.#active
    // The gateway learns what was released with the next checkpoint.
    const mode: HostMessage = this.#isOpen
      ? { type: 'open', fencing }
      : { type: 'hold', fencing, received: 0 }
    return [this.#activation(connection), mode].map((message) => ({
      type: 'tell',
      gateway,
      message,
    }))
  }

  #activation({ received }: Connection<Gateway>): HostMessage {
    const { fencing = 0n, from } = this.#active ?? {}
    return { type: 'activate', fencing, ...(from && { from }), received }
  }

  #told(gateway: Gateway, message: GatewayMessage): HostPortEffect<Gateway>[] {
    const connection = this.#connection(gateway)
    switch (message.type) {
      case 'activated':
        if (message.fencing !== this.#active?.fencing) return []
        connection.hasAgreed = true
        connection.mac = message.mac
        if (message.mac !== undefined) connection.share ??= new FrameShare(gateway)
        return []
      case 'fenced':
        // Ignore a response to a message that was sent under an older lease.
        if (message.fencing <= (this.#active?.fencing ?? 0n)) return []
        return [{ type: 'fenced', fencing: message.fencing }]
      case 'arrived':
        // Frames that come before the acknowledgement belong to an earlier activation.
        if (!connection.hasAgreed) return []
        connection.received = message.sequence + message.frames.count - 1
        if (this.#connections.size > 1) this.#paths.arrived(gateway, connection.mac, message.frames)
        return [{ type: 'deliver', frames: message.frames }]
    }
  }

  /** Records a checkpoint. The guest is paused meanwhile. */
  #capture(): HostPortEffect<Gateway>[] {
    const effects = this.#flush()
    this.#hasSent = false
    for (const connection of this.#connections.values()) {
      connection.marks.push({ checkpoint: this.#checkpoint, received: connection.received })
      if (connection.marks.length > MARKS_MAX) connection.marks.shift()
    }
    this.#checkpoint++
    return effects
  }

  /**
   * Builds a release message, with the mark of the previous checkpoint. A frame that QEMU received
   * just before the pause may still be queued in QEMU, which does not save it. Only frames from
   * before the previous checkpoint are certain to be in the guest.
   */
  #release(
    fencing: FencingEpoch,
    connection: Connection<Gateway>,
    checkpoint: number,
  ): HostMessage {
    const before = connection.marks.findLast((mark) => mark.checkpoint < checkpoint)
    connection.marks = connection.marks.filter((mark) => mark.checkpoint >= checkpoint - 1)
    return { type: 'release', fencing, checkpoint, received: before?.received ?? 0 }
  }

  #tellAll(
    messageFor: (connection: Connection<Gateway>) => HostMessage | undefined,
  ): HostPortEffect<Gateway>[] {
    const effects: HostPortEffect<Gateway>[] = []
    for (const [gateway, connection] of this.#connections) {
      const message = connection.isConnected ? messageFor(connection) : undefined
      if (message) effects.push({ type: 'tell', gateway, message })
    }
    return effects
  }

  #connection(gateway: Gateway): Connection<Gateway> {
    let connection = this.#connections.get(gateway)
    if (connection === undefined) {
      connection = { isConnected: false, hasAgreed: false, received: 0, marks: [] }
      this.#connections.set(gateway, connection)
    }
    return connection
  }
}
