import type { BulkChannel, NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { RETRY_MS } from './constants.ts'
import { Backlog } from './core/backlog.ts'
import type { PodNetworkDeps } from './pod-network-types.ts'

/** The channel purpose. Each message is a batch of frames, as read from a TAP interface. */
export const PURPOSE = 'pods/1'
/** Two channels are allowed, because both ends may open one at the same time. */
const CHANNELS_MAX = 2

/** The channels to one other machine. Either end opens one while it has none. */
export class Peer {
  readonly #deps: PodNetworkDeps
  readonly #node: NodeId
  readonly #deliver: (frames: Uint8Array) => void
  readonly #end = new AbortController()
  /** The channels, newest first. Only the newest sends: older ones may lead to a dead process. */
  #lines: readonly { readonly channel: BulkChannel; readonly backlog: Backlog }[] = []

  constructor(deps: PodNetworkDeps, node: NodeId, deliver: (frames: Uint8Array) => void) {
    this.#deps = deps
    this.#node = node
    this.#deliver = deliver
    void this.#dial()
  }

  get isReached(): boolean {
    return this.#lines[0]?.channel.state === 'open'
  }

  /** Sends frames, or drops them if the channel is congested or down. */
  send(frames: Uint8Array): void {
    const { clock } = this.#deps
    const [line] = this.#lines
    const arrived = line?.backlog.admit(frames.length, clock.now())
    if (!line || !arrived) return
    line.channel
      .send(frames, { onReleased: () => arrived(clock.now()) })
      .catch((error: Error) => line.channel.abort(error))
  }

  /** Sends and receives on a channel. Resolves when the channel has ended. */
  async use(channel: BulkChannel): Promise<void> {
    this.#lines = [{ channel, backlog: new Backlog() }, ...this.#lines]
    this.#lines[CHANNELS_MAX]?.channel.abort(new Error('there are newer channels'))
    try {
      this.#end.signal.throwIfAborted()
      for await (const { bytes } of channel.receive()) this.#deliver(bytes)
    } catch (error) {
      this.#logError(error)
    }
    channel.abort(new Error('the pod channel has ended'))
    this.#lines = this.#lines.filter((line) => line.channel !== channel)
  }

  stop(): void {
    const reason = new Error('this machine no longer accepts pod traffic from this peer')
    this.#end.abort(reason)
    for (const { channel } of this.#lines) channel.abort(reason)
  }

  async #dial(): Promise<void> {
    const { channels, clock } = this.#deps
    for (const { signal } = this.#end; !signal.aborted; await pause(RETRY_MS, signal, clock)) {
      if (this.#lines.length > 0) continue
      await channels.open(this.#node, PURPOSE, { signal }).then(
        (channel) => this.use(channel),
        (error: unknown) => this.#logError(error),
      )
    }
  }

  #logError(error: unknown): void {
    this.#deps.logger?.log('debug', 'cni:channel', { node: this.#node, error: messageOf(error) })
  }
}
