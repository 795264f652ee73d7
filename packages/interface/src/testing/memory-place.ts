import type { AbortOptions } from '../base.ts'
import { equalBytes } from '../bytes.ts'
import { PlaceChangedError, PlaceClosedError } from '../errors.ts'
import { checkPlaceCall } from '../place.ts'
import type { Place } from '../place.ts'
import { unlessAborted } from '../system.ts'

export interface MemoryPlaceCall {
  readonly type: 'create' | 'read' | 'write' | 'remove'
  readonly path: string
}

export interface MemoryPlaceInit {
  /**
   * The files by path. Clients of one witness share the map, and a test may empty or restore it.
   * @default a new map
   */
  readonly files?: Map<string, Uint8Array>
  /**
   * Injects faults by wrapping each call. `perform` executes the call synchronously. The wrapper
   * may wait or reject before or after it, or perform it long after the caller has given up.
   */
  readonly around?: <T>(call: MemoryPlaceCall, perform: () => T) => Promise<T>
}

const NAME = 'memory:'

/** Creates one client of an in-memory witness. */
export function createMemoryPlace(init: MemoryPlaceInit = {}): Place {
  const { files = new Map<string, Uint8Array>(), around } = init
  let isClosed = false

  async function run<T>(call: MemoryPlaceCall, { signal }: AbortOptions, perform: () => T) {
    if (isClosed) throw new PlaceClosedError(NAME)
    signal?.throwIfAborted()
    if (around === undefined) return perform()
    return await unlessAborted(around(call, perform), signal)
  }

  return {
    async create(path, data, options = {}) {
      checkPlaceCall(path, data, options.beside)
      return run({ type: 'create', path }, options, () => {
        const changed = options.beside?.find(
          (known) => !equalBytes(known.data, files.get(known.path)),
        )
        if (changed !== undefined) throw new PlaceChangedError(NAME, changed.path)
        if (files.has(path)) return false
        files.set(path, new Uint8Array(data))
        return true
      })
    },
    async read(path, options = {}) {
      checkPlaceCall(path)
      return run({ type: 'read', path }, options, () => files.get(path)?.slice())
    },
    async write(path, data, options = {}) {
      checkPlaceCall(path, data)
      await run({ type: 'write', path }, options, () => files.set(path, new Uint8Array(data)))
    },
    async remove(path, options = {}) {
      checkPlaceCall(path)
      await run({ type: 'remove', path }, options, () => files.delete(path))
    },
    async [Symbol.asyncDispose]() {
      isClosed = true
    },
  }
}
