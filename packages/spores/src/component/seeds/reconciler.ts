import type { ComponentStatus, Finding, NodeContext } from '@mycelium/component'
import { isRevoked, recoveryOf } from '@mycelium/identity'
import type { NodeId, Place } from '@mycelium/interface'
import type { SeedState } from '../../core/discovery/seed-plan.ts'
import { KeyFiles } from '../../discovery/key-files.ts'
import { SeedFiles } from '../../discovery/seed-files.ts'
import { SeedLoop } from '../../discovery/seed-loop.ts'
import { FINDINGS } from '../state/findings.ts'
import type { WithGossip } from '../gossip/running.ts'
import type { PrimaryState } from '../state/running.ts'
import { withAccessFix } from '../witness-records/access-fix.ts'
import type { KnownPlace } from '../witness-records/known-witness.ts'
import type { SeedView } from './describe.ts'

export type SeedContext = NodeContext & PrimaryState & WithGossip

/** Runs one {@link SeedLoop} for each witness that this node can open. It needs no majority. */
export class SeedReconciler implements AsyncDisposable {
  readonly #context: SeedContext
  readonly #loops = new Map<Place, SeedLoop>()

  constructor(context: SeedContext) {
    this.#context = context
  }

  /** Starts and stops loops to match the witness cache. Calls must not overlap. */
  reconcile(): Promise<void> {
    return this.#use(this.#context.keptPlaces.all)
  }

  status(): ComponentStatus {
    const seeds = this.#witnesses.map(({ dropped: _, ...view }): SeedView => view)
    return { fields: seeds.length > 0 ? { seeds } : {} }
  }

  get findings(): Finding[] {
    return this.#witnesses.flatMap(({ witness, dropped }) =>
      dropped.slice(0, 1).map(({ why }) => FINDINGS.seeds({ witness, reason: why })),
    )
  }

  get #witnesses() {
    return this.#context.keptPlaces.all.map(({ record: { url: witness }, place }) => {
      const lack = place === undefined && { failure: 'this node has no credentials for it' }
      const status = place && this.#loops.get(place)?.status
      return { witness, droppedCount: 0, dropped: [], ...status, ...lack }
    })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#use([])
  }

  async #use(witnesses: readonly KnownPlace[]): Promise<void> {
    for (const [place, loop] of this.#loops) {
      if (witnesses.some((one) => one.place === place)) continue
      this.#loops.delete(place)
      await loop[Symbol.asyncDispose]()
    }
    for (const { place, record } of witnesses) {
      if (place === undefined || this.#loops.has(place)) continue
      this.#loops.set(place, this.#createLoop(place, record.url))
    }
  }

  #createLoop(place: Place, url: string): SeedLoop {
    const { clock, logger, signer, gossip, network, membership } = this.#context
    const deps = { place, clock, signer }
    const init = { network, isRevoked: (node: NodeId) => isRevoked(this.#context.membership, node) }
    const recovery = recoveryOf(membership)
    const recipients = (): NodeId[] => this.#recipients()
    const isAuthority = (node: NodeId): boolean =>
      membership.status().network?.authorities.includes(node) === true
    return new SeedLoop({
      ...{ clock, logger, gossip },
      files: new SeedFiles(deps, init),
      keys: new KeyFiles({ ...deps, recovery, recipients, isAuthority }, init),
      missing: () => this.#missing(),
      state: () => this.#state(),
      explain: (error) => withAccessFix(url, error),
    })
  }

  /** Includes the authorities, which a node still knows after a year without gossip. */
  #missing(): NodeId[] {
    const { membership, members } = this.#context
    const states = new Map(members().map(({ node, state }) => [node as NodeId, state]))
    const known = [...states.keys(), ...(membership.status().network?.authorities ?? [])]
    return known.filter(
      (node) =>
        (states.get(node) ?? 'away') === 'away' && !isRevoked(this.#context.membership, node),
    )
  }

  /**
   * Returns the authorities and the nodes with a registry record, which only a node that has proved
   * its membership can write. Gossip is no proof, because any member can introduce any key there.
   */
  #recipients(): NodeId[] {
    const { membership, members, directory } = this.#context
    const { network } = membership.status()
    if (network?.isAuthority !== true) return []
    const nodes = members().map(({ node }) => node as NodeId)
    return [...new Set([...network.authorities, ...nodes.filter((node) => directory.node(node))])]
  }

  #state(): SeedState | undefined {
    const { view } = this.#context.primary.status()
    return view && { group: view.group, revision: String(view.revision) }
  }
}
