/** A member of a store with the real replica, clients and roster. Disk and links are simulated. */
import type { NodeId } from '@mycelium/interface'
import { type MemberLog, MemoryStorage } from '@mycelium/raft'
import {
  createDisk,
  type Host,
  type SimulatedDisk,
  type SimulatedProcess,
  type World,
} from '@mycelium/simulator'
import type { PrimaryClient } from '../../src/client/ports.ts'
import { createPrimaryClient } from '../../src/client/primary-client.ts'
import { createPrimaryLeases } from '../../src/leases/primary-leases.ts'
import { PrimaryState } from '../../src/core/state/primary-state.ts'
import { LeaseLoop } from '../../src/leases/lease-loopback.ts'
import { untilStateAnswers } from '../../src/client/primary-ready.ts'
import { statusOf } from '../../src/primary/primary-status.ts'
import { Replica } from '../../src/replica/replica.ts'
import { Roster } from '../../src/standalone/roster.ts'
import { decodeRequests, encodeAnswers } from '../../src/wire.ts'
import { OPEN_POLICY } from '../../src/records/write-policy.ts'
import type { Judge } from '../pair/judge.ts'
import { SimTransport } from '../pair/transport.ts'
import { memberLogOf, SimLog, writeLog } from '../sim-log.ts'

export interface MemberDeps {
  readonly world: World
  readonly judge: Judge
  readonly syncMsMax: number
  /** The check of a simulated library, which keeps a replica on every member. */
  hold(leaving: readonly NodeId[]): string | undefined
}

export interface Life {
  readonly host: Host
  readonly replica: Replica
  readonly roster: Roster
  readonly client: PrimaryClient
  /** The members whose connections it accepts. */
  readonly pinned: ReadonlySet<NodeId>
  ready(): Promise<void>
  setConnected(peer: NodeId, isUp: boolean): void
}

const LOG_FILE = 'log'
const ATTACH_MS = 1_000
const REPLICA = {
  group: '0.00000000deadbeef',
  tickMs: 100,
  electionTicks: 10,
  votersMax: 5,
  votersMin: 3,
  replaceAfterMs: 60_000,
  snapshots: { snapshotEntries: 25, snapshotBytes: 512, keptEntries: 3 },
} as const

export class Member {
  readonly node: NodeId
  /** The list with which it was last started. */
  list: readonly NodeId[] = []
  life: Life | undefined
  process: SimulatedProcess | undefined
  readonly #deps: MemberDeps
  #disk: SimulatedDisk
  #disks = 0

  constructor(deps: MemberDeps, node: NodeId) {
    this.node = node
    this.#deps = deps
    this.#disk = this.#newDisk()
  }

  found(): void {
    const none = { votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false }
    const snapshot = {
      id: { term: 1, index: 1 },
      membership: { voters: [`${this.node}/${this.#disks}`], ...none },
      data: Buffer.concat([...new PrimaryState().capture()]),
    }
    writeLog(this.#disk, LOG_FILE, new MemoryStorage({ snapshot }))
  }

  start(list: readonly NodeId[]): void {
    this.list = list.toSorted()
    if (this.process !== undefined) this.process.restart()
    else this.process = this.#deps.world.start(this.node, (host) => this.#boot(host))
  }

  crash(): void {
    this.process?.crash()
    this.#disk.crash()
    this.life = undefined
  }

  /** Empties the directory of a member that is not running. */
  wipe(): void {
    this.#disk = this.#newDisk()
  }

  #newDisk(): SimulatedDisk {
    const { random, coverage } = this.#deps.world
    return createDisk({ random: random.fork(`${this.node} ${++this.#disks}`), coverage })
  }

  #boot(host: Host): (from: string, frame: Uint8Array) => void {
    const { clock, random } = host
    const [connected, pinned] = [[] as NodeId[], new Set<NodeId>()]
    const open = (protocol: number): SimTransport => new SimTransport(host, protocol, connected)
    const transports = [open(0), open(1), open(2), open(3)] as const
    const [raft, primary, leases, notes] = transports
    const loop = new LeaseLoop()
    const link = (peers: readonly NodeId[]): void => peers.forEach((peer) => pinned.add(peer))
    const roster = new Roster(
      {
        clock,
        transport: notes,
        link,
        ownGroup: () => replica.ownGroup,
        status: () => statusOf(replica),
      },
      { list: this.list },
    )
    const replica: Replica = new Replica(
      {
        ...{ clock, random, raft, leases, loop, log: this.#openLog(host), policy: OPEN_POLICY },
        logger: { log: () => {} },
        nextTurn: (callback) => clock.schedule(clock.now(), callback),
        listing: () => roster.listing(),
      },
      REPLICA,
    )
    notes.handle(() => Promise.resolve(roster.note()))
    primary.handle(async (from, message, { signal }) =>
      encodeAnswers(await replica.server.serve(from, decodeRequests(message), signal)),
    )
    const client = createPrimaryClient({
      ...{ clock, random, transport: primary, local: replica.server },
      nodes: () => [this.node, ...connected],
      voters: () => replica.voters,
    })
    const locks = createPrimaryLeases({
      clock,
      random,
      transport: leases,
      leaders: client.leaders,
      loop,
    })
    const available = async (signal: AbortSignal): Promise<void> => {
      await untilStateAnswers(client, { signal })
      await locks.ready({ signal })
    }
    const { signal } = new AbortController()
    const setConnected = (peer: NodeId, isUp: boolean): void => {
      if (isUp === connected.includes(peer)) return
      if (isUp) connected.push(peer)
      else connected.splice(connected.indexOf(peer), 1)
      clock.schedule(clock.now(), () =>
        transports.forEach((one) => one[isUp ? 'up' : 'down'](peer)),
      )
    }
    const ready = (): Promise<void> => roster.ready({ voters: 1, signal }, available)
    const life = { host, replica, roster, client, pinned, ready, setConnected }
    this.life = life
    this.#run(life, signal)
    return (from, frame) => {
      if (connected.includes(from as NodeId))
        transports[frame[0] ?? 0]?.receive(from as NodeId, frame)
    }
  }

  #run({ host: { clock }, replica, roster, client }: Life, signal: AbortSignal): void {
    const { judge, hold } = this.#deps
    const { raft } = replica
    raft.addEventListener('failed', ({ detail }) => judge.expect(false, String(detail.error)))
    raft.observe({
      applied: (entry) => judge.applied(entry),
      changed: ({ role, term }) => role === 'leader' && judge.leads(raft.id, term),
    })
    roster.hold(hold)
    const candidate = { raftId: raft.id, maySteer: true, uptimeMs: 0 }
    const again = (): void => void clock.schedule(clock.now() + ATTACH_MS, attach)
    const attach = (): void => void client.ask({ type: 'attach', candidate }).then(again, again)
    void replica.start().then(() => {
      attach()
      return roster.run(signal)
    })
  }

  #openLog({ clock, random }: Host): MemberLog {
    const { world, syncMsMax } = this.#deps
    const { coverage } = world
    const log = new SimLog({ disk: this.#disk, file: LOG_FILE, syncMsMax, clock, random, coverage })
    return memberLogOf(log, String(this.#disks))
  }
}
