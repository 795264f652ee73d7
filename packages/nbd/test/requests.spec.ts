/** Tests requests on an in-memory volume whose operations can be stalled and failed. */
import assert from 'node:assert/strict'
import {
  type BlockVolume,
  VOLUME_OPERATIONS_MAX,
  VolumeClosedError,
  VolumeCorruptError,
  VolumeFencedError,
  VolumeFullError,
  VolumeIoError,
} from '@mycelium/interface'
import {
  createMemoryDisk,
  type MemoryDisk,
  type VolumeOperation,
} from '@mycelium/interface/testing'
import { afterEach, beforeEach, describe, test } from 'vitest'
import { PAYLOAD_BYTES_MAX, REQUEST_BYTES_MAX, REQUESTS_MAX } from '../src/constants.ts'
import { createNbdServer, type NbdServer } from '../src/index.ts'
import { type Command, type RawClient, u32 } from '@mycelium/test-support/raw-nbd-client'
import { connectRaw } from './connect-raw.ts'

const [READ, WRITE, DISC, FLUSH, TRIM, CACHE, WRITE_ZEROES, BLOCK_STATUS] = [0, 1, 2, 3, 4, 5, 6, 7]
const [FUA, NO_HOLE, DF, REQ_ONE, FAST_ZERO] = [1, 2, 4, 8, 16]
const [EPERM, EIO, EINVAL, ENOSPC, ENOTSUP, ESHUTDOWN] = [1, 5, 22, 28, 95, 108]

const SIZE = 2 ** 27
let disk: MemoryDisk
let volume: BlockVolume
let server: NbdServer
let clients: RawClient[]
beforeEach(() => {
  disk = createMemoryDisk({ sizeBytes: SIZE })
  volume = disk.open({ writer: 1n })
  server = createNbdServer({ exports: [{ name: '', volume }] })
  clients = []
})
afterEach(async () => {
  for (const client of clients) client.close()
  await server.stop()
})

async function connect(isStructured = true): Promise<RawClient> {
  const client = connectRaw(server)
  clients.push(client)
  await client.go('', isStructured)
  return client
}

async function contentOf(offset: number, length: number): Promise<Buffer> {
  const blocks = Buffer.alloc(8_192)
  await volume.read(0, blocks)
  return blocks.subarray(offset, offset + length)
}

/** Lets all pending asynchronous work run. */
async function rest(): Promise<void> {
  for (let turn = 0; turn < 50; turn++) await new Promise((resolve) => void setImmediate(resolve))
}

for (const isStructured of [true, false]) {
  test(`written data is read back, ${isStructured ? 'structured' : 'simple'}`, async () => {
    const client = await connect(isStructured)
    const payload = Buffer.from('any bytes, anywhere')
    assert.equal((await client.request({ command: WRITE, offset: 4_090, payload })).error, 0)
    const { payload: found } = await client.request({ command: READ, offset: 4_089, length: 20 })
    const expected = Buffer.concat([Buffer.alloc(1), payload])
    const offset = Buffer.from('0000000000000ff9', 'hex')
    assert.deepEqual(found, isStructured ? Buffer.concat([offset, expected]) : expected)
    assert.equal((await client.request({ command: READ, length: 0 })).payload.length, 0)
  })
}

test('handles a payload split across chunks, and several requests in one chunk', async () => {
  const client = await connect()
  const { stream } = client
  const original = stream.write.bind(stream)
  const held: Uint8Array[] = []
  stream.write = (bytes: Uint8Array) => held.push(bytes) > 0
  const payload = Buffer.alloc(100_000, 'piece')
  const requests = [
    client.request({ command: WRITE, payload }),
    client.request({ command: WRITE, offset: 5, payload: Buffer.from('x') }),
    client.request({ command: WRITE, offset: SIZE, payload }), // refused, and skipped
    client.request({ command: FLUSH }),
  ]
  stream.write = original
  const all = Buffer.concat(held)
  for (let at = 0, size = 1; at < all.length; at += size, size = (size * 3) % 9_973) {
    stream.write(all.subarray(at, at + size))
  }
  assert.deepEqual(
    (await Promise.all(requests)).map(({ error }) => error),
    [0, 0, ENOSPC, 0],
  )
  assert.equal((await contentOf(0, 10)).toString(), 'piecexiece')
})

