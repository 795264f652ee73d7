import { fork } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BlockVolume } from '@mycelium/interface'
import { NbdLine } from '@mycelium/storage/engine'
import { volumeEngineCases } from '@mycelium/storage/testing'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { freePorts } from '@mycelium/test-support/member-process'
import { beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { type LocalCeph, startLocalCeph, whyNoLocalCeph } from '../src/testing.ts'
import { serverIn, startEngines } from './ceph-kit.ts'

const lack = whyNoLocalCeph()
const ID = 'disk'
const MEBIBYTE = 2 ** 20
const sizeBytes = 16 * MEBIBYTE
const WAIT = { timeout: 180_000, interval: 1_000 }
const block = (byte: number): Buffer => Buffer.alloc(4_096, byte)

let ceph: LocalCeph

async function byteAt(volume: BlockVolume, offset: number): Promise<number | undefined> {
  const found = block(0xdd)
  await volume.read(offset, found)
  return found.equals(block(found[0]!)) ? found[0] : undefined
}

function connect(uri: string): (byte: number) => Promise<number | undefined> {
  const line = new NbdLine(new URL(uri).searchParams.get('socket')!, '')
  onTestFinished(() => line.close())
  return (byte) => line.ask({ command: 'write', offset: 0, length: 4_096, bytes: block(byte) })
}

async function withVolume(secret: { key?: Uint8Array } = {}) {
  const setup = await startEngines(ceph.cluster)
  onTestFinished(() => setup[Symbol.asyncDispose]())
  const [one, other] = setup.engines
  await one.create(ID, { sizeBytes, ...secret }, [])
  return { ...setup, one, other, image: `mycelium.${ID}.${(await one.status(ID)).uid}` }
}

describe.skipIf(lack)(`on Ceph${lack ? ` (not tried: ${lack})` : ''}`, { timeout: 300_000 }, () => {
  beforeAll(async () => {
    const folder = await mkdtemp(join(tmpdir(), 'ceph-'))
    ceph = await startLocalCeph({ folder, port: (await freePorts(1))[0]! })
    return async () => {
      await ceph[Symbol.asyncDispose]()
      await rm(folder, { recursive: true })
    }
  }, 600_000)

  for (const one of volumeEngineCases)
    test(one.name, () => one.run(() => startEngines(ceph.cluster)))

  // Its daemon stays frozen, so only Ceph can refuse the write.
  test.for(shortOrLong(['machine'], ['machine', 'daemon']))(
    'an owner whose %s is frozen beyond its lease writes nothing',
    async (frozen) => {
      const { one, root, socketPath, image } = await withVolume()
      const folder = join(root, 'frozen')
      const owner = fork(join(import.meta.dirname, 'programs/owner.ts'), {
        execArgv: ['--conditions=@mycelium/source'],
      })
      onTestFinished(() => void owner.kill('SIGKILL'))
      owner.send({ cluster: ceph.cluster, folder, socketPath })
      const write = connect(((await once(owner, 'message')) as [string])[0])
      expect(await write(1)).toBe(0)
      const server = await serverIn(folder)
      owner.kill('SIGSTOP')
      if (frozen === 'machine') {
        process.kill(server, 'SIGSTOP')
        await vi.waitFor(
          async () => expect(await ceph.run('rbd', 'status', image)).toContain('none'),
          WAIT,
        )
      }
      await using volume = await one.open(ID, { writer: await one.acquire(ID) })
      expect(await byteAt(volume, 0)).toBe(1)
      await volume.write(0, block(2))
      const late = write(3)
      process.kill(server, 'SIGCONT')
      expect({ error: await late, byte: await byteAt(volume, 0) }).toEqual({ error: 108, byte: 2 })
    },
  )

  test('a killed or blocklisted server is replaced, and a close leaves no client', async () => {
    const { one, root } = await withVolume()
    {
      await using attached = await one.attach(ID, await one.acquire(ID))
      expect(await attached.volume.extents(0, sizeBytes)).toEqual([
        { length: sizeBytes, kind: 'hole' },
      ])
      process.kill(await serverIn(join(root, 'one')), 'SIGKILL')
      await vi.waitFor(async () => expect(await connect(attached.uri)(1)).toBe(0), WAIT)
      expect((await attached.volume.extents(0, sizeBytes))[0]?.kind).toBe('data')
      const { clients = [] } = await one.status(ID)
      await ceph.run('ceph', 'osd', 'blocklist', 'add', ...clients)
      await vi.waitFor(
        async () => expect((await one.status(ID)).clients).not.toEqual(clients),
        WAIT,
      )
      expect(await byteAt(attached.volume, 0)).toBe(1)
    }
    expect((await one.status(ID)).clients).toEqual([])
  })

  test('an encrypted volume stores ciphertext, and has snapshots and rollbacks', async () => {
    const key = randomBytes(64)
    const { one, other, image } = await withVolume({ key })
    await using attached = await one.attach(ID, await one.acquire(ID), { key })
    const { volume } = attached
    expect(await connect(attached.uri)(0x41)).toBe(0)
    const stored = await ceph.run('rbd', 'export-diff', image, '-')
    expect([stored.length > 2_000, stored.includes('AAAAAAAA')]).toEqual([true, false])
    await volume.write(4 * MEBIBYTE, block(5))
    const first = await volume.takeSnapshot('first')
    await volume.writeZeroes(0, 4 * MEBIBYTE)
    await volume.write(4 * MEBIBYTE, block(6))
    await volume.resize(2 * sizeBytes)
    await volume.write(sizeBytes, block(7))
    const second = await volume.takeSnapshot('second')
    {
      await using disk = await other.snapshots.open(ID, second, { key })
      expect(await byteAt(disk, 4 * MEBIBYTE)).toBe(6)
      expect(await disk.changesSince('first')).toEqual(
        [0, 4 * MEBIBYTE, sizeBytes].map((offset) => ({ offset, length: 4_096 })),
      )
      expect(await disk.changesSince('unknown')).toBeUndefined()
    }
    await volume.rollBack(first, { undo: 'second' })
    expect(await Promise.all([0, 4 * MEBIBYTE, sizeBytes].map((at) => byteAt(volume, at)))).toEqual(
      [0x41, 5, 0],
    )
    // A removal that was cut off has only renamed its snapshot.
    await ceph.run('rbd', 'snap', 'rename', `${image}@first`, `${image}@first.removed`)
    expect([...(await other.snapshots.list(ID)).values()]).toEqual([['first', 'second']])
    await other.snapshots.remove(ID, 'first')
    expect([...(await other.snapshots.list(ID)).values()]).toEqual([['second']])
    await expect(volume.rollBack(first)).rejects.toMatchObject({
      code: 'ERR_VOLUME_SNAPSHOT_NOT_FOUND',
    })
  })

  test('a snapshot whose removal overtakes its reader gives an error, never zeroes', async () => {
    const { one, other } = await withVolume()
    await using volume = await one.open(ID, { writer: await one.acquire(ID) })
    await volume.write(0, block(1))
    await using disk = await other.snapshots.open(ID, await volume.takeSnapshot('gone'))
    await volume.write(0, block(2))
    expect(await byteAt(disk, 0)).toBe(1)
    await other.snapshots.remove(ID, 'gone')
    await expect(byteAt(disk, 0)).rejects.toMatchObject({ code: 'ERR_VOLUME_SNAPSHOT_NOT_FOUND' })
  })
})
