/** The backups of projects and VMs: their tests, their files, and a recovery. */
import { once } from 'node:events'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { type NodeContext, STATE_SERVICE, type StateService } from '@mycelium/component'
import type { CommandContext } from '@mycelium/component/cli'
import type { SignedRecordStoreDeps } from '@mycelium/component/records'
import { BackupNotEmptyError } from '@mycelium/identity'
import { PROCESS_TABLE_PREFIX } from '@mycelium/processes/component'
import { expect, it, onTestFinished } from 'vitest'
import { recover } from '../../src/component/cli/recover.ts'
import { BackupStore } from '../../src/component/store.ts'
import { BackupTargetError } from '../../src/errors.ts'
import { MEBIBYTE, passphrase } from '../backup-kit.ts'
import { newImage, noTools } from '../ext4/images.ts'
import { newFolder } from '../folders.ts'
import { contentOf, openBackups, problemsOf } from './backups-kit.ts'
import { KERNEL } from './workload.ts'

it('reports a backup whose copy does not work, and removes each copy', async () => {
  const { clock, workload, run, say, setUp } = await openBackups()
  workload.addGuest('project', 'shop', contentOf('shop'))
  workload.addGuest('vm', 'router', contentOf('router'))
  await setUp()
  await say('backup pause')
  await say('backup run')
  workload.condition = 'unhealthy'
  workload.readConsole = () => ['Kernel panic']
  const failed = await run('backup test')
  expect(failed.exitCode).toBe(1)
  expect(failed.stdout).toContain('shop failed its restore test: web is unhealthy')
  expect(failed.stdout).toContain('router failed its restore test: its copy has crashed')
  workload.condition = 'healthy'
  workload.readConsole = () => {
    // The time passes while the test watches the copy.
    setImmediate(() => void clock.advance(500))
    return ['Welcome']
  }
  expect(await say('backup test')).toMatch(/shop .*1 healthy\nrouter .*it boots/)
  expect([...workload.guests.keys()]).toEqual(['shop', 'router'])
})

it('removes the copy of a test that has died, as soon as its daemon is back', async () => {
  const { one, time, workload, say, setUp, overview } = await openBackups()
  workload.addGuest('project', 'shop', contentOf('shop'))
  await setUp()
  await say('backup pause')
  await say('backup run')
  const conversation = { send: async () => {}, receive: async () => undefined }
  const [booted, cut] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  workload.beforeSettle = () => (booted.resolve(), cut.promise)
  const testing = one.call('backup.test', { names: ['shop'] }, { conversation }).catch(() => {})
  await booted.promise
  workload.eraseRefusal = new Error('the power has failed')
  const killed = one.kill()
  cut.resolve()
  await time.during(Promise.all([killed, testing]))
  expect([...workload.guests.keys()]).toEqual(['shop', expect.stringMatching(/^backup-test-/)])
  workload.eraseRefusal = undefined
  await one.start()
  await time.pass(40_000)
  expect([...workload.guests.keys()]).toEqual(['shop'])
  expect((await overview()).problems.map(({ name }) => name)).toEqual(['backup-paused'])
})

it.skipIf(noTools)(`restores one file of a project${noTools}`, async () => {
  const { workload, say, setUp } = await openBackups()
  const [tree, to] = [newFolder(), join(newFolder(), 'orders')]
  for (const path of ['srv/project', 'srv/mycelium/originals', 'docker/volumes/shop_db/_data'])
    mkdirSync(join(tree, path), { recursive: true })
  writeFileSync(join(tree, 'docker/volumes/shop_db/_data/orders'), 'two pears')
  writeFileSync(join(tree, 'srv/mycelium/originals/compose.yaml'), 'services: {}')
  workload.addGuest('project', 'shop', readFileSync(newImage(['-d', tree], 8 * MEBIBYTE)))
  await setUp()
  await say('backup run')
  expect(await say('backup files shop')).toContain('shop_db/')
  await say(`restore shop --file db/orders --to ${to}`)
  expect(readFileSync(to, 'utf8')).toBe('two pears')
  expect(await say('backup files shop')).toContain('.compose/')
  await say(`restore shop --file .compose --to ${to}-project`)
  expect(readFileSync(`${to}-project/compose.yaml`, 'utf8')).toBe('services: {}')
  await expect(say('restore shop')).rejects.toThrow(/a restore overwrites nothing.*written since 2/)
})