test('client commands map to volume operations', async () => {
  const client = await connect()
  const seen: VolumeOperation[] = []
  disk.onOperation = (operation) => void seen.push(operation)
  const payload = Buffer.alloc(4_096, 1)
  for (const command of [
    { command: WRITE, payload },
    { command: WRITE, payload, flags: FUA },
    { command: WRITE_ZEROES, length: 4_096 },
    { command: WRITE_ZEROES, length: 4_096, flags: FUA | NO_HOLE },
    { command: TRIM, length: 4_096, flags: FUA },
    { command: TRIM, offset: 1, length: 4_096 }, // covers no whole block, so it does nothing
    { command: CACHE, length: 4_096 },
    { command: FLUSH },
  ]) {
    assert.equal((await client.request(command)).error, 0)
  }
  const block = { offset: 0, length: 4_096 }
  assert.deepEqual(seen, [
    { type: 'write', ...block, isFua: false },
    { type: 'write', ...block, isFua: true },
    { type: 'writeZeroes', ...block, isFua: false },
    { type: 'writeZeroes', ...block, isFua: true },
    { type: 'discard', ...block },
    { type: 'flush' },
    { type: 'flush' },
  ])
})

test('block status reports data, zeroes and holes, or one extent with REQ_ONE', async () => {
  const client = await connect()
  await volume.write(4_096, new Uint8Array(4_096).fill(1))
  await volume.writeZeroes(8_192, 4_096, { unmap: false })
  const status = async (flags: number, offset: number, length: number): Promise<string> => {
    const reply = await client.request({ command: BLOCK_STATUS, flags, offset, length })
    assert.equal(reply.chunk, 5)
    return reply.payload.toString('hex').replaceAll(/(.{8})(?=.)/g, '$1 ')
  }
  const [hole, data, zero] = ['00001000 00000003', '00001000 00000000', '00001000 00000002']
  assert.equal(await status(0, 0, 16_384), `00000001 ${hole} ${data} ${zero} ${hole}`)
  assert.equal(await status(REQ_ONE, 0, 16_384), `00000001 ${hole}`)
  assert.equal(await status(0, 4_097, 10), '00000001 0000000a 00000000')
})

describe('errors', () => {
  const cases: readonly (readonly [Command, number])[] = [
    [{ command: 99 }, EINVAL],
    [{ command: READ, length: 1, flags: NO_HOLE }, EINVAL],
    [{ command: WRITE, payload: Buffer.of(1), flags: DF }, EINVAL],
    [{ command: FLUSH, flags: 2 ** 15 }, EINVAL],
    [{ command: FLUSH, length: 1 }, EINVAL],
    [{ command: READ, offset: SIZE - 1, length: 2 }, EINVAL],
    [{ command: READ, offset: Number.MAX_SAFE_INTEGER, length: 2 }, EINVAL],
    [{ command: TRIM, offset: SIZE, length: 1 }, EINVAL],
    [{ command: CACHE, offset: SIZE, length: 1 }, EINVAL],
    [{ command: BLOCK_STATUS, offset: SIZE, length: 1 }, EINVAL],
    [{ command: BLOCK_STATUS, length: 0 }, EINVAL],
    [{ command: WRITE, offset: SIZE, payload: Buffer.of(1) }, ENOSPC],
    [{ command: WRITE_ZEROES, offset: SIZE, length: 1 }, ENOSPC],
    [{ command: WRITE_ZEROES, length: 1, flags: FAST_ZERO }, ENOTSUP],
    [{ command: READ, length: PAYLOAD_BYTES_MAX + 1 }, EINVAL],
    [{ command: WRITE, payload: Buffer.alloc(PAYLOAD_BYTES_MAX + 1) }, EINVAL],
    [{ command: READ, length: PAYLOAD_BYTES_MAX, flags: DF | FUA }, 0],
    [{ command: WRITE, payload: Buffer.alloc(PAYLOAD_BYTES_MAX) }, 0],
  ]

  test('each invalid request gets its own error, and the connection stays open', async () => {
    const client = await connect()
    for (const [command, error] of cases) {
      const { payload: _, ...shown } = command
      assert.equal((await client.request(command)).error, error, JSON.stringify(shown))
    }
  })

  test('without structured replies there are no messages and no DF', async () => {
    const client = await connect(false)
    const refused = await client.request({ command: READ, length: 1, flags: DF })
    assert.deepEqual(refused, { error: EINVAL, chunk: -1, payload: Buffer.alloc(0) })
    assert.equal((await client.request({ command: BLOCK_STATUS, length: 1 })).error, EINVAL)
  })

  test('a read-only volume rejects writes with EPERM', async () => {
    server.setExports([{ name: '', volume: disk.open() }])
    const client = await connect()
    const payload = Buffer.alloc(70_000)
    for (const command of [
      { command: WRITE, payload },
      { command: WRITE_ZEROES, length: 1 },
      { command: TRIM, length: 1 },
    ]) {
      assert.equal((await client.request(command)).error, EPERM)
    }
    assert.equal((await client.request({ command: FLUSH })).error, 0)
    assert.equal((await client.request({ command: READ, length: 1 })).error, 0)
  })

  test('volume errors map to NBD errors, with their message', async () => {
    const client = await connect()
    for (const [error, number] of [
      [new VolumeFullError('v'), ENOSPC],
      [new VolumeFencedError('v'), EPERM],
      [new VolumeClosedError('v'), ESHUTDOWN],
      [new VolumeCorruptError('v', 0), EIO],
      [new VolumeIoError('v', 'why'), EIO],
      [new Error('ö'.repeat(5_000)), EIO],
    ] as const) {
      disk.onOperation = () => {
        throw error
      }
      const reply = await client.request({ command: READ, length: 1 })
      assert.equal(reply.error, number)
      assert.equal(reply.payload.readUInt16BE(4), reply.payload.length - 6)
      assert.equal(reply.payload.toString('utf8', 6), error.message.slice(0, 1_000))
    }
  })
})

