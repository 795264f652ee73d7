import { once } from 'node:events'
import {
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { STATE_SERVICE } from '@mycelium/component'
import type { SignedRecordStoreDeps } from '@mycelium/component/records'
import type { TestNode } from '@mycelium/component/testing'
import { openFileStore } from '@mycelium/places'
import { expect, it, onTestFinished, vi } from 'vitest'
import { NETWORK_KEY } from '../../src/component/constants.ts'
import { BackupStore } from '../../src/component/store.ts'
import { BLOB_BYTES } from '../../src/constants.ts'
import { sealDocument } from '../../src/documents.ts'
import { BackupTargetError } from '../../src/errors.ts'
import { unlock } from '../../src/master-key.ts'
import { Target } from '../../src/target.ts'
import { noise, passphrase } from '../backup-kit.ts'
import { newFolder } from '../folders.ts'
import { flipBit } from '../test-repository.ts'
import { contentOf, openBackups, problemsOf } from './backups-kit.ts'

it('warns at once if restic is not installed', async () => {
  const { folder, run, setUp } = await openBackups()
  vi.stubEnv('PATH', newFolder())
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await setUp()).toContain('restic is not installed on this machine')
  const { stdout, stderr } = await run(`backup to ${folder}`)
  expect(stderr + stdout).toMatch(
    /^warning: restic is not installed.*apt-get install restic\nopening/,
  )
})

it('backs up at once and at night, goes on after a failure, and tests the result', async () => {
  const { one, time, workload, say, setUp, overview } = await openBackups()
  for (const name of ['broken', 'data']) workload.addVolume(name, contentOf(name))
  workload.disks.beforeSnapshot = (name) => {
    if (name === 'broken') throw new Error('its machines are away')
  }
  expect(await setUp()).toContain('The first backup begins now')
  await time.pass(10_000)
  const [, first] = (await overview()).items
  expect(first).toEqual({ name: 'volume.data', saved: expect.anything() })
  expect(problemsOf(one)).toContain('volume.broken was not backed up: its machines are away')
  expect(await one.status()).toContainEqual(expect.stringContaining('1 of 2 saved'))
  await time.pass(60_000)
  const [, second] = (await overview()).items
  expect(second?.saved?.id).not.toBe(first?.saved?.id)
  expect(second?.tested).toMatchObject({ id: second?.saved?.id })
  expect(workload.disks.all.get('data')?.snapshots).toHaveLength(1)
  workload.disks.beforeSnapshot = () => {}
  await say('backup run broken')
  expect((await overview()).problems).toEqual([])
  await say('backup off -y')
  expect(workload.disks.all.get('data')?.snapshots).toEqual([])
  expect(await say('backup')).toContain('Nothing is backed up')
})

it('stops after a theft until there is a new repository, and still reads the old one', async () => {
  const opened = await openBackups({ nodes: ['full', 'full'] })
  const { network, one, two, time, workload, folder, passphraseFile, say, setUp, has } = opened
  workload.addVolume('data', contentOf('old'))
  await setUp()
  await time.pass(10_000)
  await network.revoke(two, 'compromised')
  workload.disks.write('data', contentOf('new'))
  const stored = globSync(join(folder, 'snapshots/*'))
  await time.pass(70_000)
  expect(problemsOf(one)).toContain('nothing is backed up, because a compromised node')
  expect(await setUp()).toContain('warning: nothing is backed up')
  await expect(say('backup run')).rejects.toThrow('a compromised node could read')
  await expect(say('secrets accept backup-repository')).rejects.toThrow('backup to')
  expect(globSync(join(folder, 'snapshots/*'))).toEqual(stored)
  await say(`backup to ${newFolder()} --passphrase-file ${passphraseFile}`)
  expect(await say('secrets list')).toContain('backup-repository')
  expect(await say(`backup to ${newFolder()}`)).toContain('Write this passphrase down')
  const known = await say('secrets list')
  expect(known).not.toContain('backup-repository')
  expect(known).toContain(`node-key/${one.id}`)
  await say('backup run')
  await say(`restore data --as before --from ${folder} --passphrase-file ${passphraseFile}`)
  expect(has('before', 'old')).toBe(true)
  await expect(say(`backup to ${folder} --passphrase-file ${passphraseFile}`)).rejects.toThrow(
    'a compromised node may have the key',
  )
})

