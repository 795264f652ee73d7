/** A test group of Raft members with in-memory transports and logs, on a virtual clock. */
import { createMemoryTransports, type MemoryTransports } from '@mycelium/interface/testing'
import type { MessageTransport, MessageTransportEvents, NodeId } from '@mycelium/interface'
import { createSeededRandom, createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import {
  type CapturedSnapshot,
  createRaftMember,
  type Entry,
  type EntryId,
  type LogIndex,
  type LogRecord,
  type MemberLog,
  MemoryStorage,
  type Message,
  type RaftId,
  type RaftMember,
  type RaftMemberInit,
  type Snapshot,
  type StateMachine,
} from '../src/index.ts'
import { decodeBatch } from '../src/peer-wire.ts'

const encoder = new TextEncoder()
const decoder = new TextDecoder()
export const bytes = (text: string): Uint8Array => encoder.encode(text)
export const text = (data: Uint8Array): string => decoder.decode(data)

const GROUP = 'test'

/** A state machine that collects the committed texts, and returns their count. */
export class TextMachine implements StateMachine<number> {
  texts: string[] = []
  isBroken = false

  apply({ data }: EntryId & { readonly data: Uint8Array }): number {
    if (this.isBroken) throw new Error('the machine is broken')
    return this.texts.push(text(data))
  }

  *capture(): Iterable<Uint8Array> {
    const texts = this.texts.slice()
    for (const one of texts) yield bytes(`${one}\n`)
  }

  restore(data: Uint8Array): void {
    this.texts = text(data).split('\n').slice(0, -1)
  }
}

/** A member's durable records, which survive restarts. */
export class TestDisk {
  readonly diskId: string
  records: LogRecord[] = []
  /** The time that a write takes. With `Infinity` it never completes. */
  delayMs = 0

  constructor(diskId: string) {
    this.diskId = diskId
  }
}

/** A log opened on a {@link TestDisk}, for one run of a member. */
export class TestLog implements MemberLog {
  readonly diskId: string
  readonly storage: MemoryStorage = new MemoryStorage()
  readonly #disk: TestDisk
  readonly #clock: VirtualClock
  readonly #failure = new AbortController()
  appends = 0
  snapshots = 0
  isOpen = true
  #last: Promise<void> = Promise.resolve()

  constructor(disk: TestDisk, clock: VirtualClock) {
    this.#disk = disk
    this.#clock = clock
    this.diskId = disk.diskId
    for (const record of disk.records) this.storage.persist(record)
  }

  get failed(): AbortSignal {
    return this.#failure.signal
  }

  fail(error: Error): void {
    this.#failure.abort(error)
    this.isOpen = false
  }

  append(record: LogRecord, _mustSync: boolean, done: () => void): void {
    this.appends++
    const written = this.#later()
    this.#last = this.#last.then(async () => {
      await written
      if (!this.isOpen) return
      this.#disk.records.push(record)
      done()
    })
  }

  async #later(): Promise<void> {
    const { delayMs } = this.#disk
    if (delayMs === 0) return
    const { promise, resolve } = Promise.withResolvers<void>()
    if (delayMs < Infinity) this.#clock.schedule(this.#clock.now() + delayMs, resolve)
    await promise
  }

  async saveSnapshot(
    { id, membership, parts }: CapturedSnapshot,
    keepFrom: LogIndex,
  ): Promise<void> {
    const taken: Uint8Array[] = []
    for (const part of parts) {
      taken.push(part)
      await Promise.resolve()
    }
    const data = Uint8Array.from(Buffer.concat(taken))
    if (!this.isOpen) return
    this.snapshots++
    this.#disk.records = compacted(this.#disk.records, { id, membership, data }, keepFrom)
  }
}

