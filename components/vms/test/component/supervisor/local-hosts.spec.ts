import { generateKeyPairSync, X509Certificate } from 'node:crypto'
import { createSigner, createSystemRandom, nodeIdOf } from '@mycelium/identity'
import type { Stall } from '@mycelium/component/core'
import type { BulkChannel, Clock, Logger, NodeId } from '@mycelium/interface'
import { createMemoryChannelPair, createMemoryTransports } from '@mycelium/interface/testing'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { createVirtualClock } from '@mycelium/simulator'
import { LeaseListener } from '@mycelium/spores/component'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { beforeEach, expect, it, vi } from 'vitest'
import {
  DAEMON,
  decodeToHost,
  encodeControl,
  type FromHost,
  hostSocketName,
  type HostState,
  type Surroundings,
  type ToHost,
} from '../../../src/host-protocol/host-wire.ts'
import { LocalHosts } from '../../../src/component/supervisor/local-hosts.ts'
import { controlPurpose, leasesPurpose } from '../../../src/host-protocol/purposes.ts'
import { refusalIn, FailedStarts } from '../../../src/component/offer/failed-starts.ts'
import { someVm } from '../../some-vm.ts'

const seed = new Uint8Array(32).fill(1)
const SELF = nodeIdOf(createSigner(seed).publicKey)
const OTHER = 'other' as NodeId
const { publicKey: hostKey } = generateKeyPairSync('ed25519')
const PEM = hostKey.export({ type: 'spki', format: 'pem' }).toString()
const WHO = Uint8Array.from(Buffer.from('who?'))
const surroundings: Surroundings = {
  ...{ peers: [OTHER], listen: [], reachable: [], members: [], connected: [], keepers: [] },
}
const db = someVm({ hosts: [SELF, OTHER], unprotected: 'hold', disk: { bytes: 8_192 } })

let unixMs: number
let hosts: LocalHosts
let leaseListener: LeaseListener
const warnings: string[] = []
const endings: unknown[] = []
let refusals: string[][]
let changeCount: number
let isDrained: boolean
let steady: ReturnType<typeof createVirtualClock>
let hasEnded: (vm: string) => Promise<boolean>
let refused: FailedStarts
let failed: FailedStarts
let stalled: (stall: Stall) => void
let askOther: (message: Uint8Array) => Promise<Uint8Array>

beforeEach(() => {
  refusals = []
  changeCount = 0
  isDrained = false
  unixMs = Date.UTC(2026, 5)
  steady = createVirtualClock()
  hasEnded = () => Promise.resolve(true)
  const clock: Clock = {
    now: () => steady.now(),
    schedule: (at, callback) => steady.schedule(at, callback),
    unixMs: () => unixMs,
  }
  const { transports } = createMemoryTransports({ clock }, [SELF, OTHER])
  const [vmLinks, other] = transports
  if (vmLinks === undefined || other === undefined) throw new Error('no transports')
  askOther = async (message) => await other.request(SELF, message)
  leaseListener = new LeaseListener(vmLinks)
  const near = createUnixChannels(
    { clock, random: createSystemRandom() },
    { local: DAEMON, folder: '/never/started' },
  )
  warnings.length = endings.length = 0
  const logger: Logger = {
    log: (level, event, fields) => {
      if (event === 'VM has ended here') endings.push(fields)
      if (level === 'warn') warnings.push((fields as { readonly why: string }).why)
    },
  }
  const files = {
    ...{ kernelPath: '/kernel', initrdPath: '/initrd', diskPath: '/image' },
    kernelArguments: 'quiet',
  }
  hosts = new LocalHosts(
    {
      ...{
        clock,
        near,
        ...peerDepsOf(),
        transport: () => vmLinks,
        turns: { serve: () => Promise.resolve() },
        isHeard: () => true,
        isDrained: () => isDrained,
        isShuttingDown: () => false,
        leaseListener,
        logger,
        refusals: (refused = new FailedStarts(clock)),
      },
      failures: (failed = new FailedStarts(clock, 'failed')),
      followStalls: (listener) => ((stalled = listener), { [Symbol.dispose]: () => {} }),
      claim: () => Promise.resolve([]),
      serveDisk: () => Promise.resolve(),
      ttlMsMin: () => db.ttlMs + 0.5,
      askNode: async () => await Promise.reject(new Error('nobody asks')),
      bootImage: async () => await Promise.resolve(files),
      withUserData: (vm) => Promise.resolve(vm),
      hasEnded: ({ name }) => hasEnded(name),
      stateChanged: () => {},
      changed: () => void changeCount++,
      notMoved: (vm, { attempt, why }) => void refusals.push([vm, attempt, why]),
    },
    {
      ...{ self: SELF, seed, version: '2.0.0', areBound: false, startsMax: 2 },
      ...{ folder: '/never/started', logFolder: '/logs', diskFolder: '/disks' },
    },
  )
})

