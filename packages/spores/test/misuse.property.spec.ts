/** Calls each public entry with wrong types, twice, and after closing. */
import { readdirSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { createSystemRandom } from '@mycelium/interface/system'
import { createMemoryPlace, createMemoryTransports } from '@mycelium/interface/testing'
import {
  ABORTABLE,
  type Call,
  type Calls,
  checkMisuse,
  filesIn,
} from '@mycelium/test-support/misuse'
import { expect, test } from 'vitest'
import * as library from '../src/index.ts'
import { createNodeKit, type Node } from './node-kit.ts'
import { crypto, networkOf, signingNode } from './signers.ts'
import { createStoreKit } from './standalone/store-kit.ts'

const { id: self, signer } = signingNode(1)
const network = networkOf(1)
const logger = { log: (): void => {} }
const BYTES = Uint8Array.of(1)
const PLACE = { network, key: 'config/key' }
const READING = { ...ABORTABLE, consistency: 'linearizable', revision: 1n, limit: 1 }
const PUT = { type: 'put', key: 'key', value: BYTES }
const TRANSACTION = { compare: [{ key: 'other', modRevision: 0n }], success: [PUT] }
const ADDRESS = '/ip4/192.0.2.1/tcp/1'
const ENDPOINT = 'tcp://192.0.2.1:1'
const CONTENT = {
  epoch: 0,
  addresses: [],
  nodeType: 'hypha',
  cores: 1,
  memoryBytes: 1,
  services: [],
} as const
/** Releases took a number for a bigint, and it gives the right result. */
const NUMBERS = ['1.revision', '1.from', '0.compare.0.modRevision', '2.leaseId']

/** A call whose last argument is data or dependencies, which may have further fields. */
function open(args: readonly unknown[], ...accepts: string[]): Call {
  return { args, accepts: [`${args.length - 1}.unknownOption`, ...accepts] }
}

/** Marks calls that releases took after closing. */
function workingClosed(calls: Readonly<Record<string, Call>>): Calls {
  const entries = Object.entries(calls)
  return Object.fromEntries(entries.map(([name, call]) => [name, { ...call, worksClosed: true }]))
}

async function started(): Promise<{ readonly node: Node; readonly folder: string }> {
  const kit = await createNodeKit('a')
  await kit.found('a')
  const node = await kit.start('a')
  await node.put('stored', 'value')
  return { node, folder: kit.folderOf('a') }
}

/** Returns a function that reads the clients' keys, and the files after closing. */
function storedIn({ state }: Pick<Node, 'state'>, directory: string) {
  return async (isClosed: boolean): Promise<unknown> => {
    if (isClosed) return await filesIn(directory)
    return (await state.range({ prefix: '' })).items.filter(({ key }) => !key.startsWith('leases/'))
  }
}

function simpleCalls(leaseId: bigint): Calls {
  return {
    put: { args: ['key', 'value', { ...ABORTABLE, leaseId }], accepts: ['1', ...NUMBERS] },
    get: { args: ['stored', READING], accepts: NUMBERS },
    delete: ['key', ABORTABLE],
    lock: ['lock', (): void => {}, { ...ABORTABLE, ttlMs: 60_000, wait: true }],
    ready: [{ ...ABORTABLE, voters: 1 }],
    status: { args: [], worksClosed: true },
  }
}

function discoveryCalls({ state }: Node): Calls {
  const place = createMemoryPlace()
  const [transport] = createMemoryTransports({}, [self]).transports
  const own = library.signEntry(signer, network, 1, CONTENT)
  const gossip = { own, entries: [], stateOf: () => undefined, merge: () => false }
  const files = new library.SeedFiles({ place, signer }, { network })
  const seeded = { network, isRevoked: () => false }
  const url = `memory:/${network}/services/cache/${self}.json`
  const search = [{ openPlace: () => createMemoryPlace() }, url, ABORTABLE]
  const recovery = { rotation: () => undefined }
  const source = { facts: () => [], learn: async () => {} }
  return {
    createDiscovery: [
      { signer, place },
      { network, seedNodes: [] },
    ],
    findServiceBySeed: search,
    readServiceSeed: search,
    SeedReader: [{ place }, seeded],
    SeedFiles: [{ place, signer }, seeded],
    KeyFiles: [{ place, signer, recovery, recipients: () => [], isAuthority: () => true }, seeded],
    SeedLoop: open([{ files, gossip }]),
    Gossip: {
      args: [
        { transport, signer },
        { network, meshNodesMax: 8 },
      ],
      end: (one: Disposable) => one[Symbol.dispose](),
    },
    signEntry: open([signer, network, 1, CONTENT], '3'),
    readEntry: { args: [crypto, network, own.bytes], accepts: ['0'] },
    Registry: [
      { state, crypto, signer, logger },
      { self, network, onNode: () => {} },
    ],
    FactsMirror: open([{ state, logger, source }]),
    Mirror: [
      { state, logger },
      { prefix: 'kv/', changed: () => {} },
    ],
    readPrefix: [state, 'kv/', ABORTABLE],
  }
}

function encodingCalls(): Calls {
  const command = { type: 'compact', revision: 1n } as const
  const requests = [{ type: 'members' }] as const
  const answers = [{ type: 'done' }] as const
  const head = { network, group: '0.0123456789abcdef', revision: '1', at: 1 }
  const record = { at: 1, content: BYTES }
  return {
    encodeCommand: open([command], '0.revision'),
    decodeCommand: [library.encodeCommand(command)],
    encodeRequests: [requests],
    decodeRequests: [library.encodeRequests(requests)],
    encodeAnswers: [answers],
    decodeAnswers: [library.encodeAnswers(answers)],
    packBackup: { args: [head, [BYTES]], use: (parts: Iterable<Uint8Array>) => [...parts] },
    unpackBackup: [Buffer.concat([...library.packBackup(head, [BYTES])])],
    signRecord: open([signer, PLACE, record]),
    putRecord: [{ signer }, PLACE, BYTES, 1],
    readRecord: {
      args: [crypto, PLACE, library.signRecord(signer, PLACE, record)],
      accepts: ['0'],
    },
    factKey: [self, 1],
    newGeneration: { args: [createSystemRandom(), 1], accepts: ['0.below', '0.fork'] },
    isInSpaceRange: [{ key: 'a' }, 'a'],
    pairWords: [{ place: 'witness', mayDie: [] }, String],
  }
}

test('the exports', async () => {
  const [{ node }, kit, stores] = [
    await started(),
    await createNodeKit('b'),
    await createStoreKit(1),
  ]
  const [folder, transports] = [kit.folderOf('b'), kit.transportsOf('b')]
  await kit.found('b')
  let count = 0
  const fresh = (): object => ({ folder: kit.folderOf(`new-${count++}`), self: 'b' })
  const state = await library.readOwnState(folder)
  const primary = [
    { transports, policy: library.OPEN_POLICY, logger, isDrained: () => false },
    { folder, replacesDamagedLog: false, maySteer: true, votersMax: 3, votersMin: 1, tickMs: 50 },
  ]
  const clientDeps = { transport: transports.primary, nodes: () => [] }
  await using client = library.createPrimaryClient(clientDeps)
  const options = stores.optionsOf(0)
  const served = await (await createStoreKit(1)).open(0)
  const token = await served.createToken()
  await checkMisuse({
    target: library,
    // Hashing a log after each of these many calls would take minutes.
    stored: () =>
      readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => [
        name,
        statSync(join(folder, name)).mtimeMs,
      ]),
    calls: {
      ...discoveryCalls(node),
      ...encodingCalls(),
      openStore: [{ ...options, ...ABORTABLE, address: options.listen, logger }],
      connectStore: [{ members: [served.self], token, ...ABORTABLE, logger }],
      createPrimary: primary,
      createSharedState: 'it is createPrimary',
      createPrimaryTransports: open([{ transport: () => transports.raft }]),
      createPrimaryClient: [clientDeps, { timeoutMs: 1_000, batchesMax: 1, pollsMax: 1 }],
      createPrimaryLeases: [
        { transport: transports.leases, leaders: client.leaders },
        { stopBudgetMs: 1, unavailableAfterMs: 1_000 },
      ],
      createSimpleCalls: open([{ state: node.state, leases: node.leases }]),
      createWritePolicy: open([{ crypto, network, isAuthority: () => true, mayKeep: () => true }]),
      foundGroup: { args: () => [{}, fresh()] },
      restoreGroup: { args: () => [{}, { ...fresh(), state, generation: 1 }] },
      readOwnState: [folder],
      PrimaryState: [{ quotaBytes: 1_000, leasesMax: 1 }],
      LeaseLoop: [],
    },
  })
})

