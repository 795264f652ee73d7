/**
 * The worker's side of commit-reveal. It commits to a result, and reveals it once the commitment is
 * in a seal. Nothing is durable: the salt is derived, so a restarted worker makes the same
 * commitment.
 */
import { signedBytes } from '@mycelium/identity/core'
import type { MonotonicMs, NodeId, UnixMs } from '@mycelium/interface'
import { HOUR_MS } from '../../constants.ts'
import { encode, HASH, type Hash } from '../../wire.ts'
import { hashOf, hashOfBytes, sign, type Signed } from '../signed.ts'
import {
  ASKER_BYTES_MAX,
  ASKER_TASKS_MAX,
  INLINE_BYTES_MAX,
  PAYLOAD_BYTES_MAX,
  REMEMBERED_MAX,
  WORKER_BYTES_MAX,
  WORKER_TASKS_MAX,
} from './bounds.ts'
import { isSealInForce, type IsFinal, type Sealed } from './certificate.ts'
import {
  COMMITMENT,
  digestOf,
  isSoundSeal,
  isSoundSpec,
  OPENING,
  SEAL,
  type Commitment,
  type Hidden,
  type Opening,
  type Seal,
  type Spec,
  type Task,
} from './documents.ts'
import { Download } from './download.ts'
import { inOrder } from './evidence.ts'
import {
  specOf,
  tidy,
  type AskerMessage,
  type Failure,
  type PeerDeps,
  type PeerEffect,
  type Piece,
  type WorkerMessage,
} from './messages.ts'

export type WorkerInput =
  | { readonly type: 'message'; readonly from: NodeId; readonly message: AskerMessage }
  | { readonly type: 'computed'; readonly spec: Hash; readonly output: Uint8Array }
  | { readonly type: 'failed'; readonly spec: Hash; readonly failure: Failure }
  | { readonly type: 'tick' }

export type WorkerEffect =
  | PeerEffect
  /** Answer with `computed` or `failed`, unless `abort` comes first. */
  | { readonly type: 'compute'; readonly spec: Hash; readonly task: Task }
  | { readonly type: 'abort'; readonly spec: Hash }

interface Time {
  readonly now: MonotonicMs
  readonly unixMs: UnixMs
}

type Stage =
  | { readonly type: 'loading'; readonly input: Download }
  | { readonly type: 'computing' }
  | {
      readonly type: 'committed'
      readonly output: Uint8Array
      readonly hidden: Hidden
      readonly commitment: Signed<Commitment>
      opening?: Signed<Opening>
    }
  | { readonly type: 'ended'; readonly failure: Failure }

interface Job {
  readonly id: Hash
  readonly spec: Signed<Spec>
  /** When the job expires, on the monotonic clock. */
  readonly dropAt: MonotonicMs
  stage: Stage
  /** The first seal that the requester sent. */
  seal?: Signed<Seal>
  isAskerConvicted?: true
}

const BUSY: Failure = { code: 'ERR_CONSENSUS_BUSY', why: 'it has too many tasks, or too large' }
const CLOSED: Failure = { code: 'ERR_CONSENSUS_CLOSED', why: 'the task is over' }
const EXPIRED: Failure = {
  code: 'ERR_CONSENSUS_EXPIRED',
  why: 'the task has expired, or the clocks differ by minutes',
}
const malformed = (why: string): Failure => ({ code: 'ERR_CONSENSUS_MALFORMED', why })

export class WorkerCore {
  readonly #deps: PeerDeps
  readonly #isFinal: IsFinal | undefined
  readonly #secret: Uint8Array
  readonly #open = new Map<Hash, Job>()
  readonly #ended = new Map<Hash, Job>()
  /**
   * The latest expiry that has passed. It is kept per requester, so none can lock out the others.
   */
  readonly #dropped = new Map<NodeId, UnixMs>()
  #effects: WorkerEffect[] = []

  constructor(deps: PeerDeps, isFinal?: IsFinal) {
    this.#deps = deps
    this.#isFinal = isFinal
    // Ed25519 signatures are deterministic (RFC 8032), and this one is never disclosed.
    this.#secret = deps.author.signer.sign(signedBytes('consensus-salt', new Uint8Array()))
  }

  step(input: WorkerInput, time: Time): readonly WorkerEffect[] {
    this.#effects = []
    this.#expire(time.now)
    if (input.type === 'message') this.#take(input.from, input.message, time)
    else if (input.type !== 'tick') {
      const job = this.#open.get(input.spec)
      if (job?.stage.type !== 'computing') return this.#effects
      if (input.type === 'computed') this.#commit(job, input.output)
      else this.#decline(job, tidy(input.failure))
    }
    return this.#effects
  }

