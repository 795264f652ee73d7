/** A machine with the real replica and clients. Only disk, network and witnesses are simulated. */
import { createCrypto, createSigner, networkIdOf, nodeIdOf, type Signer } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { MemberLog, RaftId } from '@mycelium/raft'
import {
  createDisk,
  type Host,
  type SimulatedDisk,
  type SimulatedProcess,
  type World,
} from '@mycelium/simulator'
import type { PrimaryClient } from '../../src/client/ports.ts'
import { createPrimaryClient } from '../../src/client/primary-client.ts'
import { createPrimaryLeases, type PrimaryLeases } from '../../src/leases/primary-leases.ts'
import type { PairStanding } from '../../src/core/witness/pair-standing.ts'
import { Replica } from '../../src/replica/replica.ts'
import type { ReplicaDeps } from '../../src/replica/replica-init.ts'
import { LeaseLoop } from '../../src/leases/lease-loopback.ts'
import type { RecordBytes } from '../../src/witness/record-wire.ts'
import { decodeRequests, encodeAnswers, encodeCommand } from '../../src/wire.ts'
import { memberLogOf, SimLog } from '../sim-log.ts'
import type { Judge } from './judge.ts'
import { SimProbes } from './probes.ts'
import type { SimWitness } from './sim-witness.ts'
import { SimTransport } from './transport.ts'

export interface MachineDeps {
  readonly world: World
  readonly judge: Judge
  readonly places: readonly SimWitness[]
  readonly nodes: () => readonly NodeId[]
  /** Returns whether probes reach a machine. */
  readonly isReachable: (node: NodeId) => boolean
  /** If false, only timeouts reveal a failure, as behind a firewall. */
  readonly hasProbes: boolean
  readonly syncMsMax: number
  /** The longest interval between two writes or reads. */
  readonly loadMsMax: number
}

interface Life {
  readonly host: Host
  readonly replica: Replica
  readonly client: PrimaryClient
  readonly leases: PrimaryLeases
  readonly probes: SimProbes
  readonly transports: readonly SimTransport[]
}

export const LOG_FILE = 'log'

const REPLICA = {
  group: '0.00000000deadbeef',
  tickMs: 100,
  sharesWakeUps: true,
  electionTicks: 10,
  votersMax: 5,
  replaceAfterMs: 5_000,
  snapshots: { snapshotEntries: 25, snapshotBytes: 512, keptEntries: 3 },
} as const
const ATTACH_MS = 1_000
/** A command that changes nothing. The invariant checker looks only at the log. */
const WRITE = encodeCommand({ type: 'compact', revision: 0n })

export class Machine {
  readonly node: NodeId
  readonly raftId: RaftId
  readonly disk: SimulatedDisk
  readonly marks: Map<RaftId, RecordBytes> = new Map<RaftId, RecordBytes>()
  /** The nodes of whose revocation this machine knows. */
  readonly revoked: Set<NodeId> = new Set()
  places: readonly SimWitness[]
  /** If true, the machine restarts as an older release without witness voters. */
  isOld = false
  /** While true, its disk completes no write. */
  isDiskStuck = false
  /** The time that each of its syncs takes at least. */
  syncMsMin = 0
  /** While true, it proposes no writes. */
  isQuiet = false
  /** The world time at which the newest write that it has acknowledged was made. */
  wroteAt = -1
  process: SimulatedProcess | undefined
  life: Life | undefined
  readonly #deps: MachineDeps
  readonly #signer: Signer

