/** The commands for volumes on a real Ceph, whose user has only `profile rbd`. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import { type LocalCeph, startLocalCeph, whyNoLocalCeph } from '@mycelium/ceph/testing'
import { IS_LONG_FORM, ONLY_LONG } from '@mycelium/test-support/long-form'
import { freePorts } from '@mycelium/test-support/member-process'
import { useBundleAsProgram } from '@mycelium/test-support/own-program'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { Machine, qemuIo } from '../../packages/node/test/volumes-kit.ts'

const lack = whyNoLocalCeph()
const WAIT = { timeout: 180_000, interval: 1_000 }

let place: Place
let ceph: LocalCeph
let ann: Machine

const run = (line: string, { at } = ann): Promise<string> => must(...line.split(' '), ...at)
const said = async (line: string, { at } = ann): Promise<string> =>
  JSON.stringify(await mycelium(...line.split(' '), ...at))
const until = (line: string, text: string | RegExp, at = ann): Promise<void> =>
  vi.waitFor(async () => expect(await said(line, at)).toMatch(text), WAIT)
const admin = (line: string): Promise<string> => ceph.run(...line.split(' '))
const add = (key = ceph.cluster.key): string =>
  `ceph add --monitors ${ceph.cluster.monitors.join()} --pool rbd ` +
  `--key-file ${place.put('key', key)}`
const filesWithKey = (): string =>
  spawnSync('grep', ['-rlFf', '-', place.path('ann')], {
    input: ceph.cluster.key,
    encoding: 'utf8',
  }).stdout.trim()

/** Aborts a move to Ceph, which cannot end while the OSD is paused. */
async function interruptMove(): Promise<void> {
  const osd = ceph.pids[1]!
  const end = new AbortController()
  process.kill(osd, 'SIGSTOP')
  const moving = ann
    .ask('volume.change-engine', { name: 'data', engine: 'ceph' }, { signal: end.signal })
    .catch(String)
  await until('volume show data', 'its move to the engine ceph')
  end.abort()
  await moving
  await until('volume show data', /used on +no node/)
  process.kill(osd, 'SIGCONT')
}

