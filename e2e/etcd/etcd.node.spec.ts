/** Tests the `etcd` component: its commands, and the interface that it provides to Kubernetes. */
import { once } from 'node:events'
import { existsSync, readFileSync, statSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import type { Credentials } from '@mycelium/etcd'
import type { Datastore } from '@mycelium/etcd/component'
import { expect, it, onTestFinished, vi } from 'vitest'
import { EtcdConnection } from '../../packages/node/bench/kubernetes/etcd-connection.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'

const PATIENCE = { timeout: 60_000, interval: 100 }
const STORE = join(import.meta.dirname, 'programs/store-component.ts')
const value = Uint8Array.of(1)

class Garden extends Place {
  at(name: string): string[] {
    return ['--data-dir', this.path(name)]
  }

  async join(name: string, ...options: string[]): Promise<void> {
    const token = await must('token', 'create', ...options, ...this.at('one'))
    await must('join', '--token-file', this.put('token', token), ...this.at(name))
  }

  async up(name: string, etcdListen = '') {
    const daemon = await this.start(name, { vms: false, etcdListen, etcdNames: ['db.test'] })
    await must('status', '--wait', '--timeout', '90', ...this.at(name))
    return daemon
  }

  async ask<T>(name: string, ...words: string[]): Promise<T> {
    return JSON.parse(await must(...words, '-o', 'json', ...this.at(name))) as T
  }

  async urls(name: string): Promise<string[]> {
    const { servers } = await this.ask<{ servers: { urls: string[] }[] }>(name, 'etcd', 'status')
    return servers.flatMap(({ urls }) => urls)
  }

  async admit(client: string): Promise<Credentials> {
    const folder = this.path(`credentials-${client}`)
    return read(
      (await this.ask<{ files: Credentials }>('one', 'etcd', 'admit', client, folder)).files,
    )
  }
}

function read({ ca, cert, key }: Credentials): Credentials {
  expect(statSync(key).mode & 0o777).toBe(0o600)
  const text = (path: string): string => readFileSync(path, 'utf8')
  return { ca: text(ca), cert: text(cert), key: text(key) }
}

function connect(url: string, credentials: Credentials): EtcdConnection {
  const connection = new EtcdConnection(url, credentials)
  onTestFinished(() => connection[Symbol.dispose]())
  return connection
}

it('admitting or revoking a client takes effect on all nodes', async () => {
  await using garden = new Garden()
  await must('init', '--name', 'garden', ...garden.at('one'))
  await garden.up('one', '127.0.0.1:0')
  await garden.join('two')
  await garden.up('two', '127.0.0.1:0')
  const [app, other] = [await garden.admit('app'), await garden.admit('other')]
  await vi.waitUntil(async () => (await garden.urls('two')).length === 2, PATIENCE)
  const [second = '', first = ''] = await garden.urls('two')
  await connect(first, app).change({ key: '/a', value })
  const [open, spared] = [connect(second, app), connect(second, other)]
  expect(await open.get('/a')).toEqual(value)
  const byName = { ...other, servername: 'db.test' }
  expect(await connect(second, byName).get('/a')).toEqual(value)

  const etcd = (...words: string[]) => mycelium('etcd', ...words, ...garden.at('one'))
  const closed = new Promise((resolve) => open.session.on('close', resolve))
  expect((await etcd('revoke', 'app')).stdout).toBe('app is revoked.\n')
  await closed
  await expect(connect(first, app).get('/a')).rejects.toThrow()
  expect(await spared.get('/a')).toEqual(value)
  expect((await etcd('status')).stdout).toMatch(/revision 2, .*\nsize .*\nclients {2}other\n$/)

  const fresh = garden.path('fresh')
  for (const [words, exitCode, why] of [
    [['revoke', 'app'], 2, 'no client is named app'],
    [['admit', 'other', fresh], 4, 'other is admitted already'],
    [['admit', 'a b', fresh], 2, 'must be 1 to 64 letters'],
    [['admit', 'new', garden.folder], 4, 'exists already'],
    [['admit', 'new', join(fresh, 'below')], 2, 'the directory cannot be created'],
  ] as const) {
    expect(await etcd(...words)).toMatchObject({ exitCode, stderr: expect.stringContaining(why) })
  }
  expect(existsSync(fresh)).toBe(false)
})

it('Kubernetes has its own key space and secrets, at a stable address', async () => {
  await using garden = new Garden()
  garden.put('etc/config.yaml', `components: [${STORE}]`)
  await must('init', '--name', 'garden', ...garden.at('one'))
  const daemon = await garden.up('one', '127.0.0.1:0')
  const store = <T>(what: string) => garden.ask<T>('one', 'store', 'ask', '--what', what)
  const datastore = await store<Datastore>('serve')
  const { url, caFile: ca, certFile: cert, keyFile: key } = datastore
  const [own, user] = [read({ ca, cert, key }), await garden.admit('user')]
  await connect(url, own).change({ key: '/registry/a', value })
  expect([await store('first'), await store('second')]).toMatchObject([
    { secret: 'first' },
    { secret: 'first' },
  ])

  const [usersUrl = ''] = await garden.urls('one')
  await expect(connect(url, { ...user, ca: own.ca }).get('/registry/a')).rejects.toThrow()
  await expect(connect(usersUrl, { ...own, ca: user.ca }).get('/a')).rejects.toThrow()
  for (const name of ['/registry/a', 'token']) {
    expect(await connect(usersUrl, user).get(name)).toBeUndefined()
  }
  expect(await connect(url, own).get('token')).toBeUndefined()
  expect(await garden.ask('one', 'kv', 'get', '--prefix', '')).toMatchObject({ items: [] })

  await daemon[Symbol.asyncDispose]()
  await garden.up('one')
  expect(await store('serve')).toEqual(datastore)
  expect(await connect(url, own).get('/registry/a')).toEqual(value)
  expect(await store('read')).toMatchObject({ secret: 'first' })
  await store('erase')
  expect(await connect(url, own).get('/registry/a')).toBeUndefined()
  expect(await store('read')).not.toHaveProperty('secret')
  await store('close')
  await expect(connect(url, own).get('/registry/a')).rejects.toThrow()
})

it('reports why it cannot serve: an invalid address, a port in use, a client node', async () => {
  await using garden = new Garden()
  await must('init', '--name', 'garden', ...garden.at('one'))
  const { stderr } = await mycelium('up', '--etcd-listen', '2379', ...garden.at('one'))
  expect(stderr).toContain('must be like 127.0.0.1:2379')
  const taken = createServer()
  await once(taken.listen(0, '127.0.0.1'), 'listening')
  const etcdListen = `127.0.0.1:${(taken.address() as AddressInfo).port}`
  await garden.start('one', { vms: false, etcdListen })
  const says = (name: string, why: string) =>
    vi.waitFor(
      async () => expect((await mycelium('status', ...garden.at(name))).stdout).toContain(why),
      PATIENCE,
    )
  await says('one', 'EADDRINUSE').finally(() => taken.close())
  await must('status', '--wait', ...garden.at('one'))
  expect(await garden.urls('one')).toEqual([`https://${etcdListen}`])
  await garden.join('light', '--type', 'hypha')
  await garden.start('light', { vms: false, etcdListen: '127.0.0.1:0' })
  await says('light', 'the etcd API needs a full node')
})