  constructor(deps: MachineDeps, number: number) {
    const { random, coverage } = deps.world
    this.#deps = deps
    this.#signer = createSigner(new Uint8Array(32).fill(number))
    this.node = nodeIdOf(this.#signer.publicKey)
    this.raftId = `${this.node}/disk`
    this.disk = createDisk({ random: random.fork(`disk ${number}`), coverage })
    this.places = deps.places
  }

  get standing(): PairStanding | undefined {
    return this.life?.replica.witnesses?.standing()
  }

  start(): void {
    if (this.process === undefined) {
      this.process = this.#deps.world.start(this.node, (host) => this.#boot(host))
    } else if (!this.process.isRunning) this.process.restart()
  }

  /** Simulates a power cut. */
  crash(): void {
    this.process?.crash()
    this.disk.crash()
    this.life = undefined
  }

  /** Shuts the machine down gracefully. */
  async stop(): Promise<void> {
    const { life } = this
    await life?.replica.stop()
    if (this.life === life) this.crash()
  }

  /** Tells the machine that its connection to `peer` has ended. */
  lose(peer: NodeId): void {
    const { host, transports = [] } = this.life ?? {}
    host?.clock.schedule(host.clock.now(), () => transports.forEach((one) => one.down(peer)))
  }

  #boot(host: Host): (from: string, frame: Uint8Array) => void {
    const { clock, random } = host
    const { nodes } = this.#deps
    const open = (protocol: number): SimTransport => new SimTransport(host, protocol, nodes())
    const transports = [open(0), open(1), open(2)] as const
    const [raft, primary, leases] = transports
    const loop = new LeaseLoop()
    const probes = new SimProbes(host, this.#deps.isReachable)
    const replica = new Replica(
      {
        ...{ clock, random, raft, leases, loop, log: this.#openLog(host) },
        logger: { log: () => {} },
        policy: { refusal: () => undefined, membersRefusal: () => undefined },
        nextTurn: (callback) => clock.schedule(clock.now(), callback),
        ...(this.#deps.hasProbes && !this.isOld && { watchMachine: probes.watchMachine }),
        ...(!this.isOld && { third: this.#thirdOf(host, primary) }),
      },
      REPLICA,
    )
    primary.handle(async (from, message, { signal }) =>
      encodeAnswers(await replica.server.serve(from, decodeRequests(message), signal)),
    )
    const client = createPrimaryClient({
      clock,
      random,
      transport: primary,
      nodes,
      voters: () => replica.voters,
      local: replica.server,
    })
    const link = { clock, random, transport: leases, leaders: client.leaders, loop }
    const life = { host, replica, client, leases: createPrimaryLeases(link), probes, transports }
    this.life = life
    this.#watch(life)
    void replica.start().then(() => {
      this.#attach(life)
      this.#load(life)
    })
    return (from, frame) => transports[frame[0] ?? 0]?.receive(from as NodeId, frame)
  }

  #thirdOf(host: Host, transport: SimTransport): NonNullable<ReplicaDeps['third']> {
    const { clock, random } = host
    const crypto = createCrypto()
    const writeMs = random.below(this.#deps.syncMsMax + 1)
    return {
      crypto,
      transport,
      signer: this.#signer,
      isRevoked: (node) => this.revoked.has(node),
      network: networkIdOf(crypto, new Uint8Array(32)),
      places: () =>
        this.places.map((one) => ({
          id: one.id,
          get place() {
            return one.open(host)
          },
        })),
      marks: {
        get: (third) => this.marks.get(third),
        set: (third, record) =>
          clock.schedule(clock.now() + writeMs, () => this.marks.set(third, record)),
      },
    }
  }

  #openLog({ clock, random }: Host): MemberLog {
    const { world, judge, syncMsMax } = this.#deps
    const { coverage } = world
    const disk = { disk: this.disk, file: LOG_FILE, syncMsMax, health: this }
    const log = new SimLog({ ...disk, clock, random, coverage })
    judge.disks.set(this.raftId, log.storage)
    return memberLogOf(log, 'disk')
  }

  #watch({ host, replica: { raft, witnesses } }: Life): void {
    const { judge, world } = this.#deps
    raft.addEventListener('failed', ({ detail }) => judge.expect(false, String(detail.error)))
    raft.observe({
      applied: (entry) => judge.applied(entry),
      restored: () => world.coverage.hit('snapshot received'),
      changed: ({ role, term }) => role === 'leader' && judge.leads(raft.id, term),
    })
    if (witnesses === undefined) return
    const step = witnesses.step.bind(witnesses)
    witnesses.step = (message, durable) => {
      const answer = step(message, durable)
      if (answer !== undefined) judge.answered(host, answer)
      if (answer && message.type === 'snapshot') world.coverage.hit('snapshot to the third')
      return answer
    }
  }

  #attach(life: Life): void {
    const { clock } = life.host
    const candidate = { raftId: this.raftId, maySteer: true, uptimeMs: 0 }
    const again = (): void => void clock.schedule(clock.now() + ATTACH_MS, () => this.#attach(life))
    life.client.ask({ type: 'attach', candidate }).then(again, again)
  }

  /**
   * Generates load. A read must see everything acknowledged before, because leases rely on the same
   * quorum rounds.
   */
  #load(life: Life): void {
    const { world, judge, loadMsMax } = this.#deps
    const { clock, random } = life.host
    const { raft } = life.replica
    const [madeAt, { agreed }] = [world.clock.now(), judge]
    clock.schedule(clock.now() + 1 + random.below(loadMsMax), () => this.#load(life))
    if (raft.state.role !== 'leader') return
    raft.whenReadable((outcome) => {
      judge.expect(outcome === 'dropped' || raft.status().applied >= agreed, 'a read is old')
    })
    if (this.isQuiet) return
    raft.submit(WRITE, ({ kind }) => {
      if (kind === 'applied') this.wroteAt = madeAt
    })
  }
}
