/** Tests the commands for snapshots and backups on volumes, with daemons in this process. */
import { execFileSync, spawnSync } from 'node:child_process'
import { globSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { BackupOverview } from '@mycelium/backup/component'
import { EXIT_CONFLICT, EXIT_FAILED, EXIT_NOT_READY, EXIT_USAGE } from '@mycelium/component'
import { createBoottimeClock } from '@mycelium/ram'
import { IS_LONG_FORM, ONLY_LONG } from '@mycelium/test-support/long-form'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { Machine, PATIENCE, qemuIo, TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'

const RELEASED = join(import.meta.dirname, '../../released/backups-1/network.tar.gz')
const DAY_MS = 86_400_000
const NO_RESTIC = spawnSync('restic', ['version']).status === 0 ? '' : ' (not tried: no restic)'

let place: Place
let a: Machine
let passphrase = ''
const program = process.argv[1]!
const words = (line: string): string[] => line.replaceAll('~', place.folder).split(' ')
const type = (line: string, at = a) => mycelium(...words(line), ...at.at)
const run = (line: string, at = a) => must(...words(line), ...at.at)
const overview = async (): Promise<BackupOverview> =>
  JSON.parse((await type('backup -o json')).stdout) as BackupOverview
const problems = async (): Promise<string[]> => (await overview()).problems.map(({ name }) => name)
const backups = async (name: string) =>
  (JSON.parse(await run(`backup list ${name} -o json`)) as { backups: { id: string }[] }).backups

/** Waits until the schedule has saved something after this time, and has nothing more to do. */
function untilSavedAfter(time: number): Promise<BackupOverview> {
  // The worker has the lowest priority, so it gets little time beside other tests.
  const patience = { ...PATIENCE, timeout: 0.9 * TEST_MS_MAX }
  return vi.waitFor(async () => {
    const now = await overview()
    expect(now.items.map(({ saved }) => (saved?.time ?? 0) > time)).not.toContain(false)
    expect(now.activity).toBeUndefined()
    return now
  }, patience)
}

function untilRecovered(at: Machine): Promise<void> {
  return vi.waitFor(async () => {
    expect((await type('backup', at)).stdout).toContain('the recovery is complete')
  }, PATIENCE)
}

/** Starts a daemon whose calendar is ahead by these days. */
async function startAhead(machine: Machine, days: number): Promise<void> {
  const clock = createBoottimeClock()
  await machine.stop()
  await machine.start({
    now: () => clock.now(),
    schedule: (...given) => clock.schedule(...given),
    unixMs: () => clock.unixMs() + days * DAY_MS,
  })
}

beforeAll(async () => {
  process.argv[1] = BUNDLE // A daemon starts its backup worker as this program.
  place = new Place()
  a = new Machine(place, 'a')
  await a.found()
  mkdirSync(place.path('backups'))
  await run('volume create data --size 16m --encrypt')
  await a.use('data', 'write -P 1 0 2M')
}, TEST_MS_MAX)

afterAll(async () => {
  await place[Symbol.asyncDispose]()
  process.argv[1] = program
}, TEST_MS_MAX)

describe('snapshots', { timeout: TEST_MS_MAX }, () => {
  it('return a volume to an earlier state, which can be undone', async () => {
    expect(await run('snapshot')).toContain('no snapshots')
    expect(await run('snapshot data one')).toContain('rollback data --to one')
    await a.use('data', 'write -P 2 1M 2M')
    expect(await run('rollback data --plan')).toMatch(/snapshot one, taken .* ago/)
    const [, undo] = /--to (\S+)/.exec(await run('rollback data --yes')) ?? []
    await a.use('data', 'read -P 1 0 2M', 'read -P 0 2M 1M')
    await run(`rollback volume.data --to ${undo} --yes`)
    await a.use('data', 'read -P 1 0 1M', 'read -P 2 1M 2M')
    expect(await run('snapshot list data')).toMatch(/^data +one .* a$/m)
  })

  it('are cloned, as is the present state', async () => {
    await run('clone data old --from one')
    await run('clone data new')
    await a.use('old', 'read -P 1 0 2M')
    await a.use('new', 'read -P 2 1M 2M')
    expect(await a.ask('volume.show', { name: 'new' })).toMatchObject({ isEncrypted: true })
    expect(await run('snapshot list data')).not.toContain('clone')
    for (const name of ['old', 'new']) await run(`volume delete ${name}`)
  })

  it.each([
    ['snapshot nothing', EXIT_USAGE, 'no project, VM or volume nothing; there are volume.data'],
    ['snapshot data one', EXIT_CONFLICT, 'has a snapshot one already'],
    ['snapshot data a/b', EXIT_USAGE, '1 to 64 letters'],
    ['snapshot rm data two', EXIT_USAGE, 'has no snapshot two'],
    ['rollback data --to two', EXIT_USAGE, 'has no snapshot two'],
    ['rollback data --keep-data', EXIT_USAGE, 'is for projects'],
    ['clone data data', EXIT_CONFLICT, 'data'],
    ['backup run', EXIT_NOT_READY, 'backup to URL'],
    ['backup to ~/missing', EXIT_NOT_READY, 'missing'],
    ['backup to https://example.org/x --anonymous', EXIT_USAGE, 'read-only'],
    ['backup to ~/backups --at 25:00', EXIT_USAGE, 'time of day'],
    ['backup to ~/backups --time-zone Mars/Base', EXIT_USAGE, 'no time zone'],
  ])('refuse: %s', async (line, exitCode, text) => {
    expect(await type(line)).toMatchObject({ exitCode, stderr: expect.stringContaining(text) })
  })

  it('are removed, after which a rollback has no default', async () => {
    await run('snapshot rm data one')
    expect((await type('rollback data')).stderr).toContain('choose one with --to')
  })
})

describe('backups', { timeout: TEST_MS_MAX }, () => {
  it('begin at once, under a passphrase that is printed', async () => {
    expect(await run('backup')).toContain('Nothing is backed up')
    const said = await run('backup to ~/backups --keep-days 1 --keep-weeks 0 --keep-months 0')
    passphrase = /^ {2}(\S{29})$/m.exec(said)?.[1] ?? ''
    expect((await run('backup passphrase')).trim()).toBe(passphrase)
    expect(said).toContain('same disk')
    await untilSavedAfter(0)
    expect(await run('status')).toMatch(/^backups +1 of 1 saved/m)
    expect(await run('backup to ~/backups --at 4:30 --limit 8m')).toMatch(
      /at 04:30 .* 8 MiB a second, .* 1 days/,
    )
  })

  it('restore any of their states beside the original, and overwrite nothing', async () => {
    await a.use('data', 'write -P 3 0 64k')
    await run('backup run data')
    const [first] = await backups('data')
    await run(`restore data --as old --at ${first?.id.slice(0, 8)}`)
    await run('restore data --as new --at 2999-01-01')
    await a.use('old', 'read -P 1 0 1M')
    await a.use('new', 'read -P 3 0 64k', 'read -P 2 1M 2M')
    expect(await type('restore data')).toMatchObject({ exitCode: EXIT_CONFLICT })
    expect((await type('restore data --as x --at 2001-02-03')).stderr).toContain('or before')
    expect((await type('restore data --as x --at 2027-02-30')).stderr).toContain('--at must be')
    expect((await type('restore data --file x')).stderr).toContain('is no project')
    expect(await run('status')).toContain('volume.old has no backup yet')
    await run('backup run old')
    await run('volume delete old')
    await run('restore old')
    expect(await run('status')).not.toContain('volume.old has no backup yet')
    for (const name of ['old', 'new']) await run(`volume delete ${name}`)
  })

  it.skipIf(NO_RESTIC)(`are removed one at a time${NO_RESTIC}`, async () => {
    for (const pattern of [7, 8]) {
      await run('volume create again --size 4m')
      expect(await problems()).toContain('backup-none')
      await a.use('again', `write -P ${pattern} 0 4k`)
      await run('backup run again')
      if (pattern === 7) await run('volume delete again')
    }
    for (const _ of [1, 2]) await run('backup run again')
    const before = await backups('again')
    await run(`backup rm again --id ${before[1]?.id} --yes`)
    expect(await backups('again')).toEqual(before.toSpliced(1, 1))
    await run('volume delete again')
  })

  it('report a target that is gone, until it is back', async () => {
    renameSync(place.path('backups'), place.path('away'))
    mkdirSync(place.path('backups'))
    expect((await type('backup run')).stderr).toContain('mounted')
    expect(await problems()).toContain('backup-failed')
    expect((await type('backup to ~/backups')).stderr).toContain('mounted')
    await startAhead(a, 1)
    await vi.waitFor(
      async () => expect(await run('status')).toContain('was not backed up'),
      PATIENCE,
    )
    renameSync(place.path('away'), place.path('backups'))
  })

  it.skipIf(NO_RESTIC)(`are made, expired and tested each night${NO_RESTIC}`, async () => {
    await startAhead(a, 2)
    await untilSavedAfter(Date.now() + DAY_MS)
    await vi.waitFor(
      async () => expect((await overview()).items.at(-1)?.tested).toBeDefined(),
      PATIENCE,
    )
    expect(await problems()).toEqual([])
    // The last backup of what was deleted stays.
    expect([(await backups('data')).length, (await backups('old')).length]).toEqual([1, 1])
    // So does the last one of a volume whose name was used again.
    expect(await backups('again')).toHaveLength(2)
    expect(await type('backup rm data --yes')).toMatchObject({ exitCode: EXIT_CONFLICT })
    await run('backup rm old --yes')
    const env = { ...process.env, RESTIC_PASSWORD: passphrase }
    execFileSync('restic', ['--no-cache', '-r', place.path('backups'), 'check', '--read-data'], {
      env,
    })
  })

  it.skipIf(NO_RESTIC)(`show one flipped bit, and are repaired${NO_RESTIC}`, async () => {
    const packs = globSync(place.path('backups/data/*/*'))
    const largest = packs.toSorted((one, other) => statSync(other).size - statSync(one).size)[0]!
    const bytes = readFileSync(largest)
    bytes[40]! ^= 1
    writeFileSync(largest, bytes)
    // A pause hides no failure.
    await run('backup pause')
    expect(await type('backup test')).toMatchObject({ exitCode: EXIT_FAILED })
    expect(await problems()).toEqual(['backup-damaged', 'backup-paused', 'backup-test-failed'])
    await run('backup resume')
    expect(await type('backup check')).toMatchObject({ exitCode: EXIT_FAILED })
    await vi.waitFor(
      async () => expect((await type('status')).stdout).toContain('backups are damaged'),
      PATIENCE,
    )
    await run('backup check --repair --yes')
    await run('backup test')
  })

  it('can be read by another network, which cannot take them over', async () => {
    const b = new Machine(place, 'b')
    await b.found()
    const secret = `--passphrase-file ${place.put('secret', `\ufeff${passphrase}\r\n`)}`
    await run(`restore data --from ~/backups ${secret}`, b)
    await b.use('data', 'read -P 3 0 64k')
    expect((await type('backup to ~/backups', b)).stderr).toContain('--passphrase-file')
    expect((await type(`backup to ~/backups ${secret}`, b)).stderr).toContain('another network')
    const wrong = await type(
      `backup list --from ~/backups --passphrase-file ${place.put('wrong', 'x')}`,
      b,
    )
    expect(wrong).toMatchObject({
      exitCode: EXIT_USAGE,
      stderr: expect.stringContaining('passphrase'),
    })
    await b.stop()
  })

  it('are not recovered while the former node answers, or into a directory in use', async () => {
    await run('backup run')
    const recover = `recover ~/backups --passphrase-file ~/secret`
    expect((await type(recover, new Machine(place, 'c'))).stderr).toContain('still answers')
    expect((await type(recover)).stderr).toContain('already running')
    expect(await type(`${recover} --force`, new Machine(place, 'b'))).toMatchObject({
      exitCode: EXIT_CONFLICT,
    })
  })

  it('are paused, resumed and turned off', async () => {
    await run('backup pause')
    expect(await problems()).toEqual(['backup-paused'])
    await run('backup resume')
    await run('backup off --yes')
    expect(await run('backup')).toContain('Nothing is backed up')
    expect(await run('snapshot list data')).not.toContain('backup-')
  })

  it('of the first version of the format are restored and recovered', async () => {
    mkdirSync(place.path('first'))
    execFileSync('tar', ['-xzf', RELEASED, '--no-same-owner', '-C', place.path('first')])
    const from = '~/first/backups --passphrase-file ~/first/passphrase --at 2999-01-01'
    const isWhole = (at: Machine) => at.use('secret', 'read -P 1 0 4k', 'read -P 2 5M 8k')
    await run(`restore secret --from ${from}`)
    await isWhole(a)
    const d = new Machine(place, 'd')
    expect(await run(`recover ${from} --force`, d)).toContain('restores volume.secret')
    await d.start()
    expect(await run('kv get colour', d)).toContain('green')
    // The restored state keeps its leases for a minute.
    if (IS_LONG_FORM) await vi.waitFor(() => isWhole(d), { ...PATIENCE, timeout: 180_000 })
    await d.stop()
  })

  it('of a network without disks are recovered, and reported as paused', async () => {
    const [lost, next] = [new Machine(place, 'lost'), new Machine(place, 'next')]
    await lost.found()
    mkdirSync(place.path('empty'))
    await run('backup to ~/empty --passphrase-file ~/secret', lost)
    await run('backup run', lost)
    await lost.stop()
    await run('recover ~/empty --passphrase-file ~/secret --force', next)
    await next.start()
    await untilRecovered(next)
    await next.stop()
  })

  it.skipIf(ONLY_LONG)(`bring the network back a month later${ONLY_LONG}`, async () => {
    await a.stop()
    const c = new Machine(place, 'c')
    await run('recover ~/backups --passphrase-file ~/secret', c)
    await startAhead(c, 33)
    await vi.waitFor(() => c.use('data', 'read -P 3 0 64k'), { ...PATIENCE, timeout: 180_000 })
    await untilRecovered(c)
    await run('propose policy tasks.liars 1', c)
    await qemuIo((await c.ask('volume.attach', { name: 'data' })).uri, 'read -P 2 1M 2M')
  })
})
