/**
 * Counts how often the volume of a guest has gone on without a replica. The history cannot tell,
 * because a volume is also degraded while a slow node merely fails to confirm its replica.
 */
import type { DrillLan } from '@mycelium/drills/testing'

/** A drill keeps only the end of each log. */
const READ_INTERVAL_MS = 100

export class ReplicaDrops implements Disposable {
  readonly #nodes: DrillLan['nodes']
  readonly #earlier: ReadonlySet<string>
  readonly #lines = new Set<string>()
  readonly #timer = setInterval(() => {
    for (const line of this.#read()) if (!this.#earlier.has(line)) this.#lines.add(line)
  }, READ_INTERVAL_MS)

  /** Begins to count. */
  constructor(nodes: DrillLan['nodes']) {
    this.#nodes = nodes
    this.#earlier = new Set(this.#read())
  }

  async countOf(guest: string): Promise<number> {
    const { volumes } = await this.#nodes[0].command('volume.list', {})
    const volume = volumes.find(({ belongsTo }) => belongsTo === `VM ${guest}`)
    return volume ? [...this.#lines].filter((line) => line.includes(volume.id)).length : 0
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }

  /** The first line of a log's end may be cut off, and the last one unfinished. */
  #read(): string[] {
    return this.#nodes
      .flatMap(({ logLines }) => logLines)
      .filter((line) => /^\{"time".*"event":"storage:dropped".*\}$/.test(line))
  }
}
