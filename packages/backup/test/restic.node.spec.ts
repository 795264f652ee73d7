/** Has stock restic check, prune and read our repositories, on each kind of target. */
import { execFile, execFileSync, spawn } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import {
  existsSync,
  globSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { getPriority } from 'node:os'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { openFileStore, type PlaceLogin } from '@mycelium/places'
import { IS_LONG_FORM, ONLY_LONG, shortOrLong } from '@mycelium/test-support/long-form'
import * as real from '@mycelium/test-support/place-servers'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  createRepository,
  openRepository,
  pruneRepository,
  repairRepository,
} from '../src/index.ts'
import { hashOf, MEBIBYTE, noise, passphrase, restoredHashOf, sampleDisk } from './backup-kit.ts'
import { newFolder } from './folders.ts'
import { flipBit, newRepository } from './test-repository.ts'

/** A target, and the variables with which restic reaches it. */
interface Site {
  readonly url: string
  readonly login?: PlaceLogin
  readonly env: Readonly<Record<string, string>>
}

const lacking = (path: string, name: string): string =>
  existsSync(path) ? '' : ` (skipped without ${name})`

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

/** Makes these programs the only ones on the PATH of this test. */
function usePrograms(...paths: string[]): void {
  const folder = newFolder()
  for (const path of paths) symlinkSync(path, join(folder, basename(path)))
  vi.stubEnv('PATH', folder)
  onTestFinished(() => void vi.unstubAllEnvs())
}

const HELPERS = ['/usr/bin/rclone', '/usr/bin/nice', '/usr/bin/setpriv']

/** Returns the processes that were started with the PATH of this test. */
function children(): { readonly pid: number; readonly command: string }[] {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      const isOurs = readFileSync(`/proc/${pid}/environ`).includes(`PATH=${process.env['PATH']}\0`)
      const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8')
      return isOurs && /^\S*\/(?:restic|rclone)\0|^rclone\0/.test(command)
        ? { pid: Number(pid), command }
        : []
    } catch {
      return []
    }
  })
}

it('names the program that a prune lacks, and refuses S3 without a login', async () => {
  const lacks = (program: string) => ({ code: 'ERR_BACKUP_NO_RESTIC', program })
  usePrograms()
  await expect(pruneRepository(newFolder(), { passphrase })).rejects.toMatchObject(lacks('restic'))
  const folder = newFolder()
  symlinkSync(process.execPath, join(folder, 'restic'))
  vi.stubEnv('PATH', folder)
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  await expect(pruneRepository(`dav://${host}/a`, { passphrase })).rejects.toMatchObject(
    lacks('rclone'),
  )
  await expect(pruneRepository(`s3://a?endpoint=http://${host}`, { passphrase })).rejects.toThrow(
    'login must',
  )
})

const NEWEST = join(real.PROGRAMS, 'restic')
const noWebDav = lacking(real.APACHE, 'apache2-bin') || lacking('/usr/bin/rclone', 'rclone')

