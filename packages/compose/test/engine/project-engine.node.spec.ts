/** Tests against the guest's engine, run natively. Each test applies its project over the last. */
import { PassThrough, Readable } from 'node:stream'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type {
  ComposeMount,
  ComposeService,
  ImageArchive,
  ProjectSource,
} from '../../src/core/model/project-source.ts'
import { EngineApi, EngineConnections } from '../../src/engine/api/engine-api.ts'
import { createProjectEngine, type ProjectChanges, type ProjectEngine } from '../../src/index.ts'
import {
  localRegistryLack,
  type NativeEngine,
  nativeEngineLack,
  startNativeEngine,
} from '../../src/testing.ts'
import { busyboxArchive, contentOf, execute, filesOf, open, sourceOf } from './engine-kit.ts'
import { mortalEngine } from './mortal-engine.ts'
import { startRegistry } from './registry-kit.ts'

const lack = nativeEngineLack()
const noRegistry = localRegistryLack()
const NOTHING = { changes: [], conflicts: [] }
let native: NativeEngine
let engine: ProjectEngine
let api: EngineApi
let archives: ImageArchive[]

const project: typeof sourceOf = (services, rest) => sourceOf(services, { archives, ...rest })
const apply = (source: ProjectSource): Promise<ProjectChanges> => engine.apply(source, { open })
const sh = async (service: string, script: string): Promise<string> =>
  (await execute(engine, { service, command: ['sh', '-c', script] })).stdout
const bind = (path: string): ComposeMount => ({
  type: 'bind',
  source: `/srv/project/${path}`,
  target: `/${path}`,
  bind: { create_host_path: true },
})
const states = async (): Promise<string[]> =>
  (await engine.services()).map((one) => `${one.name} ${one.isStopped ? 'stopped' : one.state}`)

/** Applies a project, and checks that the preview predicted the changes. */
async function foreseen(source: ProjectSource): Promise<ProjectChanges> {
  const previewed = await engine.preview(source)
  const done = await apply(source)
  expect(done.changes.toSorted()).toEqual(previewed.changes.toSorted())
  expect(done.conflicts).toEqual(previewed.conflicts)
  return done
}

