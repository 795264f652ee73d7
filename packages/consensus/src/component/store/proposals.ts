import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { NotReadyError } from '@mycelium/component'
import { ignoring } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import { type Hash, oneOf, optional, struct } from '../../wire.ts'
import { readHashedFile, writeHashedFile } from './files.ts'
import { PROPOSAL, type Proposal, PROPOSALS_MAX } from '../proposal.ts'

export interface Item {
  readonly proposal: Proposal
  /** This node's vote, which is absent until it has voted. */
  readonly isApproved: boolean | undefined
}

export const ITEM = struct<Item>({ proposal: PROPOSAL, isApproved: optional(oneOf(true, false)) })

/** Stores the undecided proposals and this node's votes on them, in one file each. */
export class ProposalStore {
  readonly #folder: string
  readonly #items = new Map<Hash, Item>()
  readonly #serial = new Serial()

  constructor(folder: string) {
    this.#folder = folder
  }

  get items(): ReadonlyMap<Hash, Item> {
    return this.#items
  }

  async load(): Promise<void> {
    const names = (await readdir(this.#folder).catch(ignoring('ENOENT'))) ?? []
    for (const id of names.filter((name) => /^[0-9a-f]{64}$/.test(name))) {
      const item = await readHashedFile(join(this.#folder, id), ITEM).catch((error: unknown) => {
        // A corrupt proposal is fetched again from the nodes that approve it.
        if (!(error instanceof NotReadyError)) throw error
      })
      if (item) this.#items.set(id, item)
    }
  }

  /** Adds a proposal. Resolves to false if its proposer has too many. */
  add(id: Hash, item: Item): Promise<boolean> {
    return this.#serial.run(async () => {
      if (this.#items.has(id)) return true
      const { signer } = item.proposal
      const others = [...this.#items.values()].filter(({ proposal }) => proposal.signer === signer)
      if (others.length >= PROPOSALS_MAX) return false
      await this.#put(id, item)
      return true
    })
  }

  /**
   * Stores this node's vote.
   * @param opinion - computes it from the previous vote
   */
  setVote(id: Hash, opinion: (before: boolean | undefined) => boolean): Promise<void> {
    return this.#serial.run(async () => {
      const item = this.#items.get(id)
      if (item) await this.#put(id, { ...item, isApproved: opinion(item.isApproved) })
    })
  }

  remove(id: Hash): Promise<void> {
    return this.#serial.run(async () => {
      await rm(join(this.#folder, id), { force: true })
      this.#items.delete(id)
    })
  }

  async #put(id: Hash, item: Item): Promise<void> {
    await writeHashedFile(join(this.#folder, id), ITEM, item)
    this.#items.set(id, item)
  }
}
