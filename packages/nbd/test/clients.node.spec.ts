/** Runs Debian's NBD clients against a file volume. */
import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { closeSync, ftruncateSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { BlockVolume } from '@mycelium/interface'
import { findDamage, openFileVolume } from '@mycelium/volume'
import { afterEach, beforeEach, describe, test } from 'vitest'
import { missingTools } from '@mycelium/test-support/system'
import { createNbdServer, type NbdServer } from '../src/index.ts'

const MIB = 2 ** 20
const SIZE = 24 * MIB
const writer = { epoch: 1n }
const run = promisify(execFile)

let folder: string
let volume: BlockVolume
let server: NbdServer
let uri: string
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'mycelium-nbd-'))
  volume = await openFileVolume(join(folder, 'disk'), { sizeBytes: SIZE, writer })
  const exports = [{ name: 'disk', volume, description: 'of a test' }]
  server = createNbdServer({ folder: join(folder, 'sockets'), exports })
  await server.start()
  uri = `nbd+unix:///disk?socket=${server.socketPath}`
})
afterEach(async () => {
  await server.stop()
  await volume[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

/** The ranges of the test image that hold data, as `[at, length]` in MiB. */
const DATA = [
  [0, 3],
  [7, 1],
  [20, 4],
] as const
function makeImage(): string {
  const path = join(folder, 'source.raw')
  const file = openSync(path, 'w')
  ftruncateSync(file, SIZE)
  for (const [at, length] of DATA) {
    const bytes = Buffer.alloc(length * MIB)
    for (let word = 0; word < bytes.length; word += 4)
      bytes.writeUInt32LE(at * MIB + word + 1, word)
    writeSync(file, bytes, 0, bytes.length, at * MIB)
  }
  closeSync(file)
  return path
}

/**
 * Asserts that the volume equals the image byte for byte, also on disk, where it is a raw image.
 */
async function assertIsImage(image: string): Promise<void> {
  await volume.flush()
  const kept = await readFile(join(folder, 'disk/image'))
  assert.ok(kept.equals(await readFile(image)))
  for await (const offset of findDamage(volume)) assert.fail(`damaged at ${offset}`)
}

/** Returns the data ranges that a client sees, as `[at, length]` in MiB. */
async function mapOf(): Promise<readonly (readonly [number, number])[]> {
  const { stdout } = await run('qemu-img', ['map', '--output=json', '-f', 'raw', uri])
  const extents = JSON.parse(stdout) as { start: number; length: number; data: boolean }[]
  return extents
    .filter(({ data }) => data)
    .map(({ start, length }) => [start / MIB, length / MIB] as const)
}

function why(lack: string | undefined): string {
  return lack === undefined ? '' : ` (not tried: ${lack})`
}

const noQemu = missingTools(['qemu-img', 'qemu-io'], 'qemu-utils')
describe.skipIf(noQemu !== undefined)(`the QEMU tools${why(noQemu)}`, () => {
  test('copy an image in and out, and map its allocated data', async () => {
    const image = makeImage()
    await run('qemu-img', ['convert', '-n', '-f', 'raw', '-O', 'raw', image, uri])
    await assertIsImage(image)
    assert.deepEqual(await mapOf(), DATA)
    const copy = join(folder, 'copy.qcow2')
    await run('qemu-img', ['convert', '-f', 'raw', '-O', 'qcow2', uri, copy])
    await run('qemu-img', ['compare', '-f', 'raw', '-F', 'qcow2', image, copy])
  })

  test('write, zero, discard and verify, at any offset and with FUA', async () => {
    const commands = [
      'write -P 1 0 1M',
      'write -f -P 2 512 1k',
      'write -P 3 1000 3000',
      'read -P 1 0 512',
      'read -P 2 512 488',
      'read -P 3 1000 3000',
      'read -P 1 4000 1044576',
      'write -z 8k 16k',
      'write -z -u 100k 300k',
      'write -z -f 600001 5000',
      'read -P 0 8k 16k',
      'read -P 0 100k 300k',
      'read -P 0 600001 5000',
      'read -P 1 605001 100',
      'aio_write -P 4 2M 1M',
      'aio_write -P 5 3M 1M',
      'aio_flush',
      'flush',
      'read -P 4 2M 1M',
      'read -P 5 3M 1M',
      'discard 2M 2M',
    ]
    const args = commands.flatMap((command) => ['-c', command])
    const { stdout } = await run('qemu-io', ['-f', 'raw', ...args, uri])
    assert.doesNotMatch(stdout, /fail|error/i)
    const [at, length] = (await mapOf()).at(-1) ?? assert.fail('nothing is there')
    assert.equal(at + length, 1, 'what was discarded takes no room')
  })
})

const noLibnbd = missingTools(['nbdinfo', 'nbdcopy'], 'libnbd-bin')
describe.skipIf(noLibnbd !== undefined)(`the libnbd tools${why(noLibnbd)}`, () => {
  test('report all properties of the export', async () => {
    const { stdout } = await run('nbdinfo', ['--json', uri])
    const info = JSON.parse(stdout) as { readonly exports: readonly Record<string, unknown>[] }
    const can = ['cache', 'df', 'fast_zero', 'flush', 'fua', 'multi_conn', 'trim', 'zero']
    const expected = {
      'export-name': 'disk',
      description: 'of a test',
      'export-size': SIZE,
      contexts: ['base:allocation'],
      is_read_only: false,
      block_size_minimum: 1,
      block_size_preferred: 4_096,
      block_size_maximum: 2 ** 25,
      ...Object.fromEntries(can.map((what) => [`can_${what}`, true])),
    }
    const found = info.exports[0] ?? {}
    const keys = Object.keys(expected)
    assert.deepEqual(Object.fromEntries(keys.map((key) => [key, found[key]])), expected)
  })

  test('copy over several connections, in and out', async () => {
    const image = makeImage()
    await run('nbdcopy', ['--connections=4', '--flush', image, uri])
    await assertIsImage(image)
    const copy = join(folder, 'copy.raw')
    await run('nbdcopy', ['--connections=4', uri, copy])
    assert.ok((await readFile(copy)).equals(await readFile(image)))
  })
})

const noFio =
  missingTools(['fio'], 'fio') ??
  (spawnSync('fio', ['--enghelp=nbd']).status === 0 ? undefined : 'this fio cannot do NBD')
test.skipIf(noFio !== undefined)(
  `fio verifies its writes with two concurrent jobs${why(noFio)}`,
  async () => {
    const job = ['--ioengine=nbd', `--uri=${uri}`, '--rw=randrw', '--bs=512-64k', '--iodepth=16']
    const verify = ['--verify=crc32c', '--verify_fatal=1', '--size=8M', '--fsync=50']
    const args = [...job, ...verify, '--name=one', '--name=two', '--offset=12M']
    await run('fio', args, { cwd: folder })
    for await (const offset of findDamage(volume)) assert.fail(`damaged at ${offset}`)
  },
)
