import { type MemberLog, MemoryStorage, type Snapshot } from '@mycelium/raft'

/** An in-memory disk, whose contents survive when its member is killed. */
export class MemoryDisk {
  readonly #id: string
  readonly #stored: MemoryStorage
  #lives = 0
  #hanging: (() => void)[] | undefined
  #failure = new AbortController()

  constructor(id: string, start: Snapshot) {
    this.#id = id
    this.#stored = new MemoryStorage({ snapshot: start })
  }

  /** Fails the disk: nothing more becomes durable in the member's current run. */
  fail(): void {
    this.#lives++
    this.#failure.abort(new Error('the disk fails'))
  }

  /** Stalls writes until the returned function is called. */
  hang(): () => void {
    const waiting: (() => void)[] = (this.#hanging = [])
    return () => {
      this.#hanging = undefined
      for (const write of waiting) write()
    }
  }

  /** Opens the log as a starting member does. Unfinished writes of an earlier run are lost. */
  open(): MemberLog {
    const stored = this.#stored
    const life = ++this.#lives
    this.#failure = new AbortController()
    return {
      diskId: this.#id,
      storage: copyOf(stored),
      failed: this.#failure.signal,
      append: (record, _mustSync, done) => {
        const write = (): void => {
          if (life !== this.#lives) return
          const { hardState, snapshot, entries } = record
          if (snapshot !== undefined) stored.replace(snapshot)
          stored.append(entries)
          if (hardState !== undefined) stored.hardState = hardState
          done()
        }
        if (this.#hanging) this.#hanging.push(write)
        else queueMicrotask(write)
      },
      saveSnapshot: async ({ id, membership, parts }, keepFrom) => {
        stored.keep({ id, membership, data: Buffer.concat([...parts]) })
        stored.compact(keepFrom - 1)
        await Promise.resolve()
      },
    }
  }
}

function copyOf(stored: MemoryStorage): MemoryStorage {
  const { hardState } = stored
  const snapshot = stored.snapshot()
  const copy = new MemoryStorage({ hardState, ...(snapshot && { snapshot }) })
  const from = Math.max(stored.firstIndex, copy.lastIndex + 1)
  copy.append(stored.entries(from, stored.lastIndex + 1, Infinity))
  return copy
}
