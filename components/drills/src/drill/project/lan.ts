import { join } from 'node:path'
import type { ProjectView } from '@mycelium/compose/component'
import { DrillBucket } from '../drill-bucket.ts'
import { DrillNode } from '../drill-node.ts'
import { PROTECTED_MS_MAX } from '../failover-options.ts'
import type { FailoverDeps } from '../failover.ts'
import { Formation } from '../formation.ts'
import { waitHealthy } from '../pair-trial.ts'
import { DrillFailedError } from '../until.ts'
import { createWire, type Place, type Wire } from '../wire.ts'
import { prepareShop, SHOP, writeShop } from './shop.ts'

/** The range of virtual IPs. It is in the test subnet, above the machines' addresses. */
export const RANGE = '10.203.0.240-249'

export interface DrillLanDeps extends Pick<FailoverDeps, 'folder' | 'signal' | 'note'> {
  /** A wrapper command for all programs of each machine. */
  readonly prefixes?: readonly (readonly string[])[]
  /** Further arguments for the daemon of each machine. */
  readonly args?: readonly (readonly string[])[]
  /** The data directory of each machine. By default it is in `folder`. */
  readonly dataFolders?: readonly string[]
}

/** What `mycelium deploy -o json` prints. */
export interface Deployed {
  readonly outcome: 'created' | 'changed' | 'unchanged'
  readonly changes: readonly string[]
  readonly project: ProjectView
}

/** The roles of the machines in a project. */
export interface Parts {
  readonly runner: DrillNode
  readonly holder: DrillNode
  /** The project's virtual IP. */
  readonly address: string
}

/** A test LAN: two default nodes, a bucket as their witness, and a laptop with no route to VMs. */
export class DrillLan implements AsyncDisposable {
  readonly formation: Formation
  readonly nodes: readonly [DrillNode, DrillNode]
  readonly laptop: Place
  readonly #deps: DrillLanDeps
  readonly #wire: Wire
  readonly #bucket: DrillBucket

  private constructor(deps: DrillLanDeps, wire: Wire, slack: number) {
    const { folder, signal, note: progress } = deps
    const [one, other, bucket, laptop] = wire.places
    if (!one || !other || !bucket || !laptop?.signalAll) {
      throw new Error(`the drill needs network namespaces, but runs ${wire.description}`)
    }
    const nodeOn = (place: Place, index: number): DrillNode =>
      new DrillNode({
        ...{ name: `node-${index + 1}`, folder, dataFolder: deps.dataFolders?.[index], signal },
        args: deps.args?.[index] ?? [],
        place: { ...place, prefix: [...(deps.prefixes?.[index] ?? []), ...place.prefix] },
      })
    this.nodes = [nodeOn(one, 0), nodeOn(other, 1)]
    this.formation = new Formation({ signal, progress }, { nodes: this.nodes, slack })
    this.laptop = laptop
    this.#deps = deps
    this.#wire = wire
    this.#bucket = new DrillBucket(bucket)
  }

  /**
   * Forms the LAN, and waits until either machine may fail.
   * @param slack - multiplies time limits
   * @param range - the source of virtual IPs, as for `lan range`
   */
  static async form(deps: DrillLanDeps, slack: number, range: string = RANGE): Promise<DrillLan> {
    await using made = new AsyncDisposableStack()
    const lan = made.use(new DrillLan(deps, await createWire(4, deps.signal), slack))
    await lan.#bucket.form(lan.formation)
    await lan.nodes[0].command('house.range', { range })
    deps.note(`formed: 2 machines and a witness; virtual IPs come from ${range}`)
    made.move()
    return lan
  }

  /** See {@link deployShop}. */
  async deployShop(
    at: DrillNode,
    edition: number,
    options: readonly string[] = [],
  ): Promise<Deployed> {
    return await deployShop({ at, edition, options }, this.#deps)
  }

  otherThan(node: DrillNode): DrillNode {
    const [one, other] = this.nodes
    return node === one ? other : one
  }

  /** Pauses or resumes the witness. */
  freezeWitness(isFrozen: boolean): void {
    this.#bucket.freeze(isFrozen)
  }

  /** Waits until both the project's VM and its virtual IP can fail over. */
  async waitProtected(name: string): Promise<Parts> {
    await waitHealthy(this.formation)
    return await waitProtected(this.formation, name)
  }

  /** Kills every process, since guests would outlive their daemons. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.failMachine()))
    await this.#bucket.stop()
    await this.#wire[Symbol.asyncDispose]()
  }
}

/**
 * Deploys the shop through the CLI.
 * @param options - further options for `mycelium deploy`
 */
export async function deployShop(
  { at, edition, options }: { at: DrillNode; edition: number; options: readonly string[] },
  { signal, note, ...deps }: DrillLanDeps,
): Promise<Deployed> {
  const folder = join(deps.folder, SHOP)
  await writeShop(folder, edition)
  const archive = await prepareShop({ signal, onProgress: note })
  const line = ['deploy', folder, '--archive', archive, ...options, '-o', 'json']
  return JSON.parse(await at.type(line)) as Deployed
}

/** Waits until every node reports that a project's VM and its virtual IP can fail over. */
export async function waitProtected(formation: Formation, name: string): Promise<Parts> {
  let parts: Parts | undefined
  const check = async (): Promise<string | undefined> => {
    for (const node of formation.nodes) {
      const { vm } = await node.command('vm.show', { name })
      if (!vm.isProtected) return vm.message
      const { vms } = await node.command('house.list', {})
      const { address, standbys = [], ...published } = vms.find((one) => one.vm === name) ?? {}
      const [runner, holder] = [vm.node, 'holder' in published && published.holder].map((id) =>
        formation.nodes.find((one) => one.id === id),
      )
      if (!runner || !holder || !address) return 'no node holds its virtual IP'
      if (standbys.length === 0) return 'its virtual IP has no standby'
      parts = { runner, holder, address }
    }
    return undefined
  }
  await formation.wait(() => check().catch(String), 'protection', PROTECTED_MS_MAX)
  if (parts === undefined) throw new DrillFailedError(`no node runs ${name}`)
  return parts
}
