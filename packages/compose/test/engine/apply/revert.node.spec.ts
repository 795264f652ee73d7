/** Tests versions against the guest's engine, run natively. Each test deploys over the last. */
import { Readable } from 'node:stream'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type {
  ComposeService,
  ImageArchive,
  ProjectSource,
} from '../../../src/core/model/project-source.ts'
import { EngineApi, EngineConnections } from '../../../src/engine/api/engine-api.ts'
import { ComposeFailedError } from '../../../src/errors.ts'
import { createProjectEngine, type ProjectEngine } from '../../../src/index.ts'
import {
  localRegistryLack,
  type NativeEngine,
  nativeEngineLack,
  startNativeEngine,
} from '../../../src/testing.ts'
import { busyboxArchive, execute, filesOf, open, sourceOf } from '../engine-kit.ts'
import { mortalEngine } from '../mortal-engine.ts'
import { startRegistry } from '../registry-kit.ts'

const lack = nativeEngineLack()
const noRegistry = localRegistryLack()
const NOTHING = { changes: [], conflicts: [] }
const NO_VERSION = { code: 'ERR_COMPOSE_NO_EARLIER_VERSION' }
let native: NativeEngine
let engine: ProjectEngine
let api: EngineApi
let archives: ImageArchive[]

const apply = (source: ProjectSource) => engine.apply(source, { open })
const sh = async (script: string): Promise<string> =>
  (await execute(engine, { service: 'web', command: ['sh', '-c', script] })).stdout

/** A project whose variable and file `site/a` have the text `version`. */
function site(
  version: string,
  files: Record<string, string> = {},
  more: ComposeService = {},
): ProjectSource {
  const volumes = [
    { type: 'bind', source: '/srv/project/site', target: '/site' },
    { type: 'volume', target: '/data' },
  ]
  return sourceOf(
    { web: { environment: { V: version, PW: '${PW}' }, volumes, ...more } },
    {
      archives,
      files: filesOf({ 'site/a': version, ...files }),
      passwords: [{ name: 'PW', form: 'hex', length: 24 }],
    },
  )
}
const running = (): Promise<string> => sh('printf $V; cat /site/a')

/** Reverts, and checks that the preview predicted the changes. */
async function revert(): Promise<string[]> {
  const previewed = await engine.previewRevert()
  const { changes } = await engine.revert()
  expect(changes).toEqual(previewed.changes)
  return changes
}

