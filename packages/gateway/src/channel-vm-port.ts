import { addAbortListener } from 'node:events'
import {
  type AbortOptions,
  type BulkChannel,
  type MonotonicMs,
  type NodeId,
  type VmPortActivation,
  VmPortFencedError,
  type VmPortEvents,
} from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { TypedTarget } from '@mycelium/interface/events'
import { pause } from '@mycelium/interface/system'
import { AGREEMENT_MS_MAX, FLUSH_MS_MAX, RECONNECT_BACKOFF, RECONNECT_MS } from './constants.ts'
import { validFrames } from './core/frame-batch.ts'
import { HostPort, type HostPortInput } from './core/host-port.ts'
import { FrameSender } from './frame-sender.ts'
import type { GatewaysVmPort, VmPortDeps, VmPortInit } from './vm-port-types.ts'
import { decodeGatewayMessage, encodeHostMessage, purposeOf } from './wire.ts'

/**
 * The host's end of a VM's network. It keeps a channel to each gateway and does the I/O for
 * {@link HostPort}.
 */
export class ChannelVmPort extends TypedTarget<VmPortEvents> implements GatewaysVmPort {
  readonly #deps: VmPortDeps
  readonly #vm: string
  readonly #core = new HostPort<NodeId>()
  readonly #senders = new Map<NodeId, FrameSender>()
  readonly #channels = new Set<BulkChannel>()
  readonly #closing = new AbortController()
  #receiving = Promise.withResolvers<void>()
  #isActivated = false
  #deliver: (frames: Uint8Array) => void = () => {}
  /** Called after each message from a gateway. */
  #changed: () => void = () => {}
  #fenced: VmPortFencedError | undefined
  /** One controller per gateway, aborted when that gateway is removed. */
  readonly #dialed = new Map<NodeId, AbortController>()
  readonly #dialing = new Set<Promise<void>>()

  constructor(deps: VmPortDeps, { vm, gateways }: VmPortInit) {
    super()
    this.#deps = deps
    this.#vm = vm
    this.setGateways(gateways)
  }

  setGateways(gateways: readonly NodeId[]): void {
    if (gateways.length === 0) throw new RangeError('gateways must name at least one')
    const wanted = new Set(gateways)
    for (const [gateway, unwanted] of this.#dialed) {
      if (wanted.delete(gateway)) continue
      this.#dialed.delete(gateway)
      unwanted.abort(new Error('the VM no longer uses this gateway'))
    }
    for (const gateway of wanted) {
      const unwanted = new AbortController()
      this.#dialed.set(gateway, unwanted)
      const dialing = this.#dial(gateway, unwanted.signal)
      this.#dialing.add(dialing)
      void dialing.then(() => this.#dialing.delete(dialing))
    }
  }

  async activate(activation: VmPortActivation, { signal }: AbortOptions = {}): Promise<void> {
    signal?.throwIfAborted()
    this.#fenced = undefined
    if (this.#isActivated) {
      // New frames must not go to the guest that ran here before.
      this.#receiving.resolve()
      this.#receiving = Promise.withResolvers()
    }
    this.#isActivated = true
    this.#step({ type: 'activate', ...activation })
    const { clock } = this.#deps
    const agreed = Promise.withResolvers<void>()
    const end = (): void => agreed.resolve()
    this.#changed = () => {
      if (this.#fenced) agreed.reject(this.#fenced)
      else if (this.#core.isAgreed) agreed.resolve()
    }
    const cancel = clock.schedule(clock.now() + AGREEMENT_MS_MAX, end)
    using _ = signal && addAbortListener(signal, end)
    try {
      await agreed.promise
      signal?.throwIfAborted()
    } finally {
      cancel()
      this.#changed = () => {}
    }
  }

  receive(deliver: (frames: Uint8Array) => void): void {
    this.#deliver = deliver
    this.#receiving.resolve()
  }

  send(frames: Uint8Array): void {
    const passing = validFrames(frames)
    if (passing) this.#step({ type: 'send', frames: passing })
  }

  capture(): void {
    this.#step({ type: 'capture' })
  }

  hold(): void {
    this.#step({ type: 'hold' })
  }

  release(checkpoint: number): void {
    this.#step({ type: 'release', checkpoint })
  }

  open(): void {
    this.#step({ type: 'open' })
  }

  deactivate(): void {
    this.#deliver = () => {}
    this.#step({ type: 'deactivate' })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const reason = new Error('the port was closed')
    this.#closing.abort(reason)
    this.#receiving.resolve()
    const timeout = AbortSignal.timeout(FLUSH_MS_MAX)
    await Promise.all([...this.#channels].map((channel) => this.#close(channel, timeout)))
    await Promise.all(this.#dialing)
  }

  async #close(channel: BulkChannel, signal: AbortSignal): Promise<void> {
    try {
      await channel.close({ signal })
    } catch {
      // The channel has failed or did not flush in time, so it is aborted.
      channel.abort(new Error('the port was closed'))
    }
  }

  async #dial(gateway: NodeId, unwanted: AbortSignal): Promise<void> {
    const signal = AbortSignal.any([this.#closing.signal, unwanted])
    const { clock } = this.#deps
    const { share, msMin, msMax } = RECONNECT_BACKOFF
    let lostAt: MonotonicMs | undefined
    while (!signal.aborted) {
      try {
        const channel = await this.#deps.channels.open(gateway, purposeOf(this.#vm), { signal })
        lostAt = undefined
        using _ = addAbortListener(unwanted, () => channel.abort(unwanted.reason as Error))
        await this.#serve(gateway, channel)
      } catch {
        // The gateway is unreachable, not ready or gone. The loop retries.
      }
      const pauseMs =
        lostAt === undefined
          ? RECONNECT_MS
          : Math.min(Math.max(share * (clock.now() - lostAt), msMin), msMax)
      lostAt ??= clock.now()
      await pause(pauseMs, signal, clock)
    }
  }

  async #serve(gateway: NodeId, channel: BulkChannel): Promise<void> {
    this.#channels.add(channel)
    this.#senders.set(gateway, new FrameSender(channel))
    try {
      this.#step({ type: 'connected', gateway })
      for await (const { bytes } of channel.receive({ mayDelayAcknowledgments: true })) {
        const message = decodeGatewayMessage(bytes)
        // Until the guest runs, its inbound frames wait here, and then back up at the gateway.
        if (message.type === 'arrived') await this.#receiving.promise
        this.#step({ type: 'told', gateway, message })
        this.#changed()
      }
    } catch (error) {
      channel.abort(errorOf(error))
      throw error
    } finally {
      this.#channels.delete(channel)
      this.#senders.delete(gateway)
      this.#step({ type: 'gone', gateway })
      this.#changed()
    }
  }

  #step(input: HostPortInput<NodeId>): void {
    for (const effect of this.#core.step(input)) {
      switch (effect.type) {
        case 'tell': {
          const { gateway, message } = effect
          this.#senders.get(gateway)?.send(encodeHostMessage(message), message.type === 'sent')
          break
        }
        case 'deliver':
          this.#deliver(effect.frames.bytes)
          break
        case 'fenced':
          this.#fenced = new VmPortFencedError(this.#vm, effect.fencing)
          this.emit('fenced', { fencing: effect.fencing })
      }
    }
  }
}
