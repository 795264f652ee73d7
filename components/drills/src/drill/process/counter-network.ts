import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { sampleModule } from '@mycelium/processes'
import type { ProcessView } from '@mycelium/processes/component'
import { DrillNode } from '../drill-node.ts'
import type { FailoverDeps } from '../failover.ts'
import { Formation } from '../formation.ts'
import { DrillFailedError } from '../until.ts'
import type { Wire } from '../wire.ts'

/** The entry node, three nodes with replicas, and a spare one. */
export const MACHINE_COUNT = 5
const NAME = 'counter'
/** The counter's address in the entry node's network namespace. */
export const COUNTER_ADDRESS = { host: '127.0.0.1', port: 7_000 } as const

export type ProcessDeps = Pick<FailoverDeps, 'folder' | 'signal' | 'note'>

/** The nodes of the replicas in each role. */
export type Roles = Readonly<Record<'leader' | 'follower', readonly DrillNode[]>>

/**
 * Five daemons that run the sample counter. Clients enter at a full node that takes no replica, so
 * their connections can outlive any replica. The others are light nodes.
 */
export class CounterNetwork implements AsyncDisposable {
  readonly formation: Formation
  /** A wrapper command that runs a program on the entry node's machine. */
  readonly entryPrefix: readonly string[]
  readonly #entry: DrillNode
  readonly #file: string

  constructor({ folder, signal, note: progress }: ProcessDeps, wire: Wire, slack: number) {
    const [first, ...others] = wire.places
    if (!first?.signalAll)
      throw new Error(`the drill needs network namespaces, but runs ${wire.description}`)
    const entry = { ...first, prefix: [...first.prefix, 'env', 'MYCELIUM_PROCESS_REPLICAS=0'] }
    const args = ['--no-vms']
    const nodes = [entry, ...others].map(
      (place, at) => new DrillNode({ name: `node-${at + 1}`, place, folder, signal, args }),
    )
    this.formation = new Formation({ signal, progress }, { nodes, slack })
    this.entryPrefix = first.prefix
    this.#entry = nodes[0]!
    this.#file = join(folder, `${NAME}.wasm`)
  }

  /** Forms the network, and starts the counter. */
  async start(): Promise<void> {
    const { nodes } = this.formation
    const { host, port } = COUNTER_ADDRESS
    await writeFile(this.#file, await sampleModule('counter'))
    await this.formation.gather(nodes.slice(1))
    await this.formation.waitReady(nodes)
    const options = ['--listen', `${host}:${port}`, '--memory', '16m']
    await this.#entry.type(['process', 'run', this.#file, ...options])
  }

  /** Waits until three replicas have caught up, of which none is on the node that is `dead`. */
  async waitHealthy(dead?: DrillNode): Promise<Roles> {
    const nodes = this.formation.nodes.filter((node) => node !== dead)
    await this.formation.waitReady(nodes)
    let replicas: ProcessView['replicas'] = []
    const nodesIn = (role: keyof Roles): DrillNode[] =>
      nodes.filter(({ id }) => replicas.some((one) => one.node === id && one.role === role))
    await this.formation.wait(async () => {
      // The client goes on, so each replica is compared with the foremost one of the last poll.
      const positions = replicas.map(({ position = 0 }) => position)
      const goal = positions.length > 0 ? Math.max(...positions) : Infinity
      const view = await this.#view()
      if (typeof view === 'string') return view
      if (view.outvoted.length > 0) throw new DrillFailedError('a replica was outvoted')
      if (view.state !== 'running') return view.message
      replicas = view.replicas
      if (nodesIn('leader').length !== 1) return 'there is no single leader'
      if (nodesIn('follower').length !== 2 || replicas.length > 3) return 'a replica is moving'
      return replicas.some(({ position = 0 }) => position < goal) ? 'one is behind' : undefined
    }, 'regaining three replicas')
    return { leader: nodesIn('leader'), follower: nodesIn('follower') }
  }

  /** Moves a node's replica to the spare node. */
  async moveFrom({ id }: DrillNode): Promise<void> {
    await this.#entry.command('process.move', { name: NAME, from: id })
  }

  /** Kills all daemons. They are paused first, so that none sees another die. */
  async cutPower(): Promise<void> {
    const { nodes } = this.formation
    for (const node of nodes) node.freeze(true)
    await Promise.all(nodes.map((node) => node.killDaemon()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cutPower()
  }

  /** Returns the counter as `process list` shows it, or the reason why it is not shown. */
  async #view(): Promise<ProcessView | string> {
    try {
      return (await this.#entry.command('process.list', {})).processes[0] ?? 'there is no process'
    } catch (error) {
      if (error instanceof DrillFailedError) return error.message
      throw error
    }
  }
}
