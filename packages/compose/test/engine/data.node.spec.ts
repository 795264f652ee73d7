/** Tests the commands for a project's data against the guest's engine, run natively. */
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { PassThrough, Readable } from 'node:stream'
import { EndedError } from '@mycelium/component'
import { packTar } from '@mycelium/interface/tar'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import type {
  ComposeMount,
  ImageArchive,
  ProjectSource,
} from '../../src/core/model/project-source.ts'
import { EngineApi, EngineConnections } from '../../src/engine/api/engine-api.ts'
import { createProjectEngine, type ProjectEngine } from '../../src/index.ts'
import { type NativeEngine, nativeEngineLack, startNativeEngine } from '../../src/testing.ts'
import { useSharedState } from '../component/projects-kit.ts'
import { startCommands } from './command-kit.ts'
import { busyboxArchive, execute, open, sourceOf } from './engine-kit.ts'

const lack = nativeEngineLack()
const onlyLong = IS_LONG_FORM ? '' : ' (only in the long form)'
let native: NativeEngine
let engine: ProjectEngine
let api: EngineApi
let archives: ImageArchive[]

const volume = (source: string, target: string): ComposeMount => ({
  type: 'volume',
  source,
  target,
})

/** A project whose `db` has the volume `key` and an anonymous one, and whose `web` needs `db`. */
function shop(key: string, resource: object): ProjectSource {
  const db = {
    volumes: [volume(key, '/data'), { type: 'volume', target: '/cache' }],
    environment: { DB_PASSWORD: '${DB_PASSWORD}' },
    secrets: [{ source: 'key' }],
    entrypoint: ['env', 'VIA=entrypoint'],
  }
  const model = {
    services: {},
    volumes: { [key]: { name: `shop_${key}`, ...resource } },
    secrets: { key: { environment: 'KEY' } },
  }
  return sourceOf(
    { db, web: { depends_on: { db: { condition: 'service_started' } } } },
    {
      ...{ archives, model, environment: { KEY: 'the key' } },
      passwords: [{ name: 'DB_PASSWORD', form: 'hex', length: 8 }],
    },
  )
}

const sh = async (script: string): Promise<string> =>
  (await execute(engine, { service: 'db', command: ['sh', '-c', script] })).stdout
const states = async (): Promise<string[]> =>
  (await engine.services()).map((one) => `${one.name} ${one.isStopped ? 'stopped' : one.state}`)
const temporaries = (): Promise<unknown[]> =>
  api.json('GET /containers/json', {
    query: { all: '1', filters: '{"label":["mycelium.temporary"]}' },
  })
const untilTidy = (): Promise<void> =>
  vi.waitFor(async () => expect(await temporaries()).toEqual([]), { timeout: 120_000 })

function giveInput(input: Readable): void {
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(input as typeof process.stdin)
}