/** Opens a channel as a VM's host process would. */
function come(purpose: string, { opener = hostSocketName('db') } = {}): BulkChannel {
  const pair = createMemoryChannelPair({ opener, acceptor: DAEMON, purpose })
  void hosts.serve(pair.acceptor)
  return pair.opener
}

async function next(messages: ReturnType<BulkChannel['receive']>): Promise<ToHost> {
  const { value } = await messages.next()
  if (!value) throw new Error('the channel has ended')
  return decodeToHost(value.bytes)
}

it('starts only a few hosts at once, and the next ones when those take too long', async () => {
  const starting: string[] = []
  hasEnded = (vm) => new Promise(() => void starting.push(vm))
  const wantAll = (): void => {
    for (const name of ['a', 'b', 'c', 'd', 'e']) hosts.ensure({ ...db, name }, surroundings)
  }
  wantAll()
  await vi.waitUntil(() => starting.length >= 2)
  expect(starting.toSorted()).toEqual(['a', 'b'])
  await steady.advance(5_000)
  wantAll()
  await vi.waitUntil(() => starting.length >= 4)
  expect(starting.toSorted()).toEqual(['a', 'b', 'c', 'd'])
})

it('tells a host which peers are heard, if its release understands that', async () => {
  const channel = come(controlPurpose('db'))
  const messages = channel.receive()
  await channel.send(encodeControl({ type: 'hello', pid: 7, publicKey: '', sharesKeepAlive: true }))
  await vi.waitFor(() => expect(hosts.get('db')?.pid).toBe(7))
  for (const peers of [[OTHER], []]) {
    hosts.get('db')?.surround({ ...surroundings, peers })
    hosts.get('db')?.tellHeard()
    expect(await next(messages)).toMatchObject({ type: 'surroundings' })
    expect(await next(messages)).toEqual({ type: 'heard', nodes: peers })
  }
})

it.for([
  { survive: 'disk', followsStalls: true, cause: 'cpu', isTold: true },
  { survive: 'disk', followsStalls: true, cause: 'busy', isTold: false },
  { survive: 'disk', followsStalls: false, cause: 'cpu', isTold: false },
  { survive: undefined, followsStalls: true, cause: 'cpu', isTold: false },
] as const)('tells only hosts of guests on volumes of an overload: %o', async (one) => {
  const { survive, followsStalls, cause, isTold } = one
  const channel = come(controlPurpose('db'))
  await channel.send(encodeControl({ type: 'hello', pid: 7, publicKey: PEM, followsStalls }))
  await vi.waitFor(() => expect(hosts.get('db')?.pid).toBe(7))
  hosts.ensure({ ...db, ...(survive && { survive }) }, surroundings)
  stalled({ cause, ms: 700 } as Stall)
  hosts.get('db')?.end()
  const told: ToHost[] = []
  for (const messages = channel.receive(); told.at(-1)?.type !== 'end';)
    told.push(await next(messages))
  const stalls = told.filter(({ type }) => type === 'stalled')
  expect(stalls).toEqual(isTold ? [{ type: 'stalled', ms: 700 }] : [])
})

it('a host that connects is set up once, gets updates, and is told to exit', async () => {
  const channel = come(controlPurpose('db'))
  const messages = channel.receive()
  const tell = async (message: FromHost): Promise<void> => channel.send(encodeControl(message))
  await tell({ type: 'hello', pid: 7, publicKey: PEM })
  await vi.waitFor(() => expect(hosts.get('db')?.pid).toBe(7))
  hosts.ensure(db, surroundings)
  hosts.ensure(db, surroundings)
  expect(await next(messages)).toEqual({ type: 'surroundings', surroundings })
  const disk = { folder: '/disks/db-0123456789abcdef', sizeBytes: 8_192, imagePath: '/image' }
  const { hardware } = db
  const ttlMs = db.ttlMs + 1 // A slow witness requires a longer lease.
  const setup = { self: SELF, ttlMs, isFirst: true, disk, kernelPath: '/kernel', hardware }
  expect(await next(messages)).toMatchObject({ type: 'setup', setup })
  hosts.ensure(db, { ...surroundings, peers: [] })
  expect(await next(messages)).toMatchObject({ surroundings: { peers: [] } })
  const asked = askOther(Buffer.from('\x02dbwho?'))
  const question = await next(messages)
  expect(question).toMatchObject({ type: 'asked', from: OTHER, question: WHO })
  if (question.type === 'asked') await tell({ type: 'answered', id: question.id, answer: seed })
  expect([...(await asked)]).toEqual([...seed])
  const interrupt = new AbortController()
  const cancelled = hosts.get('db')!.verify(100, interrupt)
  const { id: cancelledId } = (await next(messages)) as { id: number }
  await expect(hosts.get('db')!.verify(1)).rejects.toThrow('another comparison is under way')
  interrupt.abort(new Error('Ctrl-C'))
  await expect(cancelled).rejects.toThrow('Ctrl-C')
  expect(await next(messages)).toEqual({ type: 'cancel-verify' })
  const verified = hosts.get('db')!.verify(1)
  const { id } = (await next(messages)) as { id: number }
  const result = { checkpoints: 1, differingPagesMax: 0 }
  await tell({ type: 'verified', id: cancelledId, result: 'too late' })
  await tell({ type: 'verified', id, result })
  expect(await verified).toEqual(result)
  const order = { epoch: '7' }
  hosts.ensure({ ...db, failover: order }, { ...surroundings, peers: [] })
  expect(await next(messages)).toEqual({ type: 'fail', ...order })
  hosts.end('db', 'guest')
  expect(await next(messages)).toEqual({ type: 'end', what: 'guest' })
  await channel.close()
  await vi.waitFor(() => expect([...hosts.byVm.keys()]).toEqual([]))
})

