import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { BlockVolume } from '@mycelium/interface'
import {
  blockVolumeCases,
  type BlockVolumeSetup,
  VOLUME_BLOCKS_MIN,
} from '@mycelium/interface/testing'
import { afterEach, beforeEach, describe, test } from 'vitest'
import { BLOCK_BYTES, REGION_BLOCKS } from '../src/constants.ts'
import { findDamage } from '../src/find-damage.ts'
import { openFileVolume, openVolumeFiles } from '../src/open-file-volume.ts'
import { losePower, openUnreliable } from './file-volume-kit.ts'

let parent: string
let folder: string
beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'mycelium-volume-'))
  folder = join(parent, 'disk')
})
afterEach(() => rmSync(parent, { recursive: true }))

const writer = { epoch: 1n }

async function setup(): Promise<BlockVolumeSetup> {
  const lost = new AbortController()
  const sizeBytes = VOLUME_BLOCKS_MIN * BLOCK_BYTES
  let epoch = 1n
  const open = async (isReadOnly: boolean) => {
    const next = isReadOnly ? {} : { writer: { epoch: epoch++, lost: lost.signal } }
    const files = await openVolumeFiles(folder, { sizeBytes, ...next })
    return openUnreliable(files, files, epoch === 2n && !isReadOnly)
  }
  let opened = await open(false)
  return {
    volume: opened.volume,
    restart: async ({ isReadOnly = false } = {}) => {
      await losePower(opened)
      opened = await open(isReadOnly)
      return opened.volume
    },
    fence: async () => lost.abort(),
    setFlushFailing: (isFailing) => void (opened.image.isSyncFailing = isFailing),
    fill: () => void (opened.image.isFull = opened.sums.isFull = true),
    rot: async (offset) => await opened.image.rot(offset),
    [Symbol.asyncDispose]: async () => await opened.volume[Symbol.asyncDispose](),
  }
}

describe('a volume in a directory meets the BlockVolume contract', () => {
  for (const { name, run } of blockVolumeCases) test(name, () => run(setup))
})

async function readNumber(volume: BlockVolume, at: number): Promise<number> {
  const block = new Uint32Array(BLOCK_BYTES / 4)
  await volume.read(at * BLOCK_BYTES, new Uint8Array(block.buffer))
  assert.ok(block.every((number) => number === block[0]))
  return block[0] ?? 0
}

async function damage(volume: BlockVolume): Promise<readonly number[]> {
  const found: number[] = []
  for await (const offset of findDamage(volume)) found.push(offset)
  return found
}

