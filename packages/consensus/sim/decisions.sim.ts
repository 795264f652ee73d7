/**
 * Simulates 2 to 7 whole members, f of them Byzantine, with message loss, partitions, crashes
 * between any two writes, and clock jumps. After the faults end, it expects three more heights,
 * every call settled, and one state everywhere. In every tenth seed more than f are Byzantine, and
 * a fork must then prove f+1 of them faulty. In every twentieth, honest members lose their
 * directories one after another, beside a Byzantine member.
 */
import { areEqual } from '@mycelium/identity/core'
import type { NodeId } from '@mycelium/interface'
import {
  chooseSwarm,
  createWorld,
  RELIABLE_NETWORK,
  type SimulationResult,
  type World,
} from '@mycelium/simulator'
import { DAY_MS, HOUR_MS } from '../src/constants.ts'
import { equivocationsAmong } from '../src/core/evidence.ts'
import type { LogGenesis } from '../src/core/lineage.ts'
import {
  encodeMemberChange,
  faultsMaxOf,
  sortSeats,
  type MemberChange,
  type Seat,
} from '../src/core/members.ts'
import { decodeMessage } from '../src/core/messages.ts'
import { decodeResultMessage, RESULT_MARK } from '../src/core/results/messages.ts'
import { createSeat } from '../src/documents.ts'
import { History } from '../src/history.ts'
import { Machine, VIEW_MS, type Keys, type Site } from './decisions/machine.ts'
import { FORBIDDEN, Oracle } from './decisions/oracle.ts'
import { VOTING_TRICKS, VotingLiars } from './decisions/byzantine-voters.ts'
import { WorkingLiars } from './decisions/byzantine-workers.ts'
import { authorOf, compute, crypto } from './results/record.ts'

export const name = 'decisions'

const WILD_MS = 3_000
const CALM_MS_MAX = 90_000
const FAULTS = [
  'loss',
  'slowness',
  'cuts',
  'crashes',
  'rumours',
  'clocks',
  'days',
  'members',
  'results',
  'silence',
] as const

export async function simulate(seed: number): Promise<SimulationResult> {
  const world = createWorld({ seed })
  await new Scenario(world, { isOverrun: seed % 10 === 0, hasLosses: seed % 20 === 3 }).run()
  return world.result()
}

const seatOf = ({ signer, voteSigner }: Keys): Seat =>
  createSeat({ signer, votes: { signer: voteSigner } })

class Scenario implements Site {
  readonly oracle: Oracle
  readonly genesis: LogGenesis
  readonly nodes: readonly NodeId[]
  readonly #world: World
  readonly #faults: ReadonlySet<(typeof FAULTS)[number]>
  /** With the fault `members`, the last machine is not a founder. */
  readonly #machines: readonly Machine[]
  readonly #voting: VotingLiars
  readonly #working: WorkingLiars
  readonly #hasLosses: boolean
  #isWild = true
  #areLiarsSilent: boolean

  constructor(world: World, { isOverrun, hasLosses }: Record<'isOverrun' | 'hasLosses', boolean>) {
    const { random, clock } = world
    const counts = hasLosses ? [4, 6] : [2, 3, 4, 4, 4, 4, 4, 4, 5, 5, 6, 7]
    const count = isOverrun ? 4 : counts[random.below(counts.length)]!
    this.#hasLosses = hasLosses
    this.#world = world
    const faults = FAULTS.filter((fault) => !hasLosses || fault !== 'members')
    this.#faults = chooseSwarm(world, isOverrun ? (['cuts', 'crashes'] as const) : faults)
    const keys = Array.from({ length: count + Number(this.#faults.has('members')) }, () => ({
      ...authorOf(random.below(2 ** 32)),
      voteSigner: authorOf(random.below(2 ** 32)).signer,
    }))
    const liars = keys.slice(0, faultsMaxOf(count) + Number(isOverrun))
    const founders = sortSeats(keys.slice(0, count).map(seatOf))
    this.genesis = {
      name,
      foundedAt: clock.unixMs(),
      founders,
      previous: undefined,
      data: new Uint8Array(),
    }
    this.nodes = keys.map(({ node }) => node)
    this.oracle = new Oracle(world, this.genesis, this.nodes.slice(0, liars.length))
    this.#machines = keys.slice(liars.length).map((one) => new Machine(this, one))
    const tricks = isOverrun ? new Set(['hoarding']) : chooseSwarm(world, VOTING_TRICKS)
    this.#voting = new VotingLiars(this.oracle, keys, tricks)
    this.#working = new WorkingLiars(this.oracle, liars)
    this.#areLiarsSilent = liars.length === 0
  }

