import {
  type BulkChannel,
  type Clock,
  type MonotonicMs,
  type NodeId,
  TokenBucket,
} from '@mycelium/interface'
import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { isGroup, isTo, parseMac } from './core/ethernet.ts'
import type { Firewall } from './core/firewall.ts'
import { batchOf, type FrameBatch, selectFrames } from './core/frame-batch.ts'
import { macAt } from './core/frame-shares.ts'
import {
  GatewayPort,
  type GatewayPortInput,
  type HostId,
  type HostMessage,
} from './core/gateway-port.ts'
import { type GuestAddresses, isFromGuest } from './core/source-guard.ts'
import { RebootTimer, TakeoverTimer } from './core/takeover-timer.ts'
import { isTagged } from './core/vlan-switch.ts'
import { FrameSender } from './frame-sender.ts'
import type { GatewayTakeover, GatewayVm, GatewayVmStats } from './gateway-types.ts'
import { decodeHostMessage, encodeGatewayMessage } from './wire.ts'

export interface ServedVmDeps {
  readonly clock: Clock
  /** Forwards frames to the outside. */
  pass(frames: FrameBatch): void
  firewall(): Firewall | undefined
  /** Returns true for a frame of a private network or the LAN, which have their own filters. */
  hasOwnPath(frame: Uint8Array): boolean
  silentSince(node: NodeId): MonotonicMs | undefined
  booted(): void
  resumed(takeover: GatewayTakeover): void
  rebooted(reboot: GatewayTakeover): void
}

/**
 * One VM at a gateway, with its hosts, addresses and rate limit. It does the I/O for
 * {@link GatewayPort}.
 */
export class ServedVm {
  readonly #deps: ServedVmDeps
  readonly #core: GatewayPort
  readonly #guest: GuestAddresses
  readonly #bucket: TokenBucket | undefined
  readonly #senders = new Map<HostId, FrameSender>()
  readonly #channels = new Map<HostId, BulkChannel>()
  readonly #timer = new TakeoverTimer()
  readonly #rebootTimer = new RebootTimer()
  #lastHost: HostId = 0
  #fencing = 0n
  /** Returns the last sign of life of the host that has `#fencing`. */
  #aliveAt = (): MonotonicMs => -Infinity
  #foreign = 0
  #limited = 0
  #unsent = 0

  /** @param ownMac - the gateway's MAC address, if it does not need all frames */
  constructor(deps: ServedVmDeps, { mac, addresses, limit }: GatewayVm, ownMac?: number) {
    this.#deps = deps
    this.#guest = { mac: parseMac(mac), addresses: addresses.map(ipv4Bytes) }
    this.#bucket = limit && new TokenBucket(limit)
    // Microseconds since 1970 exceed every sequence number that an earlier gateway process used.
    const firstSequence = Math.floor(deps.clock.unixMs()) * 1_000
    // A limit is for the whole output of a guest, so each gateway must count all of it.
    this.#core = new GatewayPort(firstSequence, limit ? undefined : ownMac)
  }

  /** The guest's MAC address, as a number. */
  get mac(): number {
    return macAt(this.#guest.mac, 0)
  }

  get hasHost(): boolean {
    const { host } = this.#core
    return host !== undefined && this.#channels.get(host)?.state === 'open'
  }

  get stats(): GatewayVmStats {
    return {
      ...this.#core.stats,
      foreign: this.#foreign,
      limited: this.#limited,
      unsent: this.#unsent,
      hosts: this.#senders.size,
    }
  }

  /** Serves a host until its channel ends. Rejects if the channel fails or a message is invalid. */
  async serve(channel: BulkChannel): Promise<void> {
    const host = ++this.#lastHost
    this.#channels.set(host, channel)
    this.#senders.set(host, new FrameSender(channel))
    const aliveAt = this.#watch(channel)
    try {
      for await (const { bytes } of channel.receive({ mayDelayAcknowledgments: true })) {
        try {
          this.#told(host, decodeHostMessage(bytes), aliveAt)
        } catch (error) {
          // Abort first, because leaving the loop would close the channel normally.
          channel.abort(error as Error)
          throw error
        }
      }
    } finally {
      this.#channels.delete(host)
      this.#senders.delete(host)
      this.#step({ type: 'gone', host })
    }
  }

  /** Takes this VM's frames from a batch that came from outside or from another VM. */
  arrive(frames: FrameBatch): void {
    const { mac } = this.#guest
    const firewall = this.#deps.firewall()
    const refuse = (answer: Uint8Array): void => {
      if (isFromGuest(answer, this.#guest)) this.#deps.pass({ bytes: batchOf([answer]), count: 1 })
    }
    const own = selectFrames(
      frames,
      (frame) =>
        (isTo(frame, mac) || isGroup(frame)) &&
        !isTagged(frame) &&
        (firewall?.passes(frame, refuse) ?? true),
    )
    if (own) this.deliver(own)
  }

  /** Gives the guest frames that have been checked. */
  deliver(frames: FrameBatch): void {
    this.#step({ type: 'arrived', frames })
  }

  /** Returns a function that gives a host's last sign of life. An idle channel pings rarely. */
  #watch(channel: BulkChannel): () => MonotonicMs {
    let lostAt = -Infinity
    channel.addEventListener('suspended', ({ detail }) => (lostAt = detail.since))
    return () =>
      Math.max(channel.stats().heardAt ?? lostAt, this.#deps.silentSince(channel.remote) ?? lostAt)
  }

  #told(host: HostId, message: HostMessage, aliveAt: () => MonotonicMs): void {
    if (message.type === 'activate' && message.fencing > this.#fencing) {
      if (this.#fencing > 0n && message.from === undefined) this.#deps.booted()
      this.#timer.lost(this.#aliveAt())
      this.#fencing = message.fencing
    }
    if (message.type === 'activate' && message.fencing === this.#fencing) this.#aliveAt = aliveAt
    const now = this.#deps.clock.now()
    const silentMs = this.#rebootTimer.step(message, now)
    if (silentMs !== undefined)
      this.#deps.rebooted({ fencing: message.fencing, waitedMs: silentMs })
    const waitedMs = this.#timer.step(message, now)
    if (message.type !== 'sent') {
      this.#step({ type: 'told', host, message })
      if (waitedMs !== undefined) this.#deps.resumed({ fencing: message.fencing, waitedMs })
      return
    }
    const frames = selectFrames(message.frames, (frame) => this.#mayPass(frame, now))
    if (frames) this.#step({ type: 'told', host, message: { ...message, frames } })
  }

  #mayPass(frame: Uint8Array, now: MonotonicMs): boolean {
    const hasOwnPath = this.#deps.hasOwnPath(frame)
    if (!hasOwnPath && !isFromGuest(frame, this.#guest)) {
      this.#foreign++
      return false
    }
    if (this.#bucket?.take(frame.length, now) === false) {
      this.#limited++
      return false
    }
    if (hasOwnPath) return true
    const firewall = this.#deps.firewall()
    if (firewall?.maySend(frame) === false) return false
    firewall?.sent(frame)
    return true
  }

  #step(input: GatewayPortInput): void {
    for (const effect of this.#core.step(input)) {
      if (effect.type === 'pass') this.#deps.pass(effect.frames)
      else {
        const { host, message } = effect
        const frames = message.type === 'arrived' ? message.frames.count : 0
        const isSent = this.#senders.get(host)?.send(encodeGatewayMessage(message), frames > 0)
        if (isSent === false) this.#unsent += frames
      }
    }
  }
}
