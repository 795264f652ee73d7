/**
 * The timing rules and limits of discovery, as properties. They repeat the documented numbers
 * instead of importing them, so that a changed constant is noticed.
 */
import assert from 'node:assert/strict'
import {
  createCrypto,
  createSigner,
  encodeCanonical,
  networkIdOf,
  nodeIdOf,
} from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { createSeededRandom } from '@mycelium/simulator'
import * as fc from 'fast-check'
import type { Entry } from '../../src/core/discovery/entry.ts'
import { GossipCore } from '../../src/core/discovery/gossip-core.ts'
import type { GossipInput, GossipMessage } from '../../src/core/discovery/gossip-model.ts'
import { hashOf } from '../../src/core/discovery/hash.ts'
import { afterProbe, type ProbeState } from '../../src/core/discovery/health-check.ts'
import { planSeedFiles } from '../../src/core/discovery/seed-plan.ts'
import { SeedSchedule } from '../../src/core/discovery/seed-schedule.ts'
import { isNewerState } from '../../src/core/discovery/state-position.ts'
import { readEntry, signEntry } from '../../src/discovery/entry-wire.ts'
import { encodeSeedFile, SeedDecoder } from '../../src/discovery/seed-wire.ts'
import { signJson } from '../../src/discovery/signed-json.ts'
import { signRecord } from '../../src/records/records.ts'
import type { Properties } from '../check-properties.ts'

const DAY_MS = 86_400_000
const CONTENT = { epoch: 0, addresses: [], nodeType: '', cores: 0, memoryBytes: 0, services: [] }
const WEB = [{ service: 'web', name: 'default', endpoints: [], health: 'passing' }] as const
const PEER = 'peer' as NodeId

const crypto = createCrypto()
const signer = createSigner(new Uint8Array(32))
const network = networkIdOf(crypto, signer.publicKey)
const own = signEntry(signer, network, 1, CONTENT)
const location = { network, path: 'file', node: nodeIdOf(signer.publicKey), unixMs: 1 }

/** Returns an unsigned entry. Its bytes are the node's number and the version. */
function entryOf(number: number, version = 1): Entry {
  const bytes = Uint8Array.of(number, version)
  return { ...CONTENT, node: `node-${number}` as NodeId, version, bytes }
}

/** Times between polls. Their sums often fall on a deadline, or 1 ms before it. */
const pollGapMs = fc.constantFrom(1, 1_000, 3_999, 4_999, 5_000, DAY_MS - 5_000, DAY_MS - 1, DAY_MS)

const SCHEDULE: Properties = {
  'seed files are written 5 s after a change, and otherwise once a day': fc.property(
    fc.array(fc.tuple(pollGapMs, fc.constantFrom(0, 0, 1)), { minLength: 20 }),
    (polls) => {
      const schedule = new SeedSchedule()
      let [now, changeCount, writtenAt] = [0, 0, Infinity]
      let unwrittenSince = 0
      for (const [gapMs, changes] of [[0, 1] as const, ...polls]) {
        now += gapMs
        changeCount += changes
        if (changes > 0) unwrittenSince = Math.min(unwrittenSince, now)
        const poll = { type: 'poll', fingerprint: `${changeCount}`, unreachable: [] } as const
        const isDue = now - unwrittenSince >= 5_000 || now - writtenAt >= DAY_MS
        assert.deepEqual(schedule.step(poll, now), isDue ? [{ type: 'write' }] : [])
        if (!isDue) continue
        schedule.step({ type: 'written', isOk: true }, now)
        writtenAt = now
        unwrittenSince = Infinity
      }
    },
  ),
  'seed files are read after 10 s without a member, then with pauses that double to 10 min':
    fc.property(
      // Each outage is a list of reads, given by how late their polls come.
      fc.array(fc.array(fc.nat(999), { maxLength: 9 }), { minLength: 1, maxLength: 3 }),
      (outages) => {
        const schedule = new SeedSchedule()
        let now = 0
        const readsAfter = (ms: number, unreachable: readonly NodeId[]) =>
          schedule
            .step({ type: 'poll', fingerprint: '', unreachable }, (now += ms))
            .filter(({ type }) => type === 'read')
        for (const delays of outages) {
          assert.deepEqual(readsAfter(0, [PEER]), [])
          for (const [index, lateMs] of delays.entries()) {
            const pauseMs = Math.min(10_000 * 2 ** index, 600_000)
            assert.deepEqual(readsAfter(pauseMs - 1, [PEER]), [])
            assert.deepEqual(readsAfter(1 + lateMs, [PEER]), [{ type: 'read', nodes: [PEER] }])
            schedule.step({ type: 'read', isOwnLost: false }, now)
          }
          assert.deepEqual([...readsAfter(1, []), ...readsAfter(3_600_000, [])], [])
        }
      },
    ),
}