it('a full node that joined later waits for a run, and goes on when that is cut off', async () => {
  const { network, one, clock, time, workload, say, setUp, overview } = await openBackups()
  workload.addVolume('data', contentOf('data'))
  await setUp()
  await say('backup pause')
  const late = await network.add('full')
  await time.until(() => late.call('backup.passphrase'))
  const hanging = Promise.withResolvers<void>()
  workload.disks.beforeSnapshot = async (_, signal) => {
    hanging.resolve()
    await once(signal!, 'abort')
    signal?.throwIfAborted()
  }
  const first = say('backup run').catch((error: unknown) => error)
  await hanging.promise
  workload.disks.beforeSnapshot = () => {}
  const said = Promise.withResolvers<object>()
  const conversation = {
    send: async (message: object) => said.resolve(message),
    receive: async () => undefined,
  }
  const second = late.call('backup.run', {}, { conversation })
  expect(await said.promise).toMatchObject({ line: 'waiting for the backup run that is under way' })
  await clock.advance(40_000)
  expect((await overview(late)).activity).toContain(one.id)
  one.disconnect()
  await clock.advance(40_000)
  expect(await time.during(first)).toBeInstanceOf(Error)
  await time.during(second)
  expect((await overview(late)).items[0]?.saved).toBeDefined()
})

it('removes the lock that a dead run has left, and no other', async () => {
  const { one, clock, folder, say, setUp } = await openBackups()
  await setUp()
  await say('backup pause')
  await using files = openFileStore(folder)
  const target = new Target(files)
  const cipher = await unlock(target, passphrase, {})
  const lockAs = (hostname: string) => {
    const lock = { time: new Date().toISOString(), exclusive: true, hostname, pid: 7 }
    return target.add('locks', sealDocument(cipher, lock), {})
  }
  // The dates of locks are those of the real clock.
  const time = Math.max(Date.now(), Math.floor(clock.unixMs()))
  const activity = { node: one.id, time, line: 'pruning', hostname: 'dead' }
  const store = new BackupStore(await one.contextWith<SignedRecordStoreDeps>([STATE_SERVICE.name]))
  const die = async () => store.changeItem(await store.target({}), NETWORK_KEY, { activity }, {})
  await Promise.all([lockAs('dead'), die()])
  await say('backup run')
  await Promise.all([lockAs('laptop'), die()])
  await expect(say('backup run')).rejects.toThrow('locked by process 7 on laptop')
})

it('continues a restore that the target has broken off', async () => {
  const { workload, say, setUp } = await openBackups()
  const bytes = noise('large', 4 * BLOB_BYTES)
  workload.addVolume('data', bytes)
  await setUp()
  await say('backup run')
  const written: number[] = []
  workload.disks.beforeWrite = (offset) => {
    if (written.push(offset / BLOB_BYTES) === 3) throw new BackupTargetError('unavailable', 'cut')
  }
  await expect(say('restore data --as copy')).rejects.toThrow('cut')
  await say('restore data --as copy')
  expect(written).toEqual([0, 1, 2, 2, 3])
  expect(workload.disks.all.get('copy')?.bytes.equals(bytes)).toBe(true)
})

it('says what tests and checks download, and keeps their intervals', async () => {
  const { setUp } = await openBackups()
  expect(await setUp()).toContain('up to 529 GB a month for each 100 GB')
  expect(await setUp(' --test-days 60 --check-days 120')).toContain('up to 75 GB a month')
  expect(await setUp()).toContain('tested every 60 days, and checks read all data in 120 days')
})

