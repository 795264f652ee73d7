import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createSeededRandom, createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import * as z from 'zod'
import { defineComponent } from '../../src/contract/component.ts'
import { ForbiddenError } from '../../src/errors.ts'
import { isFullNode } from '../../src/toolkit/full-node.ts'
import { LINGER_MS } from '../../src/host/reconciler.ts'
import type { SharedState } from '../../src/contract/node-context.ts'
import { createTestNetwork, type TestNetworkInit, type TestNode } from '../../src/testing.ts'

const TTL_MS = 3_000
const BYTE = Uint8Array.of(1)
const COMMAND = { summary: '', authority: 'admin', where: 'daemon', output: z.unknown() } as const

/** While the key `kv/bell` exists, this component runs on all nodes and offers a service. */
const bell = defineComponent({
  name: 'bell',
  needs: ['state'],
  records: 'kv/bell',
  settings: { shape: { tone: z.string().default('ding') } },
  words: { history: { 'bell.ring': () => ({ type: 'bell.rung', subject: '', message: '' }) } },
  commands: {
    'bell.ring': {
      ...COMMAND,
      isAudited: true,
      auditedFields: ['times'],
      access: { role: 'operate', on: 'network' },
      input: z.object({ times: z.int().default(1) }),
    },
    'bell.install': { ...COMMAND, input: z.object({}) },
  },
  load:
    async () =>
    (context, { tone }) => ({
      handlers: {
        'bell.ring': ({ times }) => (times === 0 ? { isUnchanged: true } : tone.repeat(times)),
        'bell.install': () =>
          context.state.transact({
            compare: [],
            success: [{ type: 'put', key: 'kv/bell', value: BYTE }],
          }),
      },
      offers: () => [{ service: 'bell' }],
      faults: () => [{ name: 'loud', message: 'the bell is loud', fix: 'remove it' }],
    }),
})

async function open(init: Partial<TestNetworkInit> = {}) {
  const clock = createVirtualClock()
  const network = await createTestNetwork(
    { clock, random: createSeededRandom(1) },
    { components: [bell], nodes: ['full', 'full', 'light'], ...init },
  )
  onTestFinished(() => network[Symbol.asyncDispose]())
  const [one, two, light] = network.nodes as [TestNode, TestNode, TestNode]
  return { clock, network, one, two, light }
}

const contextOf = (node: TestNode) => node.contextWith<SharedState>(['state'])
const authoritiesOf = async (node: TestNode) =>
  (await contextOf(node)).membership.status().network?.authorities.toSorted()

it('validates, runs and audits a command, with the given settings', async () => {
  const { one, two } = await open({ settings: { tone: 'dong' } })
  expect(await one.call('bell.ring', { times: 2 })).toBe('dongdong')
  await expect(one.call('bell.ring', { times: 'x' })).rejects.toThrow('times')
  await expect(one.call('status')).rejects.toThrow('no such command')
  expect(one.audit).toEqual([{ event: 'command:bell-ring', detail: { times: '2' } }])
  expect(one.events).toMatchObject([{ type: 'bell.rung' }])
  expect([two.audit, two.events]).toEqual([[], []])
})

it('records no event for a command that says that it has changed nothing', async () => {
  const { one } = await open()
  await one.call('bell.ring', { times: 0 })
  expect([one.audit.length, one.events]).toEqual([1, []])
})

it("asks a remote caller with the command's rule, and audits the refusal", async () => {
  const { one } = await open()
  const screen = ({ role }: { role: string }): never => {
    throw new ForbiddenError(`eve lacks ${role}`)
  }
  const caller = { name: 'eve', address: 'afar', screen, admit: screen }
  await expect(one.call('bell.ring', {}, { caller })).rejects.toThrow('eve lacks operate')
  await expect(one.call('bell.install', {}, { caller })).rejects.toThrow('only on the local socket')
  expect(one.audit.map(({ address }) => address)).toEqual(['afar', 'afar'])
})

