/**
 * Updates the daemons of a release to this build, one by one, under a protected VM and under a
 * Compose project. The old host processes must run on, be found by the new daemons, and obey them.
 * From then on `upgrade` must work, and replace them.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { REDIS_PORT } from '../../components/drills/src/drill/failover-options.ts'
import { KeyWriter, type WriterEvent } from '../../components/drills/src/drill/key-writer.ts'
import { readPage } from '../../components/drills/src/drill/project/page-reader.ts'
import { PAGE, SHOP, WEB_PORT } from '../../components/drills/src/drill/project/shop.ts'
import type { CommandResult } from '../../components/drills/src/testing.ts'
import { openGuestCache } from '../../packages/images/src/guest/cache.ts'
import { readFormats } from '../../components/management/src/releases/stored-formats.ts'
import { commandLineOf, familyOf } from '../../packages/node/test/process-family.ts'
import { deployShop, isolateWithGuests, LAN_RANGE } from '../support/released-guests.ts'
import {
  CURRENT_PROGRAM,
  DIRECTORY,
  eventually,
  type Network,
  withNetwork,
} from '../support/released-network.ts'
import { ONLY_LONG } from '../../test-support/long-form.ts'
import { releasedCommits } from '../../test-support/release-checkouts.ts'
import { useFakeDebian } from '../updates/fake-debian.ts'

/** Bounds a wait for a guest, which is emulated where there is no KVM. */
const GUEST_MS_MAX = 300_000
const NOTE = 'written to a guest of the release'
/** Commands copy a slot into the cache. This one is removed with the network. */
const CACHE = join(DIRECTORY, 'cache')
const NEXT_VERSION = '99.0.0'
const TRY_OPTIONS = ['--hold-seconds', '5']

type Shown = CommandResult<'vm.show'>
type Report = Extract<WriterEvent, { readonly type: 'report' }>

const released = isolateWithGuests(process.argv[2] ?? '')

const helpOf = (...words: readonly string[]): string =>
  execFileSync(process.execPath, [released, ...words, '--help'], { encoding: 'utf8' })
/** A release with Compose projects also publishes ports on the LAN. */
const hasProjects = helpOf('deploy').includes('Compose')
const hasUpgrade = /^ +upgrade\b/m.test(helpOf())
const formatsOf = (script: string) => readFormats({ node: process.execPath, script })
/** An upgrade from 1b4e6eed or a later release can be undone. */
const hasUndo = isDeepStrictEqual(await formatsOf(released), await formatsOf(CURRENT_PROGRAM))
/** The slim guest came with 1b4e6eed too. */
const hasOldGuest = hasProjects && !hasUndo
// A mistake in these conditions would silently leave tests out.
if (released.includes(`/${releasedCommits()[0]}/`)) assert.ok(hasProjects && hasUpgrade && hasUndo)

/** Declares a test of the long form, if the release has the features that it uses. */
function longTest(name: string, applies: boolean, run: (context: TestContext) => Promise<void>) {
  if (applies) void test(name, { skip: ONLY_LONG || false }, run)
}

/** A VM, and the nodes that all have a host process for it. */
interface Guest {
  readonly network: Network
  readonly nodes: readonly string[]
  readonly name: string
}

/**
 * Waits until all other nodes are standbys. Returns the active node and each node's host process.
 */
async function protectedHosts({ network, nodes, name }: Guest): Promise<readonly unknown[]> {
  const hostOf = async (node: string): Promise<unknown> => {
    const { vm, here } = await network.ask<Shown>(node, ['vm', 'show', name])
    assert.equal(vm.protectedBy.length, nodes.length - 1, vm.message)
    assert.ok(here?.pid !== undefined, `node ${node} has no host process`)
    return { active: vm.node, epoch: vm.epoch, role: here.role, pid: here.pid }
  }
  const hosts = (): Promise<unknown[]> => Promise.all(nodes.map(hostOf))
  return await eventually(`the protection of ${name}`, hosts, GUEST_MS_MAX)
}

/** Has the active host process fail, and waits until the VM is protected on another node. */
async function failOver(guest: Guest): Promise<void> {
  const { network, name } = guest
  const active = async (): Promise<string | undefined> =>
    (await network.ask<Shown>('1', ['vm', 'show', name])).vm.node
  const before = await active()
  await network.run('1', ['vm', 'failover', name])
  await eventually('the takeover', async () => assert.notEqual(await active(), before))
  await protectedHosts(guest)
}

