import { execFile, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const mayMount = spawnSync('unshare', '--mount mount -t tmpfs none /mnt'.split(' ')).status === 0
const why = mayMount ? '' : ' (not tried: needs the right to mount)'

test.skipIf(!mayMount)(`a write waits for room in a real file system${why}`, async ({ signal }) => {
  const program = join(import.meta.dirname, 'programs/full-disk.ts')
  const args = ['--mount', process.execPath, '--conditions=@mycelium/source', program]
  const { stdout } = await promisify(execFile)('unshare', args, { signal })
  expect(stdout).toContain('true')
})
