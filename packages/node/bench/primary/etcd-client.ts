/** The benchmark's etcd client. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from './contender.ts'
import { decodeGet, decodeIsLeader, encodeGet, encodePut, PUT, RANGE, STATUS } from './etcd-api.ts'
import { GrpcChannel } from './grpc.ts'

/** How often to search for the leader while none is known. */
const SEEK_MS = 20

/** How often to check whether the leader has changed. */
const POLL_INTERVAL_MS = 1_000

/**
 * Connects a client that sends all writes and reads to the leader. Compared with a follower, that
 * makes reads 1.3 times as fast with one caller, and writes 1.2 times as fast with 256. Other
 * differences are within noise (etcd 3.4.23, medians of 12 runs each in random order, on a busy
 * machine). Round robin is slower, and is used only while no leader is known.
 */
export async function connectEtcd(endpoints: readonly string[]): Promise<Client> {
  const client = new EtcdClient(endpoints)
  await client.seek()
  return client
}

class EtcdClient implements Client {
  readonly #endpoints: readonly string[]
  readonly #channels: GrpcChannel[]
  readonly #timer: NodeJS.Timeout
  #leader: GrpcChannel | undefined
  #turn = 0
  #seeking: Promise<void> | undefined
  #isClosed = false

  constructor(endpoints: readonly string[]) {
    this.#endpoints = endpoints
    this.#channels = endpoints.map((endpoint) => new GrpcChannel(endpoint))
    this.#timer = setInterval(() => void this.seek(), POLL_INTERVAL_MS)
  }

  async put(key: string, value: Uint8Array): Promise<void> {
    await this.#call(PUT, encodePut(key, value))
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    return decodeGet(await this.#call(RANGE, encodeGet(key)))
  }

  close(): Promise<void> {
    this.#isClosed = true
    clearInterval(this.#timer)
    for (const channel of this.#channels) channel.close()
    return Promise.resolve()
  }

  /** Looks for the leader until it is found; never rejects. */
  async seek(): Promise<void> {
    this.#seeking ??= this.#findLeader().finally(() => (this.#seeking = undefined))
    await this.#seeking
  }

  async #findLeader(): Promise<void> {
    while (!this.#isClosed) {
      const found = await Promise.all(this.#endpoints.map((_, index) => this.#leads(index)))
      this.#leader = this.#channels[found.indexOf(true)]
      if (this.#leader) return
      await delay(SEEK_MS)
    }
  }

  async #leads(index: number): Promise<boolean> {
    let channel = this.#channels[index]
    if (!channel || channel.isBroken) {
      channel = new GrpcChannel(this.#endpoints[index] ?? '')
      this.#channels[index] = channel
    }
    try {
      return decodeIsLeader(await channel.call(STATUS, new Uint8Array()))
    } catch {
      return false // an unreachable member is not the leader
    }
  }

  async #call(path: string, message: Uint8Array): Promise<Uint8Array> {
    const channel = this.#leader ?? this.#nextChannel()
    try {
      return await channel.call(path, message)
    } catch (error) {
      if (this.#leader === channel) this.#leader = undefined
      void this.seek()
      throw error
    }
  }

  #nextChannel(): GrpcChannel {
    const whole = this.#channels.filter(({ isBroken }) => !isBroken)
    const channel = whole[this.#turn++ % whole.length]
    if (!channel) throw new Error('no member can be reached')
    return channel
  }
}
