/**
 * Upgrades two daemons in this process to toy releases. The test stands in for the process that
 * supervises a try; upgrade.e2e.spec.ts has the real one. Each test builds on the one before.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, readFileSync, rmSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { EXIT_CONFLICT, EXIT_USAGE, type Release, type ReleaseTry } from '@mycelium/component'
import { pathsOf } from '@mycelium/component/cli'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { Daemon } from '../../packages/node/src/daemon/daemon.ts'
import { createReleases } from '../../packages/node/src/daemon/releases.ts'
import { PACKAGE_URL } from '../../packages/node/src/version.ts'
import {
  readReleaseLedger,
  writeReleaseLedger,
} from '../../components/management/src/releases/ledger.ts'
import {
  readFormats,
  readLaterFormats,
} from '../../components/management/src/releases/stored-formats.ts'
import {
  must,
  mycelium,
  type Outcome,
  Place,
  untilNamed,
} from '../../packages/node/test/commands-kit.ts'

const PATIENCE = { timeout: 90_000, interval: 100 }
const TEST_MS_MAX = 240_000
const INSTALLED = {
  node: process.execPath,
  script: fileURLToPath(new URL('src/bin.ts', PACKAGE_URL)),
  version: '1.0.0',
}
const TOY = `console.log(require('../package.json').version)`

let place: Place
let publicKey: string
const daemons = new Map<string, Daemon>()
const releasesOf = new Map<string, ReturnType<typeof createReleases>>()
/** The tries since the last look, as `NODE VERSION`. */
const tries: string[] = []
const failing = new Set<string>()
const ids = new Map<string, string>()

const at = (name: string) => [
  '--data-dir',
  place.path(name),
  '--config-dir',
  place.path(`${name}.d`),
]
const pathsAt = (name: string) =>
  pathsOf({ dataDir: place.path(name), configDir: place.path(`${name}.d`) })
const on = (name: string, line: string): Promise<Outcome> =>
  mycelium(...line.split(' '), ...at(name))
const said = (name: string, line: string): Promise<string> => must(...line.split(' '), ...at(name))
const eventually = (check: () => unknown): Promise<unknown> => vi.waitFor(check, PATIENCE)
const slotOf = (name: string, version: string) => place.path(`${name}/releases/${ids.get(version)}`)

async function refuses(name: string, line: string, why: string | RegExp): Promise<number> {
  const { exitCode, stderr } = await on(name, line)
  expect(stderr).toMatch(why)
  return exitCode
}

/** Returns the version of the toy format that each machine promises to read. */
const promised = (): unknown[] =>
  [...releasesOf.values()].map((releases) => releases.lastingFormats()['toy'])

async function start(name: string, release?: Release, passedTry?: string): Promise<void> {
  const version = release?.version ?? INSTALLED.version
  const logger = { log: () => {} }
  const launch = { installed: INSTALLED, release, passedTry }
  const restart = (order: ReleaseTry): void => void supervise(order)
  const releases = createReleases({ logger, restart }, { paths: pathsAt(name), version }, launch)
  releasesOf.set(name, releases)
  const peers = [...daemons.values()].flatMap(({ status }) => status.listening)
  daemons.set(
    name,
    await place.start(name, { peers, nodeName: name, vms: false }, { releases, version }),
  )
  await releases.confirm()

  async function supervise({ id, release: next }: ReleaseTry): Promise<void> {
    const tried = next?.version ?? INSTALLED.version
    tries.push(`${name} ${tried}`)
    await stop(name)
    // A failure is left as after a power cut: only the spent try is on the disk.
    await (failing.has(tried) ? start(name, release) : start(name, next, id))
  }
}

async function stop(name: string): Promise<void> {
  const daemon = daemons.get(name)
  daemons.delete(name)
  await daemon?.[Symbol.asyncDispose]()
}

/** Packs a toy release, and resolves to its path. */
async function pack(
  version: string,
  { program = TOY, arch = process.arch, formats = {} } = {},
): Promise<string> {
  rmSync(place.path('toy'), { recursive: true, force: true })
  const storedFormats = { ...(await readFormats(PACKAGE_URL)), ...formats }
  const laterFormats = { ...readLaterFormats(PACKAGE_URL), toy: 1 }
  place.put('toy/package.json', JSON.stringify({ version: '0.0.1', storedFormats, laterFormats }))
  place.put('toy/dist/bin.js', program)
  place.put('toy/dist/cli.js', 'the code')
  chmodSync(place.put(`toy/prebuilds/linux-${arch}/guard`, ''), 0o755)
  const file = place.path(`${version}.tar`)
  const options = ['--key', place.path('key'), '--from', place.path('toy'), '--as', version]
  const { id } = JSON.parse(await must('release', 'pack', file, ...options, '-o', 'json'))
  ids.set(version, id)
  return file
}

