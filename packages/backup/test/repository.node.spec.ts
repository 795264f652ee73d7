/** Tests a repository in a real directory, with wrong input, damage and a failing target. */
import { globSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join, relative } from 'node:path'
import { PlaceFullError, PlaceUnavailableError } from '@mycelium/interface'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { openFileVolume } from '@mycelium/volume'
import { describe, expect, it } from 'vitest'
import { BLOB_BYTES } from '../src/constants.ts'
import { sealDocument } from '../src/documents.ts'
import { createRepository, openRepository, type Progress } from '../src/index.ts'
import { unlock } from '../src/master-key.ts'
import { Target } from '../src/target.ts'
import {
  blankDisk,
  hashOf,
  MEBIBYTE,
  noise,
  passphrase,
  restoredHashOf,
  sampleDisk,
} from './backup-kit.ts'
import { newFolder } from './folders.ts'
import { flipBit, newRepository } from './test-repository.ts'

it('backs up a large, sparse disk, and then reads only what has changed', async () => {
  const sizeBytes = shortOrLong(2 ** 34, 2 ** 40)
  const { repository, files } = await newRepository()
  const options = { sizeBytes, writer: { epoch: 1n } }
  await using disk = await openFileVolume(join(newFolder(), 'disk'), options)
  await disk.write(sizeBytes / 2, noise(1, MEBIBYTE))
  const first = await repository.save('web', disk, { time: 1_000 })
  await disk.write(sizeBytes - 4_096, noise(2, 4_096))
  const changed = { since: first.id, ranges: [{ offset: sizeBytes - 4_096, length: 4_096 }] }
  const progress: Progress[] = []
  const onProgress = (now: Progress): void => void progress.push(now)
  const second = await repository.save('web', disk, { changed, manifest: [1], onProgress })
  expect([first.readBytes, second.readBytes]).toEqual([MEBIBYTE, BLOB_BYTES])
  expect(second.sentBytes).toBeLessThan(100_000)
  expect(progress.at(-1)).toEqual({
    doneBytes: sizeBytes,
    totalBytes: sizeBytes,
    used: { doneBytes: BLOB_BYTES, totalBytes: BLOB_BYTES },
  })
  expect((await repository.list()).backups).toMatchObject([{ name: 'web', time: 1_000 }, {}])
  expect(files('locks/*')).toEqual([])

  const backup = await repository.open(second.id)
  expect(backup).toMatchObject({ sizeBytes, manifest: [1] })
  const copy = blankDisk(sizeBytes)
  await backup.restoreTo(copy, { overwrite: false })
  const found = Buffer.alloc(MEBIBYTE)
  await copy.read(sizeBytes / 2, found)
  expect(found.equals(noise(1, MEBIBYTE))).toBe(true)
}, 300_000)

it('resumes a restore with what the volume lacks, and corrects what a crash has torn', async () => {
  const { repository } = await newRepository()
  const disk = await sampleDisk(1)
  const backup = await repository.open((await repository.save('web', disk)).id)
  const [copy, stop] = [blankDisk(disk.sizeBytes), new AbortController()]
  const onProgress = ({ doneBytes }: Progress) =>
    doneBytes > MEBIBYTE && stop.abort(new Error('cut'))
  await expect(backup.restoreTo(copy, { signal: stop.signal, onProgress })).rejects.toThrow('cut')
  for (const offset of [8_192, 6 * MEBIBYTE]) await copy.write(offset, noise(9, 4_096))
  const downloaded: unknown[] = []
  await backup.restoreTo(copy, {
    resume: true,
    onProgress: ({ used }) =>
      downloaded.push(
        [used!.doneBytes, used!.totalBytes].map((bytes) => bytes / BLOB_BYTES).join('/'),
      ),
  })
  expect(downloaded).toEqual(['3/6', '4/6', '5/6', '6/6', '6/6'])
  expect(await hashOf(copy)).toBe(await hashOf(disk))
})