/** Moves the guest to a node, cuts that machine off, and returns how long the takeover took. */
async function cutOff(guest: Guest, victim: string, survivor: string): Promise<number> {
  const { network, name } = guest
  const show = (node: string): Promise<Shown> => network.ask<Shown>(node, ['vm', 'show', name])
  const { node } = await network.ask<CommandResult<'identity.show'>>(victim, ['identity', 'show'])
  if ((await show(victim)).vm.node !== node) {
    await network.run('1', ['vm', 'migrate', name, '--to', node])
    await protectedHosts(guest)
  }
  const cutAt = performance.now()
  network.setConnected(victim, false)
  await eventually('the takeover', async () => {
    const { vm } = await show(survivor)
    assert.ok(vm.state === 'running' && vm.node !== node, vm.message)
  })
  const ms = Math.round(performance.now() - cutAt)
  network.setConnected(victim, true)
  await eventually('its return as a standby', async () => {
    assert.equal((await show(victim)).here?.role, 'backup')
  })
  await protectedHosts(guest)
  return ms
}

async function untilHostsEnd({ network, nodes, name }: Guest): Promise<void> {
  for (const node of nodes) {
    await eventually(`the end of the host process on node ${node}`, async () => {
      const { vm, here } = await network.ask<Shown>(node, ['vm', 'show', name])
      assert.deepEqual([vm.state, here], ['stopped', undefined])
    })
  }
}

/** Returns the LAN address of the only guest. */
async function publishedAddress(network: Network): Promise<string> {
  const { vms } = await network.ask<CommandResult<'house.list'>>('1', ['house', 'list'])
  return vms[0]?.address ?? assert.fail('the guest has no address')
}

/** Writes to the Redis of a guest from the LAN, over one connection. */
class RedisClient {
  readonly #writer: KeyWriter
  #onEvent: ((event: WriterEvent) => void) | undefined

  constructor(host: string) {
    this.#writer = new KeyWriter({ host, port: REDIS_PORT }, (event) => this.#onEvent?.(event))
  }

  async connect(): Promise<void> {
    await this.#writer.start(AbortSignal.timeout(GUEST_MS_MAX))
  }

  /** Asserts that the connection goes on. Returns the longest wait. */
  async assertServed(): Promise<number> {
    const signal = AbortSignal.timeout(GUEST_MS_MAX)
    const { problem, gapMs } = await new Promise<Report>((resolve, reject) => {
      signal.addEventListener('abort', () => reject(new Error('Redis does not respond')))
      this.#onEvent = (event) => event.type === 'report' && resolve(event)
      this.#writer.report()
    })
    assert.equal(problem, undefined)
    return gapMs
  }

  /** Ends the connection, and asserts that each acknowledged write was executed exactly once. */
  async assertNothingLost(): Promise<number> {
    const events: WriterEvent[] = []
    this.#onEvent = (event) => events.push(event)
    await this.#writer.check(AbortSignal.timeout(GUEST_MS_MAX))
    assert.partialDeepStrictEqual(events, [{ type: 'checked', missing: 0, duplicated: 0 }])
    return events[0]?.acknowledged ?? 0
  }
}

async function writeNote(network: Network): Promise<void> {
  const file = join(DIRECTORY, 'note')
  writeFileSync(file, NOTE)
  await network.run('1', ['cp', file, `${SHOP}/db:/data`])
}

/** Runs the commands that the release lacks against its guest, and returns the output of `ps`. */
async function useData(network: Network): Promise<string> {
  await writeNote(network)
  await assertNoteKept(network)
  const oneOff = ['exec', '--one-off', SHOP, 'db', 'cat', '/data/note']
  assert.equal(await network.run('1', oneOff), NOTE)
  assert.match(await network.run('1', ['data', 'volumes', SHOP]), /shop_data .*db:\/data/)
  const status = await network.run('2', ['ps', SHOP])
  assert.match(status, /disk: .* of which images/)
  return status
}

async function assertNoteKept(network: Network): Promise<void> {
  assert.ok((await network.run('2', ['cp', `${SHOP}/volume/data:/note`, '-'])).includes(NOTE))
}

/**
 * Packs this build as a later release, and upgrades to it. Returns the release's id.
 * @param losesUndo - whether a release runs that cannot read this build's `storedFormats`
 */
