/** The machines of one seed, the operations on them, and the bootstrap of a group. */
import assert from 'node:assert/strict'
import { type Entry, type Membership, MemoryStorage, type Snapshot } from '@mycelium/raft'
import { createDisk } from '@mycelium/simulator'
import type { SimulatedDisk, SimulatedProcess, World } from '@mycelium/simulator'
import { nodeOf } from '../src/core/membership/leader-membership.ts'
import { PrimaryState } from '../src/core/state/primary-state.ts'
import { generationOf, newGroupName } from '../src/group/group.ts'
import { encodeCommand } from '../src/wire.ts'
import { ClientHost } from './client-host.ts'
import { Judge } from './judge.ts'
import { fileOf, groupOf, ReplicaHost, newestFile, soloFileOf } from './replica-host.ts'
import { KvHistory } from './kv-history.ts'
import type { SimOptions } from './options.ts'
import type { SimReplica } from './sim-replica.ts'
import { readLog, writeLog } from './sim-log.ts'

/** A machine that can be a replica. */
export interface ReplicaMachine {
  readonly name: string
  readonly process: SimulatedProcess
  disk: SimulatedDisk
  host: ReplicaHost | undefined
}

export interface ClientMachine {
  readonly name: string
  readonly process: SimulatedProcess
  host: ClientHost | undefined
}

const START = { term: 1, index: 1 } as const
/** The longest pause between a client's operations. */
const THINK_MS_MAX = 200
const QUIET_THINK_MS_MAX = 2_000
/** No other disk of a machine has this number. */
const RIVAL_DISK_NUMBER = -1

export class Cluster {
  readonly world: World
  readonly options: SimOptions
  readonly judge: Judge
  readonly history: KvHistory
  readonly replicas: readonly ReplicaMachine[]
  readonly clients: readonly ClientMachine[]
  /** The name of the newest group. */
  group: string
  /** Whether clients send only few requests. */
  isQuiet = false
  /** Whether a backup has been taken. It lacks everything that happens from then on. */
  isBackedUp = false
  /** Whether clients have stopped taking TTL leases. */
  isTtlOver = false
  /**
   * Members of the newest group that have lost their disks while the group may still count on them.
   */
  #lost = new Set<string>()