it('refuses wrong input, and names what is wrong', async () => {
  const { folder, repository } = await newRepository()
  const disk = await sampleDisk(1)
  const { id } = await repository.save('web', disk)
  const backup = await repository.open(id)
  const changed = { since: id, ranges: [] }
  const beyond = { since: id, ranges: [{ offset: disk.sizeBytes, length: 1 }] }
  const refusals: [() => Promise<unknown>, string][] = [
    [() => openRepository(folder, { passphrase: 'wrong' }), 'the passphrase does not open'],
    [() => openRepository(newFolder(), { passphrase }), 'there is no repository at file:'],
    [() => openRepository(join(folder, 'no'), { passphrase }), 'the target file:'],
    [() => createRepository(folder, { passphrase }), 'there is a repository at'],
    [() => createRepository(newFolder(), { passphrase: 'x\n' }), 'passphrase must be one line'],
    [() => repository.save('a/b', disk), 'name must have'],
    [() => repository.save('db', disk, { changed }), 'since must be a backup of db'],
    [() => repository.save('web', disk, { changed: beyond }), 'the length of a range'],
    [() => repository.save('web', disk, { manifest: 'x'.repeat(2 ** 23) }), 'manifest must'],
    [() => repository.save('web', disk, { bytesPerSecondMax: 0 }), 'bytesPerSecondMax must'],
    [() => repository.open('0'.repeat(64)), 'there is no backup 000'],
    [() => repository.remove('../config'), 'id must be the 64 digits'],
    [() => backup.restoreTo(blankDisk(MEBIBYTE)), 'volume must have at least'],
    [() => backup.restoreTo(disk), 'has data at byte 4096'],
  ]
  for (const [call, message] of refusals) await expect(call()).rejects.toThrow(message)
  const other = await sampleDisk(2)
  await other.write(6 * MEBIBYTE, noise(3, 4_096))
  await backup.restoreTo(other, { overwrite: true })
  expect(await hashOf(other)).toBe(await hashOf(disk))
})

it('finishes a creation that was interrupted, but only with the same passphrase', async () => {
  const { folder, files } = await newRepository()
  rmSync(join(folder, 'config'))
  await expect(createRepository(folder, { passphrase: 'other' })).rejects.toThrow('already')
  await using again = await createRepository(folder, { passphrase })
  expect([files('keys/*').length, (await again.list()).backups]).toEqual([1, []])
})

it('reports one flipped bit in any kind of file', async () => {
  const { folder, repository, files } = await newRepository()
  const disk = await sampleDisk(1)
  const { id } = await repository.save('web', disk)
  const verify = async (): Promise<void> => {
    await using again = await openRepository(folder, { passphrase })
    await (await again.open(id)).verify()
  }
  const others = ['index/*', 'snapshots/*', 'keys/*', 'config'].flatMap(files)
  for (const file of [...files('data/*/*'), ...others]) {
    // This byte of a key file is part of its encrypted key.
    const offset = file.includes('/keys/') ? statSync(file).size - 20 : 40
    flipBit(file, offset)
    const damaged = { code: 'ERR_BACKUP_DAMAGED', path: relative(folder, file) }
    await expect(verify()).rejects.toMatchObject(damaged)
    flipBit(file, offset)
  }
  await verify()
  rmSync(files('data/*/*')[0]!)
  await expect(verify()).rejects.toThrow('is missing')
})

it('makes a whole new backup although the index and the last backup are damaged', async () => {
  const { repository, files } = await newRepository()
  const disk = await sampleDisk(1)
  const first = await repository.save('web', disk)
  for (const pattern of ['index/*', 'snapshots/*']) flipBit(files(pattern)[0])
  const second = await repository.save('web', disk, { changed: { since: first.id, ranges: [] } })
  expect(second.damaged).toHaveLength(2)
  expect(await repository.list()).toMatchObject({
    backups: [{ id: second.id }],
    damaged: [first.id],
  })
  expect(await restoredHashOf(repository, second.id)).toBe(await hashOf(disk))
})

it('lists no backup if the target runs full, and the next one reuses its packs', async () => {
  const { folder, hooks, repository, files } = await newRepository()
  const disk = blankDisk(20 * MEBIBYTE)
  await disk.write(0, noise(1, disk.sizeBytes))
  let count = 0
  hooks.before = (path) => {
    if (path.startsWith('data/') && ++count === 2) throw new PlaceFullError(folder)
  }
  const full = {
    code: 'ERR_BACKUP_TARGET',
    reason: 'full',
    message: `the target ${folder} is full. Free space there, or keep fewer backups`,
  }
  await expect(repository.save('web', disk)).rejects.toMatchObject(full)
  expect([files('snapshots/*'), files('locks/*')]).toEqual([[], []])
  const { id, sentBytes } = await repository.save('web', disk)
  expect(sentBytes).toBeLessThan(5 * MEBIBYTE)
  expect(await restoredHashOf(repository, id)).toBe(await hashOf(disk))
})