async function upgrade({ network, nodes }: Guest, losesUndo: boolean): Promise<string> {
  const [key, file] = [join(DIRECTORY, 'release.key'), join(DIRECTORY, 'release.tar')]
  const run = (...words: readonly string[]): string =>
    execFileSync(process.execPath, [CURRENT_PROGRAM, 'release', ...words], { encoding: 'utf8' })
  const publicKey = run('key', key)
  for (const node of nodes) await network.run(node, ['release', 'trust', publicKey])
  const packed = run('pack', file, '--key', key, '--as', NEXT_VERSION, '-o', 'json')
  const words = ['upgrade', file, ...TRY_OPTIONS]
  const refusal = /cannot read \(access-accounts 1, .*vm-definition \d+\).*--accept undo/
  if (losesUndo) await assert.rejects(network.run('1', words), refusal)
  await network.run('1', [...words, ...(losesUndo ? ['--accept', 'undo'] : [])])
  // This build must learn from the release's record that the way back is closed.
  if (losesUndo)
    await assert.rejects(network.run('1', ['upgrade', 'undo']), /way back was given up/)
  return (JSON.parse(packed) as { readonly id: string }).id
}

/** Returns the script of each daemon and host process. All descend from the namespace's init. */
function runningScripts(): string[] {
  return familyOf(1)
    .flatMap((one) => commandLineOf(one))
    .filter((word) => word.endsWith('/dist/bin.js'))
}

/** A host process of 1b4e6eed exits up to 10 s after it has moved its guest away. */
async function untilOnlyRunning(scripts: readonly string[]): Promise<void> {
  await eventually('the end of the replaced processes', async () =>
    assert.deepEqual(new Set(runningScripts()), new Set(scripts)),
  )
}

test('a VM of the release runs on under daemons of this build', () =>
  withNetwork(async (network) => {
    const guest: Guest = { network, nodes: ['1', '2', '3'], name: 'cache' }
    await network.enroll(guest.nodes, released)
    const options = ['--image', 'redis', '--memory', '128', '--no-network', '--backups', '2']
    await network.run('1', ['vm', 'create', guest.name, ...options])
    const hosts = await protectedHosts(guest)
    for (const node of guest.nodes) {
      await network.update(node)
      assert.deepEqual(await protectedHosts(guest), hosts)
    }
    await failOver(guest)
    await network.run('1', ['vm', 'stop', guest.name])
    await untilHostsEnd(guest)
  }))

/**
 * Upgrades a network under a VM with a LAN address, and expects only processes of the new slots. If
 * the release can take that back, it does, and only its processes must remain.
 * @param isUpdatedFirst - whether the daemons are updated by hand, before `upgrade` runs
 */
function upgradeUnderClient(context: TestContext, isUpdatedFirst: boolean): Promise<void> {
  const use = async (network: Network): Promise<void> => {
    mkdirSync(CACHE)
    symlinkSync((await openGuestCache()).folder, join(CACHE, 'mycelium'))
    const guest: Guest = { network, nodes: ['1', '2', '3'], name: 'cache' }
    for (const node of guest.nodes) network.gateways.add(node)
    await network.enroll(guest.nodes, released)
    const options = ['--image', 'redis', '--memory', '128', '--backups', '2']
    await network.run('1', ['house', 'range', LAN_RANGE])
    await network.run('1', ['vm', 'create', guest.name, ...options])
    await network.run('1', ['house', 'publish', guest.name, '-p', `${REDIS_PORT}`])
    const hosts = await protectedHosts(guest)
    const client = new RedisClient(await publishedAddress(network))
    await client.connect()
    for (const node of isUpdatedFirst ? guest.nodes : []) {
      await network.update(node)
      assert.deepEqual(await protectedHosts(guest), hosts)
    }
    context.diagnostic(`before: the client waited at most ${await client.assertServed()} ms`)
    assert.ok(runningScripts().includes(released))
    const id = await upgrade(guest, !isUpdatedFirst && !hasUndo)
    await protectedHosts(guest)
    context.diagnostic(`upgrade: the client waited at most ${await client.assertServed()} ms`)
    const slots = guest.nodes.map((node) => join(DIRECTORY, node, 'releases', id, 'dist/bin.js'))
    await untilOnlyRunning(slots)
    if (!isUpdatedFirst && hasUndo) {
      await network.run('1', ['upgrade', 'undo', ...TRY_OPTIONS])
      await protectedHosts(guest)
      context.diagnostic(`undo: the client waited at most ${await client.assertServed()} ms`)
      await untilOnlyRunning([released])
      await failOver(guest)
      context.diagnostic(`takeover: the client waited at most ${await client.assertServed()} ms`)
    }
    context.diagnostic(`${await client.assertNothingLost()} acknowledged writes, none lost`)
  }
  return withNetwork(use, { XDG_CACHE_HOME: CACHE })
}

longTest('upgrade replaces the last processes of the release', hasProjects, (context) =>
  upgradeUnderClient(context, true),
)

