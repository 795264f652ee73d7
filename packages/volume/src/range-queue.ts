import { RangeLock, type RangeUse } from './core/range-lock.ts'

interface Waiting extends RangeUse {
  begin: (() => void) | undefined
}

/** Runs operations on ranges of blocks, each when its range is free. */
export class RangeQueue {
  readonly #lock = new RangeLock<Waiting>()

  /** Runs an operation under the lock of a range, which excludes `end`. */
  async run<T>(
    [start, end]: readonly [start: number, end: number],
    isExclusive: boolean,
    operation: () => Promise<T>,
  ): Promise<T> {
    const use: Waiting = { start, end, isExclusive, begin: undefined }
    if (!this.#lock.enter(use)) {
      await new Promise<void>((resolve) => {
        use.begin = resolve
      })
    }
    try {
      return await operation()
    } finally {
      for (const next of this.#lock.leave(use)) next.begin?.()
    }
  }
}
