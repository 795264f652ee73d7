import { createMemoryChannelPair } from '@mycelium/interface/testing'
import { expect, test } from 'vitest'
import { UNDERWAY_BYTES_MAX } from '../src/constants.ts'
import { FrameSender } from '../src/frame-sender.ts'

const MESSAGE_BYTES = UNDERWAY_BYTES_MAX / 2

test('only frames are dropped above the limit, and capacity recovers later', async () => {
  const { opener, acceptor } = createMemoryChannelPair({
    bufferBytesMax: 2 * UNDERWAY_BYTES_MAX,
    messageBytesMax: MESSAGE_BYTES,
  })
  const sender = new FrameSender(opener)
  const [half, one] = [new Uint8Array(MESSAGE_BYTES), new Uint8Array(1)]
  expect(sender.send([half], true)).toBe(true)
  expect(sender.send([half], true)).toBe(true)
  expect(sender.send([one], true)).toBe(false)
  expect(sender.send([one], false)).toBe(true)
  const received = acceptor.receive()
  for (const length of [MESSAGE_BYTES, MESSAGE_BYTES, 1]) {
    expect((await received.next()).value?.bytes).toHaveLength(length)
  }
  await opener.flush()
  expect(sender.send([one], true)).toBe(true)
})

test('a channel that stops accepting data is abandoned', async () => {
  const { opener, acceptor } = createMemoryChannelPair({ bufferBytesMax: 16, messageBytesMax: 8 })
  const sender = new FrameSender(opener)
  const closed = new Promise((resolve) => {
    opener.addEventListener('closed', ({ detail }) => resolve(detail.reason))
  })
  for (let count = 0; count < 2_000; count++) sender.send([new Uint8Array(8)], false)
  expect(await closed).toMatchObject({ code: 'ERR_BULK_QUEUE_FULL' })
  expect(acceptor.state).toBe('closed')
})