/** Sizes around a limit, which often are the limit itself or one more. */
const around = (limit: number, spread: number): fc.Arbitrary<number> =>
  fc.oneof(
    fc.constantFrom(limit, limit + 1),
    fc.integer({ min: limit - spread, max: limit + spread }),
  )

/** Returns the padding with which `encode` returns `size` bytes. It must be over 300 bytes. */
function paddingFor(size: number, encode: (padding: string) => Uint8Array): string {
  return 'x'.repeat(300 + size - encode('x'.repeat(300)).length)
}

/** Signs an entry as a node without the size limit would. */
function uncheckedEntry(nodeType: string): Uint8Array {
  const content = encodeCanonical([0, [], nodeType, 0, 0, []])
  return signRecord(signer, { network, key: 'entry' }, { at: 1, content })
}

/** Signs a seed file as a node without the size limit would. */
function uncheckedFile(padding: string): Uint8Array {
  const fields = { entry: Buffer.from(own.bytes).toString('base64'), peers: [], padding }
  return signJson(signer, { network, path: location.path }, { sequence: 1, fields })
}

const LIMITS: Properties = {
  'a seed file names all other nodes, up to 64': fc.property(around(64, 64), (count) => {
    const others = Array.from({ length: count }, (_, at) => ({ ...entryOf(at), services: WEB }))
    const files = planSeedFiles({ own, others }, ['web'])
    const counts = Array.from(files.values(), (file) => file.others.length)
    assert.deepEqual(counts, [Math.min(count, 64), Math.min(count, 64)])
  }),
  'an entry is signed and accepted only up to 1 KiB': fc.property(around(1_024, 200), (size) => {
    const nodeType = paddingFor(size, uncheckedEntry)
    const sign = () => signEntry(signer, network, 1, { ...CONTENT, nodeType })
    const read = () => readEntry(crypto, network, uncheckedEntry(nodeType))
    if (size <= 1_024) return assert.deepEqual([sign().bytes.length, read().version], [size, 1])
    assert.throws(sign, RangeError)
    assert.throws(read, /too long/)
  }),
  'a seed file is accepted only up to 64 KiB': fc.property(around(65_536, 2_000), (size) => {
    const bytes = uncheckedFile(paddingFor(size, uncheckedFile))
    const read = () => new SeedDecoder(crypto, network).decode(location, bytes)
    if (size <= 65_536) assert.equal(read().sequence, 1)
    else assert.throws(read, /too long/)
  }),
  'a seed file leaves out other nodes only to fit into 64 KiB': fc.property(
    fc.tuple(fc.integer({ min: 1, max: 64 }), fc.integer({ min: 200, max: 1_024 })),
    ([count, size]) => {
      const other = { ...entryOf(0), bytes: new Uint8Array(size) }
      const others = Array.from({ length: count }, () => other)
      const bytes = encodeSeedFile(signer, location, { own, others, sequence: 1 })
      const { peers } = JSON.parse(new TextDecoder().decode(bytes)) as { peers: unknown[] }
      assert.ok(bytes.length <= 65_536)
      assert.ok(peers.length === count || bytes.length > 0.85 * 65_536)
    },
  ),
}