describe('many requests', () => {
  /** Stalls all operations. Each function in `held` resumes one, the oldest first. */
  function hold(): { readonly held: (() => void)[]; release(): void } {
    const held: (() => void)[] = []
    disk.onOperation = () => new Promise((resolve) => void held.push(resolve))
    return {
      held,
      release: () => {
        disk.onOperation = undefined
        for (const go of held) go()
      },
    }
  }

  test('are answered in completion order', async () => {
    const client = await connect()
    const { held, release } = hold()
    const order: string[] = []
    const say = (name: string) => () => void order.push(name)
    const first = client.request({ command: READ, length: 1 }).then(say('first'))
    const second = client.request({ command: READ, length: 1 }).then(say('second'))
    await rest()
    held[1]?.()
    await second
    release()
    await first
    assert.deepEqual(order, ['second', 'first'])
  })

  test('of one connection are accepted up to the limit, and the rest wait', async () => {
    const client = await connect()
    const { held, release } = hold()
    const all = Array.from({ length: REQUESTS_MAX + 1 }, () =>
      client.request({ command: READ, length: 1 }),
    )
    await rest()
    assert.equal(held.length, REQUESTS_MAX)
    held[0]?.()
    await rest()
    assert.equal(held.length, REQUESTS_MAX + 1)
    release()
    await Promise.all(all)
  })

  test('use bounded memory, for incoming payloads and for unread responses', async () => {
    const bytes = PAYLOAD_BYTES_MAX / 4
    const fits = REQUEST_BYTES_MAX / bytes
    let begun = 0
    disk.onOperation = () => void begun++
    for (const command of [
      { command: READ, length: bytes },
      { command: WRITE, payload: Buffer.alloc(bytes) },
    ]) {
      const client = await connect()
      for (const _ of ['once', 'and again']) {
        const { held, release } =
          command.command === WRITE ? hold() : { held: [], release: () => {} }
        begun = 0
        const replies = Array.from({ length: fits + 2 }, () => client.send(command))
        await rest()
        // The client's stream reads one response ahead, which can admit one more read.
        const count = begun + held.length
        assert.ok(count === fits || (count === fits + 1 && command.command === READ), `${count}`)
        release()
        for (const reply of replies) assert.equal((await client.receive(reply)).error, 0)
        disk.onOperation = () => void begun++
      }
    }
  })

  test('of all connections reach the volume only up to its operation limit', async () => {
    const count = Math.ceil((VOLUME_OPERATIONS_MAX + 1) / REQUESTS_MAX)
    const many = await Promise.all(Array.from({ length: count }, () => connect()))
    const { held, release } = hold()
    const all = many.flatMap((client) =>
      Array.from({ length: REQUESTS_MAX }, () => client.request({ command: READ, length: 1 })),
    )
    await rest()
    assert.equal(held.length, VOLUME_OPERATIONS_MAX)
    held[0]?.()
    await rest()
    assert.equal(held.length, VOLUME_OPERATIONS_MAX + 1)
    all.push(...many.map((client) => client.request({ command: READ, length: 1 })))
    await rest()
    assert.equal(held.length, VOLUME_OPERATIONS_MAX + 1)
    release()
    await Promise.all(all)
  })
})

