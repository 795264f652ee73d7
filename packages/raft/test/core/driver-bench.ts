/** A manually stepped driver. Its I/O is recorded, and held until the test completes it. */
import { createSeededRandom } from '@mycelium/simulator'
import { RaftDriver } from '../../src/core/driver.ts'
import {
  type CapturedSnapshot,
  type DriverInit,
  type DriverPorts,
  type DriverState,
  type Entry,
  type EntryId,
  type LogIndex,
  type LogRecord,
  type Membership,
  MemoryStorage,
  type Message,
  type MessageOf,
  type ProposalOutcome,
  type RaftInit,
  RawNode,
  type StateMachine,
} from '../../src/index.ts'
import { bytes, startOf, text } from '../member-group.ts'

/** A state machine whose state is the number of applied entries. */
class CountingMachine implements StateMachine<number> {
  count = 0

  apply(): number {
    return ++this.count
  }

  *capture(): Iterable<Uint8Array> {
    yield bytes(String(this.count))
  }

  restore(data: Uint8Array): void {
    this.count = Number(text(data))
  }
}

type Call = string

export class Bench implements DriverPorts<number> {
  readonly driver: RaftDriver<number>
  readonly node: RawNode
  readonly storage: MemoryStorage
  readonly machine = new CountingMachine()
  readonly calls: Call[] = []
  readonly sent: Message[] = []
  readonly writes: { readonly record: LogRecord; readonly done: () => void }[] = []
  readonly saves: {
    readonly snapshot: CapturedSnapshot
    readonly keepFrom: LogIndex
    readonly done: () => void
  }[] = []
  now = 0

  constructor(
    voters: readonly string[],
    init: DriverInit & Partial<RaftInit> = {},
    storage = new MemoryStorage({ snapshot: startOf(voters) }),
  ) {
    const random = createSeededRandom(1)
    this.storage = storage
    const core = { isAsync: true, forwardsProposals: false, ...init, storage }
    this.node = new RawNode('a', { random }, core)
    const deps = { node: this.node, storage, machine: this.machine, random, ports: this }
    this.driver = new RaftDriver(deps, 0, init)
  }

  send(to: string, messages: readonly Message[]): void {
    this.calls.push(`send ${to} ${messages.map(({ type }) => type).join(' ')}`)
    this.sent.push(...messages)
  }

  sendSnapshot(message: MessageOf<'snapshot'>, parts: Iterable<Uint8Array>): void {
    this.calls.push(`snapshot to ${message.to}`)
    this.captured.push({ id: message.snapshot.id, parts })
  }
  readonly captured: { readonly id: EntryId; readonly parts: Iterable<Uint8Array> }[] = []

  write(record: LogRecord, done: () => void): void {
    this.calls.push(`write ${record.entries.length} ${record.hardState?.commit ?? ''}`.trim())
    this.writes.push({ record, done })
  }

  saveSnapshot(snapshot: CapturedSnapshot, keepFrom: LogIndex, done: () => void): void {
    this.calls.push(`save ${snapshot.id.index} from ${keepFrom}`)
    this.saves.push({ snapshot, keepFrom, done })
  }

  applied({ index }: Entry, result: number | undefined): void {
    this.calls.push(`applied ${index} ${result ?? ''}`.trim())
  }

  restored({ index }: EntryId): void {
    this.calls.push(`restored ${index}`)
  }

  changed({ role }: DriverState): void {
    this.calls.push(role)
  }

  membershipChanged({ voters }: Membership, index: LogIndex): void {
    this.calls.push(`voters ${voters.join('')} from ${index}`)
  }

  /** Returns and clears the recorded calls. */
  take(): readonly Call[] {
    return this.calls.splice(0)
  }

  /** Completes all pending writes. */
  sync(): void {
    for (const { done } of this.writes.splice(0)) done()
  }

  turn(): void {
    this.driver.flush(this.now)
    while (this.driver.isApplying) {
      this.driver.apply(this.now)
      this.driver.flush(this.now)
    }
  }

  /** Runs turns and completes writes until none is pending. */
  settle(): void {
    for (;;) {
      this.turn()
      if (this.writes.length === 0) return
      this.sync()
    }
  }

  /** Makes the only voter the leader. */
  lead(): void {
    this.driver.campaign(this.now)
    this.settle()
    this.take()
  }

  propose(data = 'x'): ProposalOutcome<number>[] {
    const outcomes: ProposalOutcome<number>[] = []
    this.driver.propose(bytes(data), (outcome) => outcomes.push(outcome))
    return outcomes
  }

  read(): string[] {
    const outcomes: string[] = []
    this.driver.readIndex((outcome) => outcomes.push(outcome))
    return outcomes
  }

  receive(message: Partial<Message> & Pick<Message, 'type'>): void {
    const whole = { from: 'b', to: 'a', term: this.node.term, ...message } as Message
    this.driver.step([whole], this.now)
  }
}

/** Returns leader `a`, elected by `b`, with its first entry durable and committed. */
export function leaderOfThree(init: DriverInit & Partial<RaftInit> = {}): Bench {
  const bench = new Bench(['a', 'b', 'c'], { preVote: false, ...init })
  bench.driver.campaign(0)
  bench.settle()
  bench.receive({ type: 'vote-response', isGranted: true, commit: { term: 1, index: 1 } })
  bench.settle()
  bench.receive({ type: 'append-response', index: 2 })
  bench.settle()
  bench.take()
  return bench
}
