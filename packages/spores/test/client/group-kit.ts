/** A test group of real replicas and clients on in-memory disks and transports. */
import type { NodeId, Revision } from '@mycelium/interface'
import { createMemoryTransports, type MemoryTransports } from '@mycelium/interface/testing'
import type { LeaseClient } from '@mycelium/lease'
import type { Snapshot } from '@mycelium/raft'
import { createSeededRandom, createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { createPrimaryClient } from '../../src/client/primary-client.ts'
import { createPrimaryLeases } from '../../src/leases/primary-leases.ts'
import type { LocalServer, PrimaryClient, PrimaryClientInit } from '../../src/client/ports.ts'
import { MESSAGE_BYTES_MAX } from '../../src/constants.ts'
import { fitResponses } from '../../src/core/protocol/fit-responses.ts'
import { PrimaryState, type PrimaryStateInit } from '../../src/core/state/primary-state.ts'
import { Replica } from '../../src/replica/replica.ts'
import { LeaseLoop } from '../../src/leases/lease-loopback.ts'
import { decodeRequests, encodeAnswers, encodeCommand } from '../../src/wire.ts'
import { MemoryDisk } from './memory-disk.ts'

const GROUP = '0.00000000deadbeef'

export interface TestGroupInit {
  /**
   * The number of replicas.
   * @default 3
   */
  readonly servers?: number
  /**
   * The number of nodes that are only clients.
   * @default 3
   */
  readonly clients?: number
  readonly state?: PrimaryStateInit
  readonly client?: PrimaryClientInit
  readonly seed?: number
}

/** One node of the group, which is a replica or only a client. */
export interface TestNode {
  readonly name: NodeId
  readonly client: PrimaryClient
  readonly leases: LeaseClient
}

interface Server {
  readonly name: NodeId
  readonly disk: MemoryDisk
  readonly loop: LeaseLoop
  replica: Replica | undefined
}

/** Replicas and clients of a shared state in one process, on a virtual clock. */
export class TestGroup implements AsyncDisposable {
  readonly clock: VirtualClock = createVirtualClock()
  readonly servers: readonly Server[]
  /** All nodes, with those that are only clients first. */
  readonly nodes: readonly TestNode[]
  /** Nodes that report a fault of their disk. */
  readonly faulty: Set<NodeId> = new Set()
  readonly #init: TestGroupInit
  readonly #random
  readonly #networks: readonly MemoryTransports[]
  readonly #cutOff = new Set<NodeId>()

  constructor(init: TestGroupInit = {}) {
    this.#init = init
    this.#random = createSeededRandom(init.seed ?? 1)
    const serverNames = namesOf('s', init.servers ?? 3)
    const clientNames = namesOf('c', init.clients ?? 3)
    const names = [...serverNames, ...clientNames]
    const { clock } = this
    const network = (of: readonly NodeId[]): MemoryTransports =>
      createMemoryTransports({ clock }, of, {
        messageBytesMax: MESSAGE_BYTES_MAX,
        queueBytesMax: 16 * MESSAGE_BYTES_MAX,
      })
    this.#networks = [network(serverNames), network(names), network(names)]
    const start = startOf(serverNames)
    this.servers = serverNames.map((name) => {
      return {
        name,
        disk: new MemoryDisk(diskOf(name), start),
        loop: new LeaseLoop(),
        replica: undefined,
      }
    })
    for (const server of this.servers) this.#serve(server)
    this.nodes = [...clientNames, ...serverNames].map((name) => this.#node(name))
  }

  static async begin(init?: TestGroupInit): Promise<TestGroup> {
    const group = new TestGroup(init)
    for (const server of group.servers) await group.start(server)
    group.servers[0]?.replica?.raft.campaign()
    await group.until(() => group.leader !== undefined)
    return group
  }

  node(index: number): TestNode {
    const node = this.nodes[index]
    if (node === undefined) throw new RangeError(`index must be a node, got ${index}`)
    return node
  }

  get leader(): Server | undefined {
    return this.servers.find(({ replica }) => replica?.server.isInCharge === true)
  }

  async elapse(ms: number): Promise<void> {
    await this.clock.advance(ms)
  }

  /** Advances time until `promise` settles. */
  async drive<T>(promise: Promise<T>, msMax = 60_000): Promise<T> {
    let isSettled = false
    const settle = (): void => {
      isSettled = true
    }
    promise.then(settle, settle)
    const end = this.clock.now() + msMax
    while (!isSettled && this.clock.now() < end) await this.elapse(1)
    if (!isSettled) throw new Error(`nothing happened in ${msMax} ms`)
    return await promise
  }

  /** Advances time until `isDone` returns true. */
  async until(isDone: () => boolean, msMax = 60_000): Promise<void> {
    const end = this.clock.now() + msMax
    while (!isDone()) {
      if (this.clock.now() >= end) throw new Error(`it does not hold after ${msMax} ms`)
      await this.elapse(1)
    }
  }

  async start(server: Server): Promise<void> {
    const { clock } = this
    const [raft, , leases] = this.#networks.map((network) => transportOf(network, server.name))
    if (raft === undefined || leases === undefined) throw new Error('no transport')
    const replica = new Replica(
      {
        clock,
        random: this.#random.fork(`${server.name} ${clock.now()}`),
        logger: { log: () => {} },
        raft,
        leases,
        loop: server.loop,
        policy: { refusal: () => undefined, membersRefusal: () => undefined },
        log: server.disk.open(),
        hasDiskFault: (node) => this.faulty.has(node),
      },
      {
        group: GROUP,
        tickMs: 100,
        electionTicks: 10,
        votersMax: 5,
        replaceAfterMs: 600_000,
        ...(this.#init.state && { state: this.#init.state }),
      },
    )
    server.replica = replica
    await replica.start()
    this.#connectAll()
  }

  /** Simulates a power cut: the server's connections end, and it loses what is not on its disk. */
  async kill(server: Server): Promise<void> {
    const { replica } = server
    server.replica = undefined
    server.disk.open()
    this.#isolate(server.name)
    await replica?.stop()
  }

  cutOff(name: NodeId): void {
    this.#cutOff.add(name)
    this.#isolate(name)
  }

  connect(name: NodeId): void {
    this.#cutOff.delete(name)
    this.#connectAll()
  }

  /** Compacts the history on all connected members. */
  async compact(revision: Revision): Promise<void> {
    const data = encodeCommand({ type: 'compact', revision })
    await this.drive(this.leader?.replica?.raft.propose(data) ?? Promise.reject(new Error('none')))
    const servers = this.servers.filter(({ name }) => !this.#cutOff.has(name))
    const states = servers.flatMap(({ replica }) => replica?.state ?? [])
    await this.until(() => states.every(({ compactRevision }) => compactRevision >= revision))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { client, leases } of this.nodes) {
      await leases.stop()
      await client.close()
    }
    for (const { replica } of this.servers) await replica?.stop()
  }

  #serve(server: Server): void {
    const transport = transportOf(this.#networks[1], server.name)
    transport.handle(async (from, message, { signal }) => {
      const asked = decodeRequests(message)
      const { replica } = server
      if (replica === undefined) throw new Error('it is killed')
      return encodeAnswers(
        fitResponses(await replica.server.serve(from, asked, signal), MESSAGE_BYTES_MAX),
      )
    })
  }

  #node(name: NodeId): TestNode {
    const { clock } = this
    const server = this.servers.find((one) => one.name === name)
    const local: LocalServer | undefined = server && {
      ask: async (requests, options) => {
        const { replica } = server
        if (replica !== undefined) return await replica.server.ask(requests, options)
        return requests.map(() => ({ type: 'failed', why: { code: 'not-leader' } }))
      },
    }
    const random = this.#random.fork(`client ${name}`)
    const client = createPrimaryClient(
      {
        clock,
        random,
        transport: transportOf(this.#networks[1], name),
        nodes: () => this.servers.map((one) => one.name),
        ...(local && { local }),
      },
      this.#init.client,
    )
    const leases = createPrimaryLeases({
      clock,
      random,
      transport: transportOf(this.#networks[2], name),
      leaders: client.leaders,
      ...(server && { loop: server.loop }),
    })
    return { name, client, leases }
  }

  #isolate(name: NodeId): void {
    for (const network of this.#networks) {
      const names = network.transports.map(({ self }) => self)
      if (!names.includes(name)) continue
      for (const other of names) if (other !== name) network.disconnect(name, other)
    }
  }

  #connectAll(): void {
    const isDead = (name: NodeId): boolean =>
      this.#cutOff.has(name) ||
      this.servers.some((server) => server.name === name && server.replica === undefined)
    for (const network of this.#networks) {
      const names = network.transports.map(({ self }) => self).filter((name) => !isDead(name))
      for (const one of names) for (const other of names) network.connect(one, other)
    }
  }
}

function namesOf(prefix: string, count: number): NodeId[] {
  return Array.from({ length: count }, (_, index) => `${prefix}${index + 1}` as NodeId)
}

function diskOf(name: NodeId): string {
  return `disk-of-${name}`
}

function startOf(names: readonly NodeId[]): Snapshot {
  const voters = names.map((name) => `${name}/${diskOf(name)}`)
  return {
    id: { term: 1, index: 1 },
    membership: {
      voters,
      votersOutgoing: [],
      learners: [],
      learnersNext: [],
      autoLeave: false,
    },
    data: Buffer.concat([...new PrimaryState().capture()]),
  }
}

function transportOf(
  network: MemoryTransports | undefined,
  name: NodeId,
): MemoryTransports['transports'][number] {
  const transport = network?.transports.find(({ self }) => self === name)
  if (transport === undefined) throw new RangeError(`${name} is no node`)
  return transport
}
