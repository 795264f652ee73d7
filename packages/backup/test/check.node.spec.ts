import { appendFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import { expect, it } from 'vitest'
import { FAULTS_MAX, LOCK_STALE_MS } from '../src/constants.ts'
import { sealDocument } from '../src/documents.ts'
import { openRepository } from '../src/index.ts'
import { unlock } from '../src/master-key.ts'
import { Target } from '../src/target.ts'
import { passphrase, sampleDisk } from './backup-kit.ts'
import { flipBit, newRepository } from './test-repository.ts'

it('finds one flipped bit in any file, and reads each pack in exactly one part', async () => {
  const { folder, repository, files } = await newRepository()
  await repository.save('web', await sampleDisk(1))
  const packs = files('data/*/*')
  for (const file of [...packs, ...['index/*', 'snapshots/*', 'keys/*'].flatMap(files)]) {
    const offset = statSync(file).size - 1
    flipBit(file, offset)
    expect((await repository.check()).damaged).toContain(`${relative(folder, file)} has changed`)
    flipBit(file, offset)
  }
  flipBit(packs[0])
  const results = await Promise.all([0, 1, 2].map((part) => repository.check({ part, parts: 3 })))
  expect(results.flatMap(({ damagedPacks }) => damagedPacks)).toEqual([basename(packs[0]!)])
  expect(results.reduce((sum, { readBytes }) => sum + readBytes, 0)).toBe(
    packs.reduce((sum, pack) => sum + statSync(pack).size, 0),
  )
  await expect(repository.check({ part: 3, parts: 3 })).rejects.toThrow(RangeError)
})

it('finds a longer, shorter or missing pack and a lost index without reading packs', async () => {
  const { repository, files } = await newRepository()
  const { id } = await repository.save('web', await sampleDisk(1))
  const [pack = ''] = files('data/*/*')
  const check = () => repository.check({ parts: 2 ** 32 })
  expect(await check()).toEqual({ readBytes: 0, damaged: [], damagedPacks: [], damagedBackups: [] })
  for (const harm of [
    () => appendFileSync(pack, 'x'),
    () => truncateSync(pack),
    () => rmSync(pack),
  ]) {
    harm()
    expect(await check()).toMatchObject({ readBytes: 0, damagedPacks: [basename(pack)] })
  }
  rmSync(files('index/*')[0]!)
  expect((await check()).damaged).toEqual([`backup ${id} of web needs data that the index lacks`])
})

it('bounds its list of faults', async () => {
  const { folder, repository } = await newRepository()
  await repository.save('web', await sampleDisk(1))
  for (let at = 0; at <= FAULTS_MAX; at++)
    writeFileSync(join(folder, 'snapshots', `${at}`.padStart(64, '0')), 'x')
  expect((await repository.check()).damaged.slice(FAULTS_MAX)).toEqual(['and 1 more'])
})

it('finds no damage at any step of a running backup', async () => {
  const { folder, hooks, repository } = await newRepository()
  await using other = await openRepository(folder, { passphrase })
  const found: (readonly string[])[] = []
  hooks.before = async () => found.push((await other.check()).damaged)
  await repository.save('web', await sampleDisk(1))
  expect(found.length).toBeGreaterThan(5)
  expect(found.flat()).toEqual([])
})

it('refuses under the lock of a prune, which counts as stale only when it is old', async () => {
  const { repository, store } = await newRepository()
  const target = new Target(store)
  const cipher = await unlock(target, passphrase, {})
  for (const ageMs of [LOCK_STALE_MS + 1, LOCK_STALE_MS - 60_000]) {
    const time = new Date(Date.now() - ageMs).toISOString()
    await target.add(
      'locks',
      sealDocument(cipher, { time, exclusive: true, hostname: 'elsewhere', pid: 1 }),
      {},
    )
  }
  await repository.removeStaleLocks()
  expect(await store.list('locks')).toHaveLength(1)
  await expect(repository.check()).rejects.toMatchObject({ code: 'ERR_BACKUP_LOCKED' })
})
