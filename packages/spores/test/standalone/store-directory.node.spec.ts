/** Tests a store's directory with loosened modes and on a full disk. */
import { execFile, execFileSync, spawnSync } from 'node:child_process'
import { statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { createStoreKit } from './store-kit.ts'

test('a store opens after its files got group permissions, and changes only its own', async () => {
  const kit = await createStoreKit(1)
  const { directory } = kit.optionsOf(0)
  const first = await kit.open(0)
  await first.ready()
  await first.put('key', 'value')
  await first.close()
  writeFileSync(join(directory, 'notes'), '', { mode: 0o600 })
  execFileSync('chmod', ['-R', 'g+rwX', directory])
  const again = await kit.open(0)
  await again.ready()
  expect(await again.get('key')).toBe('value')
  const modes = ['.', 'notes', 'state', 'member'].map((name) => {
    return statSync(join(directory, name)).mode & 0o777
  })
  expect(modes).toEqual([0o770, 0o660, 0o700, 0o600])
})

const mayMount = spawnSync('unshare', '--mount mount -t tmpfs none /mnt'.split(' ')).status === 0
const why = mayMount ? '' : ' (not tried: needs the right to mount)'

test.skipIf(!mayMount).for([1, 3])(
  `one of %i members reports a full disk, and resumes when it has room${why}`,
  async (count, { signal }) => {
    const kit = await createStoreKit(count)
    const program = join(import.meta.dirname, '../programs/full-disk.ts')
    const node = [process.execPath, '--conditions=@mycelium/source']
    const args = ['--mount', ...node, program, dirname(kit.optionsOf(0).directory), ...kit.members]
    const { stdout } = await promisify(execFile)('unshare', args, { signal })
    const code = 'ERR_RAFT_DISK_FULL'
    expect(JSON.parse(stdout)).toEqual({
      refused: code,
      failure: code,
      backup: code,
      read: count === 1 ? expect.stringMatching(/no answer in \d+ ms: no room for/) : 'answered',
      isKept: true,
      last: 'again',
    })
  },
)
