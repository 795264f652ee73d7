import type { CommandContext } from '@mycelium/component/cli'
import type { CommandResult } from '../node-client.ts'
import type { DrillNode } from './drill-node.ts'
import { DrillFailedError, until } from './until.ts'

/** Timeouts for steps without a guaranteed time. Only a fault should exceed them. */
const START_MS_MAX = 60_000
const VOTERS_MS_MAX = 60_000

type Members = CommandResult<'members.list'>

export interface FormationInit {
  readonly nodes: readonly DrillNode[]
  /** The factor by which time limits are multiplied. */
  readonly slack: number
}

/** The daemons of a drill, which replicate the shared state together. */
export class Formation {
  readonly nodes: readonly DrillNode[]
  readonly #slack: number
  readonly #context: Pick<CommandContext, 'signal' | 'progress'>

  constructor(
    context: Pick<CommandContext, 'signal' | 'progress'>,
    { nodes, slack }: FormationInit,
  ) {
    this.#context = context
    this.nodes = nodes
    this.#slack = slack
  }

  /** Forms the network, and waits until its voters are in place. */
  async form(): Promise<void> {
    await this.gather()
    const ms = await this.waitVoters()
    this.#context.progress(`formed: ${this.nodes.length} voters after ${ms} ms`)
  }

  /**
   * The first node creates a network, and the others join.
   * @param stateless - the light nodes
   */
  async gather(stateless: readonly DrillNode[] = []): Promise<void> {
    const [founder, ...others] = this.nodes
    if (!founder) return
    await founder.found('drill')
    founder.up()
    await this.waitReady([founder])
    for (const node of others) {
      const kind = stateless.includes(node) ? ({ nodeType: 'rhizomorph' } as const) : {}
      const { token } = await founder.command('token.create', kind)
      await node.join(token)
      node.up()
    }
  }

  async leader(): Promise<DrillNode> {
    let found: DrillNode | undefined
    await this.wait(async () => {
      for (const node of this.nodes) {
        const status = await node.look()
        if (status?.primary.isLeader) found = node
      }
      return found === undefined ? 'there is no leader' : undefined
    }, 'finding the leader')
    if (found === undefined) throw new DrillFailedError('there is no leader')
    return found
  }

  /** Returns how many elections the running daemons have called for after unanswered probes. */
  async probeElections(): Promise<number> {
    const all = await Promise.all(this.nodes.map((node) => node.look()))
    return all.reduce((sum, status) => sum + (status?.primary.probeElections?.started ?? 0), 0)
  }

  /** Waits until as many nodes as possible are active voters. Returns the milliseconds taken. */
  async waitVoters(): Promise<number> {
    return await this.wait(
      async () => {
        const statuses = await Promise.all(this.nodes.map((node) => node.look()))
        const leader = this.nodes[statuses.findIndex((status) => status?.primary.isLeader)]
        if (leader === undefined) return 'there is no leader'
        const members = await leader.command('members.list', {}).catch(() => undefined)
        return members === undefined ? 'the leader does not respond' : this.#missingIn(members)
      },
      'all nodes voting',
      VOTERS_MS_MAX,
    )
  }

  /** Like {@link until}, with `timeoutMs` multiplied by the slack. */
  async wait(
    look: () => Promise<string | undefined>,
    what: string,
    timeoutMs: number = START_MS_MAX,
  ): Promise<number> {
    const { signal } = this.#context
    return await until(look, { signal, timeoutMs: timeoutMs * this.#slack, what })
  }

  #missingIn({ members }: Members): string | undefined {
    const voters = members.filter(({ role, isActive }) => role !== 'learner' && isActive)
    const names = new Set(voters.map(({ node }) => node))
    const missing = this.nodes.filter(({ id }) => !names.has(id))
    // The number of voters is odd, so with an even number of nodes one is a learner.
    const followers = (this.nodes.length + 1) % 2
    if (missing.length > followers) return `not ${missing.map(({ name }) => name).join(', ')}`
    // A replica that lost its disk remains a member until it is replaced.
    return members.length === this.nodes.length ? undefined : `${members.length} members`
  }

  /** Waits until the daemons of these nodes are ready. */
  async waitReady(nodes: readonly DrillNode[]): Promise<void> {
    await this.wait(async () => {
      const statuses = await Promise.all(nodes.map((node) => node.look()))
      const missing = statuses.find((status) => !status?.isReady)
      return statuses.every((status) => status?.isReady)
        ? undefined
        : (missing?.message ?? 'no answer')
    }, 'the start of a node')
  }
}