  constructor(world: World, options: SimOptions) {
    this.world = world
    this.options = options
    this.judge = new Judge(world)
    this.history = new KvHistory(this.judge)
    const names = Array.from({ length: options.replicas }, (_, at) => `k${at + 1}`)
    const disks = names.map((name) => this.#disk(name, 0))
    this.group = this.#begin(disks, names)
    this.replicas = names.map((name, at) => this.#replica(name, disks[at] as SimulatedDisk, names))
    const clients = Array.from({ length: options.clients }, (_, at) => `c${at + 1}`)
    this.clients = clients.map((name) => this.#client(name, { replicas: names, clients }))
  }

  #disk(name: string, number: number): SimulatedDisk {
    const { random, coverage } = this.world
    return createDisk({ random: random.fork(`disk ${name} ${number}`), coverage })
  }

  // ---- groups

  /** Creates the first group, with one founder or, to save the time of growing, with all voters. */
  #begin(disks: readonly SimulatedDisk[], names: readonly string[]): string {
    const { features, votersMax } = this.options
    const count = features.has('one founder') ? 1 : Math.min(votersMax, names.length)
    const group = newGroupName(this.world.random.fork('group'), 0)
    const voters = names.slice(0, count).map((name) => `${name}/0000`)
    const data = captured(new PrimaryState(this.options.state))
    for (const disk of disks.slice(0, count)) {
      const snapshot: Snapshot = { id: START, membership: membershipOf(voters), data }
      writeLog(disk, fileOf(group, '0000'), new MemoryStorage({ snapshot }))
    }
    this.judge.began(group, new PrimaryState(this.options.state), membershipOf(voters))
    return group
  }

  /**
   * Wipes machines, and founds an empty group of the current generation with them as voters.
   * For one machine, it mirrors `foundGroup`.
   */
  foundRival(machines: readonly ReplicaMachine[]): string {
    const group = newGroupName(this.world.random.fork('rival'), generationOf(this.group) ?? 0)
    const membership = membershipOf(machines.map(({ name }) => `${name}/0002`))
    const state = new PrimaryState(this.options.state)
    this.judge.began(group, state, membership)
    for (const machine of machines) {
      this.loseDisk(machine, RIVAL_DISK_NUMBER)
      const snapshot: Snapshot = { id: START, membership, data: captured(state) }
      writeLog(machine.disk, fileOf(group, '0002'), new MemoryStorage({ snapshot }))
      if (machines.length === 1) machine.disk.replace(soloFileOf(group), new Uint8Array())
      machine.process.restart()
    }
    return group
  }

  /**
   * Mirrors `restoreGroup` in `founding.ts`: one machine continues from the given state as the
   * only member of a new group.
   */
  restore(machine: ReplicaMachine, data: Uint8Array): void {
    const { random, clock, coverage, trace } = this.world
    const { options, judge } = this
    machine.process.crash()
    const state = new PrimaryState(options.state)
    state.restore(data)
    const generation = Math.max(
      Math.floor(clock.now() / 1_000),
      (generationOf(this.group) ?? 0) + 1,
      state.generation + 1,
    )
    const group = newGroupName(random.fork(`group ${generation}`), generation)
    const diskId = '0001'
    const membership = membershipOf([`${machine.name}/${diskId}`])
    const snapshot: Snapshot = { id: START, membership, data }
    const command = encodeCommand({ type: 'restored', generation })
    const entry: Entry = { term: 1, index: 2, kind: 'normal', data: command }
    const hardState = { term: START.term, vote: undefined, commit: 2 }
    const storage = new MemoryStorage({ snapshot, hardState })
    storage.append([entry])
    writeLog(machine.disk, fileOf(group, diskId), storage)
    judge.began(group, state, membership)
    this.group = group
    this.#lost.clear()
    coverage.hit('restored from elsewhere')
    trace.add(`${clock.now()} restored on ${machine.name} as ${group}`)
    machine.process.restart()
  }

  /**
   * Returns the state after all entries of a machine's log, including those not known to be
   * committed.
   */
  readOwnState({ disk }: ReplicaMachine): Uint8Array | undefined {
    const file = newestFile(disk)
    if (file === undefined) return undefined
    const storage = readLog(disk, file)
    const snapshot = storage.snapshot()
    if (snapshot === undefined) return undefined // it has no state yet
    const state = new PrimaryState(this.options.state)
    state.restore(snapshot.data)
    const first = Math.max(storage.firstIndex, snapshot.id.index + 1)
    for (const entry of storage.entries(first, storage.lastIndex + 1, Infinity)) {
      if (entry.kind === 'normal' && entry.data.length > 0) state.apply(entry)
    }
    return captured(state)
  }

  // ---- machines

  #replica(name: string, first: SimulatedDisk, peers: readonly string[]): ReplicaMachine {
    const { judge, options, world } = this
    const { coverage } = world
    const holder: { machine?: ReplicaMachine; host?: ReplicaHost } = {}
    const asked = new Set<string>()
    const process = world.start(name, (host) => {
      const disk = holder.machine?.disk ?? first
      const own = new ReplicaHost({ host, disk, peers, judge, coverage, options, asked })
      holder.host = own
      if (holder.machine !== undefined) holder.machine.host = own
      return (from, message) => own.receive(from, message)
    })
    holder.machine = { name, process, disk: first, host: holder.host }
    return holder.machine
  }

