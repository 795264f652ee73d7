/** Tests volumes on a file system that fills up. */
import { execFile, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const mayMount = spawnSync('unshare', '--mount mount -t tmpfs none /mnt'.split(' ')).status === 0
const why = mayMount ? '' : ' (not tried: needs the right to mount)'

async function run(name: string, signal: AbortSignal): Promise<string> {
  const program = join(import.meta.dirname, 'programs', name)
  const args = ['--mount', process.execPath, '--conditions=@mycelium/source', program]
  return (await promisify(execFile)('unshare', args, { signal })).stdout
}

test.skipIf(!mayMount)(`a write waits for space on a real filesystem${why}`, async ({ signal }) => {
  expect(await run('full-disk.ts', signal)).toContain('true')
})

test.skipIf(!mayMount)(`a volume on a full disk is read and emptied${why}`, async ({ signal }) => {
  expect(JSON.parse(await run('full-disk-reserve.ts', signal))).toEqual({
    isRead: true,
    reserveBytes: 2 ** 19,
    troubles: [null, 'full', 'read-only'],
  })
})