it('reports what the next pass must act on, and is settled only in between', async () => {
  const channel = come(controlPurpose('db'))
  const report = async (state: HostState): Promise<void> => {
    await channel.send(encodeControl({ type: 'state', state }))
    await vi.waitFor(() => expect(hosts.get('db')?.state).toEqual(state))
  }
  await channel.send(encodeControl({ type: 'hello', pid: 7, publicKey: PEM }))
  await vi.waitFor(() => expect(changeCount).toBe(1))
  hosts.ensure(db, surroundings)
  expect(hosts.isSettled).toBe(false)
  await report({ role: 'active', text: 'runs it', lagMs: 1 })
  await report({ role: 'active', text: 'runs it', lagMs: 2 })
  expect([changeCount, hosts.isSettled]).toEqual([2, true])
  await report({ role: 'active', text: 'runs it', notMoved: { attempt: 'a', why: 'too fast' } })
  expect(changeCount).toBe(3)
  await channel.close()
  await vi.waitFor(() => expect([changeCount, hosts.isSettled]).toEqual([4, false]))
})

it('a host gets a currently valid certificate after each clock correction', async () => {
  const channel = come(controlPurpose('db'))
  const messages = channel.receive()
  await channel.send(encodeControl({ type: 'hello', pid: 7, publicKey: PEM }))
  await vi.waitFor(() => expect(hosts.get('db')?.pid).toBe(7))
  for (const days of [0, -8, 30]) {
    unixMs += days * 86_400_000
    hosts.ensure(db, surroundings)
    let message = await next(messages)
    while (message.type !== 'setup') message = await next(messages)
    const { validFromDate, validToDate } = new X509Certificate(message.setup.certificate)
    // A peer that libp2p still connects may be an hour behind.
    expect(validFromDate.getTime()).toBeLessThan(unixMs - 3_600_000)
    expect(validToDate.getTime()).toBeGreaterThan(unixMs)
  }
})

it('warns once when a guest has no standby in sync, or its standbys fall behind', async () => {
  const channel = come(controlPurpose('db'))
  const runs = async (standbysInSync: number, state: 'normal' | 'degraded'): Promise<void> => {
    const pace = { state, level: 1, intensity: 0.9, profile: 'low' } as const
    const message = { role: 'active', text: 'runs it', backupCount: standbysInSync, pace } as const
    await channel.send(encodeControl({ type: 'state', state: message }))
  }
  await vi.waitFor(() => expect([...hosts.byVm.keys()]).toEqual(['db']))
  hosts.ensure(db, surroundings)
  for (const state of ['normal', 'degraded', 'degraded', 'normal'] as const) await runs(1, state)
  await runs(0, 'normal')
  const expected = ['its standbys do not keep up: degraded', 'it has no standby in sync']
  await vi.waitFor(() => expect(warnings).toEqual(expected))
})

it('a guest that cannot run here is marked as refused, to prevent retries', async () => {
  const channel = come(controlPurpose('db'))
  await vi.waitFor(() => expect([...hosts.byVm.keys()]).toEqual(['db']))
  hosts.ensure(db, surroundings)
  const state = { role: 'ended', text: 'ended', unfit: 'no such device' } as const
  await channel.send(encodeControl({ type: 'state', state }))
  await vi.waitFor(() => expect(refused.has(db)).toBe(true))
  expect(warnings).toEqual(['no such device'])
})

