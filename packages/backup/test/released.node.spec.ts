/** Opens the repository and the snapshots that the first version of their formats has written. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { root } from '@mycelium/test-support/system'
import { openSnapshotVolume } from '@mycelium/volume'
import { expect, it } from 'vitest'
import { openRepository } from '../src/index.ts'
import { hashOf, restoredHashOf } from './backup-kit.ts'
import { newFolder } from './folders.ts'

/** The SHA-256 of the disk on Monday and on Tuesday. */
const HASHES = [
  '57bf92da0f94cbcb8787b7ad8c4855d826ef3f8c5a760420fa4982f8e1d5837c',
  '8f4bcd1d20e49575b689bee6f5d3696ecbe785785de5154751c9fdfbfea397ef',
]

it('restores the backups of format 1, and continues their chain', async () => {
  const folder = newFolder()
  const archive = join(root, 'released/backups-1/data.tar.gz')
  execFileSync('tar', ['--no-same-owner', '-C', folder, '-xf', archive])
  await using repository = await openRepository(join(folder, 'repository'), { passphrase: 'first' })
  await using volume = await openSnapshotVolume(join(folder, 'volume'), { writer: { epoch: 2n } })
  const { backups } = await repository.list()
  expect(await Promise.all(backups.map(({ id }) => restoredHashOf(repository, id)))).toEqual(HASHES)
  const views = volume.snapshots.map(({ name }) => volume.openSnapshot(name))
  expect(await Promise.all(views.map(hashOf))).toEqual(HASHES)

  const since = backups[1]!.id
  expect((await repository.open(since)).manifest).toEqual({ snapshot: 'tuesday' })
  await volume.rollBack('monday')
  const changed = { since, ranges: await volume.changesSince('tuesday') }
  const { id } = await repository.save('web', volume, { changed })
  expect(await restoredHashOf(repository, id)).toBe(HASHES[0])
})