test('a store', async () => {
  const kit = await createStoreKit(1)
  const store = await kit.open(0)
  await store.put('stored', 'value')
  const backupPath = join(dirname(kit.optionsOf(0).directory), 'backup')
  const expiring = { ...ABORTABLE, ttlMs: 600_000 }
  await checkMisuse({
    target: store,
    stored: storedIn(store, kit.optionsOf(0).directory),
    calls: {
      ...simpleCalls((await store.state.grant(600_000)).leaseId),
      lead: ['lock', (): void => {}, { ...ABORTABLE, ttlMs: 60_000 }],
      watch: ['stored', ABORTABLE],
      peers: { args: [], worksClosed: true },
      compareAndSwap: { args: ['key', 'value', 'next', expiring], accepts: ['1', '2'] },
      list: {
        args: ['stored', { ...ABORTABLE, after: 'stored', limit: 1, revision: 1n }],
        accepts: NUMBERS,
      },
      deletePrefix: ['prefix/', ABORTABLE],
      increment: ['counter', { ...expiring, by: 1 }],
      json: { args: [(value: unknown) => value], worksClosed: true },
      createToken: { args: [], worksClosed: true },
      backup: [backupPath, ABORTABLE],
      // Last, because no lock is granted for a minute afterwards.
      restore: [backupPath, ABORTABLE],
      recover: [ABORTABLE],
    },
  })
})