it('logs why a guest has ended', async () => {
  const channel = come(controlPurpose('db'))
  await vi.waitFor(() => expect([...hosts.byVm.keys()]).toEqual(['db']))
  hosts.ensure(db, surroundings)
  const why = 'swtpm has ended with SIGKILL.'
  await channel.send(encodeControl({ type: 'state', state: { role: 'active', text: 'runs it' } }))
  await channel.send(encodeControl({ type: 'state', state: { role: 'ended', text: why } }))
  await vi.waitFor(() => expect(endings).toEqual([{ vm: 'db', why }]))
})

it('other nodes learn why a host fails to start, until it starts', async () => {
  const channel = come(controlPurpose('db'))
  await vi.waitFor(() => expect([...hosts.byVm.keys()]).toEqual(['db']))
  hosts.ensure(db, surroundings)
  const state = { role: 'ended', text: 'no space left on device', hasFailed: true } as const
  await channel.send(encodeControl({ type: 'state', state }))
  await vi.waitFor(() => expect(refusalIn(failed.details, db, 'failed')).toBe(state.text))
  expect(refused.has(db)).toBe(false)
  await channel.send(encodeControl({ type: 'state', state: { role: 'active', text: 'runs it' } }))
  await vi.waitFor(() => expect(failed.details).toEqual({}))
})

it('a host is asked to migrate until it refuses, and the reason is reported once', async () => {
  const channel = come(controlPurpose('db'))
  const messages = channel.receive()
  const move = { to: OTHER, epoch: '7', attempt: 'one' }
  hosts.ensure({ ...db, move }, surroundings)
  await next(messages)
  expect(await next(messages)).toEqual({ type: 'move', ...move })
  const notMoved = { attempt: 'one', why: 'it writes too fast' }
  const state = { role: 'active', text: 'not moved', notMoved } as const
  await channel.send(encodeControl({ type: 'state', state }))
  await vi.waitFor(() => expect(hosts.get('db')?.state).toEqual(state))
  hosts.ensure({ ...db, move }, surroundings)
  hosts.ensure({ ...db, move: { ...move, refusal: notMoved.why } }, surroundings)
  expect(refusals).toEqual([['db', 'one', 'it writes too fast']])
  hosts.ensure({ ...db, move: { ...move, attempt: 'two' } }, surroundings)
  expect(await next(messages)).toEqual({ type: 'move', ...move, attempt: 'two' })
})

it.each([
  ['stays as a standby', {}, true],
  ['ends if its machine is drained', { drained: true }, undefined],
  ['ends if it is of another release', { release: '1.0.0' }, undefined],
  ['ends if it is no longer a host', { listed: [OTHER] }, undefined],
])('the source of a migration %s', async (_, given, isStaying) => {
  const { drained, release, listed } = {
    release: '2.0.0',
    listed: db.hosts,
    drained: false,
    ...given,
  }
  isDrained = drained
  const channel = come(controlPurpose('db'))
  const messages = channel.receive()
  await channel.send(encodeControl({ type: 'hello', pid: 7, publicKey: PEM, release }))
  await vi.waitFor(() => expect(hosts.get('db')?.pid).toBe(7))
  const move = { to: OTHER, epoch: '7', attempt: 'one' }
  hosts.ensure({ ...db, hosts: listed, move }, surroundings)
  await next(messages)
  expect(await next(messages)).toEqual({ type: 'move', ...move, isStaying })
})

it('the console and the takeover are forgotten when the guest has left a host', async () => {
  const channel = come(controlPurpose('db'))
  const takeover = { epoch: '4.9', missedAt: 1, grantedAt: 2, loadedAt: 3 }
  await channel.send(encodeControl({ type: 'state', state: { role: 'active', text: 'runs it' } }))
  await channel.send(encodeControl({ type: 'takeover', takeover }))
  await channel.send(encodeControl({ type: 'output', lines: ['one'] }))
  await vi.waitFor(() => expect(hosts.get('db')?.console.read().lines).toEqual(['one']))
  const printed = hosts.get('db')?.prints(new AbortController().signal)
  await channel.send(encodeControl({ type: 'state', state: { role: 'backup', text: 'waits' } }))
  await printed
  expect(hosts.get('db')?.takeover).toBeUndefined()
  expect(hosts.get('db')?.console.read().lines).toEqual([])
})

it("a control channel with another VM's name or an unknown purpose is closed", () => {
  expect(come(controlPurpose('db'), { opener: hostSocketName('cache') }).state).toBe('closed')
  expect(come('vm/db/other/1').state).toBe('closed')
  expect([...hosts.byVm.keys()]).toEqual([])
})

it('a host holds leases in the name of its node', () => {
  come(leasesPurpose('db'))
  expect(leaseListener.peers().at(-1)).toBe(`${SELF}/db`)
})
