/** The faults and operator actions of one seed, chosen by swarm testing. */
import type { NodeId } from '@mycelium/interface'
import type { World } from '@mycelium/simulator'
import type { ClientMachine, Cluster, ReplicaMachine } from './cluster.ts'
import type { Feature } from './options.ts'

const CALM = { delayMsMax: 3, lossPerMille: 0, duplicationPerMille: 0, reorders: false } as const
/** Each clock drifts at most 0.5 % from true time, so any two differ by at most 1 %. */
const DRIFT_PER_MILLE_MAX = 5
/** The approximate duration of an election. */
const ELECTION_MS = 600
/** A fault that needs a lease holder retries after this long if there is none. */
const LEASELESS_MS = 100
/** The delay of responses on a congested link. Most leases last longer. */
const LATE_MS_MIN = 100
const LATE_MS_MAX = 500

/** Injects faults until {@link Faults.stop}. */
export class Faults {
  readonly #cluster: Cluster
  readonly #world: World
  readonly #random: World['random']
  #isOver = false
  #cuts = 0
  #disks = 0
  /** Whether the majority is lost and the state has not been restored yet. */
  #isLost = false

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    const { world, options } = cluster
    const { features } = options
    this.#world = world
    this.#random = world.random.fork('faults')
    const has = (feature: Feature, value: number): number => (features.has(feature) ? value : 0)
    world.network.setFaults({
      delayMsMax: 3 + has('slow network', 40),
      lossPerMille: has('loss', 50),
      duplicationPerMille: has('duplication', 80),
      reorders: features.has('reordering'),
    })
    if (features.has('clock rates')) this.#drift()
    this.#often('crashes', 1_100, () => this.#crash(false))
    this.#often('power losses', 1_100, () => this.#crash(true))
    this.#often('pauses', 900, () => this.#pause())
    this.#often('cuts', 1_000, () => this.#cut())
    this.#often('old leaders', 900, () => this.#leaveAlone())
    this.#often('clogs', 900, () => this.#clog())
    this.#often('client crashes', 1_500, () => this.#crashClient())
    this.#often('client pauses', 900, () => this.#pauseClient())
    this.#often('mute clients', 900, () => this.#mute())
    this.#often('lost connections', 800, () => this.#disconnect())
    this.#often('false verdicts', 800, () => this.#misjudge())
    this.#often('transfers', 900, () => this.#transfer())
    this.#often('lost disks', 2_500, () => this.#loseDisk())
    this.#often('pins', 1_500, () => this.#pin())
    this.#often('compaction', 500, () => this.#cluster.leader?.compact())
  }

  /** @param meanMs - the mean interval between two actions */
  #often(feature: Feature, meanMs: number, action: () => void): void {
    if (!this.#cluster.options.features.has(feature)) return
    const { clock } = this.#world
    const again = (): void => {
      clock.schedule(clock.now() + 1 + this.#random.below(2 * meanMs), () => {
        if (this.#isOver) return
        action()
        again()
      })
    }
    again()
  }

  #later(msMax: number, action: () => void): void {
    const { clock } = this.#world
    clock.schedule(clock.now() + 1 + this.#random.below(msMax), action)
  }

  #pick<T>(values: readonly T[]): T | undefined {
    return values[this.#random.below(Math.max(1, values.length))]
  }

  /** Picks the leader's machine half of the time, and otherwise a random one. */
  #anyReplica(): ReplicaMachine | undefined {
    const leader = this.#cluster.machineOf(this.#cluster.leader)
    const other = this.#pick(this.#cluster.replicas)
    return this.#random.below(2) === 0 ? (leader ?? other) : other
  }

  #anyClient(): ClientMachine | undefined {
    return this.#pick(this.#cluster.clients)
  }

  get #names(): readonly string[] {
    const { replicas, clients } = this.#cluster
    return [...replicas, ...clients].map(({ name }) => name)
  }

  #drift(): void {
    const { replicas, clients } = this.#cluster
    for (const { process } of [...replicas, ...clients]) {
      const drift = this.#random.below(2 * DRIFT_PER_MILLE_MAX + 1) - DRIFT_PER_MILLE_MAX
      process.setClockRate(1_000 + drift)
    }
  }

  // ---- processes

  #crash(withPower: boolean): void {
    const machine = this.#anyReplica()
    if (machine?.process.isRunning !== true) return
    this.#cluster.crash(machine, withPower)
    this.#later(this.#random.below(2) === 0 ? 60 : 900, () => restart(machine))
  }

  /**
   * Pauses a replica, either for longer than most leases last or so briefly that a leader stays
   * leader.
   */
  #pause(): void {
    const machine = this.#anyReplica()
    machine?.process.pause()
    const msMax = this.#random.below(2) === 0 ? 250 : 1_300
    if (machine !== undefined) this.#later(msMax, () => machine.process.resume())
  }

  #crashClient(): void {
    const machine = this.#anyClient()
    if (machine?.process.isRunning !== true) return
    machine.process.crash()
    this.#later(600, () => restart(machine))
  }

  #pauseClient(): void {
    const machine = this.#anyClient()
    if (machine === undefined) return
    machine.process.pause()
    this.#later(this.#random.below(2) === 0 ? 400 : 1_300, () => machine.process.resume())
  }

  // ---- network

  #cut(): void {
    const { network, coverage } = this.#world
    const names = this.#names
    if (this.#random.below(3) === 0) {
      coverage.hit('network: one way cut')
      network.cut(this.#pick(names) ?? '', this.#pick(names) ?? '')
    } else {
      coverage.hit('network: parted')
      const left = names.filter(() => this.#random.below(2) === 0)
      network.partition([left, names.filter((name) => !left.includes(name))])
    }
    this.#healLater()
  }

  /**
   * Isolates the leader with some clients while the other replicas elect a new one. These clients
   * are the lease holders, so that the others wait for them.
   */
  #leaveAlone(): void {
    if (this.#isOver) return
    const { clients, judge, leader } = this.#cluster
    const old = this.#cluster.machineOf(leader)
    const { holders } = judge.leases
    if (old === undefined || holders.size === 0) {
      return this.#later(LEASELESS_MS, () => this.#leaveAlone())
    }
    const { network, coverage } = this.#world
    coverage.hit('network: leader cut off')
    const shuffledNames = shuffled(clients, this.#random).map(({ name }) => name)
    const half = shuffledNames
      .toSorted((a, b) => Number(holders.has(b)) - Number(holders.has(a)))
      .slice(0, Math.ceil(clients.length / 2))
    const isAlone = this.#random.below(3) > 0
    const others = this.#names.filter((name) => name !== old.name)
    network.partition([
      [old.name, ...half],
      others.filter((name) => !isAlone || !half.includes(name)),
    ])
    this.#healLater(ELECTION_MS)
    if (this.#random.below(4) === 0) return
    // The others see their connections end and elect at once. The old leader has not noticed.
    for (const { process, host, name } of this.#cluster.replicas) {
      if (name !== old.name && process.isRunning && !process.isPaused) host?.peerDown(old.name)
    }
  }

  /** Delays a client's responses, and cuts it off by the time they arrive. */
  #mute(): void {
    const { network, coverage } = this.#world
    const machine = this.#anyClient()
    if (machine === undefined) return
    coverage.hit('network: client mute')
    const { replicas } = this.#cluster
    const lateMs = LATE_MS_MIN + this.#random.below(LATE_MS_MAX - LATE_MS_MIN + 1)
    for (const { name } of replicas) network.clog(name, machine.name, lateMs)
    this.#later(lateMs, () => {
      if (this.#isOver) return
      for (const { name } of replicas) network.cut(machine.name, name)
      this.#healLater(ELECTION_MS)
    })
  }

  /** Heals the network later, unless it has been cut again since. */
  #healLater(msMin = 0): void {
    const number = ++this.#cuts
    const { clock } = this.#world
    clock.schedule(clock.now() + msMin + this.#random.below(1_500), () => {
      if (number === this.#cuts) this.#world.network.heal()
    })
  }

  #clog(): void {
    const names = this.#names
    const ms = 50 + this.#random.below(600)
    this.#world.network.clog(this.#pick(names) ?? '', this.#pick(names) ?? '', ms)
  }

  /** Tells two machines that their connection has ended. */
  #disconnect(): void {
    const { replicas, clients } = this.#cluster
    const replica = this.#anyReplica()
    const other = this.#pick([...replicas, ...clients])
    if (replica === undefined || other === undefined || replica === other) return
    this.#world.coverage.hit('connection lost')
    for (const [one, peer] of [
      [replica, other],
      [other, replica],
    ] as const) {
      if (one.process.isRunning && !one.process.isPaused) one.host?.peerDown(peer.name)
    }
  }

  /** Has probes tell some replicas that the leader's machine is down, although it is well. */
  #misjudge(): void {
    const leader = this.#cluster.machineOf(this.#cluster.leader)
    if (leader === undefined) return
    this.#world.coverage.hit('false verdict')
    for (const { process, host, name } of this.#cluster.replicas) {
      const isWrong = name !== leader.name && this.#random.below(4) > 0
      if (isWrong && process.isRunning && !process.isPaused) host?.replica?.peerDown(leader.name)
    }
  }

  // ---- members

  #transfer(): void {
    const { leader } = this.#cluster
    const to = this.#pick(leader?.membership.voters ?? [])
    if (to !== undefined) leader?.transfer(to)
  }

  #loseDisk(): void {
    const machine = this.#anyReplica()
    if (this.#isLost || machine === undefined || !this.#cluster.mayLose(machine)) return
    this.#cluster.loseDisk(machine, ++this.#disks)
    this.#later(900, () => restart(machine))
  }

  /** Acts as an operator who pins a node as a voter or non-voter, or removes the pin. */
  #pin(): void {
    const { leader, options } = this.#cluster
    const machine = this.#pick(this.#cluster.replicas)
    // Fewer voters tolerate fewer lost disks, and the other faults do not account for that.
    const areDisksLost = options.features.has('lost disks')
    const types = areDisksLost ? (['add', 'promote'] as const) : PINS
    const type = this.#pick(types)
    if (leader === undefined || machine === undefined || type === undefined) return
    const change = { type, node: machine.name as NodeId }
    leader.serve('operator', [{ request: { type: 'change-members', change } }], ([answer]) => {
      this.#world.coverage.hit(`pin ${type}: ${answer?.type}`)
    })
  }

  /** Removes the pins of all nodes. */
  unpin(): void {
    const { leader, replicas } = this.#cluster
    for (const { name } of replicas) {
      const change = { type: 'add', node: name as NodeId } as const
      leader?.serve('operator', [{ request: { type: 'change-members', change } }], () => {})
    }
  }

  /**
   * Destroys the disks of a majority of the voters. Later the state is restored from a backup or
   * from a surviving replica, and the wiped machines return.
   *
   * @param backup - an earlier backup, if there is one
   */
  loseMajority(backup: Uint8Array | undefined): void {
    const { voters, replicas, judge, group } = this.#cluster
    const count = Math.floor(judge.group(group).membership.voters.length / 2) + 1
    const lost = shuffled(voters, this.#random).slice(0, count)
    const isLeft = (machine: ReplicaMachine): boolean =>
      !lost.includes(machine) && this.#cluster.readOwnState(machine) !== undefined
    if (this.#isLost || (backup === undefined && !replicas.some(isLeft))) return
    this.#isLost = true
    this.#world.coverage.hit('majority lost')
    for (const machine of lost) this.#cluster.loseDisk(machine, ++this.#disks)
    const { clock } = this.#world
    clock.schedule(clock.now() + 300 + this.#random.below(1_000), () => {
      this.#restore(backup)
      this.#isLost = false
      for (const machine of lost) this.#later(1_000, () => restart(machine))
    })
  }

  #restore(backup: Uint8Array | undefined): void {
    const { replicas } = this.#cluster
    const { coverage } = this.#world
    const own = replicas
      .map((machine) => ({ machine, state: this.#cluster.readOwnState(machine) }))
      .filter(({ state }) => state !== undefined)
    const hasNone = backup === undefined
    const survivor = this.#random.below(3) === 0 || hasNone ? this.#pick(own) : undefined
    const machine = survivor?.machine ?? this.#pick(replicas)
    const state = survivor?.state ?? backup
    if (machine === undefined || state === undefined) {
      throw new Error('there is nothing to restore from')
    }
    coverage.hit(survivor === undefined ? 'restored a backup' : 'restored what a survivor had')
    this.#cluster.restore(machine, state)
    if (this.#random.below(2) === 0) this.#cutOffHolders()
  }

  /**
   * Partitions the lease holders with the lost majority, so that they do not learn of the restore.
   */
  #cutOffHolders(): void {
    if (this.#isOver) return
    const { replicas, judge } = this.#cluster
    const { network, coverage } = this.#world
    for (const holder of judge.leases.holders) {
      coverage.hit('network: holder cut off')
      for (const { name } of replicas) network.cut(holder, name)
    }
    this.#healLater(2 * ELECTION_MS)
  }

  /** Stops injecting faults, heals the network, and resumes or restarts all machines. */
  stop(): void {
    this.#isOver = true
    this.#cuts++
    const { network } = this.#world
    network.heal()
    network.setFaults(CALM)
    const { replicas, clients } = this.#cluster
    for (const { process } of [...replicas, ...clients]) process.resume()
    for (const machine of [...replicas, ...clients]) restart(machine)
  }
}

const PINS = ['add', 'promote', 'demote', 'remove'] as const

function restart({ process }: ReplicaMachine | ClientMachine): void {
  if (!process.isRunning) process.restart()
}

function shuffled<T>(values: readonly T[], random: World['random']): readonly T[] {
  const left = [...values]
  const mixed: T[] = []
  while (left.length > 0) mixed.push(...left.splice(random.below(left.length), 1))
  return mixed
}