  overhear(from: NodeId, bytes: Uint8Array): void {
    if (bytes[0] === RESULT_MARK) {
      const message = decodeResultMessage(bytes)
      if (message.type === 'reveal') this.oracle.seeOpening(message.opening.body)
      if (!this.#areLiarsSilent) this.#working.hear(message)
      return
    }
    const message = decodeMessage(bytes)
    if (message.type === 'want' || message.type === 'ask') this.#world.coverage.hit(message.type)
    const isNew = !('vote' in message) || this.oracle.seeVote(from, message)
    if (isNew && !this.#areLiarsSilent) this.#voting.hear(from, message)
  }

  atWrite(machine: Machine): void {
    const { oracle } = this
    if (!this.#isWild || !this.#faults.has('crashes') || !oracle.oneIn(30)) return
    const isAll = oracle.oneIn(3)
    if (isAll) this.#world.coverage.hit('all crashed')
    for (const one of isAll ? this.#machines : [machine]) one.crash(oracle.pick([1, 50, VIEW_MS]))
  }

  async run(): Promise<void> {
    const { clock, network } = this.#world
    const { oracle } = this
    this.#planWork()
    this.#planFaults()
    clock.schedule(WILD_MS + 1, () => (this.#isWild = false))
    await this.#until('time passes', () => !this.#isWild || oracle.forkedHeight !== undefined)
    if (oracle.isOverrun) return await this.#checkFork()
    this.#areLiarsSilent ||= this.#faults.has('silence')
    network.heal()
    network.setFaults(RELIABLE_NETWORK)
    await this.#until('all start', () => this.#machines.every(({ member }) => member !== undefined))
    // With four members, the Byzantine one can now withhold the quorum, so only safety is promised.
    if (this.#hasLosses && this.genesis.founders.length === 4) return await this.#offerSeats()
    for (const machine of this.#machines) this.#reseat(machine)
    if (this.#hasLosses) await this.#loseInTurn()
    for (const key of ['first', 'second', 'third']) {
      let isDecided = false
      const options = { expiresAt: oracle.time + DAY_MS }
      oracle.pick(this.#machines).call(async (member) => {
        isDecided = oracle.isDecided(
          (await member.decide({ key, data: new Uint8Array() }, options)).id,
        )
      })
      await this.#until(`the ${key} height after the calm is decided`, () => isDecided)
    }
    await this.#until('every call settles', () =>
      this.#machines.every((it) => it.openCalls.size === 0),
    )
    this.#areLiarsSilent = true
    await this.#checkEqual()
  }

  #planWork(): void {
    const { oracle } = this
    const data = Uint8Array.of(1)
    for (const latestMs of [20, WILD_MS / 2, WILD_MS]) {
      const key = oracle.pick(['a', 'a', 'a', 'a', 'a', 'slow', 'b', FORBIDDEN])
      this.#sometime((one) => one.call((member) => member.decide({ key, data })), latestMs)
    }
    if (this.#faults.has('members')) this.#sometime((one) => this.#changeMembers(one))
    if (!this.#faults.has('results')) return
    const verify = (one: Machine): void =>
      one.call(async (member) => {
        const options = { timeoutMs: 8_000, patienceMs: 200, peers: oracle.liars }
        const { output } = await member.verifyFinally({ program: 'p', input: data }, options)
        oracle.demand(areEqual(output, compute(data)), 'S2: a wrong result is final')
      })
    this.#sometime(verify)
    this.#sometime(oracle.pick([verify, () => this.#working.ask(), () => {}]))
  }

  #planFaults(): void {
    const { oracle } = this
    const { clock, network, random, coverage } = this.#world
    const faults = this.#faults
    const lossPerMille = faults.has('loss') ? random.below(300) : 0
    const delayMsMax = 20 + random.below(faults.has('slowness') ? VIEW_MS : 40)
    network.setFaults({ lossPerMille, delayMsMax, duplicationPerMille: 10, reorders: true })
    const atCalm = (mend: () => void): unknown => clock.schedule(WILD_MS, mend)

    if (oracle.isOverrun)
      network.partition(this.#machines.map(({ keys }) => [keys.node, ...oracle.liars]))
    for (let count = 0; count < 3; count++) {
      const sides = [0, 1].map(() => [...oracle.liars])
      for (const { keys } of this.#machines) oracle.pick(sides).push(keys.node)
      if (faults.has('cuts')) this.#sometime(() => network.partition(sides))
      if (!faults.has('rumours')) continue
      this.#sometime((one) => {
        const peer = oracle.pick(this.nodes.filter((node) => node !== one.keys.node))
        one.tell('peer:down', { peer })
        atCalm(() => one.tell('peer:up', { peer }))
      })
    }
    if (faults.has('clocks')) {
      this.#sometime(({ process }) => {
        const byMs = oracle.pick([-DAY_MS, -HOUR_MS, HOUR_MS, 40 * DAY_MS])
        process.leapClock(10 * VIEW_MS)
        process.setWallClock(byMs - 10 * VIEW_MS)
        atCalm(() => process.setWallClock(-byMs))
      })
    } else if (faults.has('days')) {
      this.#sometime(() => {
        oracle.leaptMs = oracle.pick([1, 3, 33]) * DAY_MS
        for (const { process } of this.#machines) process.setWallClock(oracle.leaptMs)
      })
    }
    if (!this.#hasLosses && (this.nodes.length !== 3 || faults.has('members'))) return
    coverage.hit('folder lost')
    this.#sometime((one) => this.#loseFolder(one))
  }

  #loseFolder(machine: Machine): void {
    this.oracle.seeLoss(machine.keys.node)
    machine.loseFolder(authorOf(this.#world.random.below(2 ** 32)).signer)
  }

  /** Lets the emptied member ask for its seat for a while, whether or not it is decided. */
  async #offerSeats(): Promise<void> {
    const { clock } = this.#world
    for (const machine of this.#machines) this.#reseat(machine)
    let isOver = false
    clock.schedule(clock.now() + WILD_MS, () => (isOver = true))
    await this.#until('time passes', () => isOver)
  }

  /** Empties two more directories, each after the one before has its vote again. */
  async #loseInTurn(): Promise<void> {
    const machines = this.#machines
    for (const next of [...machines.slice(0, 2), undefined]) {
      await this.#until('the emptied member votes again', () => {
        for (const one of machines) if (one.openCalls.size === 0) this.#reseat(one)
        return machines.every(({ member }) => member?.status.role === 'member')
      })
      if (next !== undefined) this.#loseFolder(next)
    }
    this.#world.coverage.hit('folders lost in turn')
  }

  /** This keeps the number of Byzantine members at or below f. */
  #changeMembers(machine: Machine): void {
    const changes: MemberChange[] = [{ type: 'seat', seat: seatOf(this.#machines.at(-1)!.keys) }]
    for (const node of this.oracle.liars)
      changes.push({ type: this.oracle.pick(['remove', 'pardon']), node })
    machine.call((member) => member.decide(encodeMemberChange(this.oracle.pick(changes))))
  }

  #reseat(machine: Machine): void {
    if (machine.member?.status.role !== 'unseated') return
    const seat = seatOf({ ...machine.keys, voteSigner: machine.votes.signer })
    machine.call((member) => member.decide(encodeMemberChange({ type: 'seat', seat })))
  }

  async #checkEqual(): Promise<void> {
    const { ledger } = this.oracle
    const members = this.#machines.map(({ member }) => member!)
    await this.#until('all catch up', () =>
      members.every(({ status }) => status.height >= ledger.height && status.view === 1),
    )
    const standings = JSON.stringify(ledger.trust.snapshot().pages.map(([{ trust }]) => trust))
    for (const state of members.map((member) => member.lastState())) {
      const isEqual =
        state.value === ledger.value &&
        JSON.stringify(state.standings.map(({ trust }) => trust)) === standings
      if (state.height === ledger.height && !isEqual) throw new Error('S1: the states differ')
    }
  }

  async #checkFork(): Promise<void> {
    const { forkedHeight, ledger, liars } = this.oracle
    if (forkedHeight === undefined) return
    const histories = this.#machines.map(
      ({ votes }) => new History(crypto, votes, () => ledger.roster),
    )
    const votes = await Promise.all(histories.map((history) => history.votesAt(forkedHeight)))
    const found = equivocationsAmong(crypto, ledger.roster, votes.flat())
    const guilty = found.map(({ pair: [vote] }) => ('signer' in vote ? vote.signer : ''))
    if (guilty.sort().join() !== liars.toSorted().join()) throw new Error('A1: liars go free')
    this.#world.coverage.hit('a fork convicts')
  }

  #sometime(act: (machine: Machine) => void, latestMs = WILD_MS - 20): void {
    const { clock, random } = this.#world
    clock.schedule(10 + random.below(latestMs), () => act(this.oracle.pick(this.#machines)))
  }

  async #until(what: string, holds: () => boolean): Promise<void> {
    const { clock } = this.#world
    const { oracle } = this
    const cancel = clock.schedule(CALM_MS_MAX, () =>
      oracle.demand(
        false,
        `L1: not so that ${what}\n${this.#machines.map((it) => it.describe()).join('\n')}`,
      ),
    )
    await clock.runUntil(() => oracle.violation !== undefined || holds())
    cancel()
    if (oracle.violation !== undefined) throw new Error(oracle.violation)
  }
}