test('a node of createPrimary', async () => {
  const { node, folder } = await started()
  await checkMisuse({
    target: node,
    stored: storedIn(node, folder),
    calls: {
      ...simpleCalls((await node.state.grant(600_000)).leaseId),
      start: [ABORTABLE],
      members: [ABORTABLE],
      changeMembers: [{ type: 'add', node: 'b' as NodeId }, ABORTABLE],
      capture: [],
      checkPlace: { args: [], worksClosed: true },
      keySpace: { args: ['space'], worksClosed: true },
      // Last, because `undefined` makes the node a client.
      setFolder: { args: [folder], worksClosed: true, end: () => node.setFolder?.(folder) },
    },
  })
})

test('the leases', async () => {
  const { node } = await started()
  const init = { ttlMs: 60_000, record: BYTES, wait: false }
  let count = 0
  await checkMisuse({
    target: node.leases,
    calls: {
      acquire: { args: () => [`lease-${count++}`, init, ABORTABLE] },
      read: ['lease', ABORTABLE],
      watch: ['lease', ABORTABLE],
      ready: [ABORTABLE],
      giveBack: [BYTES, ABORTABLE],
    },
  })
})

test('the state', async () => {
  const { node, folder } = await started()
  const { leaseId } = await node.state.grant(600_000)
  await checkMisuse({
    target: node.state,
    stored: storedIn(node, folder),
    isPartial: true,
    calls: {
      get: { args: ['stored', READING], accepts: NUMBERS },
      range: { args: [{ prefix: '' }, READING], accepts: NUMBERS },
      watch: { args: [{ key: 'stored' }, { ...ABORTABLE, from: 1n }], accepts: NUMBERS },
      transact: {
        args: [{ ...TRANSACTION, failure: [{ type: 'delete', range: { key: 'key' } }] }, ABORTABLE],
        accepts: NUMBERS,
      },
      grant: [600_000, ABORTABLE],
      keepAlive: { args: [leaseId, ABORTABLE], accepts: ['0'] },
      revoke: { args: [leaseId, ABORTABLE], accepts: ['0'] },
    },
  })
})

test('fenced writes', async () => {
  const { node, folder } = await started()
  const calls = {
    put: { args: ['key', 'value', ABORTABLE], accepts: ['1'] },
    delete: ['key', ABORTABLE],
    transact: { args: [TRANSACTION, ABORTABLE], accepts: NUMBERS },
  }
  const stored = storedIn(node, folder)
  await node.lock('lock', ({ fenced }) => checkMisuse({ target: fenced, stored, calls }), {
    ttlMs: 60_000,
  })
})

