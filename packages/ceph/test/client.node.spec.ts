/** The tests that need no cluster and no program of Ceph. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm, stat, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { CephClient } from '../src/client.ts'

const cluster = {
  monitors: ['v2:127.0.0.1:1', '[::1]'],
  pool: 'rbd',
  user: 'me',
  key: `AQ${'x'.repeat(36)}==`,
}

async function newFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'ceph-client-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  return folder
}

test('the key is only in a private file, until it is removed', async () => {
  const client = new CephClient(await newFolder(), cluster)
  const path = join(client.folder, 'key')
  await client.configure()
  expect([(await stat(path)).mode & 0o777, await readFile(path, 'utf8')]).toEqual([
    0o600,
    cluster.key,
  ])
  expect(await readFile(join(client.folder, 'ceph.conf'), 'utf8')).not.toContain(cluster.key)
  await client.removeKey()
  expect(existsSync(path)).toBe(false)
})

test('a missing program is named with its package', async () => {
  const folder = await newFolder()
  await symlink(
    execFileSync('which', ['setpriv'], { encoding: 'utf8' }).trim(),
    join(folder, 'setpriv'),
  )
  vi.stubEnv('PATH', folder)
  onTestFinished(() => void vi.unstubAllEnvs())
  await expect(new CephClient(folder, cluster).checkPrograms()).rejects.toThrow(
    'rbd is missing. To do: apt install ceph-common',
  )
})

test.for([
  { monitors: [] },
  { monitors: ['a\nlog_file=x'] },
  { pool: 'a,image=b' },
  { user: '-n' },
  { key: 'short' },
])('%j is refused', (wrong) => {
  expect(() => new CephClient('.', { ...cluster, ...wrong })).toThrow(RangeError)
})
