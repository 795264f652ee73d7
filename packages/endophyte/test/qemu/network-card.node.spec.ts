import { mkdtemp, rm } from 'node:fs/promises'
import { connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { CARD_BYTES_MAX, NetworkCard } from '../../src/qemu/network-card.ts'

const FRAME_BYTES = 1_514

/** Returns both ends of a socket connection like the one to QEMU. */
async function cable(): Promise<readonly [ours: Socket, guests: Socket]> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-card-'))
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(join(folder, 'cable'), resolve))
  const accepted = new Promise<Socket>((resolve) => server.once('connection', resolve))
  const ours = connect(join(folder, 'cable'))
  const guests = await accepted
  onTestFinished(async () => {
    ours.destroy()
    guests.destroy()
    server.close()
    await rm(folder, { recursive: true })
  })
  return [ours, guests]
}

function frames(count: number): Buffer {
  const bytes = Buffer.alloc(count * (4 + FRAME_BYTES))
  for (let at = 0; at < bytes.length; at += 4 + FRAME_BYTES) bytes.writeUInt32BE(FRAME_BYTES, at)
  return bytes
}

test('drained() resolves after all frames sent earlier were delivered', async () => {
  const [ours, guests] = await cable()
  let told = 0
  const card = new NetworkCard(ours, {
    onFrames: ({ length }) => (told += length),
    onBroken: (error) => {
      throw error
    },
  })
  let sent = 0
  for (const count of [1, 90, 0, 90]) {
    guests.write(frames(count)) // The write completes at once, because the socket buffer has room.
    sent += frames(count).length
    expect(guests.writableLength).toBe(0)
    await card.drained()
    expect(told).toBe(sent)
  }
})

test('drops frames above the buffer limit if the guest does not read them', async () => {
  const [ours, guests] = await cable()
  guests.pause()
  const card = new NetworkCard(ours, { onFrames: () => {}, onBroken: () => {} })
  const batch = frames(100)
  for (let bytes = 0; bytes < 2 * CARD_BYTES_MAX; bytes += batch.length) card.deliver(batch)
  expect(ours.writableLength).toBeLessThanOrEqual(CARD_BYTES_MAX)
  expect(ours.writableLength).toBeGreaterThan(CARD_BYTES_MAX - batch.length)
  ours.destroy()
  card.deliver(batch) // Nothing receives this.
})

test('a malformed stream closes the card and reports an error', async () => {
  const [ours, guests] = await cable()
  const broken = new Promise((resolve) => {
    new NetworkCard(ours, { onFrames: () => {}, onBroken: resolve })
  })
  guests.write(Buffer.alloc(4, 0xff))
  expect(await broken).toMatchObject({ code: 'ERR_ENDOPHYTE_NETWORK_STREAM' })
  expect(ours.destroyed).toBe(true)
})

test('an answered frame goes no further, and an e1000 gets no runt frames', async () => {
  const [ours, guests] = await cable()
  const passed: Uint8Array[] = []
  const card = new NetworkCard(ours, {
    model: 'e1000',
    answer: ([first]) => (first === 7 ? Uint8Array.of(0, 0, 0, 1, 8) : undefined),
    onFrames: (run) => passed.push(run),
    onBroken: (error) => expect.unreachable(error.message),
  })
  guests.write(Buffer.concat([frames(1), Buffer.of(0, 0, 0, 1, 7), frames(2)]))
  await card.drained()
  expect(Buffer.concat(passed)).toEqual(frames(3))
  card.deliver(frames(1))
  ours.end()
  const padded = [Buffer.of(0, 0, 0, 60, 8), Buffer.alloc(59), frames(1)]
  expect(Buffer.concat(await guests.toArray())).toEqual(Buffer.concat(padded))
})

test('sends the time once to a guest that was loaded, although it has not asked', async () => {
  const [ours, guests] = await cable()
  const card = new NetworkCard(ours, { onFrames: () => {}, onBroken: () => {} })
  card.wasPaused(1_000)
  card.wasLoaded('52:54:00:12:34:56')
  card.wasPaused(0)
  card.wasPaused(1_000)
  ours.end()
  const sent = Buffer.concat(await guests.toArray())
  expect(sent).toHaveLength(64)
  expect(sent.toString('hex', 0, 22)).toBe('0000003c52540012345652540012345688b574696d65')
  expect(sent.readBigUInt64BE(22)).toBeGreaterThan(0n)
})
