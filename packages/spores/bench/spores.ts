/**
 * Measures a registry in a network of 100 nodes, of which 3 and then 5 are replicas. All run in
 * this process, with in-memory transports, real signatures and logs in `TMPDIR`. It reports the
 * time until 1,000 services are known everywhere, against their signatures alone; the time for one
 * change to reach all nodes, against a bare verified message to each; and the memory used.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { createCrypto, createSystemClock, encodeCanonical } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { median, spread } from '@mycelium/test-support/statistics'
import { NODES_PREFIX, readRecord, signRecord } from '../src/index.ts'
import {
  NETWORK,
  nodeRecordOf,
  patiently,
  RegistryNetwork,
  type RegistryNode,
} from '../test/discovery/registry-network.ts'

const NODES = 100
const SERVICES = 1_000
const ROUNDS = 21
/** The number of signatures that are timed alone. The total is extrapolated from them. */
const SIGNATURES = 1_000
/** The election timeout is long, because all nodes share this one busy process. */
const ELECTION_TICKS = 50
const POLL_INTERVAL_MS = 20
/** The longest wait for a change to reach all nodes. */
const KNOWN_MS_MAX = 600_000

const crypto = createCrypto()

/** Tracks which nodes have seen the current change, and resolves when all have. */
class Round {
  readonly #wanted: string
  readonly #seen = new Set<NodeId>()
  readonly #all = Promise.withResolvers<void>()

  constructor(wanted: string) {
    this.#wanted = wanted
  }

  saw(node: NodeId, version: string | undefined): void {
    if (version !== this.#wanted) return
    this.#seen.add(node)
    if (this.#seen.size === NODES) this.#all.resolve()
  }

  async untilAll(): Promise<void> {
    const late = new AbortController()
    const timer = delay(KNOWN_MS_MAX, undefined, { signal: late.signal }).then(
      () => {
        throw new Error(`only ${this.#seen.size} of ${NODES} nodes saw a change`)
      },
      () => {},
    )
    await Promise.race([this.#all.promise, timer])
    late.abort()
  }
}

/** Milliseconds until 1,000 services are registered, and until all nodes know them. */
async function measureRegistering(network: RegistryNetwork): Promise<{
  readonly registeredMs: number
  readonly knownMs: number
}> {
  const startedAt = performance.now()
  await network.register(SERVICES)
  const registeredMs = performance.now() - startedAt
  for (const { registry } of network.nodes) {
    while (registry.services().length < SERVICES) {
      if (performance.now() - startedAt > KNOWN_MS_MAX) throw new Error('a node lacks services')
      await delay(POLL_INTERVAL_MS)
    }
  }
  return { registeredMs, knownMs: performance.now() - startedAt }
}

function recordOf({ id, signer }: RegistryNode, version: string): Uint8Array {
  const content = encodeCanonical({ ...nodeRecordOf(version) })
  return signRecord(signer, { network: NETWORK, key: NODES_PREFIX + id }, { at: 1, content })
}

/**
 * Returns the milliseconds until every other node has received, verified and acknowledged a record.
 */
async function measureBareRounds(nodes: readonly RegistryNode[]): Promise<readonly number[]> {
  const [writer] = nodes
  if (writer === undefined) throw new Error('no node')
  const place = { network: NETWORK, key: NODES_PREFIX + writer.id }
  const ids = nodes.map(({ id }) => id)
  const [sender, ...others] = createMemoryTransports({ clock: createSystemClock() }, ids).transports
  for (const other of others) {
    other.handle((_from, record) => {
      readRecord(crypto, place, record)
      return Promise.resolve(new Uint8Array())
    })
  }
  const times: number[] = []
  for (let round = 0; round < ROUNDS; round++) {
    const startedAt = performance.now()
    const record = recordOf(writer, `${round}`)
    await Promise.all(others.map(({ self }) => sender?.request(self, record)))
    times.push(performance.now() - startedAt)
  }
  return times
}

/**
 * Returns the milliseconds needed to sign all services and verify each at the leader and at all
 * nodes.
 */
function measureSignatures(writer: RegistryNode): number {
  const place = { network: NETWORK, key: NODES_PREFIX + writer.id }
  const startedAt = performance.now()
  const records = Array.from({ length: SIGNATURES }, (_, index) => recordOf(writer, `${index}`))
  const signedAt = performance.now()
  for (const record of records) readRecord(crypto, place, record)
  const verifyMs = performance.now() - signedAt
  return ((signedAt - startedAt + verifyMs * (NODES + 1)) * SERVICES) / SIGNATURES
}

/**
 * Returns the milliseconds until all nodes see a node's new record. Each round uses another node.
 */
async function measureRounds(
  { nodes }: RegistryNetwork,
  begin: (round: Round) => void,
): Promise<readonly number[]> {
  const times: number[] = []
  for (let index = 0; index < ROUNDS; index++) {
    const writer = nodes[Math.floor((index * nodes.length) / ROUNDS)]
    const version = `round-${index}`
    const round = new Round(version)
    begin(round)
    const startedAt = performance.now()
    await Promise.all([
      patiently(async () => await writer?.registry.announce(nodeRecordOf(version))),
      round.untilAll(),
    ])
    times.push(performance.now() - startedAt)
  }
  return times
}

async function measure(folder: string, voters: 3 | 5): Promise<readonly object[]> {
  const rssBefore = process.memoryUsage.rss()
  let round: Round | undefined
  await using network = await RegistryNetwork.begin({
    ...{ folder, nodes: NODES, voters, electionTicks: ELECTION_TICKS },
    onNode: (seenBy, record) => round?.saw(seenBy, record?.version),
  })
  const { registeredMs, knownMs } = await measureRegistering(network)
  const changes = await measureRounds(network, (next) => (round = next))
  const rss = process.memoryUsage.rss()
  const bare = await measureBareRounds(network.nodes)
  const [writer] = network.nodes
  if (writer === undefined) throw new Error('no node')
  const signatures = measureSignatures(writer)
  const of = `${NODES} nodes, ${voters} voters`
  const one = { unit: 'ms', samples: 1, oursSpread: 0 }
  const peerName = 'a bare message to each, verified'
  return [
    {
      ...{ ...one, name: `${of}: ${SERVICES} services registered`, ours: registeredMs },
      ...{ peerName: 'signatures alone', peer: signatures },
    },
    {
      ...{ ...one, name: `${of}: ${SERVICES} services known to all`, ours: knownMs },
      ...{ peerName: 'signatures alone', peer: signatures },
    },
    {
      ...{ name: `${of}: one change known to all`, unit: 'ms', samples: changes.length },
      ...{ ours: median(changes), oursSpread: spread(changes), peerName, peer: median(bare) },
    },
    {
      ...{ ...one, name: `${of}: one change known to all, worst of ${changes.length}` },
      ...{ ours: Math.max(...changes), peerName, peer: Math.max(...bare) },
    },
    {
      ...{ name: `${of}: memory of the process`, unit: 'MB', samples: 1, oursSpread: 0 },
      ...{ ours: rss / 1e6, peerName: 'the process before', peer: rssBefore / 1e6 },
    },
  ]
}

/**
 * Both networks run in one process, so the second one's memory is measured on top of the first's.
 */
export async function bench(): Promise<readonly object[]> {
  const figures: object[] = []
  for (const voters of [3, 5] as const) {
    const folder = await mkdtemp(join(tmpdir(), 'mycelium-bench-'))
    try {
      figures.push(...(await measure(folder, voters)))
    } finally {
      await rm(folder, { recursive: true })
    }
  }
  return figures
}
