import assert from 'node:assert/strict'
import type { BulkChannel, BulkMessage } from '../bulk-channel.ts'
import type { BulkChannelSetup } from './bulk-channel-setup.ts'
import { turn } from './case-kit.ts'

/** The event loop turns that {@link rest} waits: more than any channel needs to misbehave. */
const IDLE_TURNS = 200

/** Returns a message that repeats its number every 4 bytes, so that any mix-up is detected. */
export function numbered(number: number, bytes = 64): Uint8Array {
  const message = new Uint8Array(bytes)
  const view = new DataView(message.buffer)
  for (let offset = 0; offset + 4 <= bytes; offset += 4) view.setUint32(offset, number + offset)
  return message
}

/** Verifies every byte of a {@link numbered} message and returns its number. */
export function numberOf(message: Uint8Array): number {
  const view = new DataView(message.buffer, message.byteOffset, message.byteLength)
  const number = view.getUint32(0)
  assert.deepEqual(Buffer.from(message), Buffer.from(numbered(number, message.byteLength)))
  return number
}

/** Pulls `count` messages and leaves the channel open. */
export async function take(
  messages: AsyncGenerator<BulkMessage, void, undefined>,
  count: number,
): Promise<BulkMessage[]> {
  const taken: BulkMessage[] = []
  while (taken.length < count) {
    const next = await messages.next()
    assert.ok(!next.done, `the channel ended after ${taken.length} of ${count} messages`)
    taken.push(next.value)
  }
  return taken
}

export async function takeNumbers(
  messages: AsyncGenerator<BulkMessage, void, undefined>,
  count: number,
): Promise<number[]> {
  return (await take(messages, count)).map(({ bytes }) => numberOf(bytes))
}

/** Returns `count` consecutive integers, starting at `first`. */
export function range(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => first + index)
}

/** Waits until `holds()` is true. The test runner's timeout is the only deadline. */
export async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await turn()
}

/** Waits long enough for a faulty channel to misbehave. */
export async function rest(): Promise<void> {
  for (let turns = 0; turns < IDLE_TURNS; turns++) await turn()
}

/** Returns the total size of the largest bulk messages that fit beside the control reserve. */
export function fullBytes({ messageBytesMax, bufferBytesMax }: BulkChannel): number {
  const windowBytes = bufferBytesMax - Math.floor(bufferBytesMax / 16)
  return Math.floor(windowBytes / messageBytesMax) * messageBytesMax
}

/** Waits until both buffers are full, after {@link sendUntilFull} and with no reader. */
export async function untilFull(channel: BulkChannel): Promise<void> {
  const bytes = fullBytes(channel)
  await until(() => {
    const { acceptedBytes, acknowledgedBytes } = channel.stats()
    return acknowledgedBytes >= bytes && acceptedBytes >= 2 * bytes
  })
}

/** Returns the maximum size of a control message. */
export function controlBytesMax({ messageBytesMax, bufferBytesMax }: BulkChannel): number {
  return Math.min(messageBytesMax, Math.floor(bufferBytesMax / 16))
}

/** Sends until calls block on a full buffer. Returns the promises of all calls, in order. */
export function sendUntilFull(channel: BulkChannel): Promise<void>[] {
  const bytes = channel.messageBytesMax
  const count = Math.ceil((3 * channel.bufferBytesMax) / bytes)
  return range(0, count).map(async (number) => await channel.send(numbered(number, bytes)))
}

/** Resolves with the detail of the next event of that type. */
export function nextEvent<Type extends 'suspended' | 'resumed' | 'closed'>(
  channel: BulkChannel,
  type: Type,
): Promise<unknown> {
  return new Promise((resolve) => {
    channel.addEventListener(type, ({ detail }) => resolve(detail), { once: true })
  })
}

/** Creates a case that passes the setup to `body` and disposes of it afterwards. */
export function caseOf(
  name: string,
  body: (setup: BulkChannelSetup) => Promise<void>,
): { name: string; run(setup: () => Promise<BulkChannelSetup>): Promise<void> } {
  return {
    name,
    run: async (setup) => {
      await using channels = await setup()
      await body(channels)
    },
  }
}