describe.skipIf(lack)(`a project's engine${lack}`, { timeout: 300_000 }, () => {
  beforeAll(async () => {
    native = await startNativeEngine()
    engine = createProjectEngine(native)
    api = new EngineApi(new EngineConnections(native.connect), new AbortController().signal)
    archives = [await busyboxArchive()]
    await expect(engine.start([])).rejects.toThrow('deploy it first')
  }, 600_000)
  afterAll(async () => {
    engine.close()
    await native.stop()
  })

  it('changes nothing for an unchanged project, and otherwise only what differs', async () => {
    const job = { command: ['true'] }
    const web = { depends_on: { db: { condition: 'service_started' } } }
    const db = { volumes: [{ type: 'volume', target: '/data' }] }
    const side = { network_mode: 'service:db' }
    const first = project({ db, web, side, job })
    await apply(first)
    await sh('db', 'echo row > /data/rows')
    expect(await engine.preview(first)).toEqual(NOTHING)
    expect(
      await mortalEngine(native, (sent) => /^(?:POST|PUT|DELETE)/.test(sent)).apply(first, {
        open,
      }),
    ).toEqual(NOTHING)
    const changed = { db: { ...db, environment: { A: 'b' } }, web, side }
    expect((await foreseen(project(changed))).changes).toEqual([
      'service db: replaced',
      'service side: replaced',
      'service job: removed, its volumes are kept',
    ])
    const more = project({ ...changed, side: { ...side, user: '1' }, web: { ...web, scale: 2 } })
    expect((await foreseen(more)).changes).toEqual([
      'service side: replaced',
      'service web: scaled to 2',
    ])
    expect(await sh('db', 'cat /data/rows')).toBe('row\n')
  })

  it('uploads edited files again, and keeps what services wrote', async () => {
    const odd = `site/-it's $(a) \\ \n ü${'x'.repeat(200)}`
    const services = {
      db: { volumes: [bind('data'), bind('conf')] },
      web: { volumes: [bind('site')] },
    }
    const withFiles = (texts: Record<string, string>): ProjectSource =>
      project(services, { files: filesOf(texts) })
    const site = (text: string): Record<string, string> => ({
      [odd]: text,
      'site/both': text,
      'site/link': `-> ${text}`,
      'site/away/a': text,
      'site/theirs': '1',
    })
    await apply(
      withFiles({
        ...site('1'),
        conf: '1',
        'site/old/a': '',
        'site/x': '',
        'site/y/z': '',
        'data/version': '16',
      }),
    )
    await sh(
      'web',
      'cd /site; printf g | tee both theirs old/new; rm -r away; ln -s /srv/mycelium away',
    )
    const next = { ...site('2'), conf: '2', 'site/x/z': '2', 'site/y': '2' }
    const { changes, conflicts } = await foreseen(withFiles(next))
    expect(changes.slice(1)).toEqual([
      'files site/old/a, site/y/z: removed',
      'service db: replaced',
    ])
    expect(conflicts).toEqual([
      expect.stringMatching(/^files site.both, site.away: changed here and in the guest/),
      'file data/version: removed here, but kept in the guest as service data',
    ])
    expect(await sh('web', 'cd /site; cat ./-* x/z y both theirs old/*; readlink link')).toBe(
      '222ggg2\n',
    )
    expect(await sh('db', 'cat /conf /data/version; stat -c " %u %g %a" /conf')).toBe(
      '216 1000 3000000 644\n',
    )
    await sh('web', 'rm /site/both /site/away')
    const files = filesOf(next).map((one) =>
      one.path === 'site/theirs' ? { ...one, mode: 0o600 } : one,
    )
    expect((await apply(project(services, { files }))).conflicts).toEqual([])
    expect(await sh('web', 'cd /site; cat both away/a theirs; stat -c %a theirs')).toBe('22g600\n')
  })

  it('generates a password once, and keeps secrets out of arguments and errors', async () => {
    const withSecret = (TOKEN: string, more: ComposeService = {}): ProjectSource =>
      project(
        {
          db: {
            environment: { PW: '${PW}', ODD: '\x7f\u2028😀$$' },
            secrets: [{ source: 'token' }],
            ...more,
          },
        },
        {
          model: { services: {}, secrets: { token: { environment: 'TOKEN' } } },
          environment: { TOKEN },
          passwords: [{ name: 'PW', form: 'hex', length: 24 }],
        },
      )
    let listed: Promise<string> | undefined
    const onProgress = (line: string): void => {
      if (line.startsWith('Container')) listed ??= native.run('ps')
    }
    await engine.apply(withSecret('first-token'), { open, onProgress })
    const password = await sh('db', 'printf $PW')
    expect(password).toMatch(/^[\da-f]{24}$/)
    expect(await listed).not.toMatch(new RegExp(`${password}|first-token`))
    await apply(withSecret("it's\n$new"))
    expect(await sh('db', 'echo $PW $ODD; cat /run/secrets/token')).toBe(
      `${password} \x7f\u2028😀$\nit's\n$new`,
    )
    expect(await native.run('find', '/srv/mycelium', '-perm', '+077')).toBe('')
    await expect(apply(withSecret('', { command: ['${PW}'] }))).rejects.toThrow(
      /^service db cannot start: .*\*\*\*.*Check its command/,
    )
  })

  it('keeps a supplied password that an older release did not record', async () => {
    await apply(project({ db: { environment: { GIVEN: "it's $$old" } } }))
    const passwords = [{ name: 'GIVEN_PW', form: 'hex', length: 24 }] as const
    expect(
      await foreseen(project({ db: { environment: { GIVEN: '${GIVEN_PW}' } } }, { passwords })),
    ).toEqual({
      changes: [],
      conflicts: [expect.stringContaining('GIVEN_PW: not set here')],
    })
    expect(await sh('db', 'echo "$GIVEN"')).toBe("it's $old\n")
  })

  it('completes a killed apply, even with newer edits', async () => {
    let round = 0
    const next = (): ProjectSource => {
      const text = `${++round}`
      const db = {
        environment: { ROUND: text },
        volumes: [bind('rounds'), { type: 'volume', target: '/kept' }],
      }
      return project({ db }, { files: filesOf({ 'rounds/a': text, [`rounds/b/${text}`]: text }) })
    }
    const finish = async (source: ProjectSource): Promise<void> => {
      expect((await apply(source)).conflicts).toEqual([])
      expect(await states()).toEqual(['db running'])
      expect(await sh('db', 'cat /kept/row /rounds/a /rounds/b/*; printf $ROUND')).toBe(
        `row${`${round}`.repeat(3)}`,
      )
    }
    await apply(next())
    await sh('db', 'printf row > /kept/row')
    for (const step of [
      /\/start\?/,
      /path=rounds\/b/,
      /'commit'/,
      /'mv'/,
      /'mv'.*rounds\/b/,
      /'boot' 'compose'/,
      /'up'/,
      /--detach/,
      /images\/json/,
    ]) {
      await expect(
        mortalEngine(native, (sent) => step.test(sent)).apply(next(), { open }),
      ).rejects.toThrow('closed')
    }
    await finish(next())
    // Compose itself is interrupted between the steps of a replacement.
    for (const event of ['create', 'destroy']) {
      const filters = JSON.stringify({ event: [event], label: ['com.docker.compose.service'] })
      const events = await api.stream('GET /events', { query: { filters } })
      const source = next()
      const killed = apply(source).catch(() => {})
      for await (const _ of events) break
      await api.call('POST /containers/mycelium-job/kill').catch(() => {})
      await killed
      await finish(source)
    }
  })

  it('runs commands with input, a terminal and an exit code', async () => {
    await apply(project({ db: {} }))
    const run = (script: string, more: object) =>
      execute(engine, { service: 'db', command: ['sh', '-c', script], ...more })
    const stdin = (): Readable =>
      Readable.from(Array.from({ length: 64 }, () => Buffer.alloc(65_536)))
    expect(
      await run('wc -c; echo $PWD $(id -u) >&2; exit 7', {
        stdin: stdin(),
        user: '5',
        workdir: '/tmp',
      }),
    ).toEqual({ stdout: '4194304\n', stderr: '/tmp 5\n', code: 7 })
    expect(await run('exit 3', { stdin: stdin() })).toMatchObject({ code: 3 })
    expect((await execute(engine, { service: 'db', command: ['nothing'] })).code).toBeGreaterThan(
      125,
    )
    const keys = new PassThrough()
    const shell = await engine.exec({
      service: 'db',
      command: ['sh', '-c', 'read x; stty size'],
      terminal: { rows: 5, columns: 6 },
      stdin: keys,
    })
    await shell.resize({ rows: 30, columns: 90 })
    keys.end('\n')
    let screen = ''
    for await (const { bytes } of shell.output) screen += Buffer.from(bytes).toString()
    expect([screen.trim(), await shell.exitCode()]).toEqual(['30 90', 0])
    await expect(run('', { service: 'bd' })).rejects.toThrow('no service bd: name one of db')
  })

  it('follows logs and health through a restart and a replacement', async () => {
    const saying = (word: string, tty: boolean): ProjectSource => {
      const script = `echo >>/n; printf '%020000d\\n' 0; echo ${word} $$(wc -l </n); sleep 1d`
      const healthcheck = {
        test: ['CMD', 'test', '-e', '/well'],
        start_period: '1h',
        start_interval: '1s',
      }
      return project({ db: { command: ['sh', '-c', script], tty, healthcheck } })
    }
    await apply(saying('old', false))
    const ended = new AbortController()
    const lines = engine.logs({ follow: true, signal: ended.signal })[Symbol.asyncIterator]()
    const expectRun = async (last: string): Promise<void> => {
      for (const line of ['0'.repeat(20_000), last])
        expect((await lines.next()).value).toEqual({ service: 'db', stream: 'stdout', line })
    }
    await expectRun('old 1')
    for await (const [db] of engine.watch()) {
      if (db?.health === 'healthy') break
      await sh('db', 'touch /well')
    }
    await engine.restart(['db'])
    await expectRun('old 2')
    expect(await Readable.from(engine.logs({ tail: 1 })).toArray()).toMatchObject([
      { line: 'old 2' },
    ])
    await apply(saying('new', true))
    await expectRun('new 1')
    ended.abort(new Error('enough'))
    await expect(lines.next()).rejects.toThrow('enough')
  })

  it('starts all services on boot except stopped ones', async () => {
    await apply(
      project({
        db: { restart: 'always' },
        web: { depends_on: { db: { condition: 'service_started' } } },
      }),
    )
    await engine.stop(['db'])
    await native.reboot()
    expect(await states()).toEqual(['db stopped', 'web running'])
    await expect(sh('db', '')).rejects.toThrow('service db is not running')
    await engine.start(['web'])
    expect(await states()).toEqual(['db running', 'web running'])
  })

  it('starts plain services on boot without Compose, unless a container is missing', async () => {
    await apply(
      project({
        db: { restart: 'always' },
        web: { depends_on: { db: { condition: 'service_started' } } },
      }),
    )
    const saved = '/srv/mycelium/compose.saved'
    await native.run('sh', '-c', `mv /srv/mycelium/compose ${saved}`)
    await native.run('sh', '-c', 'echo exit 1 > /srv/mycelium/compose')
    try {
      await native.reboot()
    } finally {
      await native.run('mv', saved, '/srv/mycelium/compose')
    }
    expect(await states()).toEqual(['db running', 'web running'])
    const remove = String.raw`DELETE /containers/shop-web-1?force=1 HTTP/1.0\r\n\r\n`
    await native.run('sh', '-c', `printf '${remove}' | nc.openbsd -U /run/docker.sock`)
    expect(await states()).toEqual(['db running'])
    await native.reboot()
    expect(await states()).toEqual(['db running', 'web running'])
  })

  it('reports what failed and how to fix it', async () => {
    const junk = { name: 'junk.tar', ...contentOf(Buffer.alloc(2000, 'x')) }
    await expect(apply(project({ db: {} }, { archives: [junk] }))).rejects.toThrow(
      /^archive junk.tar .*docker save$/,
    )
    const files = filesOf({ grown: 'longer' }).map((one) => ({ ...one, size: 2 }))
    await expect(apply(project({ db: {} }, { files }))).rejects.toThrow('grown has changed')
    const db = { healthcheck: { test: ['CMD', 'false'], interval: '1s', retries: 1 } }
    await expect(
      apply(project({ db, web: { depends_on: { db: { condition: 'service_healthy' } } } })),
    ).rejects.toThrow(/^compose up failed: dependency .* shop-db-1 is unhealthy. Read its logs/)
  })

  it.skipIf(noRegistry)(`pulls, updates and builds with credentials${noRegistry}`, async () => {
    const users = 'ada:$2b$04$abcdefghijklmnopqrstuuCYhJMbRE.2T7zAkyFOoPoWJul1rwtb2\n'
    const { host: registry } = await startRegistry(native, { address: '127.0.0.1', users })
    const image = `${registry}/team/shop`
    const logins = [{ registry, user: 'ada', password: 'open:sesame ü' }]
    const publish = async (version: number): Promise<void> => {
      const container = (await engine.services())[0]!.containerId
      const query = { container, repo: image, tag: 'latest', changes: `ENV VERSION=${version}` }
      await api.call('POST /commit', { query, json: {} })
      const headers = {
        'x-registry-auth': Buffer.from(JSON.stringify({ ...logins[0], username: 'ada' })).toString(
          'base64',
        ),
      }
      await Readable.from(api.messages(`POST /images/${image}/push`, { headers })).toArray()
      await api.call(`DELETE /images/${image}`)
    }
    await apply(project({ db: {} }))
    await publish(1)
    const pulled = { db: {}, web: { image } }
    await expect(apply(project(pulled))).rejects.toThrow(/cannot be pulled: .*docker login/)
    await expect(apply(project({ web: { image: `${image}:9` } }, { logins }))).rejects.toThrow(
      'name and tag',
    )
    expect(await states()).toEqual(['db running'])
    await apply(project(pulled, { logins }))
    expect(await engine.update()).toEqual({ changes: [] })
    await publish(2)
    expect(await engine.update()).toEqual({ changes: ['service web: replaced'] })
    expect(await sh('web', 'echo $VERSION')).toBe('2\n')

    await publish(3)
    const built = (script: string): ProjectSource =>
      project(
        { db: {}, web: { image: 'built', build: { context: '/srv/project/app' } } },
        {
          files: filesOf({
            'app/Dockerfile': `FROM ${image}\nCOPY make /\nRUN sh /make > /made`,
            'app/make': script,
          }),
        },
      )
    await apply(built('echo a$VERSION'))
    expect(await apply(built('echo a$VERSION'))).toEqual(NOTHING)
    await expect(apply(built('echo lacks a tool >&2; false'))).rejects.toThrow(
      /lacks a tool.*Fix the Dockerfile/,
    )
    expect(await sh('web', 'cat /made')).toBe('a3\n')
    await apply(built('echo b$VERSION'))
    expect(await sh('web', 'cat /made')).toBe('b3\n')
  })
})
