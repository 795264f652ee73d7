/** Tests the service commands on real daemons, while one tier after another goes away. */
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it, onTestFinished, vi } from 'vitest'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'

const PATIENCE = { timeout: 90_000, interval: 500 }
const TEST_MS_MAX = 300_000

function createScene() {
  const place = new Place()
  onTestFinished(() => place[Symbol.asyncDispose]())
  const at = (name: string): string[] => ['--data-dir', place.path(name)]
  /** Waits until the JSON result of a command matches. Its exit code does not matter. */
  const comesTo = (args: readonly string[], expected: object): Promise<void> =>
    vi.waitFor(async () => {
      expect(JSON.parse((await mycelium(...args, '-o', 'json')).stdout)).toMatchObject(expected)
    }, PATIENCE)
  return { place, at, comesTo }
}

async function serveHealth() {
  const web = { status: 200, address: '' }
  const server = createServer((_, response) => response.writeHead(web.status).end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  web.address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  return web
}

it(
  'a service is found in the shared state, then by gossip, then in its seed file',
  async () => {
    const { place, at, comesTo } = createScene()
    const web = await serveHealth()
    const config = { voters: 1, vms: false } as const
    await must('init', '--name', 'garden', ...at('voter'))
    const voter = await place.start('voter', config)
    await must('status', '--wait', '--timeout', '90', ...at('voter'))
    mkdirSync(place.path('nas'))
    await must('witness', 'add', place.path('nas'), ...at('voter'))
    for (const name of ['server', 'reader']) {
      const token = await must('token', 'create', '--type', 'light', ...at('voter'))
      await must('join', '--token-file', place.put('token', token), ...at(name))
    }
    const server = await place.start('server', { ...config, services: [`web=${web.address}`] })
    const reader = await place.start('reader', config)
    const find = ['service', 'find', 'web', ...at('reader')]
    await comesTo(find, { instances: [{ source: 'primary', health: 'unchecked', endpoints: [] }] })

    const endpoints = [`http://${web.address}`]
    const probe = ['--http', '/healthz', '--every', '1', '--timeout', '60', '--fail-after', '1']
    await must('service', 'register', 'web', '--endpoint', ...endpoints, ...probe, ...at('server'))
    await comesTo(find, { instances: [{ source: 'primary', health: 'passing', endpoints }] })
    await must('service', 'register', 'web', '--instance', 'direct', ...at('reader'))
    await must('endpoint', 'open', 'web', '--listen', '127.0.0.1:0', ...at('reader'))
    web.status = 503
    await comesTo(['endpoint', 'list', ...at('reader')], {
      endpoints: [{ instances: [{ isHealthy: false, why: 'its health probe fails' }] }],
    })
    expect(await must('service', 'list', ...at('server'))).toContain('the HTTP status is 503')
    await must('service', 'deregister', 'web', '--instance', 'direct', ...at('reader'))
    await comesTo(find, { instances: [{ source: 'primary', health: 'failing' }] })
    const list = ['service', 'list', ...at('server')]
    await comesTo(list, { instances: [{ seedUrls: [expect.any(String)] }] })
    await comesTo(['witness', 'list', ...at('reader')], { places: [{}] })

    // The reader's mirror of the shared state still says that the instance fails.
    await voter[Symbol.asyncDispose]()
    web.status = 200
    await comesTo(find, { tiers: ['latent'], instances: [{ source: 'latent', isHealthy: true }] })

    const [seedUrl = ''] = /file:[^"]+/.exec(await must(...list, '-o', 'json')) ?? []
    const findBySeed = ['service', 'find', '--seed', seedUrl]
    await comesTo(findBySeed, { instances: [{ source: 'seed', health: 'passing', endpoints }] })

    // A lookup that finds no healthy instance reads seed files, starting from the reader's own.
    const nodes = fileURLToPath(new URL('../../nodes', seedUrl))
    await vi.waitFor(async () => {
      writeFileSync(join(nodes, `${reader.status.node}.json`), '{}')
      const { stderr } = await mycelium('service', 'find', 'db', ...at('reader'))
      expect(stderr).toContain('a seed file is dropped')
    }, PATIENCE)
    expect((await mycelium('status', ...at('reader'))).stdout).toContain('service find dropped')
    await server[Symbol.asyncDispose]()
    await reader[Symbol.asyncDispose]()
    expect(await must(...findBySeed)).toMatch(/default +\w+ +seed file +\d+ \w+ +http:/)
    expect(await mycelium('service', 'find', '--seed', 'file:///nas')).toMatchObject({
      exitCode: 2,
    })
  },
  TEST_MS_MAX,
)

it(
  'registrations survive a restart, and a probe runs only programs that the settings allow',
  async () => {
    const { place, at, comesTo } = createScene()
    const service = (...args: string[]) => mycelium('service', ...args.toSpliced(1, 0, ...at('n')))
    const refusal = (text: string) => ({ exitCode: 2, stderr: expect.stringContaining(text) as '' })
    await must('init', '--name', 'garden', ...at('n'))
    const first = await place.start('n', { vms: false, probePrograms: ['/bin/true'] })
    await must('status', '--wait', '--timeout', '90', ...at('n'))
    const registered = await service('register', 'db', '--timeout', '60', '--', '/bin/true', '-q')
    expect(registered.stdout).toBe('registered db/default: passing\n')
    await service('register', 'web', '--endpoint', 'a'.repeat(256))
    // This one does not fit into the node's entry.
    await service('register', 'more', '--endpoint', 'a'.repeat(256))
    await comesTo(['service', 'find', 'more', ...at('n')], { instances: [{ source: 'primary' }] })
    expect((await mycelium('status', ...at('n'))).stdout).toContain('need a quorum: more')
    await service('deregister', 'more')
    expect(await service('register', 'x', '--', '/bin/sh')).toMatchObject(refusal('probePrograms'))
    expect(await service('register', 'x', '--tcp', 'x')).toMatchObject(refusal('HOST:PORT'))
    expect(await service('register', 'x', 'x:1')).toMatchObject(refusal('with --endpoint'))
    expect(await service('register', 'x', '--every', '1')).toMatchObject(refusal('one of --http'))
    expect(await service('register', 'mycelium-etcd')).toMatchObject(refusal('reserved'))
    expect(await service('deregister', 'more')).toMatchObject(refusal('is not registered'))
    expect(await service('find')).toMatchObject(refusal('give either'))
    await first[Symbol.asyncDispose]()

    const long = [...'abc'].map((letter) => `${letter.repeat(63)}=127.0.0.1:1`)
    await place.start('n', { vms: false, services: long })
    await comesTo(['status', ...at('n')], { services: { instances: 4, failing: 0 } })
    await vi.waitFor(async () => {
      const { stdout } = await mycelium('status', ...at('n'))
      expect(stdout).toContain('db/default is not in effect: a probe may not run /bin/true')
      expect(stdout).toContain(`need a quorum: ${'c'.repeat(63)}`)
    }, PATIENCE)
    for (const name of ['web', 'c'.repeat(63)]) {
      await comesTo(['service', 'find', name, ...at('n')], { instances: [{ source: 'primary' }] })
    }
    await comesTo(['service', 'find', 'db', ...at('n')], { instances: [] })
    expect(await service('find', 'db')).toMatchObject({ exitCode: 3 })
  },
  TEST_MS_MAX,
)