describe('closing', () => {
  test('a connection waits for its pending requests', async () => {
    const client = await connect()
    const go = Promise.withResolvers<void>()
    disk.onOperation = () => go.promise
    const write = client.request({ command: WRITE, payload: Buffer.of(7) })
    client.stream.write(Buffer.concat([u32(0x25609513), u32(DISC ?? 0), Buffer.alloc(20)]))
    await rest()
    go.resolve()
    assert.equal((await write).error, 0)
    await client.ended()
  })

  test('is immediate on a protocol violation, but stop waits for pending work', async () => {
    const client = await connect()
    const go = Promise.withResolvers<void>()
    disk.onOperation = () => go.promise
    client.send({ command: WRITE, payload: Buffer.of(7) })
    client.stream.write(Buffer.alloc(28))
    await client.ended()
    let isStopped = false
    const stopped = server.stop().then(() => (isStopped = true))
    await rest()
    assert.equal(isStopped, false)
    go.resolve()
    await stopped
  })

  test('affects only the clients of a removed export', async () => {
    const other = createMemoryDisk({ sizeBytes: 4_096 }).open({ writer: 1n })
    const exports = [
      { name: 'stays', volume },
      { name: 'goes', volume: other },
    ]
    server.setExports(exports)
    const [stays, goes] = [connectRaw(server), connectRaw(server)]
    clients.push(stays, goes)
    await stays.go('stays')
    await goes.go('goes')
    server.setExports([...exports.slice(0, 1), { name: 'new', volume: other }])
    await goes.ended()
    assert.equal((await stays.request({ command: READ, length: 1 })).error, 0)
    server.setExports([{ name: 'stays', volume: other }])
    await stays.ended()
  })

  test('the server completes only when no volume is in use', async () => {
    const client = await connect()
    const go = Promise.withResolvers<void>()
    disk.onOperation = () => go.promise
    const write = client.request({ command: WRITE, payload: Buffer.of(7) })
    await rest()
    let isStopped = false
    const stopped = server.stop().then(() => (isStopped = true))
    await rest()
    assert.equal(isStopped, false)
    go.resolve()
    assert.equal((await write).error, 0)
    await client.ended()
    await stopped
    await assert.rejects(server.start(), { code: 'ERR_NBD_CLOSED' })
    await connectRaw(server).ended()
  })
})

test('a volume can grow while it is served', async () => {
  const client = await connect()
  await volume.resize(SIZE + 4_096)
  assert.equal((await client.request({ command: READ, offset: SIZE, length: 1 })).error, 0)
})

test('concurrent partial writes to one block through two exports are all kept', async () => {
  server.setExports([])
  server.setExports([
    { name: 'a', volume },
    { name: 'b', volume },
  ])
  const both = [connectRaw(server), connectRaw(server)]
  clients.push(...both)
  await both[0]?.go('a')
  await both[1]?.go('b')
  disk.onOperation = () => new Promise((resolve) => void setImmediate(resolve))
  const parts = Array.from({ length: 16 }, (_, at) =>
    both[at % 2]?.request({ command: WRITE, offset: at, payload: Buffer.of(65 + at) }),
  )
  await Promise.all(parts)
  assert.equal((await contentOf(0, 16)).toString(), 'ABCDEFGHIJKLMNOP')
})

test('flush covers what was written over another connection', async () => {
  const [one, other] = [await connect(), await connect()]
  await one.request({ command: WRITE, payload: Buffer.alloc(4_096, 5) })
  await other.request({ command: FLUSH })
  disk.losePower()
  const found = new Uint8Array(4_096)
  await disk.open().read(0, found)
  assert.ok(found.every((byte) => byte === 5))
})
