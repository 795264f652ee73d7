import { setTimeout } from 'node:timers/promises'
import type { CommandName, CommandOptions, CommandResult } from '../../node-client.ts'
import { DrillNode } from '../drill-node.ts'
import { Formation } from '../formation.ts'
import type { DrillLanDeps } from '../project/lan.ts'
import { createWire, type Place, type Wire } from '../wire.ts'
import type { UpgradeDrillInit } from './options.ts'

export type MachinesInit = Pick<UpgradeDrillInit, 'guest' | 'slack'>

/** How long one daemon may take to answer before the others are asked too. */
const ANSWER_MS = 500

/** A test LAN with three full nodes, and a laptop for the client. */
export class Machines implements AsyncDisposable {
  readonly formation: Formation
  readonly nodes: readonly [DrillNode, DrillNode, DrillNode]
  readonly laptop: Place
  readonly #wire: Wire
  /** The node that has answered last. */
  #preferred: DrillNode

  private constructor(wire: Wire, { guest, slack }: MachinesInit, deps: DrillLanDeps) {
    const { folder, signal, note: progress } = deps
    const [first, second, third, laptop] = wire.places
    if (!first || !second || !third || !laptop?.signalAll)
      throw new Error(`the drill needs network namespaces, but runs ${wire.description}`)
    const nodeAt = (place: Place, name: string): DrillNode => {
      const args = ['--node-name', name, ...(guest ? [] : ['--no-vms'])]
      return new DrillNode({ name, place, folder, signal, args })
    }
    this.nodes = [nodeAt(first, 'node-1'), nodeAt(second, 'node-2'), nodeAt(third, 'node-3')]
    this.formation = new Formation({ signal, progress }, { nodes: this.nodes, slack })
    this.laptop = laptop
    this.#wire = wire
    this.#preferred = this.nodes[0]
  }

  /** Creates the machines, on which nothing runs yet. */
  static async create(init: MachinesInit, deps: DrillLanDeps): Promise<Machines> {
    await using made = new AsyncDisposableStack()
    const machines = new Machines(made.use(await createWire(4, deps.signal)), init, deps)
    made.move()
    return machines
  }

  /** Returns the machine that comes `steps` places after `node`, in a circle. */
  after(node: DrillNode, steps = 1): DrillNode {
    return this.nodes[(this.nodes.indexOf(node) + steps) % this.nodes.length] ?? node
  }

  /**
   * Returns any daemon's answer to a command that only reads. It asks all of them only if one fails
   * or is slow, because they share their CPUs with the guest.
   */
  async ask<Name extends CommandName>(
    name: Name,
    input: CommandOptions<Name>,
  ): Promise<CommandResult<Name>> {
    const askAt = async (node: DrillNode) => ({ node, result: await node.command(name, input) })
    const others = this.nodes.filter((node) => node !== this.#preferred)
    const first = askAt(this.#preferred)
    const prompt = await Promise.race([first.catch(() => undefined), setTimeout(ANSWER_MS)])
    try {
      const { node, result } = prompt ?? (await Promise.any([first, ...others.map(askAt)]))
      this.#preferred = node
      return result
    } catch (error) {
      throw (error as AggregateError).errors[0]
    }
  }

  /** Waits until all three vote, and each is ready and reaches the others. */
  async waitWhole(): Promise<void> {
    await this.formation.waitVoters()
    await this.formation.wait(async () => {
      for (const node of this.nodes) {
        const status = await node.look()
        if (!status?.isReady) return `${node.name}: ${status?.message ?? 'no answer'}`
        if (status.members.some(({ state, isSilent }) => state === 'away' || isSilent))
          return `${node.name} does not reach all others`
      }
      return undefined
    }, 'the readiness of all nodes')
  }

  /** Kills every process, since guests would outlive their daemons. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.failMachine()))
    await this.#wire[Symbol.asyncDispose]()
  }
}
