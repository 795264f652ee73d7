import type { BulkChannel, NodeId } from '@mycelium/interface'
import { createMemoryChannelPair, createMemoryTransports } from '@mycelium/interface/testing'
import { createBoottimeClock } from '@mycelium/ram'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { beforeEach, expect, it } from 'vitest'
import { Consoles } from '../../../src/component/supervisor/consoles.ts'
import { encodeControl } from '../../../src/host-protocol/host-wire.ts'
import { LocalHost } from '../../../src/component/supervisor/local-host.ts'
import type { VmView } from '../../../src/component/leases/vm-view.ts'

const NODES = ['a', 'b', 'c'] as [NodeId, NodeId, NodeId]
const [a, b, c] = NODES
const vm = 'db'

/** A fake of the VM's host process on a node, as its daemon sees it. */
class Guest {
  readonly host: LocalHost
  readonly #channel: BulkChannel
  #printed = Promise.withResolvers<void>()

  constructor() {
    const pair = createMemoryChannelPair({ opener: a, acceptor: b, purpose: 'control' })
    this.#channel = pair.opener
    this.host = new LocalHost(pair.acceptor, {
      claim: async () => [],
      changed: () => this.#printed.resolve(),
      queue: () => {},
      isHeard: () => false,
      ask: async () => await Promise.reject(new Error('nobody asks')),
    })
    void this.host.serve()
  }

  async print(...lines: string[]): Promise<void> {
    this.#printed = Promise.withResolvers()
    await this.#channel.send(encodeControl({ type: 'output', lines }))
    await this.#printed.promise
  }

  async end(): Promise<void> {
    await this.#channel.close()
  }
}

let active: NodeId | undefined
let record: VmView['record']
let moved: Set<() => void>
let guests: Map<NodeId, Guest>
let consoles: Map<NodeId, Consoles>

beforeEach(() => {
  const clock = createBoottimeClock()
  active = a
  record = undefined
  moved = new Set()
  guests = new Map([a, b].map((node) => [node, new Guest()]))
  const view = async (): Promise<VmView> => {
    const lease = { name: vm, version: 1n, epoch: 1n, record: new Uint8Array() }
    const now = { ...(active !== undefined && { active }), ...(record && { record }) }
    return await Promise.resolve({ view: lease, ...now })
  }
  const until = async (_: string, isSo: (now: VmView) => boolean): Promise<VmView> => {
    for (;;) {
      const now = await view()
      if (isSo(now)) return now
      await new Promise<void>((resolve) => moved.add(resolve))
    }
  }
  const { transports } = createMemoryTransports({ clock }, NODES)
  consoles = new Map(
    transports.map((transport) => {
      const hosts = { get: () => guests.get(transport.self)?.host }
      const deps = { ...peerDepsOf(), clock, transport: () => transport }
      return [transport.self, new Consoles({ ...deps, hosts, vms: { view, until } })]
    }),
  )
})

function runOn(node: NodeId | undefined): void {
  active = node
  for (const tell of moved) tell()
}

const read = async (
  from: NodeId,
  after?: string,
): Promise<Awaited<ReturnType<Consoles['read']>>> => {
  const console = consoles.get(from)
  if (console === undefined) throw new Error(`${from} has no consoles`)
  return await console.read({ vm, after, waitMs: after === undefined ? 0 : 5_000 })
}

it('every node returns guest output promptly and without duplicates', async () => {
  await guests.get(a)?.print('one')
  for (const node of NODES) expect(await read(node)).toMatchObject({ lines: ['one'], node: a })
  const { next } = await read(c)
  const following = [read(a, next), read(c, next)]
  await guests.get(a)?.print('two')
  for (const part of await Promise.all(following)) expect(part.lines).toEqual(['two'])
})

it('a reader continues on the node that has taken over', async () => {
  await guests.get(a)?.print('one')
  const { next } = await read(c)
  const silent = read(c, next)
  // The VM's machine fails silently.
  await Promise.resolve()
  runOn(undefined)
  // The pending read is abandoned instead of being answered late.
  expect(await silent).toEqual({ lines: [], next, missed: 0 })
  expect(await read(c, next)).toEqual({ lines: [], next, missed: 0 })
  runOn(b)
  await guests.get(b)?.print('two')
  expect(await read(c, next)).toMatchObject({ lines: ['two'], node: b })
})

it('a pending read returns when the host exits', async () => {
  const { next } = await read(a)
  const waiting = read(a, next)
  await guests.get(a)?.end()
  expect(await waiting).toMatchObject({ lines: [], next })
})

it('a new reader gets the last lines of a guest that has exited', async () => {
  const { next } = await read(c)
  runOn(undefined)
  record = { state: 'stopped', inSync: [], lastLines: ['bye'] }
  const { next: end, ...part } = await read(c)
  expect(part).toEqual({ lines: ['bye'], missed: 0 })
  for (const after of [next, end]) expect(await read(c, after)).toMatchObject({ lines: [] })
})

it('a read without a cursor fails if no node can serve it', async () => {
  runOn(undefined)
  await expect(read(c)).rejects.toMatchObject({ message: 'no node runs db' })
  runOn(c)
  const refusal = { code: 'ERR_NODE_NOT_READY' }
  await expect(read(c)).rejects.toMatchObject(refusal)
  await expect(read(a)).rejects.toMatchObject(refusal)
})