test('a service of discovery', async () => {
  await using discovery = library.createDiscovery(
    { signer, place: createMemoryPlace() },
    { network },
  )
  await checkMisuse({
    target: { ...discovery.service('cache'), stop: () => discovery.stop() },
    calls: {
      register: [{ name: 'one', endpoints: [ENDPOINT] }],
      deregister: { args: ['one'], worksClosed: true },
      find: [ABORTABLE],
      watch: { args: [ABORTABLE], worksClosed: true },
    },
  })
})

test('a gossip', async () => {
  const [transport] = createMemoryTransports({}, [self]).transports
  using gossip = new library.Gossip({ transport: transport!, signer }, { network })
  const other = signingNode(2)
  const instance = { service: 'cache', name: 'one', endpoints: [ENDPOINT], health: 'passing' }
  await checkMisuse({
    target: Object.assign(gossip, { stop: gossip[Symbol.dispose] }),
    // Its peers would drop an entry that they cannot read.
    stored: () => gossip.entries.map(({ bytes }) => library.readEntry(crypto, network, bytes)),
    calls: workingClosed({
      announce: { args: [{ ...CONTENT, addresses: [ADDRESS], services: [instance], isHub: true }] },
      merge: { args: [library.signEntry(other.signer, network, 1, CONTENT).bytes, 'seed'] },
      entryOf: { args: [other.id] },
      stateOf: { args: [other.id] },
      forget: { args: [other.id] },
    }),
  })
})

test('a registry', async () => {
  const { node } = await started()
  const { state } = node
  await using registry = new library.Registry({ state, crypto, signer, logger }, { self, network })
  const leased = { ...ABORTABLE, leaseId: (await state.grant(600_000)).leaseId }
  const record = { endpoints: [ENDPOINT], version: '1', details: { formats: ['one'] } }
  const probed = { ...record, service: 'cache', name: 'two', health: 'passing' }
  const own = { addresses: [ADDRESS], nodeType: 'hypha', roles: ['role'], version: '1' }
  await checkMisuse({
    target: registry,
    stored: async (isClosed) => isClosed || (await state.range({ prefix: '' })).items,
    calls: workingClosed({
      whole: { args: [] },
      node: { args: [self] },
      services: { args: ['cache'] },
      watch: { args: [(): void => {}, ABORTABLE.signal], listens: true },
      readServices: { args: ['cache', ABORTABLE] },
      announce: { args: [{ ...own, cores: 1, memoryBytes: 1 }, ABORTABLE] },
      register: { args: ['cache', 'one', record, leased], accepts: ['3.leaseId'] },
      publish: { args: [probed, leased], accepts: ['1.leaseId'] },
      deregister: { args: ['cache', 'one', ABORTABLE] },
    }),
  })
  expect(registry.droppedCount).toBe(0)
})

const RANGE = { key: 'a', end: 'b' }
const COMPARE = { range: RANGE, is: 'equal', of: 'version', to: 0n }
const transactionOf = (step: object): object => ({
  type: 'transact',
  compare: [COMPARE],
  success: [step],
  failure: [],
})

test.for([
  ['a get', transactionOf({ type: 'get', range: RANGE, revision: 0, limit: 1 })],
  ['a put', transactionOf({ type: 'put', key: 'key', value: BYTES, lease: 0n })],
  ['a delete', transactionOf({ type: 'delete', range: RANGE })],
  ['a grant', { type: 'grant', lease: 1n, ttlSeconds: 600 }],
  ['a compaction', { type: 'compact', revision: 1 }],
] as const)('a key space, with %s', async ([, change]) => {
  const { node } = await started()
  const space = node.keySpace('space')
  await checkMisuse({
    target: { ...space, stop: () => node.stop() },
    stored: () => [space.view.revision, space.view.leases.size],
    calls: {
      catchUp: [{ isStale: true }],
      execute: [change, { isStale: false }],
      timeOf: [1n, { isRenewal: true }],
      listen: { ...open([{ changed() {}, forgets() {} }]), worksClosed: true },
    },
  })
})
