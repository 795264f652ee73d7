/** Tests the wrapper through which a guest reads, writes and flushes its volume. */
import { createMemoryDisk, blockVolumeCases, type MemoryDisk } from '@mycelium/interface/testing'
import type { BlockVolume } from '@mycelium/interface'
import { describe, expect, it, test, vi } from 'vitest'
import { type DiskUser, EPOCH_BYTES_MAX, ServedDisk } from '../../src/disk/served-disk.ts'

const BLOCK = 4_096
const SIZE_BYTES = 16_384 * BLOCK
const FREE: DiskUser = {
  admit: () => undefined,
  full: () => {},
  isCovered: () => false,
  failed: () => false,
  broken: () => {},
}

function serve(user: Partial<DiskUser> = {}): { readonly disk: MemoryDisk; served: ServedDisk } {
  const disk = createMemoryDisk({ sizeBytes: SIZE_BYTES })
  const served = new ServedDisk(disk.open({ writer: 1n }))
  served.use(Promise.resolve({ ...FREE, ...user }))
  return { disk, served }
}

const block = (tag: number, count = 1): Uint8Array => new Uint8Array(count * BLOCK).fill(tag)

/** Returns whether `work` settles within one turn of the event loop. */
async function isDone(work: Promise<unknown>): Promise<boolean> {
  const settled = work.then(
    () => true,
    () => true,
  )
  const turn = new Promise<false>((resolve) => setImmediate(() => resolve(false)))
  return await Promise.race([settled, turn])
}

describe('the disk of a guest with a budget', () => {
  function serveFull() {
    const budget = { hasRoom: () => false, add: vi.fn() }
    const { served } = serve({ budget })
    served.isLogging = served.isDigesting = true
    return { served, budget }
  }

  test.each([
    ['a checkpoint', (served: ServedDisk) => served.stopping()],
    ['an external pause', (served: ServedDisk) => served.pausedByOther(true)],
  ])('delays requests until %s, for which QEMU waits for them', async (_, pause) => {
    const { served, budget } = serveFull()
    await served.flush()
    const requests = [served.read(0, block(0)), served.write(BLOCK, block(1))]
    expect(await isDone(Promise.race(requests))).toBe(false)
    pause(served)
    await Promise.all(requests)
    expect(budget.add.mock.calls.map(([kind]) => kind)).toEqual(['reads', 'writes'])
    expect(served.captureReads()).toMatchObject([{ offset: 0, length: BLOCK }])
  })

  test('neither delays nor records the reads of a resync', async () => {
    const { served } = serveFull()
    await served.flush()
    await served.aside.read(0, block(0))
    expect(served.captureReads()).toEqual([])
  })

  test('does not record a read that outlasts its checkpoint', async () => {
    const { served } = serve()
    served.isDigesting = true
    const read = served.read(0, block(0))
    served.captureReads()
    await read
    expect(served.captureReads()).toEqual([])
  })
})

describe('the disk of a guest', () => {
  test('delays writes until the disk is marked as used, but serves reads', async () => {
    const disk = createMemoryDisk({ sizeBytes: SIZE_BYTES })
    const served = new ServedDisk(disk.open({ writer: 1n }))
    const marked = Promise.withResolvers<DiskUser>()
    served.use(marked.promise)
    const written = served.write(0, block(1))
    await served.read(0, new Uint8Array(BLOCK))
    expect(await isDone(written)).toBe(false)
    marked.resolve(FREE)
    await written
  })

  test('flushes the volume only if a write has ended since the last flush began', async () => {
    const volume = createMemoryDisk({ sizeBytes: SIZE_BYTES }).open({ writer: 1n })
    const flush = vi.spyOn(volume, 'flush')
    const served = new ServedDisk(volume)
    served.use(Promise.resolve(FREE))
    for (let count = 0; count < 2; count++) await served.flush()
    expect(flush).toHaveBeenCalledTimes(1)
    await served.write(0, block(1))
    flush.mockRejectedValueOnce(new Error('it fails'))
    await expect(served.flush()).rejects.toThrow('it fails')
    flush.mockImplementationOnce(() => served.write(0, block(2)))
    for (let count = 0; count < 3; count++) await served.flush()
    expect(flush).toHaveBeenCalledTimes(4)
  })

  test('logs the writes between two captures, in order', async () => {
    const { served } = serve()
    await served.write(0, block(1))
    served.isLogging = true
    await Promise.all([
      served.write(0, block(2)),
      served.discard(0, BLOCK),
      served.write(0, block(3)),
    ])
    const tags = served.capture().map(({ bytes }) => bytes?.[0])
    expect(tags).toEqual([2, undefined, 3])
    expect(served.capture()).toEqual([])
    const found = new Uint8Array(BLOCK)
    await served.read(0, found)
    expect(found[0]).toBe(3)
  })

  test('blocks writes above the checkpoint limit, unless the guest is stopping', async () => {
    let wanted = 0
    const { served } = serve({ full: () => wanted++ })
    served.isLogging = true
    const blocks = EPOCH_BYTES_MAX / BLOCK
    await served.write(0, block(1, blocks))
    const [next, afterNext] = [served.write(0, block(2)), served.write(0, block(3))]
    expect([await isDone(next), wanted]).toEqual([false, 2])
    served.capture()
    await Promise.all([next, afterNext])

    await served.write(0, block(4, blocks))
    const waiting = served.write(0, block(5))
    expect(await isDone(waiting)).toBe(false)
    served.stopping()
    await waiting
    await served.write(0, block(6))
    served.stopped()
    expect(served.capture().map(({ bytes }) => bytes?.[0])).toEqual([2, 3, 4, 5, 6])
  })

  test('completes a flush early when the guest stops, and delays later writes', async () => {
    let isCovered = false
    const { disk, served } = serve({ isCovered: () => isCovered })
    const flush = Promise.withResolvers<void>()
    disk.onOperation = ({ type }) => (type === 'flush' ? flush.promise : undefined)
    served.stopping()
    expect(await isDone(served.flush())).toBe(false) // No standby has the data.
    isCovered = true
    served.stopped()
    const flushed = served.flush()
    expect(await isDone(flushed)).toBe(false)
    served.stopping()
    await flushed
    served.stopped()
    // Later writes wait, or a power failure could keep them and lose earlier flushed ones.
    const later = served.write(0, block(1))
    expect(await isDone(later)).toBe(false)
    const found = block(7)
    await served.read(0, found)
    expect(found[0]).toBe(0)
    expect(served.unsettled).toBeDefined()
    flush.resolve()
    await Promise.all([served.unsettled, later])
    expect(served.unsettled).toBeUndefined()
  })

  test('does not complete a flush early if the last standby left meanwhile', async () => {
    let isCovered = true
    const { disk, served } = serve({ isCovered: () => isCovered })
    disk.onOperation = () => new Promise(() => {})
    const flushed = served.flush()
    expect(await isDone(flushed)).toBe(false)
    isCovered = false
    served.stopping()
    expect(await isDone(flushed)).toBe(false)
  })

  test('hides disk errors from a guest that will resume on another host', async () => {
    let isElsewhere = false
    const { disk, served } = serve({ failed: () => isElsewhere })
    const broken = Object.assign(new Error('broken'), { code: 'ERR_VOLUME_IO' })
    disk.onOperation = () => Promise.reject(broken)
    const work = (): Promise<void>[] => [
      served.write(0, block(1)),
      served.read(0, block(1)),
      served.flush(),
    ]
    for (const one of work()) await expect(one).rejects.toBe(broken)
    isElsewhere = true
    const held = work()
    for (const one of held) expect(await isDone(one)).toBe(false)
    const ended = new Error('QEMU is gone')
    served.end(ended)
    for (const one of held) await expect(one).rejects.toBe(ended)
  })
})

