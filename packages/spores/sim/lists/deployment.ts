/** The members of one seed, their links, and the checks of every removal. */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import type { RaftStatus } from '@mycelium/raft'
import type { World } from '@mycelium/simulator'
import { nodesOf } from '../../src/core/membership/listing.ts'
import { Judge } from '../pair/judge.ts'
import { type Life, Member } from './member.ts'

const MEMBERS = 7
const POLL_INTERVAL_MS = 50
/** The longest that a step may take. A silent voter would be replaced after 60 s. */
const STEP_MS_MAX = 55_000
/** The longest that the simulated library takes to move a replica. */
const MOVE_MS_MAX = 6_000

export class Deployment {
  readonly world: World
  readonly members: readonly Member[]
  readonly #judge: Judge
  /** When the replicas of each leaving member will have moved. */
  readonly #movedAt = new Map<NodeId, number>()
  /** The newest configuration that is not a joint one. */
  #group: Pick<RaftStatus, 'applied' | 'membership'> | undefined
  #written = 0

  constructor(world: World, syncMsMax: number) {
    this.world = world
    this.#judge = new Judge(world.coverage)
    const deps = { world, syncMsMax, judge: this.#judge, hold: this.#hold.bind(this) }
    this.members = Array.from({ length: MEMBERS }, (_, at) => new Member(deps, `m${at}` as NodeId))
  }

  get voters(): readonly NodeId[] {
    return nodesOf(this.#group?.membership.voters ?? [])
  }

  get replicas(): readonly NodeId[] {
    return [...this.voters, ...nodesOf(this.#group?.membership.learners ?? [])]
  }

  #hold(leaving: readonly NodeId[]): string | undefined {
    const { clock, random } = this.world
    for (const node of leaving) {
      if (!this.#movedAt.has(node)) this.#movedAt.set(node, clock.now() + random.below(MOVE_MS_MAX))
    }
    return leaving.every((node) => this.#hasMoved(node)) ? undefined : 'a replica is moving'
  }

  #hasMoved(node: NodeId): boolean {
    return this.world.clock.now() >= (this.#movedAt.get(node) ?? Infinity)
  }

  /** Stops a member without warning. The others see its connections end. */
  crash(member: Member): void {
    member.crash()
    for (const { life } of this.members) life?.setConnected(member.node, false)
  }

  /** Stops a member for good, and deletes its directory. */
  destroy(member: Member): void {
    this.crash(member)
    member.wipe()
    this.#movedAt.delete(member.node)
  }

  /** Advances time until the promise settles. */
  async during<T>(what: string, promise: Promise<T>, msMax: number = STEP_MS_MAX): Promise<T> {
    let isSettled = false
    const settle = (): void => void (isSettled = true)
    promise.then(settle, settle)
    for (let ms = 0; !isSettled; ms += POLL_INTERVAL_MS) {
      if (ms >= msMax) assert.fail(`${what} takes too long\n${this.#describe()}`)
      await this.#step()
    }
    return await promise
  }

  /** Reads the last acknowledged value through a member, and writes the next. */
  async expectService(member: Member): Promise<void> {
    const { client } = lifeOf(member)
    const failed = (error: Error): never => assert.fail(`${error.message}\n${this.#describe()}`)
    const found = await this.during('a read', client.get('count').catch(failed))
    assert.equal(found?.value[0] ?? 0, this.#written, 'an acknowledged write is lost')
    const put = { type: 'put', key: 'count', value: Uint8Array.of(this.#written + 1) } as const
    await this.during('a write', client.transact({ compare: [], success: [put] }).catch(failed))
    this.#written++
  }

  async #step(): Promise<void> {
    this.#connect()
    await this.world.clock.advance(POLL_INTERVAL_MS)
    this.#judge.check()
    for (const { life } of this.members) if (life) this.#follow(life.replica.raft.status())
  }

  /** Each direction between two members that accept each other comes up after its own delay. */
  #connect(): void {
    for (const { node, life } of this.members) {
      for (const other of this.members) {
        const isAccepted = life?.pinned.has(other.node) && other.life?.pinned.has(node)
        if (isAccepted && this.world.random.below(4) === 0) life?.setConnected(other.node, true)
      }
    }
  }

  #follow(status: RaftStatus): void {
    const { applied, membership } = status
    if (applied <= (this.#group?.applied ?? 0) || membership.votersOutgoing.length > 0) return
    const { voters, replicas } = this
    const ids = [this.#group?.membership.voters, this.#group?.membership.learners].flat()
    this.#group = status
    for (const node of replicas.filter((one) => !this.replicas.includes(one))) {
      // The entry of an emptied directory may go before that of the new one comes.
      const id = this.members.find((one) => one.node === node)?.life?.replica.raft.id
      if (id !== undefined && !ids.includes(id)) continue
      const without = this.members.filter(
        (one) => voters.includes(one.node) && !one.list.includes(node),
      )
      assert.ok(2 * without.length > voters.length, `a majority still lists ${node}`)
      assert.ok(this.#hasMoved(node), `${node} was removed before its replicas had moved`)
      this.world.coverage.hit(voters.includes(node) ? 'voter removed' : 'learner removed')
    }
  }

  #describe(): string {
    const lines = this.members.flatMap(({ node, list, life }) => {
      if (life === undefined) return []
      const { role, membership } = life.replica.raft.status()
      const group = JSON.stringify(membership)
      return `${node} [${list.join()}] ${role} ${group}: ${life.roster.obstacle}`
    })
    return lines.join('\n')
  }
}

export function lifeOf({ node, life }: Member): Life {
  return life ?? assert.fail(`${node} is not running`)
}