describe.skipIf(lack)(`the versions of a project${lack}`, { timeout: 300_000 }, () => {
  beforeAll(async () => {
    native = await startNativeEngine()
    engine = createProjectEngine(native)
    api = new EngineApi(new EngineConnections(native.connect), new AbortController().signal)
    archives = [await busyboxArchive()]
  }, 600_000)
  afterAll(async () => {
    engine.close()
    await native.stop()
  })

  it('returns model and files, keeps data, and can be undone', async () => {
    await expect(engine.revert()).rejects.toMatchObject(NO_VERSION)
    const texts = (text: string) => ({
      'site/both': text,
      'site/lost': text,
      'site/link': `-> ${text}`,
    })
    const first = site('1', { ...texts('1'), 'site/old/x': '1', 'site/kind': '1' })
    await apply(first)
    await expect(engine.previewRevert()).rejects.toMatchObject(NO_VERSION)
    const [password, inode] = [await sh('echo $PW'), await sh('rm /site/lost; stat -c %i /site/a')]
    const second = site('2', { ...texts('2'), 'site/new': '2', 'site/kind/y': '2' })
    await apply(second)
    await sh('printf g | tee /site/both /site/own /data/row')
    // Neither of these is a change of version.
    await engine.stop([])
    await apply(second)

    expect(await revert()).toEqual([
      'files site/a, site/link, site/old/x, site/kind: restored',
      'files site/lost, site/new, site/kind/y: removed',
      'file site/both: not rolled back, but kept as service data',
      'service web: replaced',
    ])
    expect(
      await sh('cd /site; printf $V; cat a old/x kind both own /data/row; readlink link'),
    ).toBe('1111ggg1\n')
    expect(await sh('echo $PW; stat -c %i /site/a; stat -c "%u %a" /site/a /site/old')).toBe(
      `${password}${inode}1000 644\n1000 755\n`,
    )
    expect((await engine.preview(first)).changes).toEqual(['file site/lost: uploaded'])

    await revert()
    expect(await sh('cd /site; printf $V; cat a new lost kind/y both')).toBe('22222g')
    expect(await apply(second)).toEqual(NOTHING)
  })

  it('needs no upload once a service has changed, and keeps each Compose file', async () => {
    const text = (version: string): string => `# '${version}' $HOME\n\nservices: {}\n`
    const withText = (version: string): ProjectSource => ({
      ...site(version),
      originals: [{ path: 'a b/compose.yaml', text: text(version) }],
    })
    const kept = () => native.run('cat', '/srv/mycelium/originals/a b/compose.yaml')
    const lost = {
      open: () => {
        throw new ComposeFailedError('the caller has gone')
      },
    }
    await apply(withText('a'))
    await engine.saveDocument('order', withText('b'))
    const order = (await engine.readDocument('order')) as ProjectSource
    const before = await engine.fingerprint()
    await expect(engine.apply(order, lost)).rejects.toThrow('the caller has gone')
    expect(await engine.fingerprint()).toEqual(before)
    const mortal = mortalEngine(native, (sent) => sent.includes("'--detach'"))
    await expect(mortal.apply(order, { open })).rejects.toThrow('engine')
    await engine.apply(order, lost)
    expect([await running(), await kept()]).toEqual(['bb', text('b')])
    expect(await engine.deployedFiles()).toEqual({ files: order.originals, uploaded: ['site'] })
    await revert()
    expect([await kept(), (await engine.fingerprint()).revertsTo]).toEqual([text('a'), 'newer'])
  })

  it('reverts files without touching a service, and keeps only one earlier version', async () => {
    for (const text of ['x', 'y', 'z']) await apply(site('3', { 'site/b': text }))
    expect(await native.run('sh', '-c', 'cat /srv/mycelium-kept/*')).toBe('y')
    expect(await revert()).toEqual(['file site/b: restored'])
    expect(await apply(site('3', { 'site/b': 'y' }))).toEqual(NOTHING)
  })

  it('returns to the last complete version after failed and interrupted deploys', async () => {
    await apply(site('4'))
    await expect(apply(site('5', {}, { command: ['nothing'] }))).rejects.toThrow('cannot start')
    const mortal = mortalEngine(native, (sent) => sent.includes("'up'"))
    await expect(mortal.apply(site('6'), { open })).rejects.toThrow('closed')
    await revert()
    expect(await running()).toBe('44')
    await expect(engine.revert()).rejects.toMatchObject(NO_VERSION)
    expect(await apply(site('4'))).toEqual(NOTHING)
  })

  it('completes a revert that was cut off', async () => {
    await apply(site('7'))
    for (const step of [
      /'link_pairs'/,
      /'mv'/,
      /'boot' 'compose'/,
      /--detach/,
      /'commit' 'version/,
    ])
      await expect(mortalEngine(native, (sent) => step.test(sent)).revert()).rejects.toThrow(
        'closed',
      )
    await engine.revert()
    expect(await running()).toBe('44')
    await revert()
    expect(await running()).toBe('77')
  })

  it('returns to a generated password that a deploy has replaced', async () => {
    const generated = await sh('printf $PW')
    const given = site('7', {}, { environment: { PW: 'given' } })
    await apply({ ...given, passwords: [], givenPasswords: { PW: 'given' } })
    await revert()
    expect([await sh('printf $PW'), await engine.passwords()]).toEqual([
      generated,
      { PW: generated },
    ])
    expect(await apply(site('7'))).toEqual(NOTHING)
  })

  it('has no version after a deploy by an earlier release', async () => {
    // Such a release passes on the fields that it does not know.
    await native.run('sed', '-i', 's/"applied":"/&other/', '/srv/mycelium/notes')
    await expect(engine.revert()).rejects.toMatchObject(NO_VERSION)
    await apply(site('8'))
    await expect(engine.revert()).rejects.toMatchObject(NO_VERSION)
  })

  it('returns to the image of an earlier build', async () => {
    const built = (version: string): ProjectSource =>
      site(
        '9',
        { 'app/Dockerfile': `FROM mycelium-busybox:1\nENV BUILT=${version}` },
        { image: undefined as never, build: { context: '/srv/project/app' } },
      )
    await apply(built('a'))
    await apply(built('b'))
    expect(await revert()).toEqual([
      'file app/Dockerfile: restored',
      expect.stringMatching(/^image shop-web: returns to [\da-f]{12}$/),
      'service web: replaced',
    ])
    expect(await sh('printf $BUILT')).toBe('a')
    expect(await apply(built('a'))).toEqual(NOTHING)
    await apply(built('b'))
    expect(await sh('printf $BUILT')).toBe('b')
  })

  it.skipIf(noRegistry)(`foresees an update, and reverts it offline${noRegistry}`, async () => {
    const users = 'ada:$2b$04$abcdefghijklmnopqrstuuCYhJMbRE.2T7zAkyFOoPoWJul1rwtb2\n'
    const registry = await startRegistry(native, { address: '127.0.0.1', users })
    const login = { registry: registry.host, user: 'ada', password: 'open:sesame ü' }
    const auth = Buffer.from(JSON.stringify({ ...login, username: 'ada' })).toString('base64')
    const image = `${registry.host}/shop`
    await apply(site('10'))
    const container = (await engine.services())[0]!.containerId
    // Each image has a layer of its own, and is pushed under the tag of its version.
    for (const tag of ['a', 'b', 'c']) {
      await sh(`printf ${tag} > /pulled`)
      await api.call('POST /commit', { query: { container, repo: image, tag }, json: {} })
      const ask = { query: { tag }, headers: { 'x-registry-auth': auth } }
      await Readable.from(api.messages(`POST /images/${image}/push`, ask)).toArray()
      await api.call(`DELETE /images/${image}:${tag}`)
    }
    const tags = '/tmp/registry/docker/registry/v2/repositories/shop/_manifests/tags'
    const publish = (tag: string) => native.run('cp', '-rT', `${tags}/${tag}`, `${tags}/latest`)
    await publish('a')
    const source = { ...site('10', {}, { image }), logins: [login] }
    await apply(source)
    expect(await engine.wouldUpdate()).toBe(false)

    await publish('c')
    const mortal = mortalEngine(native, (sent) => sent.includes('--detach'))
    await expect(mortal.update()).rejects.toThrow('closed')
    await engine.revert()
    expect(await sh('cat /pulled')).toBe('a')

    await publish('b')
    const lines: string[] = []
    const onProgress = (line: string): void => void lines.push(line)
    expect(await engine.wouldUpdate({ onProgress })).toBe(true)
    expect(lines.splice(0).join()).toContain('layer')
    expect(await engine.preview(source)).toEqual(NOTHING)
    expect(await engine.update({ onProgress })).toEqual({ changes: ['service web: replaced'] })
    expect(lines.join()).not.toContain('layer')
    expect(await engine.update()).toEqual({ changes: [] })

    await registry[Symbol.asyncDispose]()
    await expect(engine.wouldUpdate()).rejects.toThrow(`image ${image} cannot be pulled`)
    for (const tag of ['a', 'b']) {
      await revert()
      expect(await sh('cat /pulled')).toBe(tag)
      expect(await apply(source)).toEqual(NOTHING)
    }
  })

  it('flushes the disk during an apply', async () => {
    const slow = {
      healthcheck: {
        test: ['CMD', 'test', '-e', '/well'],
        start_period: '1h',
        start_interval: '1s',
      },
    }
    const after = { depends_on: { web: { condition: 'service_healthy' } } }
    const { promise, resolve } = Promise.withResolvers<void>()
    const applied = engine.apply(sourceOf({ web: slow, after }, { archives }), {
      open,
      onProgress: (line) => void (line.endsWith('Waiting') && resolve()),
    })
    await promise
    await engine.sync()
    await sh('touch /well')
    expect((await applied).changes).toContain('service after: added')
  })
})
