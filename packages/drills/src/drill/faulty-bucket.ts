import type { Weather } from './pair-options.ts'

export interface BucketWeather {
  readonly weather: Weather
  /** Address of the machine to which it is `empty`. */
  readonly at?: string
}

export interface BucketRequest {
  readonly from: string | undefined
  readonly method: string
  readonly path: string
  /** Only if there is no such object. */
  readonly isCreation: boolean
  readonly body: Uint8Array
}

interface BucketAnswer {
  readonly status: number
  readonly body?: Uint8Array | string
}

/** Of each request: a creation takes two. */
const SLOW_MS = 200
/** By then its sender has asked again, and may have died. */
const LATE_MS = 2_000

/** As much of S3 as a place needs, in memory, with faults. */
export class FaultyBucket {
  now: BucketWeather = { weather: 'well' }
  readonly #wait: (ms: number) => Promise<void>
  readonly #objects = new Map<string, Uint8Array>()
  readonly #mountPoint = new Map<string, Uint8Array>()
  /** Paths whose first creation had no answer. */
  readonly #unanswered = new Set<string>()

  constructor(wait: (ms: number) => Promise<void>) {
    this.#wait = wait
  }

  async answer(request: BucketRequest): Promise<BucketAnswer> {
    const { weather, at } = this.now
    const objects = weather === 'empty' && request.from === at ? this.#mountPoint : this.#objects
    if (weather === 'away') return { status: 503 }
    if (weather === 'full' && request.method === 'PUT') return { status: 507 }
    if (weather === 'slow') await this.#wait(SLOW_MS)
    if (weather !== 'late' || !request.isCreation || this.#unanswered.has(request.path)) {
      return perform(objects, request)
    }
    // In turn: made although that is not told, and made long after.
    this.#unanswered.add(request.path)
    if (this.#unanswered.size % 2 === 1) perform(objects, request)
    else void this.#wait(LATE_MS).then(() => perform(objects, request))
    return { status: 504 }
  }
}

function perform(objects: Map<string, Uint8Array>, request: BucketRequest): BucketAnswer {
  const { method, path, isCreation, body } = request
  const found = objects.get(path)
  if (method === 'GET')
    return { status: found ? 200 : 404, body: found ?? '<Code>NoSuchKey</Code>' }
  if (isCreation && found) return { status: 412 }
  if (method === 'PUT') objects.set(path, body)
  else objects.delete(path)
  return { status: 200 }
}