/** Returns the records that a disk holds after a snapshot. */
function compacted(
  records: readonly LogRecord[],
  snapshot: Snapshot,
  keepFrom: LogIndex,
): LogRecord[] {
  const all = new MemoryStorage()
  for (const record of records) all.persist(record)
  const newest = all.snapshot()
  if (newest !== undefined && newest.id.index >= snapshot.id.index) return [...records]
  const { hardState } = all
  const { index } = snapshot.id
  const entries = all.entries(index + 1, all.lastIndex + 1, Infinity)
  if (keepFrom > index + 1) throw new Error(`entries from ${keepFrom} only are kept`)
  const commit = Math.max(hardState.commit, index)
  return [{ hardState: { ...hardState, commit }, snapshot, entries }]
}

/** One node: its disk, and the member that runs on it now. */
export interface TestNode {
  readonly name: NodeId
  readonly id: RaftId
  /** True if the node is one of the group's founders. */
  readonly isFirst: boolean
  readonly transport: CountingTransport
  readonly disk: TestDisk
  log: TestLog
  machine: TextMachine
  member: RaftMember<number>
  entries: Entry[]
}

/** A transport that counts the sent Raft messages by type. */
export class CountingTransport implements MessageTransport {
  readonly #inner: MessageTransport
  readonly #delay: (send: () => void) => void
  readonly sent = new Map<string, number>()
  /** The number of transport messages, each of which is a batch of Raft messages. */
  batches = 0
  requests = 0
  /** Called before each message is sent. Returning false drops its batch. */
  filter: (message: Message) => boolean = () => true

  /** @param delay - calls `send` when the message should arrive; by default immediately */
  constructor(inner: MessageTransport, delay?: (send: () => void) => void) {
    this.#inner = inner
    this.#delay = delay ?? ((send) => send())
  }

  get self(): NodeId {
    return this.#inner.self
  }

  get messageBytesMax(): number {
    return this.#inner.messageBytesMax
  }

  peers(): readonly NodeId[] {
    return this.#inner.peers()
  }

  send(...[to, message]: Parameters<MessageTransport['send']>): boolean {
    const parts = message instanceof Uint8Array ? [message] : [...message]
    const whole = Uint8Array.from(Buffer.concat(parts))
    const messages = decodeBatch(whole, bytes(GROUP)) ?? []
    this.batches++
    for (const { type } of messages) this.sent.set(type, (this.sent.get(type) ?? 0) + 1)
    if (!messages.every((one) => this.filter(one))) return true
    this.#delay(() => this.#inner.send(to, [whole]))
    return true
  }

  async request(...question: Parameters<MessageTransport['request']>): Promise<Uint8Array> {
    this.requests++
    return await this.#inner.request(...question)
  }

  handle(handler: Parameters<MessageTransport['handle']>[0]): () => void {
    return this.#inner.handle(handler)
  }

  addEventListener<Type extends keyof MessageTransportEvents>(
    type: Type,
    listener: (event: { readonly detail: MessageTransportEvents[Type] }) => void,
    options?: { readonly once?: boolean; readonly signal?: AbortSignal },
  ): void {
    this.#inner.addEventListener(type, listener, options)
  }
}

export class TestGroup {
  readonly clock: VirtualClock = createVirtualClock()
  readonly #random = createSeededRandom(7)
  readonly network: MemoryTransports
  readonly nodes: TestNode[]
  readonly #init: Partial<RaftMemberInit>
  readonly #mayTakePart: (node: NodeId) => boolean
  readonly #start: Snapshot
  #lives = 0

