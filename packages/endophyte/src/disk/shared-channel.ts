import type { BulkChannel, BulkMessage, BulkReceiveOptions } from '@mycelium/interface'
import { DiskError } from '../errors.ts'
import { isDiskMessage } from './wire.ts'

/**
 * How many memory messages may precede the disk resync. The first is the standby's greeting. A
 * second would be the refusal of a standby that has no disk.
 */
const EARLY_MAX = 1

/**
 * Multiplexes a VM's memory and disk over one channel, so that the messages of a checkpoint arrive
 * in order. Disk messages are recognised by their magic number.
 */
export class SharedChannel {
  /** The view of the channel for memory replication. */
  readonly memory: BulkChannel
  readonly #messages: AsyncGenerator<BulkMessage, void, undefined>
  readonly #early: BulkMessage[] = []

  /** @param take - handles each disk message. The next message is read once it resolves. */
  constructor(
    channel: BulkChannel,
    take: (bytes: Uint8Array) => Promise<void>,
    options?: BulkReceiveOptions,
  ) {
    this.#messages = channel.receive(options)
    const receive = (): ReturnType<BulkChannel['receive']> => this.#receive(take)
    // Other methods are bound to the real channel, whose fields are private.
    this.memory = new Proxy(channel, {
      get: (_, name) => {
        if (name === 'receive') return receive
        const value: unknown = Reflect.get(channel, name)
        return typeof value === 'function' ? value.bind(channel) : value
      },
    })
  }

  /** Reads the next disk message. Use it only before memory messages are being read. */
  async next(): Promise<Uint8Array> {
    for (;;) {
      const { value, done } = await this.#messages.next()
      if (done === true) throw new DiskError('the channel was closed during the disk resync')
      if (isDiskMessage(value.bytes)) return value.bytes
      this.#early.push(value)
      if (this.#early.length > EARLY_MAX) throw new DiskError('the standby has no disk')
    }
  }

  async *#receive(
    take: (bytes: Uint8Array) => Promise<void>,
  ): AsyncGenerator<BulkMessage, void, undefined> {
    yield* this.#early.splice(0)
    for await (const message of this.#messages) {
      if (isDiskMessage(message.bytes)) await take(message.bytes)
      else yield message
    }
  }
}
