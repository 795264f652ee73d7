import { execFile, spawn, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { constants, existsSync } from 'node:fs'
import { access, mkdir, mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createMemoryDisk } from '@mycelium/interface/testing'
import { createNbdServer } from '@mycelium/nbd'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { prebuildPath } from '../src/prebuilds.ts'

const MIB = 2 ** 20
const PATIENCE = { timeout: 20_000, interval: 10 }
const run = promisify(execFile)
const mayMount = existsSync('/dev/fuse') && spawnSync('unshare', ['--mount', 'true']).status === 0
const why = mayMount ? '' : ' (not tried: needs the right to mount, and FUSE)'

/** Serves a disk of its own, so that a test can see which server got a request. */
async function serve(folder: string) {
  const disk = createMemoryDisk({ sizeBytes: 32 * MIB })
  const volume = disk.open({ writer: 1n })
  const server = createNbdServer({ folder, exports: [{ name: 'data', volume }] })
  await server.start()
  onTestFinished(() => server.stop())
  const holds = async (offset: number, bytes: Buffer): Promise<boolean> => {
    const found = Buffer.alloc(bytes.length)
    await volume.read(offset, found)
    return found.equals(bytes)
  }
  return { disk, server, holds, socket: server.socketPath! }
}

async function mount() {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-fuse-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const [relay, daemon] = await Promise.all([serve(`${folder}/relay`), serve(`${folder}/daemon`)])
  const [at, path] = [`${folder}/fuse`, `${folder}/fuse/disk`]
  await mkdir(at)
  const ended = once(
    spawn(prebuildPath('mycelium-fuse'), [at, relay.socket, daemon.socket]),
    'exit',
  )
  await vi.waitFor(() => access(path), PATIENCE)
  const file = await open(path, constants.O_RDWR | constants.O_DIRECT)
  onTestFinished(async () => {
    await file.close()
    await run('umount', ['--lazy', at])
    // This also removes the mount from the namespaces that other tests have made meanwhile.
    await rm(at, { recursive: true })
    await ended
  })
  // The kernel splits a buffer at page boundaries. This memory is aligned, so blocks stay whole.
  const aligned = Buffer.from(new ArrayBuffer(32 * MIB, { maxByteLength: 32 * MIB }))
  const write = (offset: number, bytes: Buffer) =>
    file.write(aligned, 0, bytes.copy(aligned), offset)
  const read = async (offset: number, length: number): Promise<Buffer> => {
    const { bytesRead } = await file.read(aligned.fill(0, 0, length), 0, length, offset)
    return aligned.subarray(0, bytesRead)
  }
  const untilUsed = ({ holds }: typeof daemon): Promise<void> =>
    vi.waitFor(async () => {
      const block = randomBytes(4_096)
      await write(0, block)
      expect(await holds(0, block)).toBe(true)
    }, PATIENCE)
  // On a busy machine, the first handshake with the daemon may time out.
  await untilUsed(daemon)
  return { folder, path, file, relay, daemon, write, read, untilUsed }
}

describe.skipIf(!mayMount)(`mycelium-fuse${why}`, () => {
  test('passes more requests than it can hold, and holes, to the daemon', async () => {
    const { path, daemon, write, read } = await mount()
    const bytes = randomBytes(17 * MIB)
    await write(15 * MIB, bytes)
    await run('fallocate', ['--punch-hole', '--offset=16M', '--length=1M', path])
    expect(await daemon.holds(15 * MIB, bytes.fill(0, MIB, 2 * MIB))).toBe(true)
    expect((await read(15 * MIB, 18 * MIB)).equals(bytes)).toBe(true)
  })

  test('reports a flush that the daemon could not do', async () => {
    const { file, daemon } = await mount()
    await file.datasync()
    daemon.disk.isFlushFailing = true
    await expect(file.datasync()).rejects.toMatchObject({ code: 'EIO' })
  })

  test('repeats at the relay what a fenced daemon refuses, and returns to a new one', async () => {
    const { folder, relay, daemon, write, untilUsed } = await mount()
    const bytes = randomBytes(2 * MIB)
    daemon.disk.open({ writer: 2n })
    await write(0, bytes)
    expect(await relay.holds(0, bytes)).toBe(true)
    await daemon.server.stop()
    await untilUsed(await serve(`${folder}/daemon`))
  })

  test('fails waiting and later requests once the relay has ended', async () => {
    const { file, relay, daemon, write } = await mount()
    const stuck = Promise.withResolvers<void>()
    onTestFinished(() => stuck.resolve())
    daemon.disk.onOperation = () => relay.server.stop().then(() => stuck.promise)
    await expect(write(0, randomBytes(MIB))).rejects.toMatchObject({ code: 'EIO' })
    await expect(file.datasync()).rejects.toMatchObject({ code: 'EIO' })
  })
})