beforeAll(async () => {
  place = new Place()
  publicKey = (await must('release', 'key', place.path('key'))).trim()
  await said('full', 'init --name garden')
  await start('full')
  await said('full', 'status --wait')
  const token = place.put('token', await said('full', 'token create --type light'))
  await said('light', `join --token-file ${token}`)
  await start('light')
  await untilNamed(...daemons.values())
}, TEST_MS_MAX)

afterAll(() => place[Symbol.asyncDispose]())

describe('mycelium release', () => {
  it.each([
    ['--as 1.4', '--as must be like 1.4.0'],
    ['--from /', 'is not a build of @mycelium/node: it has no package.json'],
    ['--node mips=x', '--node must be x64=PATH or arm64=PATH'],
    [
      `--node ${process.arch === 'x64' ? 'arm64' : 'x64'}=${process.execPath}`,
      'not a Linux program',
    ],
  ])('pack refuses %s', async (more, why) => {
    await pack('0.0.1')
    const options = ['--key', place.path('key'), '--from', place.path('toy'), ...more.split(' ')]
    const { exitCode, stderr } = await mycelium('release', 'pack', place.path('no.tar'), ...options)
    expect([exitCode, existsSync(place.path('no.tar'))], stderr).toEqual([EXIT_USAGE, false])
    expect(stderr).toContain(why)
  })

  it('never overwrites the key, whose public key it prints again', async () => {
    const key = place.path('key')
    const { stderr } = await mycelium(
      'release',
      'pack',
      key,
      '--key',
      key,
      '--from',
      place.path('toy'),
    )
    expect(stderr).toContain('exists already')
    expect(await must('release', 'key', key)).toBe(`${publicKey}\n`)
  })

  it('trust refuses what is no key, and says if another file hides its own', async () => {
    await refuses('other', 'release trust abc', 'must be a public key')
    place.put('other.d/config.d/z.yaml', 'releaseKeys: []\n')
    await refuses('other', `release trust ${publicKey}`, 'another source overrides')
  })
})