if (hasUpgrade) {
  const name = `the release upgrades itself to this build${hasUndo ? ', and undoes that' : ''}`
  void test(name, (context) => upgradeUnderClient(context, false))
}

longTest(
  'a node of the release leads, hosts and stops a VM beside nodes of this build',
  true,
  (context) =>
    withNetwork(async (network) => {
      const guest: Guest = { network, nodes: ['1', '2', '3'], name: 'cache' }
      await network.enroll(guest.nodes, released)
      for (const node of ['2', '3']) await network.update(node)
      const options = ['--image', 'redis', '--memory', '128', '--no-network', '--backups', '2']
      await network.run('1', ['vm', 'create', guest.name, ...options])
      await protectedHosts(guest)
      const { primary } = await network.ask<CommandResult<'status'>>('1', ['status'])
      assert.ok(primary.isLeader, 'the node of the release does not lead')
      context.diagnostic(`a new host is replaced after ${await cutOff(guest, '2', '1')} ms`)
      context.diagnostic(`the old host is replaced after ${await cutOff(guest, '1', '2')} ms`)
      await failOver(guest)
      await network.run('1', ['vm', 'stop', guest.name])
      await untilHostsEnd(guest)
    }),
)

longTest('a project of the release keeps its client', hasProjects, (context) =>
  withNetwork(async (network) => {
    const guest: Guest = { network, nodes: ['1', '2'], name: SHOP }
    await network.enroll(guest.nodes, released)
    await network.addWitness()
    await network.run('1', ['house', 'range', LAN_RANGE])
    await deployShop(network, '1', 1)
    const hosts = await protectedHosts(guest)
    const host = await publishedAddress(network)
    const client = new RedisClient(host)
    await client.connect()
    const assertServed = async (step: string): Promise<void> => {
      context.diagnostic(`${step}: the client waited at most ${await client.assertServed()} ms`)
      const page = await readPage({ host, port: WEB_PORT }, AbortSignal.timeout(GUEST_MS_MAX))
      assert.equal(page.body, PAGE)
    }
    await assertServed('before the update')
    for (const node of guest.nodes) {
      await network.update(node)
      await network.untilEitherMayFail()
      assert.deepEqual(await protectedHosts(guest), hosts)
      assert.match(await network.run(node, ['logs', SHOP, 'db']), /Ready to accept connections/)
      await assertServed(`update of node ${node}`)
    }
    assert.deepEqual((await deployShop(network, '2', 2)).changes, ['service web: replaced'])
    assert.deepEqual(await protectedHosts(guest), hosts)
    await assertServed('deploy by this build')
    context.diagnostic(await useData(network))
    // The old standby takes over and gets a standby of this build, which then takes over from it.
    for (const step of ['takeover by an old host', 'takeover by a new host']) {
      await failOver(guest)
      await assertServed(step)
    }
    context.diagnostic(`${await client.assertNothingLost()} acknowledged writes, none lost`)
    // This change also gives the release's disk the system of this build.
    await deployShop(network, '1', 2, ['--survive', 'restart', '--yes'])
    await assertNoteKept(network)
    await network.run('1', ['stop', SHOP])
    await untilHostsEnd(guest)
  }),
)

// This comes last, because it changes the variables of this process.
longTest('update gives a project of the release the slim guest', hasOldGuest, async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'released-system-'))
  context.after(() => rmSync(folder, { recursive: true }))
  chmodSync(folder, 0o711) // QEMU runs as another user.
  const publishSystem = await useFakeDebian(folder)
  await publishSystem(2, 'good')
  await withNetwork(async (network) => {
    const guest: Guest = { network, nodes: ['1', '2'], name: SHOP }
    await network.enroll(guest.nodes, released)
    await network.addWitness()
    await network.run('1', ['house', 'range', LAN_RANGE])
    await deployShop(network, '1', 1)
    await protectedHosts(guest)
    for (const node of guest.nodes) {
      await network.update(node)
      await network.untilEitherMayFail()
    }
    await writeNote(network)
    const output = await network.run('1', ['update', SHOP, '--only', 'system'])
    context.diagnostic(output)
    assert.match(output, /newer devices/)
    await protectedHosts(guest)
    const { here } = await network.ask<Shown>('1', ['vm', 'show', SHOP])
    const command = readFileSync(`/proc/${here?.qemuPid}/cmdline`, 'utf8')
    for (const device of [/nvdimm/, /free-page-reporting=on/]) assert.match(command, device)
    await failOver(guest)
    await assertNoteKept(network)
    context.diagnostic(await network.run('1', ['ps', SHOP]))
  })
})