it("lets a remote caller read only the network's backups of its present project", async () => {
  const { one, workload, folder, say, setUp } = await openBackups()
  workload.addGuest('project', 'shop', contentOf('shop'))
  workload.addGuest('vm', 'router', contentOf('router'))
  workload.addVolume('blog', contentOf('blog'))
  await setUp()
  await say('backup run')
  const sent: unknown[] = []
  const conversation = {
    send: async (one: unknown) => void sent.push(one),
    receive: async () => ({}),
  }
  const read = (input: object, namespace = 'default') => {
    const actor = { name: 'ann', keyHash: '', namespace }
    const admission = {
      ...{ actor, revoked: AbortSignal.any([]), filter: async (result: unknown) => result },
      [Symbol.dispose]: () => {},
    }
    const caller = { name: 'ann', address: '', screen: () => {}, admit: async () => admission }
    return one.call('backup.read', input, { conversation, caller })
  }
  await read({ name: 'shop' })
  expect(sent.splice(0)).toMatchObject([{ type: 'opened', backup: { name: 'shop' } }])

  const from = { url: folder, passphrase }
  await expect(read({ name: 'shop', from })).rejects.toThrow('only on the local socket')
  await expect(read({ name: 'shop' }, 'lab')).rejects.toThrow('there is no project')
  await expect(read({ name: 'router' })).rejects.toThrow('router is no project')
  // These have the name of an earlier project, of a volume, and of nothing with a backup.
  workload.remove('shop')
  for (const name of ['shop', 'blog', 'wiki']) {
    workload.addGuest('project', name, contentOf('new'))
    await expect(read({ name })).rejects.toThrow(`no such backup of this ${name} can be read`)
  }
  expect(sent).toEqual([])
})