describe('opening', () => {
  test('creates a private sparse image of the given size, and keeps an existing one', async () => {
    const sizeBytes = 2 ** 40
    const volume = await openFileVolume(folder, { sizeBytes, writer })
    assert.deepEqual([volume.id, volume.sizeBytes, volume.writer], ['disk', sizeBytes, 1n])
    await volume.write(2 ** 39, new Uint8Array(BLOCK_BYTES).fill(7))
    await volume[Symbol.asyncDispose]()
    for (const name of ['image', 'sums', 'volume.json']) {
      const { mode, blocks } = statSync(join(folder, name))
      assert.equal(mode & 0o777, 0o600)
      assert.ok(blocks * 512 < 2 ** 20, `${name} takes ${blocks * 512} bytes`)
    }
    await using again = await openFileVolume(folder, { sizeBytes: BLOCK_BYTES })
    assert.equal(again.sizeBytes, sizeBytes)
    const found = new Uint8Array(BLOCK_BYTES)
    await again.read(2 ** 39, found)
    assert.ok(found.every((byte) => byte === 7))
  })

  test('adopts an external raw image, and detects corruption from then on', async () => {
    mkdirSync(folder, { mode: 0o700 })
    const image = join(folder, 'image')
    const bytes = Buffer.alloc((REGION_BLOCKS + 5) * BLOCK_BYTES + 512, 'from elsewhere')
    writeFileSync(image, bytes, { mode: 0o600 })
    const volume = await openFileVolume(folder, { writer })
    const found = Buffer.alloc(volume.sizeBytes)
    await volume.read(0, found)
    assert.equal(found.length, bytes.length + BLOCK_BYTES - 512)
    assert.equal(found.compare(bytes, 0, bytes.length, 0, bytes.length), 0)
    assert.ok(found.subarray(bytes.length).every((byte) => byte === 0))
    await volume[Symbol.asyncDispose]()
    const turned = readFileSync(image)
    turned[5 * BLOCK_BYTES] = 1
    writeFileSync(image, turned)
    {
      await using again = await openFileVolume(folder, { writer })
      assert.deepEqual(await damage(again), [5 * BLOCK_BYTES])
    }
    rmSync(join(folder, 'sums')) // this declares the content to be correct
    await using accepted = await openFileVolume(folder, { writer })
    assert.deepEqual(await damage(accepted), [])
  })

  test('is exclusive, and fences out older writers', async () => {
    const options = { sizeBytes: BLOCK_BYTES }
    const volume = await openFileVolume(folder, { ...options, writer: { epoch: 5n } })
    await assert.rejects(openFileVolume(folder), { code: 'ERR_VOLUME_LOCKED', folder })
    await volume[Symbol.asyncDispose]()
    const older = openFileVolume(folder, { writer: { epoch: 4n } })
    await assert.rejects(older, { code: 'ERR_VOLUME_FENCED', volume: 'disk' })
    await (await openFileVolume(folder))[Symbol.asyncDispose]()
    await (await openFileVolume(folder, { writer: { epoch: 5n } }))[Symbol.asyncDispose]()
  })

  test('reports errors, and leaks no handles or files', async () => {
    await assert.rejects(openFileVolume(folder), { code: 'ERR_VOLUME_NOT_FOUND', folder })
    assert.equal(existsSync(folder), false)
    await assert.rejects(openFileVolume(folder, { sizeBytes: 100 }), /^RangeError: sizeBytes must/)
    await (await openFileVolume(folder, { sizeBytes: 8_192, writer }))[Symbol.asyncDispose]()
    const header = join(folder, 'volume.json')
    const right = readFileSync(header, 'utf8')
    for (const [text, why] of [
      ['{', 'it is not JSON'],
      ['null', 'its format is undefined, not 1'],
      ['{"format":2}', 'its format is 2, not 1'],
      ['{"format":1,"writer":"x"}', 'it names no writer'],
      [
        '{"format":1,"writer":"1","foreignRegions":-1}',
        'it does not say which regions are foreign',
      ],
    ]) {
      writeFileSync(header, text ?? '')
      const path = join(folder, 'volume.json')
      await assert.rejects(openFileVolume(folder), {
        code: 'ERR_VOLUME_FORMAT',
        message: `${path} cannot be used: ${why}`,
      })
    }
    writeFileSync(header, right)
    chmodSync(join(folder, 'image'), 0o644)
    await assert.rejects(openFileVolume(folder), { code: 'ERR_DISK_UNSAFE_PATH' })
    chmodSync(join(folder, 'image'), 0o600)
    await (await openFileVolume(folder))[Symbol.asyncDispose]()
  })
})

test('discarding or zeroing long ranges frees their space', async () => {
  await using volume = await openFileVolume(folder, { sizeBytes: 2 ** 26, writer })
  const room = (): number => statSync(join(folder, 'image')).blocks * 512
  const bytes = new Uint8Array(2 ** 24).fill(1)
  await volume.write(0, bytes)
  await volume.flush()
  assert.ok(room() >= 2 ** 24)
  await volume.writeZeroes(0, 2 ** 23)
  await volume.discard(2 ** 23, 2 ** 23 - BLOCK_BYTES)
  assert.ok(room() < 2 ** 20, `it still takes ${room()} bytes`)
  const found = new Uint8Array(2 ** 24)
  await volume.read(0, found)
  assert.ok(found.subarray(0, -BLOCK_BYTES).every((byte) => byte === 0))
  assert.ok(found.subarray(-BLOCK_BYTES).every((byte) => byte === 1))
  const kinds = (await volume.extents(0, 2 ** 26)).map(({ kind }) => kind)
  assert.deepEqual(kinds, ['hole', 'data', 'hole'])
  await volume.writeZeroes(0, 2 ** 22, { unmap: false })
  assert.ok(room() >= 2 ** 22)
})

test('kill -9 during writes keeps flushed data and corrupts nothing', async () => {
  const count = 3 * REGION_BLOCKS
  await (
    await openFileVolume(folder, { sizeBytes: count * BLOCK_BYTES, writer })
  )[Symbol.asyncDispose]()
  const program = new URL('programs/write-blocks.ts', import.meta.url).pathname
  let next = 1
  for (const lines of [1, 20, 90]) {
    const args = ['--conditions=@mycelium/source', program, folder, `${count}`, `${next}`]
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    let flushed = 0
    let left = lines
    for await (const line of createInterface({ input: child.stdout })) {
      flushed = Number(line)
      if (--left === 0) child.kill('SIGKILL')
    }
    if (child.exitCode === null && child.signalCode === null) await once(child, 'exit')
    assert.ok(left <= 0, 'it ended by itself')
    await using volume = await openFileVolume(folder, { writer })
    for (let number = next; number <= flushed; number++) {
      const found = await readNumber(volume, number % count)
      assert.equal(found, number)
    }
    assert.deepEqual(await damage(volume), [])
    next = flushed + 1
  }
})
