import { join } from 'node:path'
import { nodeId, type NodeContext, readStateFile, writeStateFile } from '@mycelium/component'
import type { NodeId, UnixMs } from '@mycelium/interface'
import * as z from 'zod'

/**
 * The workers that this node found to be Byzantine. The list is stored in a file because the
 * component stops when it is idle.
 */
export class ExcludedWorkers {
  readonly until = new Map<NodeId, UnixMs>()
  readonly #deps: NodeContext
  readonly #path: string
  #saved = '[]'
  #saving = Promise.resolve()

  constructor(deps: NodeContext) {
    this.#deps = deps
    this.#path = join(deps.folder, 'liars.json')
  }

  has(node: NodeId): boolean {
    return (this.until.get(node) ?? 0) > this.#deps.clock.unixMs()
  }

  /** Reads the list. Never rejects, because Byzantine workers will be detected again. */
  async load(): Promise<void> {
    try {
      const bytes = await readStateFile(this.#path)
      if (bytes !== undefined) this.#saved = Buffer.from(bytes).toString()
      const entries = z.array(z.tuple([nodeId, z.number()])).parse(JSON.parse(this.#saved))
      for (const [node, until] of entries) this.until.set(node as NodeId, until)
    } catch (error) {
      this.#warn(error)
    }
  }

  /** Writes the list. Never rejects, so that a full disk does not lose a result. */
  async save(): Promise<void> {
    this.#saving = this.#saving
      .then(async () => {
        const text = JSON.stringify([...this.until])
        if (text !== this.#saved) await writeStateFile(this.#path, text)
        this.#saved = text
      })
      .catch((error: unknown) => this.#warn(error))
    await this.#saving
  }

  #warn(error: unknown): void {
    const fields = { path: this.#path, error: String(error) }
    this.#deps.logger.log('warn', 'cannot read or write the list of Byzantine workers', fields)
  }
}
