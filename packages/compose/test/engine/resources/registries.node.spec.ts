/** Tests pulls from private registries that use plain HTTP or their own CA. */
import { readFile } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { EngineApi, EngineConnections } from '../../../src/engine/api/engine-api.ts'
import {
  createProjectEngine,
  type ProjectEngine,
  type ProjectSource,
  type RegistrySettings,
} from '../../../src/index.ts'
import {
  localRegistryLack,
  type NativeEngine,
  nativeEngineLack,
  startNativeEngine,
} from '../../../src/testing.ts'
import { busyboxArchive, execute, filesOf, open, sourceOf } from '../engine-kit.ts'
import { startRegistry } from '../registry-kit.ts'

const lack = nativeEngineLack() || localRegistryLack()
/**
 * An address on the loopback interface of the engine's network namespace. It is outside
 * 127.0.0.0/8, which the engine always trusts.
 */
const ADDRESS = '192.0.2.1'
let native: NativeEngine
let engine: ProjectEngine
let connections: EngineConnections

const apply = async (source: ProjectSource): Promise<string[]> =>
  (await engine.apply(source, { open })).changes
const pulling = (image: string, ...registries: RegistrySettings[]): ProjectSource =>
  sourceOf({ web: { image } }, { registries })
const building = (image: string, ...registries: RegistrySettings[]): ProjectSource =>
  sourceOf(
    { web: { image: 'built', build: { context: '/srv/project/app' } } },
    { files: filesOf({ 'app/Dockerfile': `FROM ${image}` }), registries },
  )
const version = async (): Promise<string> =>
  (await execute(engine, { service: 'web', command: ['sh', '-c', 'printf $VERSION'] })).stdout

async function addAddress(): Promise<void> {
  await native.run('busybox', 'ip', 'address', 'add', `${ADDRESS}/32`, 'dev', 'lo')
}

/** Puts an image with this VERSION into all registries, as `shop:TAG`. */
async function publish(tag: string, value: string): Promise<void> {
  const { host } = await startRegistry(native, { address: '127.0.0.1' })
  const api = new EngineApi(connections, new AbortController().signal)
  const container = (await engine.services())[0]!.containerId
  const query = { container, repo: `${host}/shop`, tag, changes: `ENV VERSION=${value}` }
  await api.call('POST /commit', { query, json: {} })
  const push = { query: { tag }, headers: { 'x-registry-auth': btoa('{}') } }
  await Readable.from(api.messages(`POST /images/${host}/shop/push`, push)).toArray()
  await api.call(`DELETE /images/${host}/shop:${tag}`)
}

describe.skipIf(lack)(`a private registry${lack}`, { timeout: 300_000 }, () => {
  beforeAll(async () => {
    native = await startNativeEngine()
    engine = createProjectEngine(native)
    connections = new EngineConnections(native.connect)
    await addAddress()
    await apply(sourceOf({ web: {} }, { archives: [await busyboxArchive()] }))
  }, 600_000)

  afterAll(async () => {
    connections.destroy()
    engine.close()
    await native.stop()
  })

  // This one comes first, while the guest keeps no settings for any other registry.
  it('without TLS is used only while plain HTTP is allowed for it', async () => {
    const { host } = await startRegistry(native, { address: ADDRESS })
    const other = await startRegistry(native, { address: ADDRESS })
    const allow = (isPlainHttp: boolean): RegistrySettings => ({ registry: host, isPlainHttp })
    const refusal = /HTTP response to HTTPS.*--plain-http/
    await publish('c', '4')
    await expect(apply(pulling(`${host}/shop:c`))).rejects.toThrow(refusal)
    await expect(apply(pulling(`${other.host}/shop:c`, allow(true)))).rejects.toThrow(refusal)
    await expect(apply(pulling(`${host}/shop:c`))).rejects.toThrow(refusal)
    const allowed = pulling(`${host}/shop:c`, allow(true))
    expect((await engine.preview(allowed)).changes).toContain(
      `registry ${host}: plain HTTP is allowed`,
    )
    await apply(allowed)
    await publish('d', '5')
    await apply(building(`${host}/shop:d`))
    expect(await version()).toBe('5')

    await apply(pulling(`${host}/shop:c`))
    expect(await apply(pulling(`${host}/shop:c`, allow(false)))).toEqual([
      `registry ${host}: plain HTTP is no longer allowed`,
    ])
    await expect(engine.update()).rejects.toThrow(refusal)
    await apply(allowed)
    await publish('c', '6')
    await engine.update()
    expect(await version()).toBe('6')
  })

  it('with its own CA serves pulls, updates and builds once the guest has the CA', async () => {
    const { host, certificatePath } = await startRegistry(native, {
      address: ADDRESS,
      hasTls: true,
    })
    const certificates = { 'ca.crt': await readFile(certificatePath, 'utf8') }
    await publish('a', '1')
    await expect(apply(pulling(`${host}/shop:a`))).rejects.toThrow(/x509.*NODE_EXTRA_CA_CERTS/)
    await apply(pulling(`${host}/shop:a`, { registry: host, certificates }))
    const unrelated = { registry: host, certificates: { 'other.crt': '' } }
    expect(await apply(pulling(`${host}/shop:a`, unrelated))).toEqual([])

    // A boot of a guest loses the files.
    const forget = (): Promise<string> => native.run('rm', '-r', '/etc/docker/certs.d')
    await forget()
    await publish('a', '2')
    await engine.update()
    expect(await version()).toBe('2')
    await forget()
    await publish('b', '3')
    await apply(building(`${host}/shop:b`))
    expect(await version()).toBe('3')
  })

  it('says which tags have moved, and their images are used and reverted one by one', async () => {
    const { host } = await startRegistry(native, { address: '127.0.0.1' })
    const labels = { 'com.centurylinklabs.watchtower.enable': 'false' }
    for (const tag of ['e', 'f']) await publish(tag, '7')
    await apply(
      sourceOf({ web: { image: `${host}/shop:e` }, x: { image: `${host}/shop:f`, labels } }),
    )
    expect(await engine.checkImages()).toEqual({ newer: [], failures: [], hubCount: 0 })
    for (const tag of ['e', 'f']) await publish(tag, '8')
    const before = await engine.fingerprint()
    const { newer } = await engine.checkImages()
    expect(newer).toMatchObject([
      { services: ['web'], isExcluded: false },
      { services: ['x'], isExcluded: true },
    ])
    const id = (await engine.fetchNewer(newer[0]!))!
    expect([await engine.fingerprint(), await version()]).toEqual([before, '7'])
    for (let count = 0; count < 2; count++) await engine.useImages({ web: id })
    expect([(await engine.fingerprint()).revertTarget, await version()]).toEqual([
      before.version,
      '8',
    ])
    expect((await engine.checkImages()).newer).toMatchObject([{ services: ['x'] }])
    await engine.revert()
    expect([(await engine.fingerprint()).version, await version()]).toEqual([before.version, '7'])
    expect((await engine.checkImages()).newer[0]).toMatchObject({ services: ['web'], id })
  })
})