describe.skipIf(lack)(
  `volumes on Ceph${lack ? ` (not tried: ${lack})` : ''}`,
  { timeout: 400_000 },
  () => {
    beforeAll(async () => {
      place = new Place()
      const [port = 0] = await freePorts(1)
      ceph = await startLocalCeph({ folder: place.path('ceph'), port, hasManager: true })
      ann = new Machine(place, 'ann')
      ann.settings = { volumeEngine: 'ceph', volumeSlowMs: 30_000 }
      await ann.found()
    }, 600_000)

    afterAll(async () => {
      await ann.stop()
      await ceph[Symbol.asyncDispose]()
      await place[Symbol.asyncDispose]()
    }, 120_000)

    it('names what is wrong with a cluster, and stores nothing', async () => {
      expect(await said(add(await admin('ceph-authtool --gen-print-key')))).toContain(
        'rejects the key of client.mycelium',
      )
      expect(await said(`${add()} --pool other`)).toContain('Ceph has no pool other')
      const weak = await ceph.run(
        'ceph',
        'auth',
        'get-or-create',
        'client.weak',
        'mon',
        'allow r',
        'osd',
        'profile rbd',
      )
      expect(await said(add(weak))).toContain("ceph auth caps client.weak mon 'profile rbd'")
      expect(await said('volume create data --size 8M')).toContain(
        'no Ceph cluster. To do: mycelium',
      )
      expect([await admin('rbd ls'), filesWithKey()]).toEqual(['', ''])
    })

    it('adds it from a keyring as Windows saves it, and shows its free space', async () => {
      await run(add(`\uFEFF[client.mycelium]\r\n\tkey = "${ceph.cluster.key}"\r\n`))
      await until('ceph show', 'GiB free in the pool rbd')
      await until('status', /ceph +HEALTH_.*GiB free/)
      expect(filesWithKey()).toBe(place.path('ann/components/ceph/key'))
    })

    it('creates, grows and rolls back a volume', async () => {
      expect(await said('volume create data --size 8M --copies 2')).toContain('Ceph places its own')
      expect(await run('volume create data --size 8M --encrypt')).toContain('in the Ceph pool rbd')
      await run('volume resize data --size 16M')
      await ann.use('data', 'write -P 1 12M 64k')
      const image = (await admin('rbd ls')).trim()
      await admin(`rbd snap create ${image}@foreign --no-progress`)
      expect(await run('snapshot data good')).toContain('is on Ceph.')
      await ann.use('data', 'write -P 2 12M 64k')
      await run('rollback data --to good --yes')
      expect(await said('volume change data --engine embedded')).toContain('snapshots cannot move')
      const { id } = await ann.ask('volume.show', { name: 'data' })
      expect(image).toContain(id)
      await run('snapshot rm data good')
      await vi.waitFor(
        async () =>
          expect(JSON.parse(await admin(`rbd snap ls ${image} --format json`))).toMatchObject([
            { name: 'foreign' },
            {},
          ]),
        WAIT,
      )
    })

    it('moves it between the engines, and cancels and resumes a move', async () => {
      await run('volume change data --engine embedded')
      expect([await admin('rbd ls'), ann.copiesOf('data').length]).toEqual(['', 1])
      await ann.use('data', 'read -P 1 12M 64k', 'write -P 3 0 4k')
      await interruptMove()
      await expect(ann.use('data', 'read 0 4k')).rejects.toThrow('if that was cut off')
      await run('volume change data --engine embedded')
      await ann.use('data', 'read -P 3 0 4k')
      await interruptMove()
      await run('volume change data --engine ceph')
      expect(await run('volume show data')).toMatch(/standard, encrypted.*engine +ceph/s)
      expect(ann.copiesOf('data')).toEqual([])
      await ann.use('data', 'read -P 1 12M 64k', 'read -P 3 0 4k', 'read -P 0 4k 1M')
    })

    it('makes writes wait while the pool is full, and says so', async () => {
      const { uri } = await ann.ask('volume.attach', { name: 'data', ttlMs: 60_000 })
      expect(await said('volume change data --engine embedded')).toContain('is in use')
      await run('volume create spare --size 8M')
      await run('snapshot spare old')
      await admin('ceph osd pool set-quota rbd max_objects 1')
      await until('volume show data', 'writes wait because Ceph is full')
      const writing = qemuIo(uri, 'write -P 4 8M 4k', 'read -P 4 8M 4k')
      expect(await Promise.race([writing, said('status')])).toContain('Ceph is full')
      expect(await said('volume create more --size 8M')).toContain('Ceph is full')
      await run('volume delete spare')
      await admin('ceph osd pool set-quota rbd max_objects 0')
      await writing
      await until('volume show data', 'healthy')
      await ann.ask('volume.detach', { name: 'data' })
    })

    it.runIf(IS_LONG_FORM)(
      `makes writes wait while the cluster is unreachable${ONLY_LONG}`,
      async () => {
        await run('volume create plain --size 8M')
        const { uri } = await ann.ask('volume.attach', { name: 'plain', ttlMs: 60_000 })
        for (const pid of ceph.pids) process.kill(pid, 'SIGSTOP')
        const writing = qemuIo(uri, 'write -P 5 0 4k', 'read -P 5 0 4k')
        await until('status', 'writes wait because Ceph is unreachable')
        expect(await Promise.race([writing, said('volume delete data')])).toContain(
          'Ceph is unreachable',
        )
        for (const pid of ceph.pids) process.kill(pid, 'SIGCONT')
        await writing
        await until('volume show plain', 'healthy')
        await ann.ask('volume.detach', { name: 'plain' })
        await run('volume delete plain')
      },
    )

    it.runIf(IS_LONG_FORM)(`backs it up twice, and restores it${ONLY_LONG}`, async () => {
      onTestFinished(useBundleAsProgram())
      mkdirSync(place.path('backups'))
      await run(`backup to ${place.path('backups')}`)
      await run('backup run')
      await ann.use('data', 'write -P 6 5M 4k', 'write -z -u 12M 4M')
      await run('backup run')
      await run('restore data --as old')
      await ann.use('old', 'read -P 3 0 4k', 'read -P 6 5M 4k', 'read -P 0 12M 4M')
      expect(await ann.ask('volume.show', { name: 'old' })).toMatchObject({ engine: 'ceph' })
      await run('volume delete old')
    })

    it('gives a light node the key only with --allow', async () => {
      const bob = new Machine(place, 'bob')
      await bob.join(ann, '--type', 'light')
      await run(`volume change data --allow ${bob.node}`)
      await until('volume show data', 'healthy', bob)
      await expect(bob.use('data', 'read 0 4k')).rejects.toThrow('may not use Ceph')
      await run(`${add()} --allow bob`)
      await bob.use('data', 'read -P 3 0 4k')
      await bob.stop()
    })

    it('reports a lost image, and removes a cluster with volumes only by force', async () => {
      await admin(`rbd rename ${(await admin('rbd ls')).trim()} lost`)
      await run('ceph show')
      await until('volume show data', 'its image is missing')
      expect(await said('ceph remove')).toContain('Ceph has the volumes data')
      await run('ceph remove --force')
      await run('volume delete data')
      expect([await admin('rbd ls'), filesWithKey()]).toEqual(['lost\n', ''])
      await ann.stop()
      const leftOver = place.put('ann/components/ceph/key', 'of a daemon that was killed')
      const ofTrial = place.put('ann/components/ceph/trial/key', 'of a kill during ceph add')
      await ann.start()
      await vi.waitFor(() => expect([leftOver, ofTrial].filter(existsSync)).toEqual([]), WAIT)
    })
  },
)
