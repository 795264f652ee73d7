import { rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { codeOf, type NodeContext, readStateFile, writeStateFile } from '@mycelium/component'
import type { Seat } from '../core/members.ts'
import { createSeat } from '../documents.ts'
import { openVoteFolder } from '../vote-folder.ts'
import type { VoteStore } from '../vote-store.ts'
import { stateFolderOf } from './store/files.ts'

export interface VoteKey {
  readonly votes: VoteStore & AsyncDisposable
  readonly seat: Seat
}

/**
 * A node's vote directories, one for each generation of the log. A copied directory may lack votes
 * that its key has signed, and signing again would be equivocation, so a copy is moved aside and
 * replaced.
 */
export class VoteKeys implements AsyncDisposable {
  readonly #context: NodeContext
  readonly #opened = new Map<number, Promise<VoteKey>>()

  constructor(context: NodeContext) {
    this.#context = context
  }

  #folderOf(generation: number): string {
    return join(stateFolderOf(this.#context), `votes-${generation}`)
  }

  open(generation: number): Promise<VoteKey> {
    const opened =
      this.#opened.get(generation) ??
      this.#open(this.#folderOf(generation)).catch((error: unknown) => {
        this.#opened.delete(generation)
        throw error
      })
    this.#opened.set(generation, opened)
    return opened
  }

  async close(generation: number): Promise<void> {
    const opened = this.#opened.get(generation)
    this.#opened.delete(generation)
    const [key] = await Promise.allSettled([opened])
    if (key.status === 'fulfilled') await key.value?.votes[Symbol.asyncDispose]()
  }

  /** Marks a directory as corrupt or incomplete, so the next `open` moves it aside. */
  async disown(generation: number): Promise<void> {
    await rm(`${this.#folderOf(generation)}.origin`, { force: true })
  }

  async #open(folder: string): Promise<VoteKey> {
    const { signer, audit, logger } = this.#context
    const origin = `${folder}.origin`
    const found = await this.#originOf(folder)
    const isOwn = found === Buffer.from((await readStateFile(origin)) ?? []).toString()
    if (found !== undefined && !isOwn) {
      await rm(`${folder}.old`, { recursive: true, force: true })
      await rename(folder, `${folder}.old`)
      audit.append({ event: 'vote-key:dropped' })
      logger.log('warn', 'vote folder put aside', { folder })
    }
    const votes = await openVoteFolder({ folder })
    try {
      if (!isOwn) await writeStateFile(origin, (await this.#originOf(folder)) ?? '')
    } catch (error) {
      await votes[Symbol.asyncDispose]()
      throw error
    }
    return { votes, seat: createSeat({ signer, votes }) }
  }

  /** Returns a fingerprint of the directory that no copy shares, or undefined if it is missing. */
  async #originOf(folder: string): Promise<string | undefined> {
    try {
      const { ino, birthtimeNs } = await stat(folder, { bigint: true })
      // Where the system reports no birth time, Node returns the time of the last change.
      const old = await stat(this.#context.paths.dataFolder, { bigint: true })
      const birth = old.birthtimeNs === old.ctimeNs ? 0n : birthtimeNs
      return `${this.#context.membership.node} ${ino} ${birth}`
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return undefined
      throw error
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const generation of this.#opened.keys()) await this.close(generation)
  }
}