it('runs a component on all nodes while it has a record, also after a restart', async () => {
  const { clock, network, one, two, light } = await open()
  const { directory, state } = await contextOf(light)
  const reached = () => directory.offersOf('bell').flatMap((at) => (at.isReached ? at.node : []))
  expect(two.problems()).toEqual([])
  await one.call('bell.install')
  await clock.advance(1_000)
  expect(reached()).toEqual(network.nodes.map(({ id }) => id))
  await two.kill()
  expect(reached()).toEqual([one.id, light.id])
  await expect(two.call('bell.ring')).rejects.toThrow('killed')
  await two.start()
  await clock.advance(1_000)
  expect(two.problems()).toMatchObject([{ name: 'loud' }])
  await state.transact({ compare: [], success: [{ type: 'delete', range: { key: 'kv/bell' } }] })
  await clock.advance(LINGER_MS + 2_000)
  expect([two.problems(), reached()]).toEqual([[], []])
})

it('cuts a disconnected node off from the state and its peers, until it is connected', async () => {
  const { one, two } = await open()
  const [here, there] = [await contextOf(one), await contextOf(two)]
  there.transport('echo').handle(async (_, request) => request)
  const ask = () => here.transport('echo').request(two.id, BYTE)
  expect(await ask()).toEqual(BYTE)
  two.disconnect()
  await expect(ask()).rejects.toMatchObject({ code: 'ERR_TRANSPORT_UNREACHABLE' })
  await expect(there.state.get('kv/a')).rejects.toMatchObject({ code: 'ERR_KV_UNAVAILABLE' })
  expect(here.members().map(({ state }) => state)).toEqual(['connected', 'away', 'connected'])
  await two.connect()
  expect([await ask(), await there.state.get('kv/a')]).toEqual([BYTE, undefined])
})

it.each(['kill', 'disconnect'] as const)('grants a lease a TTL after a %s', async (fault) => {
  const { clock, one, two } = await open()
  const init = { ttlMs: TTL_MS, record: BYTE }
  const first = await (await contextOf(one)).leases.acquire('bell', init)
  const second = (await contextOf(two)).leases.acquire('bell', init)
  const grantedAt = second.then(() => clock.now())
  await clock.advance(5 * TTL_MS)
  expect(first.lost.aborted).toBe(false)
  const failedAt = clock.now()
  await one[fault]()
  await clock.advance(2 * TTL_MS)
  expect(first.lost.aborted).toBe(true)
  expect((await second).epoch).toBe(first.epoch + 1n)
  expect(await grantedAt).toBeGreaterThan(failedAt + TTL_MS / 2)
})

it('admits nodes with real certificates, of which a disconnected node hears later', async () => {
  const { network, one, two, light } = await open()
  expect(isFullNode(await contextOf(two))).toBe(true)
  expect(isFullNode(await contextOf(light))).toBe(false)
  one.disconnect()
  const late = await network.add('full')
  const all = [one.id, two.id, late.id].toSorted()
  expect(await authoritiesOf(light)).toEqual(all)
  expect(await authoritiesOf(one)).not.toContain(late.id)
  await one.connect()
  expect(await authoritiesOf(one)).toEqual(all)
})

it('keeps a revoked node running, but without its links', async () => {
  const { network, one, two, light } = await open()
  await network.revoke(two)
  await two.connect()
  const revoked = await contextOf(two)
  expect([revoked.isSelfRevoked?.(), revoked.fabric.peers]).toEqual([true, []])
  expect(await two.call('bell.ring')).toBe('ding')
  expect(await authoritiesOf(light)).toEqual([one.id])
  expect((await contextOf(one)).members().map(({ node }) => node)).toEqual([one.id, light.id])
  await expect(network.revoke(one)).rejects.toThrow('no other full node')
})

it('a revoked node is no full node, and stops what records have started', async () => {
  const { clock, network, one, two } = await open()
  await one.call('bell.install')
  await clock.advance(1_000)
  expect(two.problems()).toMatchObject([{ name: 'loud' }])
  await network.revoke(two)
  await clock.advance(1_000)
  expect([two.problems(), isFullNode(await contextOf(two))]).toEqual([[], false])
  expect(one.problems()).toMatchObject([{ name: 'loud' }])
})

