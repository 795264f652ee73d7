/**
 * Measures the CPU time of one small put, alternating with a baseline: encoding alone and in a
 * batch of 100, against JSON with Base64; applying to a state of 10,000 keys, against a bare map;
 * and a snapshot of 100,000 items, against `v8.serialize`.
 */
import { deserialize, serialize } from 'node:v8'
import type { NodeId } from '@mycelium/interface'
import { median, spread } from '@mycelium/test-support/statistics'
import {
  type Command,
  decodeCommand,
  decodeRequests,
  encodeCommand,
  encodeRequests,
  PrimaryState,
} from '../src/index.ts'

const SAMPLES = 21
const KEYS = 10_000
const SNAPSHOT_KEYS = 100_000
const VALUE_BYTES = 100
/** The number of requests in one message. */
const TOGETHER = 100

type Put = Extract<Command, { readonly type: 'client' }>

const value = new Uint8Array(VALUE_BYTES).fill(7)
const node = 'n'.repeat(52) as NodeId
const puts = Array.from({ length: KEYS }, (_, at): Put => {
  const success = [{ type: 'put', key: `kv/benchmark/${at}`, value } as const]
  const transaction = { compare: [], success }
  const operation = { type: 'transact', transaction } as const
  const place = { node, session: 300, sequence: at + 1, answeredBelow: at + 1 }
  return { type: 'client', ...place, operation }
})
const messages = Array.from({ length: KEYS / TOGETHER }, (_, at) =>
  puts
    .slice(at * TOGETHER, (at + 1) * TOGETHER)
    .map((one) => ({ ...one, type: 'execute' as const })),
)

interface Pair {
  readonly name: string
  readonly unit: string
  readonly ours: () => number
  readonly peerName: string
  readonly peer: () => number
}

/** Returns the CPU time of `run` divided by `count`, in microseconds. */
function usOfEach(count: number, run: () => void): number {
  const before = process.cpuUsage()
  run()
  const { user, system } = process.cpuUsage(before)
  return (user + system) / count
}

function json(one: unknown): unknown {
  const text = JSON.stringify(one, (_, part: unknown) =>
    part instanceof Uint8Array ? Buffer.from(part).toString('base64') : part,
  )
  return JSON.parse(text, (key, part: unknown) =>
    key === 'value' ? new Uint8Array(Buffer.from(part as string, 'base64')) : part,
  )
}

/** Measures overwriting each key of a state with `KEYS` keys. */
function applying(): Pick<Pair, 'ours' | 'peer'> {
  const state = new PrimaryState()
  const data = puts.map(({ operation }) => encodeCommand({ type: 'server', operation }))
  const map = new Map<string, Uint8Array>()
  let index = 0
  return {
    ours: () =>
      usOfEach(KEYS, () => {
        for (const one of data) state.apply({ index: ++index, data: one })
      }),
    peer: () =>
      usOfEach(KEYS, () => {
        for (const one of data) {
          const command = decodeCommand(one)
          if (command.type !== 'server' || command.operation.type !== 'transact') continue
          for (const mutation of command.operation.transaction.success) {
            if (mutation.type === 'put') map.set(mutation.key, mutation.value)
          }
        }
      }),
  }
}

/** Measures taking a snapshot and restoring it. */
function snapshots(): Pick<Pair, 'ours' | 'peer'> {
  const state = new PrimaryState()
  for (let at = 0; at < SNAPSHOT_KEYS; at++) {
    const success = [{ type: 'put', key: `kv/benchmark/${at}`, value } as const]
    const operation = { type: 'transact', transaction: { compare: [], success } } as const
    state.apply({ index: at + 1, data: encodeCommand({ type: 'server', operation }) })
  }
  const { items } = state.range({ prefix: '' }, { limit: Infinity })
  const other = new PrimaryState()
  return {
    ours: () => usOfEach(SNAPSHOT_KEYS, () => other.restore(Buffer.concat([...state.capture()]))),
    peer: () =>
      usOfEach(
        SNAPSHOT_KEYS,
        () => new Map(deserialize(serialize(items.map((item) => [item.key, item])))),
      ),
  }
}

const pairs: readonly (() => Pair)[] = [
  () => ({
    name: `encode and decode a put, ${TOGETHER} in a message`,
    unit: 'us',
    ours: () =>
      usOfEach(KEYS, () => messages.forEach((one) => decodeRequests(encodeRequests(one)))),
    peerName: 'JSON with base64',
    peer: () => usOfEach(KEYS, () => messages.forEach((one) => json(one))),
  }),
  () => ({
    name: 'encode and decode a put alone',
    unit: 'us',
    ours: () => usOfEach(KEYS, () => puts.forEach((one) => decodeCommand(encodeCommand(one)))),
    peerName: 'JSON with base64',
    peer: () => usOfEach(KEYS, () => puts.forEach((one) => json(one))),
  }),
  () => ({
    name: `apply a put, ${KEYS} keys`,
    unit: 'us',
    ...applying(),
    peerName: 'decode it, into a map',
  }),
  () => ({
    name: `capture and restore, ${SNAPSHOT_KEYS} items, each`,
    unit: 'us',
    ...snapshots(),
    peerName: 'v8.serialize and deserialize, into a map',
  }),
]

function compare({ ours, peer, ...names }: Pair): object {
  const found: { readonly ours: number[]; readonly peer: number[] } = { ours: [], peer: [] }
  for (let sample = 0; sample < SAMPLES; sample++) {
    found.ours.push(ours())
    found.peer.push(peer())
  }
  return {
    ...names,
    samples: SAMPLES,
    ours: median(found.ours),
    oursSpread: spread(found.ours),
    peer: median(found.peer),
  }
}

export function bench(): Promise<readonly object[]> {
  return Promise.resolve(pairs.map((pair) => compare(pair())))
}
