/** Flushed writes survive power cuts that drop what a real file system has not synced. */
import { randomInt } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ONLY_LONG, shortOrLong } from '@mycelium/test-support/long-form'
import { describe, expect, test } from 'vitest'
import type { DiskWrite } from '../src/core/disk/disk-write.ts'
import { DiskFolder } from '../src/disk/disk-folder.ts'
import { CuttableDisk, whyNoCuttableDisk } from './cuttable-disk.ts'
import { makeFolder } from './disk/disk-kit.ts'
import { makeNetworkKit, whyNoDatabase } from './network/network-kit.ts'

const BLOCK = 4_096
const BLOCKS = 4_096
const GUEST_CUTS = Number(process.env['MYCELIUM_POWER_CUTS'] ?? 20)
/** One boot and one cut take 20 s, and several times that on a busy machine. */
const CUT_MS_MAX = 120_000

const notTried = (why: string): string => why && ` (not tried: ${why})`
const NO_DISK = notTried(whyNoCuttableDisk())
const NO_GUEST = ONLY_LONG || NO_DISK || notTried(whyNoDatabase())

/** Returns a write of up to 1 MiB, or of zeroes, and applies it to the tags of the blocks. */
function randomWrite(tags: Uint8Array): DiskWrite {
  const first = randomInt(BLOCKS)
  const count = Math.min(1 + randomInt(randomInt(2) === 0 ? 2 : 256), BLOCKS - first)
  const tag = randomInt(2) * randomInt(1, 256)
  tags.fill(tag, first, first + count)
  const range = { offset: first * BLOCK, length: count * BLOCK }
  return tag === 0 ? range : { ...range, bytes: Buffer.alloc(range.length, tag) }
}

/** Returns the byte that fills each block, or -1 for a block that is torn. */
async function tagsOf(folder: DiskFolder): Promise<number[]> {
  const bytes = Buffer.alloc(BLOCKS * BLOCK)
  await folder.read(0, bytes)
  return Array.from({ length: BLOCKS }, (_, block) => {
    const found = bytes.subarray(block * BLOCK, (block + 1) * BLOCK)
    return found.subarray(1).equals(found.subarray(0, -1)) ? (found[0] ?? -1) : -1
  })
}

describe.skipIf(NO_DISK)(`a power cut${NO_DISK}`, () => {
  test('drops a write that was not synced', async () => {
    const folder = join(await makeFolder(), 'disk')
    await using disk = await CuttableDisk.create(folder)
    const path = join(folder, 'file')
    await writeFile(path, 'synced', { flush: true })
    await writeFile(path, 'cached', { flag: 'r+' })
    await disk.cutPower()
    await disk.restorePower()
    expect(await readFile(path, 'utf8')).toBe('synced')
  })

  test("leaves a standby's disk at one checkpoint, with every flush", async () => {
    const init = { folder: join(await makeFolder(), 'disk'), sizeBytes: BLOCKS * BLOCK }
    await using disk = await CuttableDisk.create(init.folder)
    const checkpoints = [new Uint8Array(BLOCKS)]
    let flushed = 0
    for (let cut = 0; cut <= shortOrLong(4, 60); cut++) {
      if (cut > 0) await disk.restorePower()
      const folder = await DiskFolder.open(init)
      // After the cut, its lock cannot be removed.
      await using _ = { [Symbol.asyncDispose]: () => folder[Symbol.asyncDispose]().catch(() => {}) }
      if (cut === 0) await folder.endFilling(1n, 0)
      const epoch = folder.history?.epoch ?? -1
      expect(epoch).toBeGreaterThanOrEqual(flushed)
      expect(await tagsOf(folder)).toEqual([...(checkpoints[epoch] ?? [])])
      checkpoints.length = epoch + 1
      const commit = async (): Promise<void> => {
        const tags = Uint8Array.from(checkpoints.at(-1) ?? [])
        const writes = [randomWrite(tags), randomWrite(tags)]
        const [next, isUnflushed] = [checkpoints.push(tags) - 1, randomInt(8) > 0]
        await folder.commit(next, writes, [], isUnflushed)
        if (!isUnflushed) flushed = next
      }
      for (let count = randomInt(30); count > 0; count--) await commit()
      const commitForEver = async (): Promise<never> => {
        for (;;) await commit()
      }
      await Promise.all([expect(commitForEver()).rejects.toThrow(), disk.cutPower()])
    }
  })
})

describe.skipIf(NO_GUEST)(`the database of a guest with replicated memory${NO_GUEST}`, () => {
  test(
    `loses nothing in ${GUEST_CUTS} power cuts of all its hosts`,
    async () => {
      await using kit = await makeNetworkKit(undefined, 'postgres')
      await using firstDisk = await CuttableDisk.create(kit.diskFolderOf('first'))
      await using secondDisk = await CuttableDisk.create(kit.diskFolderOf('second'))
      const disks = [firstDisk, secondDisk]
      let [runner, other] = ['first', 'second']
      let answered = 0
      for (let cut = 0; cut < GUEST_CUTS; cut++) {
        const active = kit.startHost(runner, cut === 0 ? 'active' : 'survivor')
        await active.serves()
        const standby = kit.startHost(other, 'standby')
        await standby.first('ready')
        await active.protectedBy(standby)
        await using client = kit.startClient(answered)
        expect(await client.resume(randomInt(10, 100))).toMatchObject({ problems: [] })
        await Promise.all([active.kill(), standby.kill()])
        await Promise.all(disks.map((disk) => disk.cutPower()))
        ;({ answered } = await client.resume(0))
        await Promise.all(disks.map((disk) => disk.restorePower()))
        // Two of three boots are from the standby's disk.
        if (cut % 3 < 2) [runner, other] = [other, runner]
      }
      await kit.startHost(runner, 'survivor').serves()
      expect(await kit.startClient(answered).readAll()).toMatchObject({ problems: [] })
    },
    (GUEST_CUTS + 1) * CUT_MS_MAX,
  )
})
