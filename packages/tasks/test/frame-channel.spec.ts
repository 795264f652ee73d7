import { createMemoryChannelPair, type MemoryChannelPair } from '@mycelium/interface/testing'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { FrameChannel } from '../src/frame-channel.ts'

const FRAME_BYTES_MAX = 200

interface Pair {
  readonly near: FrameChannel
  readonly far: FrameChannel
  readonly channels: MemoryChannelPair
}

function pairOf(messageBytesMax = 16): Pair {
  const channels = createMemoryChannelPair({ messageBytesMax, bufferBytesMax: 1_600 })
  const frames = { frameBytesMax: FRAME_BYTES_MAX }
  const [near, far] = [channels.opener, channels.acceptor].map(
    (channel) => new FrameChannel(channel, frames),
  )
  return { near, far, channels } as Pair
}

/** Returns the first `count` frames. The reader keeps running afterwards. */
async function take(frames: FrameChannel, count: number): Promise<readonly Uint8Array[]> {
  const taken: Uint8Array[] = []
  const all = Promise.withResolvers<void>()
  const reading = frames.read((body) => {
    taken.push(body.slice())
    if (taken.length === count) all.resolve()
  })
  await Promise.race([all.promise, reading])
  return taken
}

describe('frames over a channel', () => {
  it('arrive intact and in order, for any message size limit', async () => {
    const frame = fc.uint8Array({ minLength: 1, maxLength: FRAME_BYTES_MAX })
    await fc.assert(
      fc.property(
        fc.array(frame, { minLength: 1, maxLength: 20 }),
        fc.integer({ min: 2, max: 300 }),
        async (sent, messageBytesMax) => {
          const { near, far } = pairOf(messageBytesMax)
          for (const one of sent) near.send(one)
          expect(await take(far, sent.length)).toEqual(sent)
        },
      ),
      { numRuns: 50 },
    )
  })

  it('are queued while the other end does not read, except urgent ones', async () => {
    const { near, far } = pairOf()
    const long = new Uint8Array(FRAME_BYTES_MAX)
    for (let count = 0; count < 40; count++) near.send(long)
    const below = near.untilUnsentBelow(5)
    await near.sendUrgent(Uint8Array.of(7))
    expect(near.unsentCount).toBeGreaterThan(5)
    const taken = await take(far, 41)
    expect(taken.findIndex(({ length }) => length === 1)).toBeLessThan(10)
    await below
    expect(near.unsentCount).toBeLessThan(5)
  })

  it('of the maximum size pass, and one byte more aborts the channel', async () => {
    const { near, far, channels } = pairOf()
    near.send(new Uint8Array(FRAME_BYTES_MAX))
    near.send(new Uint8Array(FRAME_BYTES_MAX + 1))
    const lengths: number[] = []
    await expect(far.read(({ length }) => void lengths.push(length))).rejects.toMatchObject({
      code: 'ERR_TASKS_FRAME',
    })
    expect(lengths).toEqual([FRAME_BYTES_MAX])
    expect(channels.opener.state).toBe('closed')
  })

  it.each([
    ['an urgent frame spans several messages', Uint8Array.of(0, 1), 'control'],
    ['parts without bytes', Uint8Array.of(0), 'bulk'],
  ] as const)('refuses %s', async (_, message, priority) => {
    const { far, channels } = pairOf()
    await channels.opener.send(message, { priority })
    await expect(far.read(() => {})).rejects.toMatchObject({ code: 'ERR_TASKS_FRAME' })
  })

  it('end with the channel, on both sides', async () => {
    const { near, far, channels } = pairOf()
    const reading = far.read(() => {})
    await channels.opener.close()
    await reading
    near.send(Uint8Array.of(1))
    await near.sendUrgent(Uint8Array.of(1))
    await near.untilUnsentBelow(1)
    expect([near.unsentCount, channels.acceptor.state]).toEqual([0, 'closed'])
  })

  it('end when their handler fails, without waiting for the other end to read', async () => {
    const { near, far, channels } = pairOf()
    for (let count = 0; count < 40; count++) far.send(new Uint8Array(FRAME_BYTES_MAX))
    near.send(Uint8Array.of(1))
    const reading = far.read(() => Promise.reject(new Error('not this')))
    await expect(reading).rejects.toThrow('not this')
    expect(channels.opener.state).toBe('closed')
  })
})