it('recovers a lost network once its machines are silent, and waits for room', async () => {
  const former = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  onTestFinished(() => void former.close())
  await once(former, 'listening')
  const addresses = [`/ip4/127.0.0.1/tcp/${(former.address() as AddressInfo).port}`]
  const policies = { 'volumes.copies': '2', upgrades: 'quorum' }
  const extendContext = ({ members, trust }: NodeContext) => ({
    trust: { ...trust, policies: (): Record<string, string> => opened.workload.policies },
    members: () => members().map((member) => ({ ...member, addresses, name: 'attic' })),
  })
  const opened = await openBackups({ nodes: ['full', 'light'], extendContext })
  const { one, two, time, workload, folder, passphraseFile, say, setUp, has } = opened
  workload.addVolume('data', contentOf('data'))
  workload.addGuest('project', 'shop', contentOf('shop'))
  workload.ports.set('shop', ['80:80/tcp'])
  workload.addGuest('project', 'draft', contentOf('draft'))
  workload.unfinished.add('draft')
  workload.policies = { ...policies, membership: 'quorum' }
  const { state } = await one.contextWith<StateService>([STATE_SERVICE.name])
  const success = [`${PROCESS_TABLE_PREFIX}counter`, 'config/components/wiki'].map(
    (key) => ({ type: 'put', key, value: new Uint8Array(1) }) as const,
  )
  await state.transact({ compare: [], success })
  await setUp()
  await say('backup run')
  workload.policies = {}
  const [{ paths }, dataDir] = [await one.contextWith([]), newFolder()]
  await time.during(one.kill())
  for (const name of ['data', 'shop', 'draft']) workload.remove(name)

  // The commands without a daemon only note their input, so the node keeps its key and its state.
  const [restored, printed] = [new Map<string, unknown>(), [] as string[]]
  const context = {
    signal: new AbortController().signal,
    offline: async (name: string, input: object) => {
      if (name === 'identity.restore' && restored.has(name)) throw new BackupNotEmptyError()
      const isCut = name === 'identity.show' && !restored.has(name)
      restored.set(name, input)
      if (isCut) throw new Error('the power has failed')
      return { node: one.id }
    },
    note: (line: string) => printed.push(line),
    typed: (line: string) => line,
    result: (_: string, __: object, lines: () => string[]) => printed.push(...lines()),
  } as unknown as CommandContext
  const attempt = () => recover(folder, { dataDir, passphraseFile }, context)
  await expect(attempt()).rejects.toThrow('a former node still answers')
  expect(restored.size).toBe(0)
  former.close()
  await expect(attempt()).rejects.toThrow('the power has failed')
  await attempt()
  expect(restored.get('identity.restore')).toMatchObject({ backup: btoa('the identity') })
  expect(restored.get('kv.restore')).toEqual({ backup: btoa('the state') })
  expect(printed.join()).toContain('it is called attic, as the machine that made the backup')
  expect(printed).toContain('  zone: "cellar"')
  expect(printed.join()).toMatch(
    /shop loses all that was written since its backup of 2.*To lose no/,
  )
  expect(printed.join()).toMatch(/no backup holds the process counter.*the component wiki/)
  expect(printed.join()).toContain('proposed once there are 4 full nodes')

  cpSync(dataDir, paths.dataFolder, { recursive: true })
  workload.refusal = new Error('no machine has room')
  await one.start()
  await time.until(() => expect(problemsOf(one)).toContain('no machine has room'))
  await expect(say('backup run')).rejects.toThrow('a recovery is under way')
  expect(workload.policies).toEqual({})
  workload.refusal = undefined
  workload.isStarting = true

  // The pause after a broken download does not grow with the time that it took.
  workload.disks.beforeWrite = async () => {
    workload.disks.beforeWrite = () => {}
    await opened.clock.advance(3_000)
    throw new BackupTargetError('unavailable', 'the download was cut')
  }
  await time.until(() => expect(problemsOf(one)).toContain('the download was cut'))
  const store = new BackupStore(await one.contextWith<SignedRecordStoreDeps>([STATE_SERVICE.name]))
  const { recovery } = await store.target({})
  const broken = recovery?.pending.find(({ problem }) => problem?.includes('was cut'))
  expect(broken?.retryAt).toBeLessThanOrEqual(opened.clock.unixMs())
  await time.until(() => expect([has('data', 'data'), has('shop', 'shop')]).toEqual([true, true]))
  await time.until(() => expect(problemsOf(one)).not.toContain('no machine has room'))
  const pendingKeys = async () =>
    (await store.target({})).recovery?.pending.map(({ key }) => key).toSorted()
  await time.pass(20_000)
  expect(await pendingKeys()).toEqual(['draft', 'shop'])
  expect(problemsOf(one)).toMatch(/not recovered yet. To do: wait/)
  workload.isStarting = false
  await time.until(async () => expect(await pendingKeys()).toEqual(['draft']))
  await time.pass(300_000)
  await time.until(() => expect(problemsOf(one)).toContain('the recovery is complete'))
  expect(problemsOf(one)).toContain('backup resume')
  expect(has('draft', 'draft')).toBe(true)
  expect(workload.volumes.get('data')).toMatchObject({ copiesWanted: 2 })
  expect(workload.ports.get('shop')).toEqual(['80:80/tcp'])
  expect(one.events.map(({ message }) => message).join()).toMatch(
    /shop was restored from a backup\. It lacks all that was written since 2/,
  )
  expect([workload.kernels.at(-1), workload.revoked]).toEqual([KERNEL, [two.id]])
  await say('backup resume')
  await time.until(() => expect(workload.policies).toEqual(policies))
  const left = [{ message: expect.stringContaining('the policy quorum is not recovered yet') }]
  await time.until(async () => expect((await opened.overview()).problems).toMatchObject(left))
})