/** A gossip node that has heard these entries and is linked to `PEER`. */
function gossiperWith(entries: readonly Entry[]) {
  const time = { now: 0, unixMs: 1 }
  // All gossipers have the same own entry, so their books differ only by `entries`.
  const self = entryOf(255)
  const core = new GossipCore(
    {
      self: self.node,
      random: createSeededRandom(1),
      isMember: () => true,
      sign: () => self,
      verify: ([number = 0, version]) => entryOf(number, version),
    },
    { content: CONTENT, meshNodesMax: 256 },
    time,
  )
  const step = (input: GossipInput): GossipMessage[] =>
    core.step(input, time).flatMap((effect) => (effect.type === 'send' ? [effect.message] : []))
  const receive = (message: GossipMessage) => step({ type: 'message', from: PEER, message })
  receive({ type: 'reports', reports: entries })
  return { core, receive, greeting: step({ type: 'up', peer: PEER }) }
}

const partOf = ({ node }: Pick<Entry, 'node'>): number => hashOf(node) % 64
const reportsIn = (messages: readonly GossipMessage[]) =>
  messages.flatMap((message) => ('reports' in message ? message.reports : []))

/** The versions of one node in two books, which mostly agree. A book lacks a node at version 0. */
const versions = fc.oneof(
  { arbitrary: fc.constant([1, 1] as const), weight: 8 },
  { arbitrary: fc.tuple(fc.nat(2), fc.nat(2)), weight: 1 },
)

const COMPARISON: Properties = {
  'a comparison sends only the parts that differ, and makes both books equal': fc.property(
    fc.array(versions, { minLength: 30, maxLength: 60 }),
    (nodes) => {
      const bookOf = (side: 0 | 1) =>
        nodes.flatMap((pair, at) => (pair[side] > 0 ? [entryOf(at, pair[side])] : []))
      const [asker, peer] = [gossiperWith(bookOf(0)), gossiperWith(bookOf(1))]
      const parts = asker.greeting.flatMap(peer.receive)
      const missing = parts.flatMap(asker.receive)
      assert.deepEqual(missing.flatMap(peer.receive), [])
      const differing = nodes.flatMap(([one, other], at) => (one === other ? [] : [entryOf(at)]))
      const named = parts.flatMap((message) => (message.type === 'parts' ? message.parts : []))
      assert.deepEqual(new Set(named), new Set(differing.map(partOf)))
      assert.ok(reportsIn(parts).every((report) => named.includes(partOf(report))))
      assert.equal(reportsIn(missing).length, nodes.filter(([one, other]) => one > other).length)
      for (const [at, pair] of nodes.entries()) {
        const known = [asker, peer].map(({ core }) => core.entryOf(entryOf(at).node)?.version ?? 0)
        assert.deepEqual(known, [Math.max(...pair), Math.max(...pair)])
      }
    },
  ),
}

const threshold = fc.integer({ min: 1, max: 4 })

const PROBES: Properties = {
  'health changes exactly when a threshold of contrary probes in a row is reached': fc.property(
    fc.record({ failAfter: threshold, passAfter: threshold }),
    fc.array(fc.boolean(), { minLength: 20 }),
    (thresholds, results) => {
      let state: ProbeState | undefined
      for (const [index, hasPassed] of results.entries()) {
        const inARow = index - results.lastIndexOf(!hasPassed, index)
        const needed = hasPassed ? thresholds.passAfter : thresholds.failAfter
        const probed = hasPassed ? 'passing' : 'failing'
        const expected = state === undefined || inARow >= needed ? probed : state.health
        state = afterProbe(state, hasPassed, thresholds)
        assert.equal(state.health, expected)
      }
    },
  ),
}

const RESTORES: Properties = {
  'a restore objects exactly to the states that came later in the history': fc.property(
    fc.array(fc.option(fc.nat(5)), { minLength: 5 }),
    (steps) => {
      // A step is a write, or a restore that goes back to the given revision.
      let last = { generation: 0, revision: 3n }
      const history = steps.map((restored) => {
        const { generation, revision } = last
        return (last =
          restored === null
            ? { generation, revision: revision + 1n }
            : { generation: generation + 1, revision: BigInt(restored) })
      })
      for (const [at, one] of history.entries()) {
        const newer = history.filter((other) => isNewerState(other, one))
        assert.deepEqual(newer, history.slice(at + 1))
      }
    },
  ),
}

export const PROPERTIES: Properties = {
  ...SCHEDULE,
  ...PROBES,
  ...COMPARISON,
  ...LIMITS,
  ...RESTORES,
}