describe('the flushes in a pause', () => {
  /** Returns a covered disk with one write, whose syncs never end. */
  async function serveWritten(): Promise<ServedDisk> {
    const { disk, served } = serve({ isCovered: () => true })
    await served.write(0, block(1))
    disk.onOperation = ({ type }) => (type === 'flush' ? new Promise(() => {}) : undefined)
    return served
  }

  async function pause(served: ServedDisk, flushes: number): Promise<void> {
    served.stopping(2)
    for (let count = 0; count < flushes; count++) await served.flush()
    served.stopped()
  }

  test("delay neither output nor writes if they are QEMU's own", async () => {
    const served = await serveWritten()
    await pause(served, 2)
    expect([served.captureFlush(), served.unsettled]).toEqual([false, undefined])
    await served.write(0, block(2))
  })

  test('include one of the guest if there are more', async () => {
    const served = await serveWritten()
    await pause(served, 3)
    expect(served.unsettled).toBeDefined()
    expect([served.captureFlush(), served.captureFlush()]).toEqual([true, false])
  })

  test('tell nothing any more once there were fewer', async () => {
    const served = await serveWritten()
    await pause(served, 1)
    expect(served.captureFlush()).toBe(true)
    await pause(served, 2)
    expect(served.captureFlush()).toBe(true)
  })

  test('count if the pause fails', async () => {
    const served = await serveWritten()
    served.stopping(2)
    await served.flush()
    served.stopped(false)
    expect(served.captureFlush()).toBe(true)
  })

  test('are synced before output leaves in that pause', async () => {
    const served = await serveWritten()
    served.stopping(2)
    await served.flush()
    expect(served.unsettled).toBeDefined()
  })
})

const NOT_KEPT: readonly string[] = [
  // These cases grow the volume, but a VM's disk has a fixed size.
  'it grows, while open, by zeroes; it never shrinks',
  'what was flushed survives; the rest is old or new',
  'a newer epoch ends all writing for ever',
  'an operation that is aborted before it begins does nothing',
  // Closing is the job of whoever opened the volume.
  'it closes when what is under way has ended, once and for all',
]

describe('the disk of a guest satisfies the volume contract', () => {
  for (const { name, run } of blockVolumeCases.filter((one) => !NOT_KEPT.includes(one.name))) {
    it(name, () =>
      run(async () => {
        const { disk, served } = serve()
        let writer = 1n
        let volume: BlockVolume = served
        return {
          volume,
          restart: async ({ isReadOnly = false } = {}) => {
            disk.losePower()
            volume = isReadOnly ? disk.open() : disk.open({ writer: ++writer })
            return volume
          },
          fence: async () => void disk.open({ writer: ++writer }),
          setFlushFailing: (isFailing) => void (disk.isFlushFailing = isFailing),
          fill: () => void (disk.isFull = true),
          rot: async (offset) => disk.rot(offset),
          [Symbol.asyncDispose]: async () => {},
        }
      }),
    )
  }
})
