/** Calls a repository and a backup with wrong types, twice, and after closing. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createMemoryDisk } from '@mycelium/interface/testing'
import { ABORTABLE, checkMisuse, filesIn } from '@mycelium/test-support/misuse'
import { onTestFinished, test } from 'vitest'
import * as library from '../src/index.ts'

test('a repository and its backups', async () => {
  const root = await mkdtemp(join(tmpdir(), 'misuse-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const repository = await library.createRepository(root, { passphrase: 'of the test' })
  const volume = createMemoryDisk({ sizeBytes: 4096 }).open({ writer: 1n })
  await volume.write(0, Buffer.alloc(4096, 1))
  const { id } = await repository.save('web', volume)
  const stored = (): Promise<unknown> => filesIn(root, /[/](?:data|index|snapshots)[/]/)
  const reading = { ...ABORTABLE, onProgress: () => {} }
  const files = await mkdtemp(join(root, 'files-'))
  let count = 0
  await checkMisuse({
    target: await repository.open(id),
    calls: {
      verify: [reading],
      restoreTo: [volume, { ...reading, overwrite: true }],
      restoreToFile: { args: () => [join(files, String(count++)), 4096, reading] },
      asVolume: [],
    },
  })
  await checkMisuse({
    target: repository,
    stored,
    calls: {
      list: [ABORTABLE],
      open: [id, ABORTABLE],
      check: [{ ...ABORTABLE, parts: 1 }],
      removeStaleLocks: [ABORTABLE],
      save: ['web', volume, reading],
      remove: [id, ABORTABLE],
    },
  })
})
