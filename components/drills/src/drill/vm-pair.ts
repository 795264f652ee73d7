import { mkdir } from 'node:fs/promises'
import type { DrillNode } from './drill-node.ts'
import type { Formation } from './formation.ts'
import type { TwoHosts } from './victim-turns.ts'

/** Two voters that host a VM, a witness directory, and a light node as the gateway. */
export class VmPair implements TwoHosts {
  readonly #formation: Formation
  readonly hosts: readonly [DrillNode, DrillNode]
  readonly #gateway: DrillNode

  constructor(formation: Formation) {
    const [one, other, gateway] = formation.nodes
    if (!one || !other || !gateway) throw new TypeError('formation must have three nodes')
    this.#formation = formation
    this.hosts = [one, other]
    this.#gateway = gateway
  }

  /** A node that may create and migrate VMs, which the gateway may not. */
  get authority(): DrillNode {
    return this.hosts[0]
  }

  /**
   * Forms the network.
   * @param folder - the witness directory to create
   */
  async form(folder: string): Promise<void> {
    await this.#formation.gather([this.#gateway])
    await this.#formation.wait(async () => {
      const statuses = await Promise.all(this.#formation.nodes.map((node) => node.look()))
      const areThere =
        statuses.every((status) => status?.isReady) && statuses[0]?.primary.learners === 1
      return areThere ? undefined : statuses.map((status) => status?.message).join('; ')
    }, 'the start of the nodes')
    await mkdir(folder)
    await this.authority.command('place.add', { url: folder })
    await this.waitHealthy()
  }

  /** Waits until both machines report that the failure of either is tolerated. */
  async waitHealthy(): Promise<void> {
    await this.#formation.wait(async () => {
      for (const node of this.hosts) {
        const { pair, message = 'no answer' } = (await node.look())?.primary ?? {}
        if (pair?.mayDie.length !== 2) return `${node.name}: ${message}`
      }
      return undefined
    }, 'regaining fault tolerance')
  }
}