it('keeps the files of a node until the network ends, and then leaves no timer', async () => {
  const { clock, network, one } = await open()
  const { folder } = await contextOf(one)
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'file'), '')
  await one.kill()
  await one.start()
  const again = await contextOf(one)
  expect(existsSync(join(again.folder, 'file'))).toBe(true)
  await again.leases.acquire('bell', { ttlMs: TTL_MS, record: BYTE })
  await network[Symbol.asyncDispose]()
  expect([existsSync(folder), clock.pendingCount]).toEqual([false, 0])
})

it('leaves nothing of a killed run working, also after the next start', async () => {
  const { clock, one, two } = await open()
  const [here, dead] = [await contextOf(one), await contextOf(two)]
  const heard: string[] = []
  const listen = ({ transport }: typeof dead, name: string): void => {
    transport('echo').handle(async () => Buffer.from(name))
    transport('echo').addEventListener('message', () => heard.push(name))
  }
  listen(dead, 'dead')
  await two.kill()
  await two.start()
  listen(await contextOf(two), 'alive')
  here.transport('echo').send(two.id, BYTE)
  const answer = await here.transport('echo').request(two.id, BYTE)
  await clock.advance(0)
  expect([Buffer.from(answer).toString(), heard]).toEqual(['alive', ['alive']])
  expect(dead.transport('echo').send(one.id, BYTE)).toBe(false)
  await expect(dead.state.get('kv/a')).rejects.toMatchObject({ code: 'ERR_KV_CLOSED' })
})

it('a kill ends running commands, and does not wait for the release of a lease', async () => {
  const holder = defineComponent({
    name: 'holder',
    needs: ['state'],
    starts: 'always',
    commands: { hang: { ...COMMAND, input: z.object({}) } },
    load: async () => async (context) => {
      const lease = await context.leases.acquire('held', { ttlMs: TTL_MS, record: BYTE })
      const handlers = { hang: () => new Promise(() => {}) }
      return { handlers, [Symbol.asyncDispose]: () => lease.release() }
    },
  })
  const { one } = await open({ components: [holder], nodes: ['full'] })
  await Promise.all([expect(one.call('hang')).rejects.toThrow('killed'), one.kill()])
})

it('a node whose start fails is off, and can be started again', async () => {
  let isBroken = false
  const load = async () => () => {
    if (isBroken) throw new Error('broken')
    return { handlers: {} }
  }
  const { one, two } = await open({ components: [{ name: 'a', starts: 'always', load }] })
  const { fabric } = await contextOf(one)
  await two.kill()
  isBroken = true
  await expect(two.start()).rejects.toThrow('broken')
  expect(fabric.peers).toHaveLength(1)
  isBroken = false
  await two.start()
  expect(fabric.peers).toHaveLength(2)
})

it('a node that starts cut off finds its records when it is connected', async () => {
  const { clock, one, two } = await open()
  await one.call('bell.install')
  await two.kill()
  await Promise.all([two.start(), two.disconnect()])
  await clock.advance(1_000)
  expect(two.problems()).toEqual([])
  await two.connect()
  await clock.advance(1_000)
  expect(two.problems()).toMatchObject([{ name: 'loud' }])
})

it('admits several nodes at once', async () => {
  const { network } = await open()
  await Promise.all([network.add('light'), network.add('full')])
  expect(new Set(network.nodes.map(({ id }) => id)).size).toBe(5)
})

it('gives the nodes the same ids for the same seed', async () => {
  expect((await open()).light.id).toBe((await open()).light.id)
})

const withTransport = (name: string) =>
  defineComponent({
    name,
    starts: 'always',
    load: async () => (context) => ({ handlers: {}, provides: context.transport('same') }),
  })

it.each([
  [{ components: [{ name: 'a', needs: ['volumes'] }] }, 'a needs volumes'],
  [{ components: [{ name: 'a' }, { name: 'a' }] }, 'has the name a'],
  [{ components: [withTransport('a'), withTransport('b')] }, 'name must be new'],
  [{ settings: { tone: 1 } }, 'tone'],
  [{ settings: { tune: 'x' } }, 'tune'],
  [{ nodes: ['light'] }, 'must begin with full'],
  [{ nodes: Array.from({ length: 9 }, () => 'full' as const) }, 'at most 8'],
] satisfies [Partial<TestNetworkInit>, string][])('refuses %j', async (init, message) => {
  await expect(open(init)).rejects.toThrow(message)
})
