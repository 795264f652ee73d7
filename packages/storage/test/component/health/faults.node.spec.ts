/** Tests how the disk probe detects and reports disk faults. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, onTestFinished, test, vi } from 'vitest'
import { DiskProbe } from '../../../src/component/health/disk-probe.ts'
import { HUNG_MS, replicaFaults } from '../../../src/component/health/faults.ts'
import { LocalReplicas } from '../../../src/component/replicas/local-replicas.ts'
import { copiesFolderOf } from '../../../src/component/paths.ts'

function makeFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'probe-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

test('a dedicated disk is reported as hung while a probe write to it blocks', async () => {
  const [clock, folder] = [createVirtualClock(), makeFolder()]
  // Opening a named pipe waits for its reader.
  execFileSync('mkfifo', [join(folder, 'probe')])
  const probe = new DiskProbe({ clock, folder, paths: { dataFolder: '/proc' } })
  const polling = probe.poll()
  clock.advanceSync(HUNG_MS - 1)
  const before = probe.trouble
  clock.advanceSync(1)
  const during = probe.trouble
  await Promise.all([readFile(join(folder, 'probe')), polling])
  expect([before, during, probe.trouble]).toEqual([undefined, 'hung', undefined])
})

test('the disk of the data directory is not written to', async () => {
  const folder = makeFolder()
  await new DiskProbe({ clock: createVirtualClock(), folder, paths: { dataFolder: folder } }).poll()
  expect(existsSync(join(folder, 'probe'))).toBe(false)
})

test('no further read starts while one hangs', async () => {
  const clock = createVirtualClock()
  const local = new LocalReplicas({ clock, folder: makeFolder(), stopped: AbortSignal.any([]) })
  const scanning = local.inventory()
  await Promise.resolve()
  clock.advanceSync(HUNG_MS)
  await expect(local.describe('name')).rejects.toThrow('does not answer')
  expect([await scanning, local.isHung]).toEqual([{ disks: [] }, false])
})

test.for([
  ['a lost file', (copy: string) => rmSync(join(copy, 'marks'))],
  ['an overwritten header', (copy: string) => writeFileSync(join(copy, 'copy.json'), '')],
  ['a truncated image', (copy: string) => writeFileSync(join(copy, 'image'), '')],
] as const)('a scan finds %s in a replica that was long unchanged', async ([, damage]) => {
  const [clock, folder] = [createVirtualClock(), makeFolder()]
  const copy = join(copiesFolderOf(folder), `web.${'0'.repeat(32)}`)
  mkdirSync(copy, { recursive: true })
  const header = JSON.stringify({ version: 1, disk: 'd', promised: '0', failedBoot: '' })
  for (const name of ['copy.json', 'image', 'sums', 'marks', 'marks.2'])
    writeFileSync(join(copy, name), header, { mode: 0o600 })
  const writtenAt = Date.now()
  clock.advanceSync(Math.max(0, writtenAt + HUNG_MS - clock.unixMs()))
  const local = new LocalReplicas({ clock, folder, stopped: AbortSignal.any([]) })
  expect(await local.inventory()).toEqual({ disks: ['d'] })
  // The damage must get a later file time, which advances with the kernel's tick.
  await vi.waitUntil(() => Date.now() > writtenAt + 20, { interval: 10, timeout: 60_000 })
  damage(copy)
  clock.advanceSync(HUNG_MS)
  expect(await local.inventory()).toEqual({ disks: [] })
})

test('many missing replicas are reported as one fault', () => {
  const volumes = [...'abcde'].map((name) => ({ name, trouble: 'missing' as const }))
  expect(replicaFaults(volumes, '/disk').map(({ message }) => message)).toEqual([
    'the replica of each of the volumes a, b, c and 2 more is missing',
  ])
})

test("the missing replica of a guest's volume is named by the guest", () => {
  const volume = { name: 'vm-photos-0a1b2c3d', belongsTo: 'VM photos', trouble: 'missing' } as const
  expect(replicaFaults([volume], '/disk').map(({ message }) => message)).toEqual([
    'the replica of the disk of photos is missing',
  ])
})