describe('mycelium upgrade', { timeout: TEST_MS_MAX }, () => {
  it('refuses a bad file before anything is written to the network', async () => {
    const file = await pack('1.1.0')
    await refuses('full', `upgrade ${file}`, 'not signed by a key that this machine trusts')
    await said('full', `release trust ${publicKey.toUpperCase()}`)
    await refuses('light', `upgrade ${file}`, 'run this on a full node')
    const changed = readFileSync(file, 'latin1').replace('the code', 'the cade')
    const bad = place.put('bad.tar', Buffer.from(changed, 'latin1'))
    await refuses('full', `upgrade ${bad}`, 'its file dist/cli.js differs from the manifest')
    await refuses('full', `upgrade ${place.path('key')}`, 'not a signed archive')
    await refuses('full', 'upgrade nothing.tar', 'neither a file nor a subcommand')
    await refuses('full', `upgrade ${await pack('1.0.0')}`, '1.0.0 is not newer than 1.0.0')
    const foreign = await pack('1.0.1', { arch: 'mips' })
    await refuses('full', `upgrade ${foreign}`, `no native code for ${process.arch}`)
    const broken = await pack('1.0.2', { program: 'throw new Error("it is broken")' })
    await refuses('full', `upgrade ${broken}`, 'its command --version failed: Error: it is broken')
    const older = await pack('1.0.3', { formats: { 'lan-plan': 1 } })
    await refuses('full', `upgrade ${older} --accept undo`, 'cannot read what 1.0.0 writes (lan-pl')
    const newer = await pack('1.0.4', { formats: { 'raft-log': 99 } })
    await refuses('full', `upgrade ${newer}`, /cannot read \(raft-log 99\).* --accept undo$/m)
    await refuses('full', 'upgrade pause', 'there is no upgrade')
    await refuses('full', 'upgrade undo', 'there is no unfinished upgrade')
    expect(await said('light', 'upgrade status')).toContain('each node runs its installed program')
  })

  it('renews old processes without a release, and restarts no daemon for that', async () => {
    await refuses('light', 'upgrade renew', 'run this on a full node')
    expect(await said('full', 'upgrade renew')).toContain('No guest has an old process')
    expect(await said('full', 'upgrade status')).toContain('each node runs its installed program')
    expect(tries).toEqual([])
  })

  it('restarts no machine while one lacks signatures, or the upgrade is paused', async () => {
    const file = place.path('1.1.0.tar')
    const why = /is blocked: light refuses it: it is not signed .* upgrade skip light/
    expect(await refuses('full', `upgrade ${file}`, why)).toBe(EXIT_CONFLICT)
    await eventually(async () =>
      expect(await said('full', 'status')).toContain('update on full; configuration idle;'),
    )
    expect(existsSync(slotOf('light', '1.1.0'))).toBe(false)
    const second = (await must('release', 'key', place.path('second'))).trim()
    place.put('light.d/config.yaml', `releaseSignatures: 2\nreleaseKeys: [${second}]\n`)
    await said('light', `release trust ${publicKey}`)
    await refuses('full', 'upgrade resume', 'it has 1 of the 2 signatures')
    await said('full', 'upgrade pause')
    await eventually(async () => expect(await said('light', 'status')).toContain('is paused'))
    await refuses('full', 'upgrade finish', 'has not reached all machines')
    await refuses('full', 'upgrade renew', 'an upgrade is under way')
    expect(tries).toEqual([])
    await must('release', 'sign', file, '--key', place.path('second'))
  })

  it('brings the leader last, and only once the loss of the majority is accepted', async () => {
    await refuses('full', `upgrade ${place.path('1.1.0.tar')}`, 'upgrade resume --accept majority')
    expect(tries.splice(0)).toEqual(['light 1.1.0'])
    expect(await said('full', 'upgrade resume --accept majority')).toContain(
      '2 of 2 nodes have 1.1.0',
    )
    expect(tries.splice(0)).toEqual(['full 1.1.0'])
    expect(await said('full', 'upgrade status')).toMatch(/^light +1\.1\.0 +is up to date$/m)
    expect(existsSync(slotOf('full', '1.0.2'))).toBe(false)
    expect(promised(), 'while an undo is possible').toEqual([undefined, undefined])
    rmSync(place.path('light.d/config.yaml'))
  })

  it('stops at the first machine that fails, and undo takes it back', async () => {
    failing.add('1.2.0')
    const why = 'is stopped, because it failed on light: its daemon or its machine stopped'
    await refuses('full', `upgrade ${await pack('1.2.0')} --accept majority`, why)
    expect(tries.splice(0)).toEqual(['light 1.2.0'])
    const user = spawn('sh', ['-c', 'read _', `${slotOf('light', '1.2.0')}/dist/bin.js`])
    onTestFinished(() => void user.kill())
    await once(user, 'spawn')
    expect(await said('full', 'upgrade undo')).toContain('2 of 2 nodes have 1.1.0')
    expect(tries).toEqual([])
    // Both nodes share this machine's processes, so both keep the slot that one runs from.
    expect(existsSync(slotOf('light', '1.2.0'))).toBe(true)
  })

  it('takes no release before a finished one', async () => {
    await refuses('full', `upgrade ${await pack('1.0.5')}`, '1.0.5 is not newer than 1.1.0')
    await refuses('full', 'upgrade undo', 'no release before 1.1.0 is taken')
    await eventually(() => expect(promised()).toEqual([1, 1]))
    // A machine enforces its own floor, whatever the record says.
    await stop('light')
    const ledger = readReleaseLedger(pathsAt('light'))
    expect(ledger.floor).toBe('1.1.0')
    await writeReleaseLedger(pathsAt('light'), { ...ledger, floor: '1.4.0' })
    await start('light', ledger.good)
    const line = `upgrade ${await pack('1.3.0')} --accept majority`
    await refuses('full', line, 'light refuses it: 1.3.0 is older than 1.4.0')
    expect(tries).toEqual([])
  })

  it('goes on without a skipped machine, and can be finished', async () => {
    await said('full', 'upgrade skip light')
    await eventually(async () =>
      expect(await said('full', 'upgrade status')).toContain('1 of 2 nodes'),
    )
    expect(tries.splice(0)).toEqual(['full 1.3.0'])
    await eventually(() => expect(existsSync(slotOf('full', '1.2.0'))).toBe(false))
    expect(await said('full', 'upgrade renew')).toContain('No guest has an old process')
    await refuses('full', 'upgrade pause', 'no upgrade is under way')
    await said('full', 'upgrade finish')
    await refuses('full', 'upgrade undo', 'no release before 1.3.0 is taken')
    await eventually(() => expect(existsSync(slotOf('full', '1.1.0'))).toBe(false))
    expect(await said('full', 'status')).not.toContain('has the turn')
  })

  it('has the release decided, if the policy upgrades is quorum', async () => {
    await said('full', 'propose policy upgrades quorum')
    await eventually(async () =>
      expect(await said('full', 'decisions')).toContain('upgrades quorum'),
    )
    const file = await pack('1.5.0', { formats: { 'raft-log': 99 } })
    // The one full node is the quorum, so its own proposal is decided at once.
    await said('full', `upgrade ${file} --accept majority,undo --no-wait`)
    await eventually(async () =>
      expect(await said('full', 'upgrade status')).toContain('2 of 2 nodes'),
    )
    expect(tries.splice(0)).toEqual(['light 1.5.0', 'full 1.5.0'])
    expect(await said('light', 'decisions')).toContain(ids.get('1.5.0')?.slice(0, 16))
  })

  it('does not undo a release with a newer format', async () => {
    await refuses('full', 'upgrade undo', 'the way back was given up with --accept undo')
    expect(await said('full', 'upgrade status')).not.toContain('takes it back')
  })

  it('leaves a machine alone whose installed package is newer than the release', async () => {
    await stop('light')
    INSTALLED.version = '2.0.0'
    await start('light')
    await eventually(async () =>
      expect(await said('full', 'upgrade status')).toContain('have 1.5.0 or a newer package'),
    )
    expect(tries).toEqual([])
  })
})