it('reads all data in one night if that is the interval of the checks', async () => {
  const { one, time, workload, folder, setUp } = await openBackups()
  workload.addVolume('data', contentOf('data'))
  await setUp(' --check-days 1')
  await time.pass(10_000)
  // No test restores a volume that is gone, so only the check reads its pack.
  workload.remove('data')
  const packs = globSync(join(folder, 'data/*/*'))
  flipBit(packs.toSorted((a, b) => statSync(b).size - statSync(a).size)[0]!)
  expect(problemsOf(one)).not.toContain('the backups are damaged')
  // This wait ends long before the second night.
  await time.until(() => expect(problemsOf(one)).toContain('the backups are damaged'))
})

it('reports a target that is unmounted later, and leaves its mount point empty', async () => {
  const { one, time, folder, say, setUp } = await openBackups()
  await setUp()
  await say('backup pause')
  await time.pass(20_000)
  const away = join(newFolder(), 'away')
  renameSync(folder, away)
  mkdirSync(folder)
  await time.pass(70_000)
  expect(problemsOf(one)).toContain(`their repository is missing in ${folder}`)
  await expect(setUp()).rejects.toThrow('check that its disk is mounted')
  expect(readdirSync(folder)).toEqual([])
  renameSync(away, folder)
  await time.pass(15_000)
  expect(problemsOf(one)).not.toContain('repository is missing')
})

it('reports a target whose bridge has been removed', async () => {
  const { one, time, folder, say, setUp } = await openBackups()
  await setUp()
  await say('backup pause')
  const store = new BackupStore(await one.contextWith<SignedRecordStoreDeps>([STATE_SERVICE.name]))
  await store.changeTarget(() => ({ url: 'bridge:garden/backups' }), {})
  const removed = 'the import of bridge:garden/backups has been removed'
  await time.until(() => expect(problemsOf(one)).toContain(removed))
  await store.changeTarget(() => ({ url: folder }), {})
  await time.until(() => expect(problemsOf(one)).not.toContain(removed))
})

it('finds damage, deletes nothing while it lasts, and repairs it from the disks', async () => {
  const { workload, folder, run, say, setUp, has } = await openBackups()
  workload.addVolume('data', contentOf('data'))
  await setUp()
  await say('backup run')
  const packs = globSync(join(folder, 'data/*/*')).map(
    (path) => [path, readFileSync(path)] as const,
  )
  const [path, bytes] = packs.toSorted(([, a], [, b]) => b.length - a.length)[0]!
  writeFileSync(path, bytes.fill(0, 1_000, 2_000))
  expect(await run('backup check')).toMatchObject({ exitCode: 1 })
  await expect(say('backup prune -y')).rejects.toThrow('the backups are damaged')
  await say('backup check --repair -y')
  await say('restore data --as copy')
  expect(has('copy', 'data')).toBe(true)
})

it('prunes expired backups, and keeps the newest one of a disk that exists', async () => {
  const { clock, workload, say, setUp } = await openBackups()
  workload.addVolume('data', contentOf('data'))
  await setUp()
  await say('backup pause')
  await say('backup run')
  await clock.advance(1_000)
  await say('backup run')
  expect(await say('backup prune -y')).toMatch(/Deleted [1-9]/)
  await expect(say('backup remove data -y')).rejects.toThrow('its newest backup stays')
  workload.remove('data')
  await say('backup remove data -y')
  expect(await say('backup list')).toContain('There are no backups')
})

it('a full node that refuses the directory says so until the repository is there', async () => {
  const { network, one, time, folder, say, setUp } = await openBackups()
  await setUp()
  await say('backup pause')
  const away = join(newFolder(), 'away')
  renameSync(folder, away)
  const late = await network.add('full')
  await time.pass(20_000)
  const refusalsOf = (node: TestNode) =>
    node.problems().filter(({ name }) => name === 'backup-directory')
  const why = `another machine may not choose ${folder} for backups`
  expect(refusalsOf(late)).toMatchObject([
    {
      message: `it cannot take over the backups: ${why}`,
      fix: expect.stringContaining('allowedDirectories'),
    },
  ])
  expect(refusalsOf(one)).toEqual([])
  renameSync(away, folder)
  await time.pass(310_000)
  expect(refusalsOf(late)).toEqual([])
})
