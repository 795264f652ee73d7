/** Members with real signatures and files, on a virtual clock, while machines are replaced. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { type NodeContext, ReconcileLoop } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createSeededRandom } from '@mycelium/simulator'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { expect, it, onTestFinished } from 'vitest'
import { Reconciler, type ReconcilerDeps } from '../../src/component/reconciler.ts'
import { ProposalStore } from '../../src/component/store/proposals.ts'
import { type Card, PeerRpc, PEER_MESSAGE_BYTES } from '../../src/component/peer-rpc.ts'
import { statusOf, warningsOf } from '../../src/component/describe.ts'
import { INITIAL_STATE } from '../../src/component/decided-state.ts'
import { ABSENT_MS } from '../../src/core/absences.ts'
import { checkLineage, createSeat } from '../../src/index.ts'
import { Group } from '../group-kit.ts'

const STEP_MS = 250

interface Running {
  readonly reconciler: Reconciler
  readonly deps: ReconcilerDeps
  readonly stop: () => Promise<void>
}

/**
 * A network of machines, addressed by index. Each is a full node from its first start, and none is
 * revoked.
 */
class Network {
  readonly #group: Group
  readonly #lobbies: ReturnType<typeof createMemoryTransports>
  readonly #folder = mkdtempSync(join(tmpdir(), 'council-'))
  readonly #full = new Set<number>()
  readonly #running = new Map<number, Running>()
  readonly #passes = new Set<Promise<void>>()

  constructor(founders: number, others: number) {
    this.#group = new Group(founders, others)
    const nodes = this.#group.machines.map(({ node }) => node)
    const limits = { messageBytesMax: PEER_MESSAGE_BYTES }
    this.#lobbies = createMemoryTransports(this.#group, nodes, limits)
    for (const index of nodes.keys()) this.#connect(index)
    onTestFinished(async () => {
      for (const index of this.#running.keys()) await this.stop(index)
      rmSync(this.#folder, { recursive: true })
    })
  }

  at(index: number): Running {
    return this.#running.get(index)!
  }

  node(index: number): NodeId {
    return this.#group.node(index)
  }

  /** The members as the first machine sees them. */
  get members(): number[] {
    const { machines } = this.#group
    return this.at(0).reconciler.deciders.map((id) => machines.findIndex(({ node }) => node === id))
  }

  async start(...indexes: number[]): Promise<void> {
    for (const index of indexes) this.#full.add(index)
    for (const index of indexes) this.#running.set(index, await this.#run(index))
    for (const index of indexes) this.#connect(index)
  }

  async stop(index: number): Promise<void> {
    const running = this.at(index)
    this.#running.delete(index)
    this.#connect(index)
    await running.stop()
  }

  /** Advances virtual time, except while a member writes to its disk. */
  async pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= STEP_MS) {
      await this.#group.clock.advance(STEP_MS)
      await Promise.all(this.#passes)
      await setImmediate()
    }
  }

  #connect(index: number): void {
    for (const other of this.#group.machines.keys()) {
      if (other === index) continue
      const isUp = this.#running.has(index) && this.#running.has(other)
      for (const links of [this.#group.links, this.#lobbies]) {
        links[isUp ? 'connect' : 'disconnect'](this.node(index), this.node(other))
      }
    }
  }

  #deps(index: number, signal: AbortSignal, card: () => Card): ReconcilerDeps {
    const { clock, machines } = this.#group
    const { node, signer, transport } = machines[index]!
    const logger = { log: () => {} }
    const folder = join(this.#folder, `${index}`)
    const full = this.#full
    const state = {
      get authorities() {
        return [...full].map((one) => machines[one]!.signer.publicKey)
      },
      isNodeRevoked: () => false,
    }
    const context = {
      ...{ clock, logger, signer, folder, random: createSeededRandom(index) },
      ...{ transport: () => transport, membership: { node }, audit: { append: () => {} } },
    }
    const rpc = new PeerRpc({
      ...{ clock, logger, signal, transport: () => this.#lobbies.transports[index]! },
      ...peerDepsOf(),
      ...{ card, answer: async () => undefined, heard: async () => {} },
    })
    return {
      ...{
        rpc,
        loop: new ReconcileLoop(context, { name: 'consensus', intervalMs: 1_000, signal }),
        proposalStore: new ProposalStore(folder),
        rules: [],
      },
      context: context as unknown as NodeContext,
      state: state as unknown as ReconcilerDeps['state'],
    }
  }

  async #run(index: number): Promise<Running> {
    const { genesis, machines } = this.#group
    const machine = machines[index]!
    const { log } = checkLineage({ genesis, changes: [] })
    const seat = createSeat(machine)
    const ended = new AbortController()
    const card = () => ({
      log,
      seat,
      height: reconciler.progress.height,
      approved: [],
      rejected: [],
    })
    const deps = this.#deps(index, ended.signal, card)
    const reconciler: Reconciler = new Reconciler(deps, {
      signedGenesis: { genesis, pledges: [] },
      key: { seat, votes: Object.assign(machine.votes, { [Symbol.asyncDispose]: async () => {} }) },
      progress: { log, height: 0, decidedState: INITIAL_STATE, isBound: false, decided: [] },
    })
    await reconciler.start()
    deps.rpc.start()
    const running = deps.loop.run(async () => {
      const pass = reconciler.reconcile()
      this.#passes.add(pass)
      await pass
      this.#passes.delete(pass)
      deps.rpc.poll([...this.#full].map((one) => this.node(one)))
    })
    const stop = async (): Promise<void> => {
      ended.abort()
      await running
      await reconciler[Symbol.asyncDispose]()
    }
    return { reconciler, deps, stop }
  }
}

async function founded(founders: number, others: number): Promise<Network> {
  const network = new Network(founders, others)
  await network.start(...Array(founders).keys())
  await network.pass(ABSENT_MS)
  return network
}

it('keeps its quorum when two of four machines are reinstalled one after another', async () => {
  const network = await founded(4, 2)
  await network.stop(3)
  await network.start(4)
  await network.pass(2 * ABSENT_MS)
  expect(network.members).toEqual([0, 1, 2, 4])
  await network.stop(2)
  await network.start(5)
  await network.pass(2 * ABSENT_MS)
  expect(network.members).toEqual([0, 1, 4, 5])
  expect(warningsOf(network.at(0).reconciler)).toEqual([])

  // A member that was replaced is added again if it returns.
  await network.start(3)
  await network.pass(2 * ABSENT_MS)
  expect(network.members).toEqual([0, 1, 3, 4, 5])
  expect(network.at(0).reconciler.voters).toHaveLength(5)
})

it.for([
  { why: 'no node has come in its place', founders: 5, added: [] },
  { why: 'three would tolerate no faulty node', founders: 3, added: [3] },
])('keeps an absent member and warns, if $why', async ({ founders, added }) => {
  const network = await founded(founders, added.length)
  await network.stop(1)
  await network.start(...added)
  await network.pass(4 * ABSENT_MS)
  expect(network.members).toEqual([...Array(founders).keys(), ...added])
  const { reconciler, deps } = network.at(0)
  expect(statusOf(deps, reconciler).message).toContain('1 unreachable, 0 more may fail')
  expect(warningsOf(reconciler)).toMatchObject([
    { message: expect.stringContaining(network.node(1)), fix: expect.stringContaining('revoke') },
  ])
})
