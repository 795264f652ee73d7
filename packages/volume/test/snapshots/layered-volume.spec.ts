import {
  blockVolumeCases,
  type BlockVolumeSetup,
  VOLUME_BLOCKS_MIN,
} from '@mycelium/interface/testing'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { BLOCK_BYTES, CHUNK_BYTES, SNAPSHOTS_MAX } from '../../src/constants.ts'
import { contentOf, Machine } from './snapshot-kit.ts'

const noSpace = (): Error => Object.assign(new Error('no space'), { code: 'ENOSPC' })
const block = (value: number): Buffer => Buffer.alloc(BLOCK_BYTES, value)

describe('a volume with a snapshot meets the BlockVolume contract', () => {
  async function setup(): Promise<BlockVolumeSetup> {
    const machine = new Machine(VOLUME_BLOCKS_MIN * BLOCK_BYTES)
    const lost = new AbortController()
    let epoch = 1n
    const volume = await machine.open({ writer: { epoch, lost: lost.signal } })
    await volume.takeSnapshot('blank')
    return {
      volume,
      restart: async ({ isReadOnly = false } = {}) => {
        await machine.losePower()
        return await machine.open({ writer: isReadOnly ? undefined : { epoch: ++epoch } })
      },
      fence: async () => lost.abort(),
      setFlushFailing: (isFailing) => void (machine.live.image.isSyncFailing = isFailing),
      fill: () => void (machine.live.image.isFull = machine.live.sums.isFull = true),
      rot: (offset) => machine.live.image.rot(offset),
      [Symbol.asyncDispose]: () => machine.volume[Symbol.asyncDispose](),
    }
  }
  for (const { name, run } of blockVolumeCases) it(name, () => run(setup))
})

/** Returns a machine with the snapshots a, b and c, in which every block holds 1, 2 and 3. */
async function withThreeSnapshots(): Promise<Machine> {
  const machine = new Machine(2 * CHUNK_BYTES)
  const volume = await machine.open()
  onTestFinished(() => machine.volume[Symbol.asyncDispose]())
  for (const [at, name] of ['a', 'b', 'c'].entries()) {
    await volume.write(0, Buffer.alloc(volume.sizeBytes, at + 1))
    await volume.takeSnapshot(name)
  }
  return machine
}

const namesIn = ({ volume }: Machine): string => volume.snapshots.map(({ name }) => name).join('')
const valuesIn = async ({ volume }: Machine, name?: string): Promise<number[]> => [
  ...new Set(await contentOf(name ? volume.openSnapshot(name) : volume)),
]

describe('on a full disk', () => {
  function setFull({ opened }: Machine, isFull: boolean): void {
    for (const name of ['3.chunks', '3.blocks']) opened.get(name)!.isFull = isFull
  }

  function fill(machine: Machine, until: string): void {
    setFull(machine, true)
    machine.beforeChange = (what) => {
      if (what === `remove ${until}`) setFull(machine, false)
      if (!what.startsWith('remove')) throw noSpace()
    }
  }

  it('writes drop only as many snapshots as they need, oldest first', async () => {
    const machine = await withThreeSnapshots()
    const view = machine.volume.openSnapshot('a')
    fill(machine, '1.chunks')
    await Promise.all([0, CHUNK_BYTES].map((offset) => machine.volume.write(offset, block(9))))
    expect([machine.dropped, namesIn(machine)]).toEqual([['a'], 'bc'])
    await expect(contentOf(view)).rejects.toMatchObject({ code: 'ERR_VOLUME_SNAPSHOT_NOT_FOUND' })
    await machine.losePower()
    await machine.open()
    expect([namesIn(machine), await valuesIn(machine, 'c')]).toEqual(['bc', [3]])
  })

  it('the oldest snapshot can be removed, and no new one can be taken', async () => {
    const machine = await withThreeSnapshots()
    fill(machine, 'never')
    const full = { code: 'ERR_VOLUME_FULL' }
    await expect(machine.volume.takeSnapshot('d')).rejects.toMatchObject(full)
    await machine.volume.removeSnapshot('a')
    expect([machine.dropped, namesIn(machine)]).toEqual([[], 'bc'])
  })

  it('a flush that fails drops nothing, because free space would not help', async () => {
    const machine = await withThreeSnapshots()
    machine.live.image.sync = () =>
      Promise.reject(Object.assign(noSpace(), { syscall: 'fdatasync' }))
    await expect(machine.volume.write(0, block(9), { fua: true })).rejects.toThrow('no space left')
    expect(namesIn(machine)).toBe('abc')
  })

  it('a rollback that lacks space is refused, and leaves the volume usable', async () => {
    const machine = await withThreeSnapshots()
    machine.freeBytes = 2 ** 20 + CHUNK_BYTES
    await expect(machine.volume.rollBack('a')).rejects.toThrow('free 1 MiB for this rollback')
    machine.freeBytes += CHUNK_BYTES
    fill(machine, 'never')
    await expect(machine.volume.rollBack('a')).rejects.toThrow(/no space left$/)
    expect(await valuesIn(machine)).toEqual([3])
  })

  it('a rollback that has begun blocks the volume, and the next open finishes it', async () => {
    const machine = await withThreeSnapshots()
    setFull(machine, true)
    await expect(machine.volume.rollBack('a')).rejects.toMatchObject({ code: 'ERR_VOLUME_FULL' })
    await expect(valuesIn(machine)).rejects.toThrow('a rollback is unfinished')
    await machine.losePower()
    await expect(machine.open({ writer: undefined })).rejects.toThrow('a rollback is unfinished')
    await machine.open()
    expect([await valuesIn(machine), await valuesIn(machine, 'c')]).toEqual([[1], [3]])
  })

  it('a removal that cannot merge harms no snapshot, and the next open retries', async () => {
    const machine = await withThreeSnapshots()
    await machine.volume.takeSnapshot('d')
    await machine.volume.write(0, block(9))
    setFull(machine, true)
    await expect(machine.volume.removeSnapshot('d')).rejects.toThrow('no space left')
    setFull(machine, false)
    await machine.volume.write(0, block(8))
    expect([namesIn(machine), await valuesIn(machine, 'c')]).toEqual(['abc', [3]])
    await machine.losePower()
    await machine.open()
    await vi.waitFor(() => expect(machine.stored.size).toBe(12))
    expect(await valuesIn(machine, 'c')).toEqual([3])
  })
})