  /** Creates the nodes. The first `voters` of them found the group. */
  constructor({
    nodes,
    voters = nodes,
    init = {},
    messageBytesMax = 65_536,
    mayTakePart = () => true,
    delayMs = 0,
  }: {
    readonly nodes: number
    readonly voters?: number
    readonly init?: Partial<RaftMemberInit>
    readonly messageBytesMax?: number
    readonly mayTakePart?: (node: NodeId) => boolean
    /** The one-way message delay, or 0 for none. */
    readonly delayMs?: number
  }) {
    this.#init = init
    this.#mayTakePart = mayTakePart
    const names = Array.from({ length: nodes }, (_, at) => `node${at}` as NodeId)
    this.network = createMemoryTransports({ clock: this.clock }, names, { messageBytesMax })
    const ids = names.map((name) => `${name}/disk`)
    this.#start = startOf(ids.slice(0, voters))
    this.nodes = names.map((name, at) => {
      const later = (send: () => void): void => {
        this.clock.schedule(this.clock.now() + delayMs, send)
      }
      const transport = new CountingTransport(
        this.network.transports[at] as MessageTransport,
        delayMs === 0 ? undefined : later,
      )
      const disk = new TestDisk('disk')
      const life = this.#live(transport, disk, at < voters)
      const isFirst = at < voters
      return { name, id: `${name}/${disk.diskId}`, isFirst, transport, disk, ...life }
    })
  }

  #live(
    transport: CountingTransport,
    disk: TestDisk,
    isFirst: boolean,
  ): Pick<TestNode, 'log' | 'machine' | 'member' | 'entries'> {
    const { clock } = this
    const log = new TestLog(disk, clock)
    const machine = new TextMachine()
    const random = this.#random.fork(`${transport.self} ${++this.#lives}`)
    const member = createRaftMember(
      {
        ...{ clock, random, transport, log, machine, nextTurn: queueMicrotask },
        mayTakePart: this.#mayTakePart,
      },
      { group: GROUP, ...(isFirst && { bootstrap: this.#start }), ...this.#init },
    )
    const entries: Entry[] = []
    member.observe({ applied: (entry) => entries.push(entry) })
    return { log, machine, member, entries }
  }

  node(at: number): TestNode {
    const node = this.nodes[at]
    if (node === undefined) throw new RangeError(`at must be a node, got ${at}`)
    return node
  }

  async start(): Promise<void> {
    await Promise.all(this.nodes.map(({ member }) => member.start()))
  }

  /** Runs until there is a leader, and returns it. */
  async leader(): Promise<TestNode> {
    await this.until(() => this.#leader !== undefined)
    return this.#leader as TestNode
  }

  get #leader(): TestNode | undefined {
    const leaders = this.nodes.filter(({ member }) => member.state.role === 'leader')
    return leaders.toSorted((a, b) => b.member.state.term - a.member.state.term)[0]
  }

  others(than: TestNode): readonly TestNode[] {
    return this.nodes.filter((node) => node !== than)
  }

  async until(done: () => boolean): Promise<void> {
    await this.clock.runUntil(done, { stepsMax: 100_000 })
  }

  /** Advances the clock until `promise` settles. */
  async during<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    const settled = promise.finally(() => {
      isSettled = true
    })
    settled.catch(() => {}) // The caller sees the rejection through `promise`.
    await this.until(() => isSettled)
    return await promise
  }

  /** Kills a node like `kill -9`: its connections close, and unwritten data is lost. */
  async kill(node: TestNode): Promise<void> {
    node.log.isOpen = false
    for (const other of this.others(node)) this.network.disconnect(node.name, other.name)
    await node.member.stop()
  }

  /** Restarts a node, by default with the same settings as before. */
  async restart(node: TestNode, { isFirst = node.isFirst } = {}): Promise<void> {
    Object.assign(node, this.#live(node.transport, node.disk, isFirst))
    for (const other of this.others(node)) this.network.connect(node.name, other.name)
    await node.member.start()
  }

  /** Disconnects two nodes, and both notice. */
  disconnect(one: TestNode, other: TestNode): void {
    this.network.disconnect(one.name, other.name)
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map(({ member }) => member.stop()))
  }
}

export function startOf(voters: readonly RaftId[]): Snapshot {
  const none = { votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false }
  const membership = { voters: voters.toSorted(), ...none }
  return { id: { term: 1, index: 1 }, membership, data: new Uint8Array() }
}