it('holds its second pack back for the rate limit, until the repository is closed', async () => {
  const { folder, repository, files } = await newRepository()
  const saving = repository.save('web', await sampleDisk(1), { bytesPerSecondMax: 1 })
  const refused = expect(saving).rejects.toThrow('was closed')
  const packs = (): string[] => globSync(`${folder}/data/*/${'?'.repeat(64)}`)
  await expect.poll(packs, { timeout: 60_000 }).toHaveLength(1)
  // A backup without a limit overtakes it.
  await repository.save('db', await sampleDisk(2))
  await repository[Symbol.asyncDispose]()
  await refused
  expect([files('snapshots/*').length, packs().length, files('locks/*')]).toEqual([1, 3, []])
})

it('takes no backup into the empty directory of an unmounted share', async () => {
  const { folder, repository, files } = await newRepository()
  const { id } = await repository.save('web', await sampleDisk(1))
  for (const name of readdirSync(folder)) rmSync(join(folder, name), { recursive: true })
  const calls = [
    async () => await repository.save('web', await sampleDisk(1)),
    ...[() => repository.list(), () => repository.open(id), () => repository.remove(id)],
  ]
  for (const call of calls) await expect(call()).rejects.toThrow('Is it still mounted?')
  expect(files('*')).toEqual([])
})

describe('locks', () => {
  it.each(['locks', 'index'])('an abort during a write to %s outlasts that write', async (kind) => {
    const { hooks, repository, files } = await newRepository()
    const stop = new AbortController()
    let locksAtWrite: number | undefined
    hooks.before = async (path) => {
      if (!path.startsWith(kind) || stop.signal.aborted) return
      stop.abort(new Error('stopped'))
      // These round trips give a premature removal the time to happen.
      for (let round = 0; round < 5; round++) await repository.list()
      locksAtWrite = files('locks/*').length
    }
    const saving = repository.save('web', await sampleDisk(1), { signal: stop.signal })
    await expect(saving).rejects.toThrow('stopped')
    expect([locksAtWrite, files('locks/*')]).toEqual([kind === 'index' ? 1 : 0, []])
  })

  it('an empty file, as an interrupted upload leaves it, is no lock', async () => {
    const { store, repository } = await newRepository()
    await store.write(`locks/${'a'.repeat(64)}`, new Uint8Array())
    await expect(repository.save('web', await sampleDisk(1))).resolves.toMatchObject({
      name: 'web',
    })
  })

  it('stays if a write got no response, since that may still arrive', async () => {
    const { folder, hooks, repository, files } = await newRepository()
    hooks.before = (path) => {
      if (path.startsWith('index')) throw new PlaceUnavailableError(folder, 'no response')
    }
    await expect(repository.save('web', await sampleDisk(1))).rejects.toThrow('no response')
    expect(files('locks/*')).toHaveLength(1)
  })

  it.each(['before', 'just after'])(
    'an exclusive one taken %s ours refuses a backup',
    async (when) => {
      const { hooks, store, repository, files } = await newRepository()
      const target = new Target(store)
      const lock = { time: '2026-01-01T00:00:00Z', exclusive: true, hostname: 'nas', pid: 7 }
      const sealed = sealDocument(await unlock(target, passphrase, {}), lock)
      const take = (): Promise<string> => (
        (hooks.before = () => {}),
        target.add('locks', sealed, {})
      )
      if (when === 'before') await take()
      else hooks.before = take
      await expect(repository.save('web', await sampleDisk(1))).rejects.toThrow(
        'by process 7 on nas',
      )
      expect([files('locks/*').length, files('data/*/*')]).toEqual([1, []])
    },
  )

  it('a backup whose lock was removed lists no pack, since a prune may have run', async () => {
    const { hooks, repository, files } = await newRepository()
    hooks.before = (path) => path.startsWith('data/') && files('locks/*').map((one) => rmSync(one))
    const saving = repository.save('web', await sampleDisk(1))
    await expect(saving).rejects.toMatchObject({ code: 'ERR_BACKUP_LOCKED' })
    expect(files('{index,snapshots,locks}/*')).toEqual([])
  })
})