  nextDeadline(): MonotonicMs {
    let next = Infinity
    for (const { dropAt } of this.#open.values()) next = Math.min(next, dropAt)
    return next
  }

  #take(from: NodeId, message: AskerMessage, time: Time): void {
    const id = specOf(this.#deps.crypto, message)
    const job = this.#open.get(id) ?? this.#ended.get(id)
    if (job === undefined) {
      if (message.type === 'open' && message.spec.signer === from) this.#begin(id, message, time)
      return
    }
    if (job.spec.signer !== from) return
    switch (message.type) {
      case 'open':
        return this.#tellStage(job)
      case 'input':
        return this.#load(job, message)
      case 'seal':
        return this.#reveal(job, { ...message, spec: job.spec })
      case 'want-output':
        return this.#givePiece(job, message.offset)
      case 'close':
        return this.#end(job, CLOSED)
    }
  }

  #begin(id: Hash, { spec, head }: AskerMessage & { type: 'open' }, { now, unixMs }: Time): void {
    const { crypto, author } = this.#deps
    const { asker, workers, expiresAt, inputBytes } = spec.body
    if (!workers.includes(author.node) || !isSoundSpec(crypto, spec)) return
    const job: Job = { id, spec, dropAt: now + expiresAt - unixMs, stage: { type: 'computing' } }
    const isOld = expiresAt <= Math.max(unixMs, this.#dropped.get(asker) ?? 0)
    if (isOld || expiresAt > unixMs + HOUR_MS) return this.#decline(job, EXPIRED)
    if (!this.#makeRoom(job, inputBytes)) return this.#decline(job, BUSY)
    job.stage = { type: 'loading', input: new Download(inputBytes) }
    this.#open.set(id, job)
    this.#load(job, { offset: 0, data: head })
  }

  /**
   * Makes room for a job. It first evicts the requester's own fully delivered jobs, whose `close`
   * may be lost. Then it evicts a job of a requester that has more, so a few cannot lock out the
   * rest.
   */
  #makeRoom(job: Job, bytes: number): boolean {
    const all = [...this.#open.values()].filter((other) => other !== job)
    const own = all.filter(({ spec }) => spec.signer === job.spec.signer)
    const isWithinOwn = own.length < ASKER_TASKS_MAX && bytesOf(own) + bytes <= ASKER_BYTES_MAX
    const hasPlace = all.length < WORKER_TASKS_MAX
    if (isWithinOwn && hasPlace && bytesOf(all) + bytes <= WORKER_BYTES_MAX) return true
    const done = own.find(({ stage }) => {
      return stage.type === 'committed' && stage.opening && this.#isInline(stage.output)
    })
    if (done === undefined) {
      const crowding = hasPlace
        ? largestAbove(bytesOf(own) + bytes, all, bytesOf)
        : largestAbove(own.length + 1, all, ({ length }) => length)
      if (!isWithinOwn || crowding === undefined) return false
      this.#decline(crowding, BUSY)
    } else this.#end(done, CLOSED)
    return this.#makeRoom(job, bytes)
  }

  #isInline(output: Uint8Array): boolean {
    return output.length <= Math.min(INLINE_BYTES_MAX, this.#deps.pieceBytes)
  }

  #load(job: Job, piece: Omit<Piece, 'spec'>): void {
    if (job.stage.type !== 'loading' || !job.stage.input.add(piece)) return
    const { bytes: input, isWhole, offset } = job.stage.input
    if (!isWhole) return this.#send(job, { type: 'want-input', spec: job.id, offset })
    // Otherwise a requester could make it sign the result of another input, and so frame it.
    if (hashOfBytes(this.#deps.crypto, input) !== job.spec.body.input) {
      return this.#decline(job, malformed('the input is not that of the spec'))
    }
    job.stage = { type: 'computing' }
    const task = { program: job.spec.body.program, input }
    this.#effects.push({ type: 'compute', spec: job.id, task })
  }

  #commit(job: Job, output: Uint8Array): void {
    const { crypto, author } = this.#deps
    const resultBytes = output.length
    if (resultBytes > PAYLOAD_BYTES_MAX) {
      return this.#decline(job, malformed(`the result has more than ${PAYLOAD_BYTES_MAX} bytes`))
    }
    if (!this.#makeRoom(job, resultBytes)) return this.#decline(job, BUSY)
    const salt = crypto.hmacSha256(this.#secret, encode(HASH, job.id))
    const ofSpec = { spec: job.id, expiresAt: job.spec.body.expiresAt }
    const hidden = { ...ofSpec, salt, result: hashOfBytes(crypto, output), resultBytes }
    const digest = digestOf(crypto, author.node, hidden)
    const commitment = sign(author, COMMITMENT, { ...ofSpec, digest })
    job.stage = { type: 'committed', output, hidden, commitment }
    this.#tellStage(job)
  }

  #tellStage(job: Job): void {
    const { id: spec, stage } = job
    switch (stage.type) {
      case 'loading':
        if (!stage.input.checkStalled()) return
        return this.#send(job, { type: 'want-input', spec, offset: stage.input.offset })
      case 'computing':
        return
      case 'committed':
        // After a seal, a commitment can no longer count.
        if (job.seal !== undefined) return
        return this.#send(job, { type: 'commit', commitment: stage.commitment })
      case 'ended':
        return this.#send(job, { type: 'decline', spec, ...stage.failure })
    }
  }

  #reveal(job: Job, sealed: Sealed): void {
    const { crypto, author } = this.#deps
    const { spec, seal } = sealed
    if (job.isAskerConvicted || !isSoundSeal(crypto, spec.body, seal)) return
    const sealHash = hashOf(crypto, SEAL, seal.body)
    if (job.seal !== undefined && hashOf(crypto, SEAL, job.seal.body) !== sealHash) {
      job.isAskerConvicted = true
      const pair = inOrder(crypto, SEAL, [job.seal, seal])
      this.#effects.push({ type: 'evidence', evidence: { type: 'seals', pair } })
      return this.#end(job, CLOSED)
    }
    job.seal = seal
    const { stage } = job
    if (stage.type !== 'committed' || !isSealInForce(sealed, this.#isFinal)) return
    const own = seal.body.digests[spec.body.workers.indexOf(author.node)]
    if (own !== stage.commitment.body.digest) {
      return this.#decline(job, malformed('its result is not the one in the seal'))
    }
    stage.opening ??= sign(author, OPENING, { ...stage.hidden, seal: sealHash })
    const head = this.#isInline(stage.output) ? stage.output : new Uint8Array()
    this.#send(job, { type: 'reveal', opening: stage.opening, head })
  }

  #givePiece(job: Job, offset: number): void {
    if (job.stage.type !== 'committed' || job.stage.opening === undefined) return
    const data = job.stage.output.subarray(offset, offset + this.#deps.pieceBytes)
    if (data.length > 0) this.#send(job, { type: 'output', spec: job.id, offset, data })
  }

  #expire(now: MonotonicMs): void {
    for (const job of this.#open.values()) {
      if (now < job.dropAt) continue
      const { asker, expiresAt } = job.spec.body
      remember(this.#dropped, asker, Math.max(expiresAt, this.#dropped.get(asker) ?? 0))
      this.#end(job, EXPIRED)
    }
  }

  #decline(job: Job, failure: Failure): void {
    this.#end(job, failure)
    this.#tellStage(job)
  }

  #end(job: Job, failure: Failure): void {
    if (this.#open.delete(job.id) && job.stage.type === 'computing') {
      this.#effects.push({ type: 'abort', spec: job.id })
    }
    job.stage = { type: 'ended', failure }
    remember(this.#ended, job.id, job)
  }

  #send({ spec }: Job, message: WorkerMessage): void {
    this.#effects.push({ type: 'send', to: spec.signer, message })
  }
}

function bytesOf(jobs: readonly Job[]): number {
  return jobs.reduce((sum, { spec, stage }) => {
    return sum + (stage.type === 'committed' ? stage.output.length : spec.body.inputBytes)
  }, 0)
}

/** Returns the largest or newest job of the requester that has the most, if that exceeds `size`. */
function largestAbove(
  size: number,
  jobs: readonly Job[],
  sizeOf: (jobs: readonly Job[]) => number,
): Job | undefined {
  const shares = [...Map.groupBy(jobs, ({ spec }) => spec.signer).values()]
  const [most = []] = shares.sort((one, other) => sizeOf(other) - sizeOf(one))
  if (sizeOf(most) <= size) return undefined
  return most.sort((one, other) => sizeOf([one]) - sizeOf([other])).at(-1)
}

/** Sets a key in a bounded map, evicting the oldest. */
function remember<Key, Value>(map: Map<Key, Value>, key: Key, value: Value): void {
  map.delete(key)
  map.set(key, value)
  for (const oldest of map.keys()) {
    if (map.size <= REMEMBERED_MAX) return
    map.delete(oldest)
  }
}