it('stays blocked if the end of a rollback is not recorded, as it would repeat', async () => {
  const machine = await withThreeSnapshots()
  let count = 0
  machine.beforeChange = () => {
    if (++count === 2) throw noSpace()
  }
  await expect(machine.volume.rollBack('a')).rejects.toThrow('no space left')
  await expect(machine.volume.write(0, block(9))).rejects.toThrow('a rollback is unfinished')
})

it('a read of a snapshot is not fooled by a write that overtakes it', async () => {
  const machine = await withThreeSnapshots()
  const live = machine.live.volume
  const read = live.read.bind(live)
  live.read = async (...args) => {
    live.read = read
    await machine.volume.write(0, block(9))
    await read(...args)
  }
  expect(await valuesIn(machine, 'c')).toEqual([3])
})

describe('damage', () => {
  const corrupt = { code: 'ERR_VOLUME_CORRUPT' }

  it('to saved data is reported, and refuses a rollback before it changes anything', async () => {
    const machine = await withThreeSnapshots()
    await machine.opened.get('1.chunks')!.rot(CHUNK_BYTES + 5)
    await expect(valuesIn(machine, 'a')).rejects.toMatchObject({ ...corrupt, offset: CHUNK_BYTES })
    await expect(machine.volume.rollBack('a')).rejects.toMatchObject(corrupt)
    expect([await valuesIn(machine), await valuesIn(machine, 'b')]).toEqual([[3], [2]])
  })

  it('to the image can be repaired by a write, and stays damage in the snapshot', async () => {
    const machine = await withThreeSnapshots()
    await machine.live.image.rot(7)
    await machine.volume.write(0, block(3))
    expect(await valuesIn(machine)).toEqual([3])
    await expect(valuesIn(machine, 'c')).rejects.toMatchObject(corrupt)
  })

  it('by a missing file loses that snapshot and the older ones, which need it', async () => {
    const machine = await withThreeSnapshots()
    await machine.losePower()
    machine.stored.delete('2.chunks')
    await machine.open()
    expect([machine.dropped, namesIn(machine)]).toEqual([['a', 'b'], 'c'])
    expect([...machine.stored.keys()]).toEqual(['3.table', '3.chunks', '3.blocks', '3.heads'])
  })
})

it('refuses wrong names, writes to a snapshot, and one snapshot too many', async () => {
  const { volume } = await withThreeSnapshots()
  await expect(volume.takeSnapshot('a')).rejects.toThrow('already has a snapshot a')
  await expect(volume.takeSnapshot('../a')).rejects.toThrow(RangeError)
  await expect(volume.rollBack('z')).rejects.toThrow('has no snapshot z')
  await expect(volume.changesSince('b', { to: 'a' })).rejects.toThrow(RangeError)
  await expect(volume.openSnapshot('a').write(0, block(1))).rejects.toThrow('read-only')
  for (let at = 3; at < SNAPSHOTS_MAX; at++) await volume.takeSnapshot(`${at}`)
  await expect(volume.takeSnapshot('more')).rejects.toThrow('remove one first')
})

it('applies overlapping writes in call order, if only the first must save a chunk', async () => {
  const machine = new Machine(2 * CHUNK_BYTES)
  await using volume = await machine.open()
  await volume.takeSnapshot('a')
  await volume.write(0, block(1))
  await Promise.all([volume.write(0, Buffer.alloc(2 * CHUNK_BYTES, 2)), volume.write(0, block(3))])
  expect((await contentOf(volume))[0]).toBe(3)
})