  #client(
    name: string,
    names: { readonly replicas: readonly string[]; readonly clients: readonly string[] },
  ): ClientMachine {
    const { judge, history, options, world } = this
    const { coverage } = world
    const machine = { name, host: undefined } as { host: ClientHost | undefined }
    const process = world.start(name, (host) => {
      const own = new ClientHost({
        ...names,
        host,
        judge,
        history,
        coverage,
        areLeasesLong: () => this.isBackedUp,
        leasesFromMs: options.leasesFromMs,
        thinkMsMax: () => (this.isQuiet ? QUIET_THINK_MS_MAX : THINK_MS_MAX),
        hasExtensions: options.hasExtensions,
        isTtlOver: () => this.isTtlOver,
      })
      machine.host = own
      return (from, message) => own.receive(from, message)
    })
    return Object.assign(machine, { name, process })
  }

  /** @param withPower - whether the power fails too, which loses unsynced data */
  crash({ process, disk }: ReplicaMachine, withPower: boolean): void {
    if (!process.isRunning) return
    process.crash()
    if (withPower) disk.crash()
  }

  /** Wipes a machine's disk. The machine restarts without state or Raft identity. */
  loseDisk(machine: ReplicaMachine, number: number): void {
    machine.process.crash()
    const raftId = this.raftIdOf(machine)
    if (raftId !== undefined) this.#lost.add(raftId)
    machine.disk = this.#disk(machine.name, number)
    this.world.coverage.hit('disk lost')
    this.world.trace.add(`${this.world.clock.now()} disk of ${machine.name} lost`)
  }

  /** Returns the machine's Raft id in the newest group, according to its disk. */
  raftIdOf({ name, disk }: ReplicaMachine): string | undefined {
    const file = disk.files.find((one) => groupOf(one) === this.group)
    return file === undefined ? undefined : `${name}/${file.slice(this.group.length + 1)}`
  }

  /**
   * Returns whether the group survives the loss of this machine's disk. It counts every member, and
   * every node that a pending change may make a voter.
   */
  mayLose(machine: ReplicaMachine): boolean {
    const { voters, votersOutgoing, learners } = this.judge.group(this.group).membership
    if (votersOutgoing.length > 0) return false
    const members = new Set([...voters, ...learners])
    for (const one of [...this.#lost]) if (!members.has(one)) this.#lost.delete(one)
    const own = this.raftIdOf(machine)
    const lost = new Set([...this.#lost, ...(own === undefined ? [] : [own])])
    return lost.size <= Math.floor((voters.length - 1) / 2)
  }

  /** The machines whose disks hold a voter of the newest group. */
  get voters(): readonly ReplicaMachine[] {
    const { voters } = this.judge.group(this.group).membership
    return this.replicas.filter((machine) => voters.includes(this.raftIdOf(machine) ?? ''))
  }

  /** The replicas that are running and not paused. */
  get awake(): readonly SimReplica[] {
    return this.replicas.flatMap(({ process, host }) => {
      return process.isRunning && !process.isPaused ? (host?.replica ?? []) : []
    })
  }

  /** The leaders of the newest group. */
  get leaders(): readonly SimReplica[] {
    return this.awake.filter(({ isLeader, group }) => isLeader && group === this.group)
  }

  get leader(): SimReplica | undefined {
    return this.leaders[0]
  }

  machineOf(replica: SimReplica | undefined): ReplicaMachine | undefined {
    const name = replica === undefined ? undefined : nodeOf(replica.raftId)
    return this.replicas.find((machine) => machine.name === name)
  }

  describe(): string {
    const { features, ...rest } = this.options
    const lines = this.replicas.map(({ name, process, host }) => {
      const state = !process.isRunning ? 'down' : process.isPaused ? 'paused' : ''
      return `${name} ${state} ${host?.replica?.describe() ?? 'no keeper'}`
    })
    const words = `${[...features].join(', ')}\n${JSON.stringify(rest)}`
    return `${words}\nnewest group ${this.group}\n${lines.join('\n')}`
  }
}

function membershipOf(voters: readonly string[]): Membership {
  assert.ok(voters.length > 0)
  return { voters, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false }
}

function captured(state: PrimaryState): Uint8Array {
  return Uint8Array.from(Buffer.concat([...state.capture()]))
}
