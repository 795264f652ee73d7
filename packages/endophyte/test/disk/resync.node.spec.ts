/** Counts the bytes that a resync compares on real files, after boots and interruptions. */
import { cp, open, rm, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { REGION_BYTES } from '@mycelium/storage/core'
import { describe, expect, onTestFinished, test } from 'vitest'
import type { DiskReplica } from '../../src/disk/disk-replica.ts'
import type { DiskSource } from '../../src/disk/disk-source.ts'
import { GuestDisk } from '../../src/disk/guest-disk.ts'
import type { DiskMessage } from '../../src/disk/wire.ts'
import { block, COMMIT, Link, makeFolder, openDisk, tagsOf, takeEpoch } from './disk-kit.ts'

const REGIONS = 24
const SIZE_BYTES = REGIONS * REGION_BYTES
const OFFSETS = Array.from({ length: REGIONS }, (_, region) => region * REGION_BYTES)
const USER = { failed: () => false, broken: () => {} }

interface Host {
  readonly folder: string
  readonly disk: GuestDisk
  readonly replica: DiskReplica
}

async function openHost(given?: string): Promise<Host> {
  const folder = given ?? (await makeFolder())
  const disk = await openDisk(folder, SIZE_BYTES)
  return { folder, disk, replica: disk.follow(() => true) }
}

/** Returns the files as they are now, which the host had no chance to close. */
async function crash({ folder }: Host): Promise<string> {
  const left = await makeFolder()
  await cp(folder, left, { recursive: true })
  return left
}

async function stop({ folder, disk }: Host): Promise<string> {
  await disk.close()
  return folder
}

/** Runs a guest that has written to every region. */
async function makeActive(): Promise<Host & { readonly source: DiskSource }> {
  const host = await openHost()
  await host.disk.make()
  const source = host.disk.use(1n, COMMIT, USER)
  await Promise.all(OFFSETS.map((offset) => host.disk.volume.write(offset, block(1))))
  return { ...host, source }
}

/** Completes a resync, and checks its result. */
async function resync(source: DiskSource, active: Host, standby: Host, change?: Link['change']) {
  const link = new Link(source, standby.replica)
  if (change) link.change = change
  await link.joined
  await takeEpoch(source, [link])
  const [found, expected] = [standby, active].map(({ disk }) => tagsOf(disk.volume, ...OFFSETS))
  expect(await found).toEqual(await expected)
  return { link, comparedBytes: link.comparedBytes }
}

/** Ends a resync once the standby has handled `regions` regions. */
async function interrupt(source: DiskSource, standby: Host, regions: number): Promise<number> {
  const link = new Link(source, standby.replica)
  const reached = Promise.withResolvers<void>()
  link.onHandled = (message) => {
    if (message.type !== 'compared' || message.count < regions) return
    link.channels.lose()
    reached.resolve()
    throw new Error('the messages that have arrived are lost too')
  }
  await reached.promise
  return link.comparedBytes
}

describe('a host that boots from its own disk', () => {
  /** The standby has everything but one write. */
  async function makePair() {
    const [active, standby] = [await makeActive(), await openHost()]
    const { disk, source } = active
    const { link, comparedBytes } = await resync(source, active, standby)
    expect(comparedBytes).toBe(SIZE_BYTES)
    await disk.volume.write(0, block(2))
    await disk.volume.flush()
    await takeEpoch(source, [link])
    // A standby does not store the number of a checkpoint without writes.
    await disk.volume.flush()
    await takeEpoch(source, [link])
    await disk.volume.write(REGION_BYTES, block(3))
    return { active, standby, link }
  }

  async function boot(folder: string, standbyFolder: string, fencing = 2n): Promise<number> {
    const [active, standby] = [await openHost(folder), await openHost(standbyFolder)]
    const source = active.disk.use(fencing, COMMIT, USER)
    await active.disk.volume.write(2 * REGION_BYTES, block(4))
    return (await resync(source, active, standby)).comparedBytes
  }

  test('compares only what was written since, after a stop', async () => {
    const { active, standby } = await makePair()
    expect(await boot(await stop(active), await stop(standby))).toBe(2 * REGION_BYTES)
  })

  test('compares only what was written since, after a crash of both hosts', async () => {
    const { active, standby, link } = await makePair()
    const markedCount = async (): Promise<number> => {
      await takeEpoch(active.source, [link])
      await using marks = await open(join(active.folder, 'marks'))
      return (await marks.readFile()).filter((byte) => byte > 0).length
    }
    await expect.poll(markedCount, { timeout: 60_000, interval: 200 }).toBe(1)
    await active.disk.volume.write(3 * REGION_BYTES, block(5))
    expect(await boot(await crash(active), await crash(standby))).toBe(3 * REGION_BYTES)
  })

  test('still knows that after a boot which the standby has missed', async () => {
    const { active, standby } = await makePair()
    const between = await openHost(await stop(active))
    between.disk.use(2n, COMMIT, USER)
    await between.disk.volume.write(9 * REGION_BYTES, block(5))
    expect(await boot(await stop(between), await stop(standby), 3n)).toBe(3 * REGION_BYTES)
  })

  test('compares everything with a standby that is older than its marks', async () => {
    const { active, standby, link } = await makePair()
    const older = await crash(standby)
    await active.disk.volume.flush()
    await takeEpoch(active.source, [link])
    expect(await boot(await stop(active), older)).toBe(SIZE_BYTES)
  })

  test('compares everything if a released version has emptied its journal', async () => {
    const { active, standby } = await makePair()
    await truncate(join(await stop(active), 'journal'))
    expect(await boot(active.folder, await stop(standby))).toBe(SIZE_BYTES)
  })
})

describe('a first copy that is interrupted', () => {
  test('compares each region once, and again only if the guest has written it', async () => {
    const [active, standby] = [await makeActive(), await openHost()]
    for (const rest of [24, 18, 12]) {
      expect(await interrupt(active.source, standby, 6)).toBe(rest * REGION_BYTES)
      expect(standby.disk.state).toEqual({ kind: 'incomplete' })
    }
    await active.disk.volume.write(0, block(2))
    expect((await resync(active.source, active, standby)).comparedBytes).toBe(7 * REGION_BYTES)
  })

  async function makeCompared() {
    const [active, standby] = [await makeActive(), await openHost()]
    await interrupt(active.source, standby, REGIONS)
    await active.disk.volume.write(0, block(2))
    return { active, left: await crash(standby) }
  }

  test('keeps its progress across a crash of the standby, and stays incomplete', async () => {
    const { active, left } = await makeCompared()
    const standby = await openHost(left)
    expect(standby.disk.state).toEqual({ kind: 'incomplete' })
    expect((await resync(active.source, active, standby)).comparedBytes).toBe(REGION_BYTES)
  })

  test.each<[string, (journal: string) => Promise<void>]>([
    ['a released version has emptied its journal', (journal) => truncate(journal)],
    [
      'its last note is damaged',
      async (journal) => {
        await using file = await open(journal, 'r+')
        await file.write('?', (await file.stat()).size - 1)
      },
    ],
  ])('starts again if %s', async (_, harm) => {
    const { active, left } = await makeCompared()
    await harm(join(left, 'journal'))
    const standby = await openHost(left)
    expect((await resync(active.source, active, standby)).comparedBytes).toBe(SIZE_BYTES)
  })
})

test('a host that offers no progress is sent nothing that it does not know', async () => {
  const [active, standby] = [await makeActive(), await openHost()]
  await interrupt(active.source, standby, 6)
  const sent: DiskMessage[] = []
  await resync(active.source, active, standby, (message) => {
    sent.push(message)
    return message.type === 'offer' ? { ...message, resumes: false } : message
  })
  expect(sent.filter((one) => one.type === 'compared' || 'attempt' in one)).toEqual([])
})

describe('a copy from before a restore of the lease store', () => {
  const RESTORED = 2n ** 32n + 1n

  async function returning(folder: string): Promise<Host> {
    const disk = new GuestDisk({ folder, sizeBytes: SIZE_BYTES, setsAsideNewer: true })
    await disk.open()
    onTestFinished(() => disk.close())
    return { folder, disk, replica: disk.follow(() => true) }
  }

  /** Returns the stopped disks of an active host, and of a standby that lacks its last write. */
  async function diverged(): Promise<{ newer: string; older: string }> {
    const active = await makeActive()
    const standby = await openHost()
    await resync(active.source, active, standby)
    const older = await stop(standby)
    await active.disk.volume.write(0, block(2))
    return { newer: await stop(active), older }
  }

  test('is set aside if the guest has booted from an older one', async () => {
    const { newer, older } = await diverged()
    const aside = `${newer}.1`
    onTestFinished(() => rm(aside, { recursive: true, force: true }))
    const active = await openHost(older)
    const source = active.disk.use(RESTORED, COMMIT, USER)
    const back = await returning(newer)
    const { joined } = new Link(source, back.replica)
    await expect(joined).rejects.toThrow()
    expect((await back.replica.refusal).message).toContain('set aside')
    await stop(back)
    await resync(source, active, await returning(newer))
    expect(await tagsOf((await openHost(aside)).disk.volume, 0)).toEqual([2])
  })

  test.for([
    ['the guest has booted from the newer one', 'newer', 'older', [RESTORED]],
    ['the guest had left it before the restore', 'older', 'newer', [2n, RESTORED]],
  ] as const)('is resynced if %s', async ([, booted, other, epochs]) => {
    const folders = await diverged()
    for (const epoch of epochs) {
      const active = await openHost(folders[booted])
      const source = active.disk.use(epoch, COMMIT, USER)
      await active.disk.volume.write(0, block(3))
      if (epoch === RESTORED) await resync(source, active, await returning(folders[other]))
      await stop(active)
    }
  })
})
