/**
 * Kills the members of `examples/ledger` while they pay each other, and empties the directories of
 * some. It then reads their journals, which hold every vote from before it was sent.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { createSigner, nodeIdOf } from '@mycelium/identity'
import { decisionIn, decodeNote } from '../../packages/consensus/src/core/messages.ts'
import { decodeTransition, STATE_KEY } from '../../packages/consensus/src/service/state-machine.ts'
import { openVoteFolder } from '../../packages/consensus/src/vote-folder.ts'
import { freePorts } from '../../test-support/member-process.ts'
import { Members, type Member, type Project } from './members.ts'

const FIRST_BALANCE = 1e9

/** A decided payment. The test pays each amount only once. */
interface Payment {
  readonly height: number
  readonly from: string
  readonly to: string
  readonly amount: number
}

/** What a member's directory holds. */
interface Journal {
  readonly payments: readonly Payment[]
  /** The heights at which it has signed a vote. */
  readonly votedAt: readonly number[]
  /** The first height that it does not know to be decided. It may have voted up to this one. */
  readonly openHeight: number
}

export async function survivesKills(project: Project): Promise<void> {
  const keys = (await freePorts(4))
    .map((port) => ({ seed: randomBytes(32), listen: `/ip4/127.0.0.1/tcp/${port}` }))
    .map((key) => ({ ...key, id: nodeIdOf(createSigner(key.seed).publicKey) }))
    .sort((one, other) => (one.id < other.id ? -1 : 1))
  const addresses = keys.map(({ listen, id }) => `${listen}/p2p/${id}`)
  const inits = keys.map(({ seed, listen }) => ({
    args: [listen, ...addresses],
    env: { SEED: seed.toString('hex') },
  }))
  await using members = new Members(project, inits)
  const run = new Run(
    members,
    keys.map(({ id }) => id),
  )
  await run.start(members.all)
  for (let kill = 0; kill < project.kills; kill++) {
    await run.payOnAll()
    // The second loss finds the log idle, so the height at which it may have voted stays open.
    if (kill % 3 === 2) await run.settle()
    const victim = kill % 3 === 0 ? run.nextLeader() : members.all[kill % 4]!
    await run.kill(victim)
    if (kill % 3 !== 0) await run.wipe(victim)
    if (kill % 3 !== 2) await run.payOnAll()
    await run.start([victim])
  }
  await run.payOnAll()
  await run.settle()
  for (const member of members.all) await run.kill(member)
  await run.start(members.all)
  for (const member of members.all) await run.kill(member)
  for (const member of members.all) await run.checkAtEnd(member)
}

class Run {
  readonly #members: Members
  readonly #ids: readonly string[]
  /** The amount that each ready member was last asked to pay, or 0. */
  readonly #asked = new Map<Member, number>()
  /** The open height of each member's last lost directory. */
  readonly #lostAt = new Map<Member, number>()
  #amount = 0

  constructor(members: Members, ids: readonly string[]) {
    this.#members = members
    this.#ids = ids
  }

  async start(starting: readonly Member[]): Promise<void> {
    for (const member of starting) member.start()
    await this.#members.until('ready members', () => starting.every((it) => balancesOf(it)))
    for (const member of starting) this.#asked.set(member, 0)
  }

  async kill(member: Member): Promise<void> {
    this.#asked.delete(member)
    await member.kill()
  }

  async wipe(member: Member): Promise<void> {
    this.#lostAt.set(member, (await this.#checkVotes(member)).openHeight)
    member.wipe()
  }

  /** Keeps all running members paying until each has had a new payment acknowledged. */
  async payOnAll(): Promise<void> {
    const since = this.#amount
    await this.#members.until('a payment by each running member', () => {
      const running = [...this.#asked.keys()]
      for (const member of running.filter((it) => this.#isIdle(it))) {
        this.#asked.set(member, ++this.#amount)
        member.send(`${this.#ids[this.#amount % 4]} ${this.#amount}`)
      }
      return running.every((it) => acknowledgedBy(it).some(({ amount }) => amount > since))
    })
  }

  async settle(): Promise<void> {
    await this.#members.until('all payments', () =>
      this.#members.all.every((it) => this.#isIdle(it)),
    )
  }

  /** Returns the leader of the first view after the last acknowledged height. */
  nextLeader(): Member {
    const { all } = this.#members
    const last = Math.max(...all.flatMap(acknowledgedBy).map(({ height }) => height))
    const [height, view] = [last + 1, 1]
    return all[(height + view) % all.length]!
  }

  async checkAtEnd(member: Member): Promise<void> {
    const { payments } = await this.#checkVotes(member)
    for (const [index, payer] of this.#members.all.entries()) {
      for (const { amount, height } of acknowledgedBy(payer)) {
        const expected = { height, from: this.#ids[index], to: this.#ids[amount % 4], amount }
        assert.deepEqual(
          payments.filter((it) => it.amount === amount),
          [expected],
        )
      }
    }
    const balances = Object.fromEntries(this.#ids.map((id) => [id, FIRST_BALANCE]))
    for (const { from, to, amount } of payments) {
      balances[from]! -= amount
      balances[to]! += amount
    }
    assert.deepEqual(balancesOf(member), balances)
  }

  /** Checks that a member has voted with its present directory, and only above its lost one. */
  async #checkVotes(member: Member): Promise<Journal> {
    const journal = await readJournal(member)
    const [first = 0] = journal.votedAt
    const lostAt = this.#lostAt.get(member) ?? 0
    assert.ok(first > lostAt, `its first vote is at ${first}, and it may have voted at ${lostAt}`)
    return journal
  }

  #isIdle(member: Member): boolean {
    const asked = this.#asked.get(member)
    assert.deepEqual(
      member.lines.filter((line) => line.startsWith('failed')),
      [],
    )
    return asked === 0 || acknowledgedBy(member).at(-1)?.amount === asked
  }
}

function acknowledgedBy({ lines }: Member): { amount: number; height: number }[] {
  return lines.flatMap((line) => {
    const [, amount, height] = /^paid (\d+) at height (\d+)$/.exec(line) ?? []
    return amount === undefined ? [] : { amount: Number(amount), height: Number(height) }
  })
}

/** Returns the balances that a member printed when it was last ready. */
function balancesOf({ linesSinceStart }: Member): unknown {
  const line = linesSinceStart.find((it) => it.startsWith('ready '))
  return line && JSON.parse(line.slice('ready '.length))
}

async function readJournal({ directory }: Member): Promise<Journal> {
  await using votes = await openVoteFolder({ folder: join(directory, 'ledger') })
  const payments: Payment[] = []
  const votedAt: number[] = []
  for (let height = 1; ; height++) {
    const notes = (await votes.read(height)).map(decodeNote)
    if (notes.some(({ type }) => type === 'vote')) votedAt.push(height)
    const [, block] = decisionIn(notes) ?? []
    if (block === undefined) return { payments, votedAt, openHeight: height }
    for (const entry of block.entries) {
      if (entry.type !== 'change' || entry.key !== STATE_KEY) continue
      const commands = decodeTransition(entry.data).commands as Pick<Payment, 'to' | 'amount'>[]
      payments.push(...commands.map((command) => ({ ...command, height, from: entry.proposer })))
    }
  }
}
