/** Has stock restic check, prune and read our repositories, on each kind of target. */
import { execFile, execFileSync, spawn } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, globSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import type { PlaceLogin } from '@mycelium/places'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import * as real from '@mycelium/test-support/place-servers'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createRepository, openRepository } from '../src/index.ts'
import { hashOf, MEBIBYTE, noise, passphrase, restoredHashOf, sampleDisk } from './backup-kit.ts'
import { newFolder } from './folders.ts'

/** A target, and the variables with which restic reaches it. */
interface Site {
  readonly url: string
  readonly login?: PlaceLogin
  readonly env: Readonly<Record<string, string>>
}

const lacking = (path: string, name: string): string =>
  existsSync(path) ? '' : ` (skipped without ${name})`
const noConda = real.PROGRAMS === '' ? ' (skipped: run by npm run place-servers)' : ''

function newStack(): InstanceType<typeof AsyncDisposableStack> {
  const stack = new AsyncDisposableStack()
  onTestFinished(() => stack.disposeAsync())
  return stack
}

async function inFolder(): Promise<Site> {
  const url = newFolder()
  return { url, env: { RESTIC_REPOSITORY: url } }
}

async function onApache(): Promise<Site> {
  const url = (await real.startApache(newStack()))()
  const { origin, pathname } = new URL(url.replace('dav', 'http'))
  const env = {
    RESTIC_REPOSITORY: `rclone::webdav:${decodeURIComponent(pathname)}`,
    ...{ RCLONE_WEBDAV_URL: origin, RCLONE_WEBDAV_USER: real.login.user },
    RCLONE_WEBDAV_PASS: `${execFileSync('rclone', ['obscure', real.login.password])}`.trim(),
  }
  return { url, login: real.login, env }
}

async function onMinio(): Promise<Site> {
  const url = (await real.startMinio(newStack()))()
  const { host, pathname, searchParams } = new URL(url)
  const env = {
    RESTIC_REPOSITORY: `s3:${searchParams.get('endpoint')}/${host}${pathname}`,
    ...{ AWS_ACCESS_KEY_ID: real.login.user, AWS_SECRET_ACCESS_KEY: real.login.password },
  }
  return { url, login: real.login, env }
}

function resticAt(program: string, site: Site): (...args: string[]) => Promise<Buffer> {
  const env = { PATH: '/usr/bin', HOME: newFolder(), RESTIC_PASSWORD: passphrase, ...site.env }
  const options = { env, encoding: 'buffer', maxBuffer: 64 * MEBIBYTE } as const
  return async (...args) =>
    (await promisify(execFile)(program, ['--no-cache', ...args], options)).stdout
}

/** Resolves to false if the backup has finished before that step. */
async function killAt({ url, login }: Site, step: number): Promise<boolean> {
  const program = join(import.meta.dirname, 'programs/killed-backup.ts')
  const args = [
    '--conditions=@mycelium/source',
    program,
    url,
    JSON.stringify(login ?? null),
    `${step}`,
  ]
  const [code, signal] = await once(spawn(process.execPath, args, { stdio: 'inherit' }), 'exit')
  expect(signal ?? code).toBeOneOf(['SIGKILL', 0])
  return signal !== null
}

const NEWEST = join(real.PROGRAMS, 'restic')
const noWebDav = lacking(real.APACHE, 'apache2-bin') || lacking('/usr/bin/rclone', 'rclone')

for (const [version, program, noRestic] of [
  ["Debian's restic", '/usr/bin/restic', lacking('/usr/bin/restic', 'restic')],
  ['a recent restic', NEWEST, noConda],
] as const) {
  describe.skipIf(noRestic)(version + noRestic, { timeout: 600_000 }, () => {
    for (const [where, start, lack] of [
      ['in a directory', inFolder, ''],
      ['on Apache', onApache, noWebDav],
      ['on MinIO', onMinio, noConda],
    ] as const) {
      it.skipIf(lack)(`checks, prunes and reads backups ${where}${lack}`, async () => {
        const site = await start()
        const restic = resticAt(program, site)
        await using repository = await createRepository(site.url, { passphrase, login: site.login })
        const disk = await sampleDisk(0)
        const first = await repository.save('web', disk)
        await disk.write(0, noise('new', 4_096))
        const changed = { since: first.id, ranges: [{ offset: 0, length: 4_096 }] }
        const second = await repository.save('web', disk, { changed, manifest: { cpus: 2 } })
        await repository.remove(first.id)
        await restic('prune', '--max-unused', '0')
        await restic('check', '--read-data')
        const dumped = await restic('dump', '--host', 'web', 'latest', '/disk.img')
        expect(hash('sha256', dumped)).toBe(await hashOf(disk))
        expect(`${await restic('dump', second.id, '/manifest.json')}`).toBe('{"cpus":2}\n')
        expect(await restoredHashOf(repository, second.id)).toBe(await hashOf(disk))
      })

      if (start !== inFolder && !IS_LONG_FORM && real.PROGRAMS === '') continue
      it.skipIf(lack)(`finds no harm after a kill at each step ${where}${lack}`, async () => {
        const site = await start()
        const restic = resticAt(program, site)
        await using repository = await createRepository(site.url, { passphrase, login: site.login })
        await repository.save('step-0', await sampleDisk(0))
        let step = 1
        for (; await killAt(site, step); step++) {
          if (!IS_LONG_FORM && step % 4 !== 3) continue
          await restic('unlock')
          await restic('check')
          await restic('prune')
        }
        // This one reuses what a killed backup has left, if a prune has not removed that.
        await repository.save(`step-${step - 2}`, await sampleDisk(step - 2))
        await restic('unlock')
        await restic('check', '--read-data')
        const { backups } = await repository.list()
        const steps = backups.map(({ name }) => Number(name.slice('step-'.length)))
        // The last change of a backup is the removal of its lock.
        expect(steps).toEqual([0, step - 1, step, step - 2])
        for (const [at, { id }] of backups.entries()) {
          const wanted = await hashOf(await sampleDisk(steps[at]!))
          expect(await restoredHashOf(repository, id)).toBe(wanted)
        }
      })
    }

    it('creates a repository that takes backups, and repairs it after a lost pack', async () => {
      const site = await inFolder()
      const restic = resticAt(program, site)
      await restic('init')
      await using repository = await openRepository(site.url, { passphrase })
      const disk = await sampleDisk(1)
      const first = await repository.save('web', disk)
      for (const pack of globSync(`${site.url}/data/*/*`)) rmSync(pack)
      await restic('rebuild-index')
      await expect(repository.open(first.id)).rejects.toThrow('index lacks a part of this backup')

      const second = await repository.save('web', disk, {
        changed: { since: first.id, ranges: [] },
      })
      expect(second.damaged).toEqual(['index'])
      expect(await restoredHashOf(repository, second.id)).toBe(await hashOf(disk))

      const file = join(newFolder(), 'notes')
      writeFileSync(file, 'not a disk')
      const own = /"snapshot_id":"(\w+)"/.exec(`${await restic('backup', '--json', file)}`)?.[1]
      expect((await repository.list()).backups.map(({ id }) => id)).toEqual([first.id, second.id])
      const [path = ''] = globSync(`${site.url}/snapshots/${own}*`)
      await expect(repository.open(path.slice(-64))).rejects.toThrow('made by another program')
    })
  })
}
