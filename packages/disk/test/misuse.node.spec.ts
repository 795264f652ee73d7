/** Calls every function with wrong types. */
import { mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { checkMisuse } from '@mycelium/test-support/misuse'
import { afterEach, beforeEach, test } from 'vitest'
import * as library from '../src/index.ts'

let root: string
beforeEach(async () => void (root = await mkdtemp(join(tmpdir(), 'misuse-'))))
afterEach(() => rm(root, { recursive: true }))

test('the functions', async () => {
  let count = 0
  const fresh = (): string => join(root, String(count++))
  const [path, bytes] = [fresh(), Buffer.from('bytes')]
  await using file = await open(path, 'w+', 0o600)
  const end = (release?: () => Promise<void>): unknown => release?.()
  await checkMisuse({
    target: library,
    calls: {
      lockFolder: { args: [root, 'purpose', { isNested: false }], end },
      replaceFile: { args: () => [fresh(), bytes] },
      createWholeFile: { args: () => [fresh(), bytes, { isWriteThrough: true }], accepts: ['1'] },
      removeFile: [fresh()],
      removeUnfinished: [root, ['name']],
      syncFolder: [root],
      openPrivateFolder: [root],
      openPrivateFile: [path, { access: 'read' }],
      readPrivateFile: [path, 100],
      makePrivate: [path],
      listTree: [root],
      makeFolders: [root, 0o700],
      writeAll: [file, bytes, 0],
      readAll: [file, Buffer.alloc(5), 0],
      diskRefusalOf: { args: [new Error('any')], accepts: [''] },
    },
  })
})
