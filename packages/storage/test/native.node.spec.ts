/** Compares the native data path with the TypeScript one, and tests the hand-overs between them. */
import { hash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { createSeededRandom } from '@mycelium/simulator'
import { describe, expect, test } from 'vitest'
import { u32 } from '@mycelium/test-support/raw-nbd-client'
import { decodeInvitation, LANE_PURPOSE } from '../src/native/invitation.ts'
import { Guest, noRing } from './nbd-kit.ts'
import { A, B, C, holds, ID, MIB, Network } from './storage-kit.ts'

const BLOCK = 4096
const sizeBytes = 12 * MIB

/** By default, no delegation ends and no mark is cleared just because time passes. */
async function networkWith(
  nodes = [A, B],
  { key, slowMs = 600_000 }: { key?: Uint8Array; slowMs?: number } = {},
): Promise<Network> {
  const network = await Network.of([B])
  await network.start(A, { slowMs })
  await network.start(C, { slowMs, dataPath: 'typescript' })
  await network.engine(A).create(ID, { sizeBytes, ...(key && { key }) }, nodes)
  return network
}

const hashOf = (path: string): string => hash('sha256', readFileSync(path))

test('an engine reports why it is not native, and fails to start if that is required', async () => {
  await using network = await Network.of([A], MIB)
  const reason = 'blocks come from openBlocks'
  expect(network.engine(A).dataPath).toEqual({ kind: 'typescript', reason })
  await network.stop(A)
  await expect(network.start(A, { dataPath: 'native' })).rejects.toMatchObject({
    code: 'ERR_STORAGE_NO_NATIVE',
  })
})

describe.skipIf(noRing)(`the native and TypeScript data paths ${noRing}`, () => {
  test('write identical files', async () => {
    const writes = [
      [0, randomBytes(BLOCK)],
      [4 * MIB - 3 * BLOCK, randomBytes(MIB + BLOCK)], // crosses a checksum page and a mark
      [4 * MIB, Buffer.alloc(2 * BLOCK)],
      [sizeBytes - BLOCK, randomBytes(BLOCK)],
    ] as const
    const found: string[][] = []
    for (const owner of [A, C]) {
      await using network = await networkWith()
      await using guest = await Guest.on(network, owner)
      if (owner === A) await guest.natively()
      const before = network.engine(owner).nativeRequests
      for (const [offset, bytes] of writes) await guest.write(offset, bytes)
      expect(network.engine(owner).nativeRequests - before).toBe(owner === A ? writes.length : 0)
      for (const node of [owner, A, B]) await network.stop(node)
      for (const node of [A, B])
        found.push(
          ['image', 'sums', 'marks', 'marks.2'].map((name) => hashOf(network.fileOf(node, name))),
        )
    }
    expect(found).toEqual(found.map(() => found[0]))
  })

  test('count the bytes for the local replica and for the others', async () => {
    for (const owner of [A, C]) {
      await using network = await networkWith()
      await using guest = await Guest.on(network, owner)
      if (owner === A) await guest.natively()
      await guest.write(0, randomBytes(MIB))
      const [localBytes, remoteBytes] = owner === A ? [MIB, MIB] : [0, 2 * MIB]
      await expect.poll(() => guest.attachment.writes).toEqual({ localBytes, remoteBytes })
    }
  })

  test("read each other's encrypted blocks, and holes", async () => {
    const [key, one, other] = [randomBytes(64), randomBytes(3 * BLOCK), randomBytes(3 * BLOCK)]
    await using network = await networkWith([B], { key })
    await using guest = await Guest.on(network, A, key)
    await guest.natively(() => guest.write(5 * MIB, one))
    expect(await holds(guest.attachment.volume, 5 * MIB, one)).toBe(true)
    await guest.attachment.volume.write(MIB, other)
    const withHole = Buffer.concat([other, Buffer.alloc(BLOCK)])
    await guest.natively(async () => expect(await guest.holds(MIB, withHole)).toBe(true))
    expect(readFileSync(network.fileOf(B)).includes(one.subarray(0, 16))).toBe(false)
  })

  test('interoperate, and the owner logs which replica forces the TypeScript path', async () => {
    await using network = await networkWith([A, C])
    await using guest = await Guest.on(network, A)
    while (!/storage:lane.*"c"/.test(network.logged.join()))
      await guest.write(0, randomBytes(BLOCK))
    expect(network.engine(A).nativeRequests).toBe(0)
    expect(hashOf(network.fileOf(C))).toBe(hashOf(network.fileOf(A)))
    await guest.attachment.volume.moveTo([A, B])
    await guest.natively()
  })

  test('hand over in-flight requests of all kinds on two connections', async () => {
    await using network = await networkWith()
    await using first = await Guest.on(network, A)
    await using second = new Guest(network.engine(A), first.attachment)
    await second.client.go('', false)
    const random = createSeededRandom(1, 'hand-over')
    const model = Buffer.alloc(sizeBytes)
    const work = async (share: number): Promise<void> => {
      const guest = share % 2 ? first : second
      for (let step = 0; step < 8; step++) {
        const unit = random.below(30) === 0 ? 100 : BLOCK
        const offset = share * MIB + random.below(50) * unit
        const length = (1 + random.below(random.below(8) ? 3 : 200)) * unit
        const bytes = model.subarray(offset, offset + length)
        expect(await guest.holds(offset, bytes)).toBe(true)
        await guest.write(offset, bytes.fill(randomBytes(61)), Number(random.below(8) === 0))
        if (random.below(60) === 0) await guest.attachment.volume.flush()
      }
    }
    for (let round = 0; round < 4; round++) {
      await first.natively()
      await Promise.all(Array.from({ length: sizeBytes / MIB }, (_, share) => work(share)))
    }
    for (const node of [A, B]) expect(hashOf(network.fileOf(node))).toBe(hash('sha256', model))
    await first.write(0, model.reverse()) // more than the thread takes at once
    expect(await second.holds(0, model)).toBe(true)
    expect(await first.attachment.volume.scrub()).toEqual({ repairedBytes: 0, lostBytes: 0 })
  })
})

describe.skipIf(noRing)(`the native path ${noRing}`, () => {
  test('repairs a corrupt block and never returns it', async () => {
    await using network = await networkWith()
    await using guest = await Guest.on(network, A)
    const bytes = randomBytes(2 * BLOCK)
    await guest.natively(() => guest.write(0, bytes))
    await network.spoil(A, BLOCK + 7)
    expect(await guest.holds(0, bytes)).toBe(true)
    expect(hashOf(network.fileOf(A))).toBe(hashOf(network.fileOf(B)))
  })

  test('continues without a replica, which gets the missed writes when it returns', async () => {
    await using network = await networkWith([A, B], { slowMs: 5_000 })
    await using guest = await Guest.on(network, A)
    await guest.natively()
    await network.stop(B)
    await guest.write(0, randomBytes(BLOCK))
    await guest.natively()
    await guest.write(9 * MIB, randomBytes(BLOCK))
    await network.start(B)
    await guest.attachment.volume.moveTo([A, B])
    expect(hashOf(network.fileOf(B))).toBe(hashOf(network.fileOf(A)))
    await guest.natively()
  })

  test('hands back unflushed writes if the last replica lost them in a reboot', async () => {
    await using network = await networkWith([B], { slowMs: 20_000 })
    await using guest = await Guest.on(network, A)
    const [one, other] = [randomBytes(MIB), randomBytes(BLOCK)]
    await guest.natively(() => guest.write(0, one))
    await guest.write(2 * MIB, other)
    await network.stop(B)
    for (const offset of [0, MIB - BLOCK, 2 * MIB]) await network.spoil(B, offset)
    await network.start(B, { boot: 'another' })
    expect([await guest.holds(0, one), await guest.holds(2 * MIB, other)]).toEqual([true, true])
  })

  test('rejects requests once the lease is released', async () => {
    await using network = await networkWith([A])
    await using guest = await Guest.on(network, A)
    await guest.natively()
    await network.release()
    expect((await guest.ask({ command: 0, length: BLOCK })).error).toBe(1)
  })

  test('rejects writes beyond the end until the volume has grown', async () => {
    await using network = await networkWith()
    await using guest = await Guest.on(network, A)
    const payload = randomBytes(BLOCK)
    await guest.natively()
    expect((await guest.ask({ command: 1, offset: sizeBytes, payload })).error).toBe(28)
    await guest.natively()
    await guest.attachment.volume.resize(2 * sizeBytes)
    await guest.natively(() => guest.write(sizeBytes, payload))
    expect(await holds(guest.attachment.volume, sizeBytes, payload)).toBe(true)
  })

  test('handles requests sent before the handshake has finished', async () => {
    await using network = await networkWith([A])
    await using first = await Guest.on(network, A)
    const bytes = randomBytes(BLOCK)
    await first.natively(() => first.write(0, bytes))
    await using hasty = new Guest(network.engine(A), first.attachment)
    const { client } = hasty
    await client.greet()
    client.stream.cork()
    client.stream.write(Buffer.concat([Buffer.from('IHAVEOPT'), u32(1), u32(0)])) // EXPORT_NAME
    const cookie = client.send({ command: 0, length: BLOCK })
    client.stream.uncork()
    await client.take(10)
    expect(bytes.equals((await client.receive(cookie)).payload)).toBe(true)
  })

  test('works without a lane that cannot be opened, and logs why', async () => {
    await using network = await networkWith()
    await network.stop(B)
    await network.start(B, { lanes: { hosts: [] } })
    await using guest = await Guest.on(network, A)
    while (!network.logged.join().includes('storage:lane')) await guest.write(0, randomBytes(BLOCK))
    expect(network.logged.join()).toContain('lanes.hosts must not be empty')
  })

  test('accepts one lane per ticket, and closes it with its channel', async () => {
    await using network = await Network.of([A, B])
    const channel = await network.nodes
      .get(A)!
      .channels.open(B, `${LANE_PURPOSE}${ID}.${'0'.repeat(32)}`)
    const { ticket, port } = decodeInvitation((await channel.receive().next()).value!.bytes)
    const knock = (bytes: Uint8Array) => {
      const socket = connect(port, '127.0.0.1')
      socket.write(bytes)
      return socket
    }
    expect(await knock(randomBytes(16)).toArray()).toEqual([])
    const lane = knock(ticket)
    await once(lane, 'data')
    expect(await knock(ticket).toArray()).toEqual([])
    channel.abort(new Error('revoked'))
    await once(lane, 'close')
  })
})