describe.skipIf(lack)(`a project's data${lack}`, { timeout: 300_000 }, () => {
  useSharedState()
  beforeAll(async () => {
    native = await startNativeEngine()
    engine = createProjectEngine(native)
    api = new EngineApi(new EngineConnections(native.connect), new AbortController().signal)
    archives = [await busyboxArchive()]
  }, 600_000)
  afterEach(() => void vi.restoreAllMocks())
  afterAll(async () => {
    engine.close()
    await native.stop()
  })

  it('fills an external volume before its services start for the first time', async () => {
    const source = shop('data', { external: true })
    const waiting = [
      expect.stringContaining('mycelium cp DIRECTORY/. shop/volume/shop_data:/'),
      'db, web: not started until you run: mycelium start shop',
    ]
    const { changes, conflicts } = await engine.apply(source, { open })
    expect(changes).toContain('volume shop_data: starts empty')
    expect(conflicts).toEqual(waiting)
    expect(await engine.apply(source, { open })).toEqual({ changes: [], conflicts: waiting })
    expect(await states()).toEqual(['db stopped', 'web stopped'])

    const { local, mycelium } = await startCommands(native)
    fs.mkdirSync(local('old/sub'), { recursive: true })
    fs.writeFileSync(local('old/sub/rows'), 'row\n')
    fs.writeFileSync(Buffer.from(local('old/caf\xe9'), 'latin1'), 'x'.repeat(3_000))
    fs.linkSync(local('old/sub/rows'), local('old/same'))
    fs.symlinkSync('/data/sub', local('old/link'))
    fs.chownSync(local('old/sub/rows'), 999, 3_000_000)
    fs.chmodSync(local('old/sub/rows'), 0o640)
    fs.chownSync(local('old/sub'), 70, 70)
    fs.chmodSync(local('old/sub'), 0o2750)
    await mycelium('cp', `${local('old')}/.`, 'shop/volume/data:/')
    await mycelium('cp', 'shop/db:/data', local('new'))
    const listing = (name: string): string[] =>
      execFileSync('find', [local(name), '-mindepth', '1', '-printf', '%P %M %U:%G %n %l\n'])
        .toString('latin1')
        .split('\n')
        .sort()
    expect(listing('new')).toEqual(listing('old'))
    const secondsOf = (name: string): number => fs.statSync(local(`${name}/same`)).mtimeMs / 1_000
    expect(Math.abs(secondsOf('new') - secondsOf('old'))).toBeLessThanOrEqual(1)
  })

  it('writes the deployed Compose file, and replaces no other', async () => {
    const { local, mycelium, notes } = await startCommands(native)
    const originals = [{ path: 'compose.yaml', text: '# The shop.\n' }]
    await engine.apply({ ...shop('data', { external: true }), originals }, { open })
    expect(await mycelium('data', 'compose', 'shop')).toEqual(['# The shop.'])
    await mycelium('data', 'compose', 'shop', local('copy'))
    expect(fs.readFileSync(local('copy/compose.yaml'), 'utf8')).toBe('# The shop.\n')
    await expect(mycelium('data', 'compose', 'shop', local('copy'))).rejects.toThrow('exists')
    expect(notes.join()).not.toContain('is in use')
    fs.renameSync(local('copy/compose.yaml'), local('copy/other'))
    await mycelium('data', 'compose', 'shop', local('copy'))
    expect(notes.join()).toMatch(/copy is in use, .*: compose.yaml/)
    await native.run('sh', '-c', "sed -i 's,compose.yaml,../up.yaml,' /srv/mycelium/version-*")
    await expect(mycelium('data', 'compose', 'shop', local('copy'))).rejects.toThrow('path')
    expect(fs.existsSync(local('up.yaml'))).toBe(false)
  })

  it('runs a one-off container of a stopped service, with its data and secrets', async () => {
    const { kit, mycelium } = await startCommands(native)
    const request = { name: 'shop', service: 'db', command: ['true'] }
    await expect(kit.run('project.exec', request)).rejects.toThrow(/not running.* --one-off/)
    const script = 'echo $VIA $DB_PASSWORD $(cat /run/secrets/key /data/same -) >&2; exit 7'
    kit.answers.push(Buffer.from('input'))
    kit.changeVm({ state: 'stopped' })
    const oneOff = { ...request, oneOff: true, command: ['sh', '-c', script] }
    expect(await kit.run('project.exec', oneOff)).toEqual({ exitCode: 7 })
    expect(kit.changes).toEqual(['vm.start'])
    const [line = ''] = await mycelium('data', 'passwords', 'shop')
    const password = /^DB_PASSWORD=(\w{8})$/.exec(line)?.[1]
    expect(kit.messages.at(-1)).toBe(`entrypoint ${password} the keyrow input\n`)
    expect(await states()).toEqual(['db stopped', 'web stopped'])
    await engine.start([])
    expect(await engine.preview(shop('data', { external: true }))).toEqual({
      changes: [],
      conflicts: [],
    })
  })

  it('removes a one-off container whose caller is killed', async () => {
    const mortal = createProjectEngine(native)
    const request = { service: 'db', entrypoint: '', command: ['sleep', '1d'] }
    const killed = mortal.withOneOff(request, async (execution) => {
      expect(await temporaries()).not.toEqual([])
      expect(await states()).toEqual(['db running', 'web running'])
      mortal.close()
      await execution.exitCode()
    })
    await expect(killed).rejects.toThrow('its client is closed')
    await untilTidy()
  })

  it('follows the rules of docker cp, inside and outside of volumes', async () => {
    const { local, mycelium } = await startCommands(native)
    fs.writeFileSync(local('note'), 'text\n')
    await mycelium('cp', local('note'), 'shop/db:/tmp/renamed')
    await mycelium('cp', local('note'), 'shop/db:data/link')
    expect(await sh('cat /tmp/renamed /data/sub/note')).toBe('text\ntext\n')
    fs.mkdirSync(local('out'))
    await mycelium('cp', 'shop/db:/tmp/.', local('out'))
    await mycelium('cp', '-L', 'shop/db:/data/link', local('out'))
    expect(fs.readdirSync(local('out'), { recursive: true }).sort()).toEqual([
      'link',
      'link/note',
      'link/rows',
      'renamed',
    ])
    for (const [from, to, message] of [
      ['shop/db:/nothing', local('x'), '/nothing in the service db does not exist'],
      ['shop/db:/tmp/renamed/', local('x'), 'is not a directory'],
      ['shop/nobody:/', local('x'), 'name one of db, web'],
      ['shop/volume/other:/', local('x'), 'has no volume other: name one of'],
      [local('out'), 'shop/db:/tmp/renamed', 'a directory cannot be copied to it'],
      [local('note'), 'shop/db:/no/where', '/no in the service db is not a directory'],
      [local('missing'), 'shop/db:/tmp', 'cannot be read: no such file'],
      ['shop/db:/a', 'shop/web:/a', 'with a pipe'],
    ] as const)
      await expect(mycelium('cp', from, to)).rejects.toThrow(message)
  })

  it('copies tar streams, and says so if a copy is cut or interrupted', async () => {
    const { mycelium, notes, ended } = await startCommands(native)
    const tar = packTar([{ name: 'dump', bytes: new Uint8Array(5_000).fill(65) }], 0)
    giveInput(Readable.from([tar]))
    await mycelium('cp', '-', 'shop/db:/cache')
    const written: Uint8Array[] = []
    vi.spyOn(process.stdout, 'write').mockImplementation((bytes) => !!written.push(bytes as Buffer))
    expect(await mycelium('cp', 'shop/db:/cache/dump', '-')).toEqual([])
    vi.restoreAllMocks()
    const input = Buffer.concat(written)
    expect(execFileSync('tar', ['-xO', 'dump'], { input }).toString()).toBe('A'.repeat(5_000))

    giveInput(Readable.from([tar.subarray(0, -1_024)]))
    await expect(mycelium('cp', '-', 'shop/db:/cache')).rejects.toThrow(
      '/cache in db has only a part of the data: standard input ended before',
    )
    const slow = new PassThrough()
    slow.write(tar.subarray(0, 2_048))
    giveInput(slow)
    const copying = mycelium('cp', '-', 'shop/db:/data').catch((error: unknown) => error)
    const dump = `/proc/${native.pid}/root/var/lib/docker/volumes/shop_data/_data/dump`
    await vi.waitFor(() => fs.statSync(dump), { timeout: 120_000 })
    // The engine would not answer this if the copy went through the service's own container.
    expect(await states()).toEqual(['db running', 'web running'])
    ended.abort(new EndedError('SIGINT'))
    expect(await copying).toBeInstanceOf(EndedError)
    expect(notes.at(-1)).toMatch(/^The copy was interrupted/)
    await untilTidy()
  })

  it('copies out of a service in whose layer the engine can create nothing', async () => {
    const { local, mycelium } = await startCommands(native)
    await sh('ln -s /tmp/renamed /own; rm /bin/yes')
    const { containerId } = (await engine.services())[0]!
    type Inspected = { GraphDriver: { Data: { UpperDir: string } } }
    const { GraphDriver } = await api.json<Inspected>(`GET /containers/${containerId}/json`)
    const chattr = (flag: string) => native.run('/usr/bin/chattr', flag, GraphDriver.Data.UpperDir)
    await chattr('+i')
    onTestFinished(async () => void (await chattr('-i')))
    await mycelium('cp', '-L', 'shop/db:/own', local('own'))
    expect(fs.readFileSync(local('own'), 'utf8')).toBe('text\n')
    await expect(mycelium('cp', 'shop/db:/bin/yes', local('x'))).rejects.toThrow('does not exist')
    await untilTidy()
  })

  it('lists and removes files', async () => {
    const { mycelium } = await startCommands(native)
    await sh('touch "/data/sub/two\nlines ä"')
    expect(await mycelium('data', 'ls', 'shop/db:/data/sub')).toEqual([
      expect.stringMatching(/^MODE/),
      expect.stringMatching(/ note$/),
      expect.stringMatching(/^-rw-r----- +999:3000000 +4 bytes .*Z +rows$/),
      expect.stringMatching(/ two\\u000alines ä$/),
    ])
    await expect(mycelium('data', 'rm', 'shop/db:/data/sub')).rejects.toThrow('--recursive')
    await expect(mycelium('data', 'rm', '-r', 'shop/db:/tmp')).rejects.toThrow('not in a volume')
    await mycelium('data', 'rm', 'shop/db:/data/link')
    await mycelium('data', 'rm', '-r', 'shop/db:/cache')
    expect(await sh('ls -A /cache; ls -d /data/link /data/sub/rows')).toBe('/data/sub/rows\n')
  })

  it('names a renamed volume in the plan, lists it, and deletes it only when unused', async () => {
    const { mycelium } = await startCommands(native)
    await expect(mycelium('data', 'delete-volume', 'shop', 'data')).rejects.toThrow('in use by db')
    const renamed = { ...shop('other', {}), isStartDeferred: true }
    const planned = await engine.preview(renamed)
    expect(planned).toEqual({
      changes: [
        'service db: replaced',
        'volume shop_other: starts empty',
        expect.stringMatching(/^volume shop_data of db:\/data: left behind with its data/),
      ],
      conflicts: ['db: not started until you run: mycelium start shop'],
    })
    expect(await engine.apply(renamed, { open })).toEqual(planned)
    expect(await states()).toEqual(['db stopped', 'web running'])
    expect((await mycelium('data', 'volumes', 'shop')).slice(1)).toEqual([
      expect.stringMatching(/^[\da-f]{12} +0 bytes +db:\/cache$/),
      expect.stringMatching(/^shop_data +[\d.]+ KiB +no service$/),
      expect.stringMatching(/^shop_other +0 bytes +db:\/data$/),
    ])
    await untilTidy()
    await mycelium('data', 'delete-volume', 'shop', 'data')
    expect((await engine.volumes()).map(({ name }) => name)).not.toContain('shop_data')
  })

  it.skipIf(onlyLong)(`keeps a deferred start across a reboot${onlyLong}`, async () => {
    await native.reboot()
    expect(await states()).toEqual(['db stopped', 'web running'])
  })

  it.skipIf(onlyLong)(`gives a one-off container a network and a terminal${onlyLong}`, async () => {
    const networked = { network_mode: undefined, networks: { default: {} } }
    const ports = [{ target: 80, published: '8080' }]
    const web = { ...networked, ports, command: ['httpd', '-f', '-h', '/etc'] }
    await engine.apply(sourceOf({ web }, { archives }), { open })
    const script = 'stty size; wget -qO - http://web/hostname; hostname'
    const request = { service: 'web', command: ['sh', '-c', script] }
    const terminal = { rows: 11, columns: 77 }
    const output = await engine.withOneOff({ ...request, terminal }, async (execution) => {
      let text = ''
      for await (const { bytes } of execution.output) text += Buffer.from(bytes).toString()
      return text.trim().split('\r\n')
    })
    const hostname = (await engine.services())[0]?.containerId.slice(0, 12)
    expect(output).toEqual(['11 77', hostname, expect.not.stringContaining(hostname ?? '')])
    await expect(
      engine.withOneOff({ service: 'web', command: ['nothing'] }, (one) => one.exitCode()),
    ).rejects.toThrow('the image must have that program')
    await untilTidy()
  })

  it.skipIf(onlyLong)(`streams 1 GiB each way${onlyLong}`, { timeout: 1_800_000 }, async () => {
    await engine.apply(shop('data', {}), { open })
    const { local, mycelium } = await startCommands(native)
    fs.writeFileSync(local('large'), '')
    fs.truncateSync(local('large'), 2 ** 30)
    const before = process.memoryUsage.rss()
    await mycelium('cp', local('large'), 'shop/db:/data')
    await mycelium('cp', 'shop/db:/data/large', local('back'))
    const grownMebibytes = (process.resourceUsage().maxRSS * 1_024 - before) / 2 ** 20
    console.log(`the command and the daemon together grew by ${Math.round(grownMebibytes)} MiB`)
    expect(fs.statSync(local('back')).size).toBe(2 ** 30)
    expect(grownMebibytes).toBeLessThan(400)
    await mycelium('data', 'rm', 'shop/db:/data/large')
  })

  it.skipIf(onlyLong)(`copies out of a running service on a full disk${onlyLong}`, async () => {
    await engine.apply(shop('data', {}), { open })
    await sh('echo row > /data/rows')
    const { local, mycelium } = await startCommands(native)
    fs.writeFileSync(local('large'), new Uint8Array(64 * 2 ** 20))
    const limit = async (roomKibibytes: number): Promise<void> => {
      const [, , used] = (await native.run('df', '-k', '/srv')).split('\n')[1]!.split(/ +/)
      const size = `remount,size=${Number(used) + roomKibibytes}k`
      await native.run('busybox', 'mount', '-t', 'tmpfs', '-o', size, 'tmpfs', '/srv')
    }
    await limit(4_096)
    await expect(mycelium('cp', local('large'), 'shop/db:/data')).rejects.toThrow(
      /only a part of the data.*disk is full/,
    )
    await untilTidy()
    await limit(0)
    await mycelium('cp', 'shop/db:/data/rows', local('rows'))
    expect(fs.readFileSync(local('rows'), 'utf8')).toBe('row\n')
  })
})