for (const [version, program, noRestic] of [
  ["Debian's restic", '/usr/bin/restic', lacking('/usr/bin/restic', 'restic')],
  ['a recent restic', NEWEST, real.NO_PROGRAMS],
] as const) {
  describe.skipIf(noRestic)(version + noRestic, { timeout: 600_000 }, () => {
    for (const [where, start, lack] of [
      ['in a directory', inFolder, ''],
      ['on Apache', onApache, noWebDav],
      ['on MinIO', onMinio, real.NO_PROGRAMS],
    ] as const) {
      // The short form runs each of the next two tests on one kind of target.
      const unless = (short: typeof start): string => lack || (start === short ? '' : ONLY_LONG)
      const [noReads, noAbort] = [unless(inFolder), unless(onApache)]

      it.skipIf(noReads)(`checks, prunes and reads backups ${where}${noReads}`, async () => {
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

      it.skipIf(noAbort)(`prunes, and ends cleanly on abort ${where}${noAbort}`, async () => {
        const site = await start()
        const init = { passphrase, login: site.login }
        await using repository = await createRepository(site.url, init)
        await using store = openFileStore(site.url, init)
        const first = await repository.save('web', await sampleDisk(1))
        const second = await repository.save('web', await sampleDisk(2))
        await repository.remove(first.id)
        const before = await repository.check()
        const opened = await repository.open(second.id)
        usePrograms(program, ...HELPERS)

        // On a busy machine, a prune may end before this process has seen it run.
        const running = await vi.waitUntil(async () => {
          const stop = new AbortController()
          let isOver = false
          const stopped = pruneRepository(site.url, { ...init, signal: stop.signal })
            .catch((error: unknown) => error)
            .finally(() => (isOver = true))
          const isLocked = async () => isOver || (await store.list('locks')).length > 0
          await vi.waitUntil(isLocked, { interval: 5, timeout: 60_000 })
          const seen = children().map(({ pid, command }) => ({ command, nice: getPriority(pid) }))
          stop.abort(new Error('enough'))
          if ((await stopped) === undefined) return false
          expect(await stopped).toBe(stop.signal.reason)
          return seen.length > 0 && seen
        }, 100_000)
        expect(running[0]?.nice).toBe(19)
        for (const secret of [passphrase, real.login.password])
          expect(JSON.stringify(running)).not.toContain(secret)
        expect(await store.list('locks')).toEqual([])
        await expect.poll(children, { timeout: 60_000 }).toEqual([])

        expect(await killAt(site, 2)).toBe(true)
        await pruneRepository(site.url, { ...init, cacheFolder: newFolder() })
        const after = await repository.check()
        expect([before.damaged, after.damaged]).toEqual([[], []])
        expect(after.readBytes).toBeLessThan(before.readBytes - MEBIBYTE)
        // The prune has moved blobs of this backup since it was opened.
        expect(await hashOf(opened.asVolume())).toBe(await hashOf(await sampleDisk(2)))
      })

      // The short form has the single kill above.
      if (!IS_LONG_FORM) continue
      it.skipIf(lack)(`finds no harm after a kill at each step ${where}${lack}`, async () => {
        const site = await start()
        const restic = resticAt(program, site)
        await using repository = await createRepository(site.url, { passphrase, login: site.login })
        await repository.save('step-0', await sampleDisk(0))
        let step = 1
        for (; await killAt(site, step); step++) {
          if (!IS_LONG_FORM && step !== 3) continue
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

    const harms = [
      ['a flipped bit', 'data/*/*', (path: string) => flipBit(path), 0.6],
      ['a changed index file', 'index/*', (path: string) => flipBit(path), 0.1],
      [
        'a truncated pack',
        'data/*/*',
        (path: string) => truncateSync(path, statSync(path).size - 9),
        0.1,
      ],
      ['a lost pack', 'data/*/*', (path: string) => rmSync(path), 1.2],
    ] as const
    it.each(harms.slice(0, shortOrLong(1, harms.length)))(
      'helps to repair %s, and the next backup heals the older one',
      async (_, pattern, harm, sentMax) => {
        const { folder, repository, files } = await newRepository()
        usePrograms(program, ...HELPERS)
        const disk = await sampleDisk(1)
        const first = await repository.save('web', disk)
        harm(files(pattern)[0]!)
        const { damaged, damagedPacks: packs } = await repository.check()
        expect(damaged).not.toEqual([])
        await repairRepository(folder, { passphrase, packs })
        const changed = { since: first.id, ranges: [] }
        const second = await repository.save('web', disk, { changed })
        expect(second.sentBytes).toBeLessThan(sentMax * MEBIBYTE)
        await pruneRepository(folder, { passphrase })
        expect((await repository.check()).damaged).toEqual([])
        for (const { id } of [first, second])
          expect(await restoredHashOf(repository, id)).toBe(await hashOf(disk))
      },
    )

    it('leaves the intact pieces of a backup readable after a repair', async () => {
      const { folder, repository, files } = await newRepository()
      usePrograms(program, ...HELPERS)
      const { id } = await repository.save('web', await sampleDisk(1))
      flipBit(files('data/*/*')[0])
      await repairRepository(folder, { passphrase, packs: (await repository.check()).damagedPacks })
      expect((await repository.check()).damaged).toEqual([expect.stringContaining(id)])
      await expect(restoredHashOf(repository, id)).rejects.toThrow('lacks a part of this backup')
      const [volume, block] = [(await repository.open(id)).asVolume(), Buffer.alloc(4_096)]
      await expect(volume.read(0, block)).rejects.toMatchObject({ code: 'ERR_BACKUP_DAMAGED' })
      await volume.read(12 * MEBIBYTE, block)
      expect(block).toEqual(noise(-1, 4_096))
    })

    it('prunes beside the empty lock file that an interrupted upload has left', async () => {
      const { folder, store, repository } = await newRepository()
      usePrograms(program, ...HELPERS)
      await repository.save('web', await sampleDisk(1))
      await store.write(`locks/${'a'.repeat(64)}`, new Uint8Array())
      await expect(pruneRepository(folder, { passphrase })).resolves.toBeUndefined()
    })

    it('refuses to prune after a pack was lost, and says why', async () => {
      const { folder, repository, files } = await newRepository()
      usePrograms(program, ...HELPERS)
      await repository.save('web', await sampleDisk(1))
      rmSync(files('data/*/*')[0]!)
      await expect(pruneRepository(folder, { passphrase })).rejects.toMatchObject({
        code: 'ERR_BACKUP_RESTIC',
        message: expect.stringContaining('missing'),
      })
    })

    it('neither prunes under a running backup, nor ends it with its unlock', async () => {
      const { folder, hooks, repository } = await newRepository()
      const restic = resticAt(program, { url: folder, env: { RESTIC_REPOSITORY: folder } })
      usePrograms(program, ...HELPERS)
      // Other files share this process, and their handlers would take the SIGHUP as their end.
      for (const listener of process.listeners('SIGHUP')) {
        process.off('SIGHUP', listener)
        onTestFinished(() => void process.on('SIGHUP', listener))
      }
      let refusal: unknown
      hooks.before = async (path) => {
        if (!path.startsWith('snapshots')) return
        await restic('unlock')
        refusal = await pruneRepository(folder, { passphrase }).catch((error: unknown) => error)
      }
      await repository.save('web', await sampleDisk(1))
      expect(refusal).toMatchObject({ code: 'ERR_BACKUP_LOCKED' })
    })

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
