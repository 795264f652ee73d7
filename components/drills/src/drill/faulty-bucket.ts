import type { Weather } from './pair-options.ts'

/** The simulated condition of the bucket. */
export interface BucketState {
  readonly condition: Weather
  /** The address of the machine to which the bucket appears `empty`. */
  readonly at?: string
}

export interface BucketRequest {
  readonly from: string | undefined
  readonly method: string
  readonly path: string
  /** True for a conditional PUT, which succeeds only if the object does not exist. */
  readonly isCreation: boolean
  readonly body: Uint8Array
}

interface BucketAnswer {
  readonly status: number
  readonly body?: Uint8Array | string
}

/** The delay of each request while the bucket is `slow`. A creation takes two requests. */
const SLOW_MS = 200
/** The delay of a `late` write. By then its sender has retried, and may have failed. */
const LATE_MS = 2_000

/** The subset of S3 that a witness needs, in memory, with injectable faults. */
export class FaultyBucket {
  now: BucketState = { condition: 'well' }
  readonly #wait: (ms: number) => Promise<void>
  readonly #objects = new Map<string, Uint8Array>()
  readonly #mountPoint = new Map<string, Uint8Array>()
  /** The paths whose first creation has already timed out. */
  readonly #unanswered = new Set<string>()

  constructor(wait: (ms: number) => Promise<void>) {
    this.#wait = wait
  }

  async answer(request: BucketRequest): Promise<BucketAnswer> {
    const { condition, at } = this.now
    const objects = condition === 'empty' && request.from === at ? this.#mountPoint : this.#objects
    if (condition === 'away') return { status: 503 }
    if (condition === 'full' && request.method === 'PUT') return { status: 507 }
    if (condition === 'slow') await this.#wait(SLOW_MS)
    if (condition !== 'late' || !request.isCreation || this.#unanswered.has(request.path)) {
      return perform(objects, request)
    }
    // Time out, and alternate between creating the object now and creating it much later.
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
