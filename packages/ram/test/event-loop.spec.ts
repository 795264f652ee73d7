/**
 * Tests that memory is scanned, copied, hashed, encoded and written off the event loop's thread.
 *
 * While all threads of the pool are blocked, each such call must stay pending and have no effect,
 * and the event loop must keep running. So the machine's speed and load do not matter.
 */
import { execFileSync } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as turn } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createStandby, createBoottimeClock, createPrimary, createRegion } from '../src/index.ts'
import { removeFolder, temporaryFolder } from './kit/folders.ts'
import { bringInSync, channelPair, nextEvent, PAGE } from './kit/cluster.ts'
import { closeReplica, createReplica, OPTIONS } from './native-replica.ts'

const BYTES = 64 * PAGE
/** The number of threads in libuv's pool. */
const THREADS = Number(process.env['UV_THREADPOOL_SIZE'] ?? 4)
const TURNS = 100

const cleanups: (() => unknown)[] = []
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
})

let fifo: string
beforeEach(async () => {
  const folder = await temporaryFolder()
  cleanups.push(() => removeFolder(folder))
  fifo = join(folder, 'fifo')
  execFileSync('mkfifo', [fifo])
})

/** Blocks every thread of the pool in opening a FIFO that has no writer. Returns the release. */
function holdPool(): () => Promise<void> {
  const held = Promise.all(Array.from({ length: THREADS }, () => open(fifo, 'r')))
  return async () => {
    const writer = openSync(fifo, 'r+')
    for (const handle of await held) await handle.close()
    closeSync(writer)
  }
}

/** Asserts that `work` waits for the pool. `check` asserts that it has had no effect yet. */
async function expectBeside<T>(
  name: string,
  work: () => Promise<T>,
  check: () => void = () => {},
): Promise<T> {
  const release = holdPool()
  let isPending = true
  const settle = (): void => {
    isPending = false
  }
  const result = work()
  result.then(settle, settle)
  try {
    for (let turns = 0; turns < TURNS; turns++) await turn()
    expect(isPending, `${name} waits for a thread`).toBe(true)
    check()
  } finally {
    await release()
  }
  return await result
}

describe('the event loop is not blocked by', () => {
  it('any addon call that processes a lot of memory', async () => {
    const replica = await createReplica()
    cleanups.push(() => {
      closeReplica(replica)
    })
    const { addon, memory, bytes, imageMemory, imageBytes, source, image, tracker } = replica
    const payloadOf = (chunk: { readonly bytes: Uint8Array } | undefined): Uint8Array =>
      chunk?.bytes.subarray(addon.chunkHeadBytes) ?? new Uint8Array()
    const holds = (value: number) => (): void => {
      expect(imageBytes.every((byte) => byte === value)).toBe(true)
    }
    bytes.fill(1)
    await expectBeside('openTracker', () => addon.openTracker(memory, { tier: 'shadow' }))
    await expectBeside('scan', () => tracker.scan())
    await expectBeside(
      'seed',
      () => source.seed(),
      () => {
        expect(source.root).toBe(0n)
      },
    )
    const pages = source.shadowPages()
    const { chunk } = await expectBeside('encodeShadow', () => source.encodeShadow(pages, OPTIONS))
    const fills = [{ payload: payloadOf(chunk), checksum: chunk?.checksum ?? 0n }]
    await expectBeside('fill', () => image.fill(fills), holds(0))
    bytes.fill(2)
    await expectBeside('capture', () => source.capture())
    const { root } = source
    const { chunks } = await expectBeside(
      'encode',
      () => source.encode(OPTIONS),
      () => {
        expect(source.root).toBe(root)
      },
    )
    const checksum = chunks[0]?.checksum ?? 0n
    await expectBeside('stage', () => image.stage(payloadOf(chunks[0]), checksum), holds(1))
    await expectBeside('apply', () => image.apply(source.root), holds(1))
    holds(2)()
    await expectBeside('hashPages', () => memory.hashPages())
    const another = addon.createImage(imageMemory)
    cleanups.push(() => {
      another.close()
    })
    await expectBeside(
      'open',
      () => another.open(),
      () => {
        expect(another.root).toBe(0n)
      },
    )
    expect(another.root).toBe(source.root)
  })

  it('any step of a primary or its standby', async () => {
    const [region, other] = [createRegion({ bytes: BYTES }), createRegion({ bytes: BYTES })]
    const primary = createPrimary({ region, clock: createBoottimeClock() })
    other.buffer.fill(3)
    const standby = createStandby({ region: other })
    cleanups.push(async () => {
      await primary.stop()
      await standby.stop()
      region.close()
      other.close()
    })
    const holds = (value: number) => (): void => {
      expect(other.buffer.every((byte) => byte === value)).toBe(true)
    }
    region.buffer.fill(1)
    await expectBeside('start', () => primary.start())
    const pair = channelPair('b')
    primary.attach(pair.opener)
    // The standby did not hash its region when it was created.
    expect(() => standby.hashes()).toThrow(expect.objectContaining({ code: 'ERR_RAM_ORDER' }))
    const hashes = await other.hashPages()
    await expectBeside('attach', () => standby.attach(pair.acceptor), holds(3))
    expect(Buffer.compare(standby.hashes(), hashes)).toBe(0)
    await bringInSync({ primary })
    holds(1)()
    await expectBeside('region.hashPages', () => region.hashPages())
    region.buffer.fill(2)
    const epoch = await primary.beginEpoch()
    await expectBeside('capture', () => epoch.capture())
    await expectBeside('hash', () => epoch.hash())
    const applied = nextEvent(standby, 'applied')
    const { acknowledged } = await expectBeside('seal', () => epoch.seal(), holds(1))
    await applied
    expect((await acknowledged).by).toEqual(['b'])
    holds(2)()
  })
})

describe('with mayBlock', () => {
  it('a small checkpoint needs no pool thread, but a large one does', async () => {
    const bytes = 2_048 * PAGE
    using region = createRegion({ bytes })
    using other = createRegion({ bytes })
    await using primary = createPrimary({ region }, { mayBlock: true })
    await using standby = createStandby({ region: other }, { mayBlock: true })
    await primary.start()
    const pair = channelPair('b')
    primary.attach(pair.opener)
    await standby.attach(pair.acceptor)
    await bringInSync({ primary })
    region.buffer[0] = 1
    const small = await primary.beginEpoch()
    await small.capture() // A comparing tier always needs a pool thread.
    const release = holdPool()
    const { by } = await (await small.seal()).acknowledged
    await release()
    expect({ by, first: other.buffer[0] }).toEqual({ by: ['b'], first: 1 })
    region.buffer.fill(2)
    const large = await primary.beginEpoch()
    await expectBeside('capture', () => large.capture())
    await expectBeside('seal', () => large.seal())
  })
})

describe('a standby that is stopped or promoted while it hashes its region', () => {
  it('rejects the pending attach', async () => {
    const endings = [
      { end: 'stop', outcome: { status: 'fulfilled' } },
      { end: 'promote', outcome: { reason: { code: 'ERR_RAM_NOT_PROMOTABLE' } } },
    ] as const
    for (const { end, outcome } of endings) {
      using region = createRegion({ bytes: BYTES })
      const standby = createStandby({ region })
      const release = holdPool()
      const attached = standby.attach(channelPair('b').acceptor)
      for (let turns = 0; turns < TURNS; turns++) await turn()
      const settled = Promise.allSettled([attached, standby[end]()])
      await release()
      const closed = { reason: { code: 'ERR_RAM_CLOSED' } }
      expect(await settled).toMatchObject([closed, outcome])
    }
  })
})
