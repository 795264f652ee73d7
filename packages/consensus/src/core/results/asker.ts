/**
 * The requester's side of commit-reveal for one spec. It collects commitments, seals them once, and
 * counts the revealed results.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { WorkerOutcome } from '../../errors.ts'
import type { Hash } from '../../wire.ts'
import { hashOf, hashOfBytes, isSigned, sign, type Signed } from '../signed.ts'
import { differingFrom, mostEqual, type ResultCertificate, type Sealed } from './certificate.ts'
import {
  COMMITMENT,
  digestOf,
  isOfSpec,
  isSameResult,
  OPENING,
  SEAL,
  SPEC,
  type Commitment,
  type OfSpec,
  type Opening,
  type Seal,
  type Spec,
} from './documents.ts'
import { Download } from './download.ts'
import { inOrder, type ResultEvidence } from './evidence.ts'
import {
  tidy,
  type AskerMessage,
  type Failure,
  type PeerDeps,
  type PeerEffect,
  type Piece,
  type WorkerMessage,
} from './messages.ts'

/** A result that enough workers agreed on, with its proof. */
export interface VerifiedResult {
  readonly output: Uint8Array
  readonly certificate: ResultCertificate
  /** The workers that revealed this result. There are at least t+1. */
  readonly agreeing: readonly NodeId[]
  /**
   * The workers that revealed another result or cheated. They are Byzantine, unless more than t
   * workers are.
   */
  readonly liars: readonly NodeId[]
}

export interface Question {
  readonly spec: Spec
  readonly input: Uint8Array
  readonly timeoutMs: number
  readonly patienceMs: number
}

export type AskerInput =
  | { readonly type: 'message'; readonly from: NodeId; readonly message: WorkerMessage }
  | { readonly type: 'ordered'; readonly sealProof: Uint8Array }
  | { readonly type: 'cancel' }
  /** A timer tick, which is also the first input. */
  | { readonly type: 'tick' }

export type AskerEffect =
  | PeerEffect
  /** The group must decide the seal. Answer with `ordered`. */
  | { readonly type: 'order'; readonly spec: Signed<Spec>; readonly seal: Signed<Seal> }
  | { readonly type: 'result'; readonly result: VerifiedResult }
  | { readonly type: 'no-result'; readonly results: readonly WorkerOutcome[] }

interface Asked {
  readonly node: NodeId
  /** The worker's first commitment, if it came before the seal. */
  commitment?: Signed<Commitment>
  opening?: Signed<Opening>
  download?: Download
  /** Why nothing more is expected from the worker. */
  failure?: Failure
  hasCheated?: true
}

/** The bounds of the resend interval, which is a quarter of the time spent in this stage. */
const REPEAT_MS_MIN = 500
const REPEAT_MS_MAX = 4_000
/** How many times slower a worker may be than the first t+1, of which one is honest. */
const SLOWER_MAX = 3

export class AskerCore {
  readonly id: Hash
  readonly #deps: PeerDeps
  readonly #question: Question
  readonly #spec: Signed<Spec>
  readonly #ofSpec: OfSpec
  readonly #workers: readonly Asked[]
  readonly #endAt: MonotonicMs
  #stage: 'new' | 'committing' | 'ordering' | 'revealing' | 'over' = 'new'
  #stageAt: MonotonicMs
  #repeatAt: MonotonicMs
  /** The deadline for the remaining workers, once enough have responded. */
  #waitUntil: MonotonicMs = Infinity
  #sealed: Sealed | undefined
  /** When to ask one more worker for a long result. */
  #fetchAt: MonotonicMs = -Infinity
  /** The outputs, by hash. */
  readonly #outputs = new Map<Hash, Uint8Array>()
  #now: MonotonicMs
  #effects: AskerEffect[] = []

  constructor(deps: PeerDeps, question: Question, now: MonotonicMs) {
    this.#deps = deps
    this.#question = question
    this.#spec = sign(deps.author, SPEC, question.spec)
    this.id = hashOf(deps.crypto, SPEC, question.spec)
    this.#ofSpec = { spec: this.id, expiresAt: question.spec.expiresAt }
    this.#workers = question.spec.workers.map((node) => ({ node }))
    this.#now = this.#stageAt = this.#repeatAt = now
    this.#endAt = now + question.timeoutMs
  }

  step(input: AskerInput, now: MonotonicMs): readonly AskerEffect[] {
    this.#effects = []
    this.#now = now
    if (this.#stage === 'over') return []
    if (input.type === 'cancel') this.#close()
    else if (input.type === 'ordered') this.#showSeal(input.sealProof)
    else if (input.type === 'message') {
      const worker = this.#workers.find(({ node }) => node === input.from)
      if (worker !== undefined && !worker.hasCheated) this.#take(worker, input.message)
    }
    this.#advance()
    return this.#effects
  }

  nextDeadline(): MonotonicMs {
    if (this.#stage === 'over') return Infinity
    const waitUntil = this.#waitUntil > this.#now ? this.#waitUntil : Infinity
    return Math.min(this.#endAt, this.#repeatAt, waitUntil)
  }

  #advance(): void {
    if (this.#stage === 'new') {
      this.#enter('committing')
      const head = this.#question.input.subarray(0, this.#deps.pieceBytes)
      for (const one of this.#workers) this.#send(one, { type: 'open', spec: this.#spec, head })
    }
    if (this.#stage === 'committing') this.#sealIfDue()
    if (this.#stage === 'revealing') this.#count()
    if (this.#stage === 'over') return
    if (this.#now >= this.#endAt) this.#giveUp()
    else if (this.#now >= this.#repeatAt) this.#repeat()
  }

  #enter(stage: 'committing' | 'ordering' | 'revealing'): void {
    this.#stage = stage
    this.#stageAt = this.#now
    this.#repeatAt = this.#now + REPEAT_MS_MIN
    this.#waitUntil = Infinity
  }

  #take(worker: Asked, message: WorkerMessage): void {
    switch (message.type) {
      case 'want-input': {
        const { offset } = message
        const data = this.#question.input.subarray(offset, offset + this.#deps.pieceBytes)
        if (data.length > 0) this.#send(worker, { type: 'input', spec: this.id, offset, data })
        return
      }
      case 'commit':
        return this.#takeCommitment(worker, message.commitment)
      case 'decline':
        worker.failure ??= tidy(message)
        return
      case 'reveal':
        return this.#takeOpening(worker, message)
      case 'output':
        return this.#takePiece(worker, message)
    }
  }

  #takeCommitment(worker: Asked, commitment: Signed<Commitment>): void {
    const { crypto } = this.#deps
    const first = worker.commitment
    if (commitment.signer !== worker.node || !isOfSpec(commitment.body, this.#ofSpec)) return
    if (first?.body.digest === commitment.body.digest) return
    if (!isSigned(crypto, COMMITMENT, commitment)) return
    if (first !== undefined) {
      const pair = inOrder(crypto, COMMITMENT, [first, commitment])
      this.#convict(worker, { type: 'commitments', pair })
    } else if (this.#stage === 'committing') worker.commitment = commitment
  }

  #takeOpening(worker: Asked, { opening, head }: WorkerMessage & { type: 'reveal' }): void {
    const { crypto } = this.#deps
    const { commitment, node } = worker
    if (this.#sealed === undefined || commitment === undefined || worker.opening) return
    if (opening.signer !== node || !isOfSpec(opening.body, this.#ofSpec)) return
    if (!isSigned(crypto, OPENING, opening)) return
    if (digestOf(crypto, node, opening.body) !== commitment.body.digest) {
      return this.#convict(worker, { type: 'opening', pair: [commitment, opening] })
    }
    if (opening.body.seal !== hashOf(crypto, SEAL, this.#sealed.seal.body)) return
    worker.opening = opening
    if (head.length === opening.body.resultBytes) this.#takeOutput(worker, head)
  }

  #takePiece(worker: Asked, piece: Piece): void {
    const { download } = worker
    if (download?.add(piece) !== true) return
    if (download.isWhole) this.#takeOutput(worker, download.bytes)
    else this.#send(worker, { type: 'want-output', spec: this.id, offset: download.offset })
  }

  #takeOutput(worker: Asked, output: Uint8Array): void {
    const hash = hashOfBytes(this.#deps.crypto, output)
    if (hash === worker.opening?.body.result) this.#outputs.set(hash, output)
    else this.#distrust(worker, 'its bytes are not the result that it opened')
  }

  #convict(worker: Asked, evidence: ResultEvidence): void {
    this.#distrust(worker, 'it signed what contradicts its commitment')
    this.#effects.push({ type: 'evidence', evidence })
  }

  #distrust(worker: Asked, why: string): void {
    worker.hasCheated = true
    worker.failure = { code: 'ERR_CONSENSUS_UNPROVEN', why }
  }

  /**
   * Starts the wait for slow workers, and returns whether it is over. It leaves half of the
   * remaining time for later stages.
   */
  #hasWaited(): boolean {
    if (this.#waitUntil === Infinity) {
      const slowMs = (SLOWER_MAX - 1) * (this.#now - this.#stageAt)
      const waitMs = Math.max(this.#question.patienceMs, slowMs)
      this.#waitUntil = this.#now + Math.min(waitMs, Math.floor((this.#endAt - this.#now) / 2))
    }
    return this.#now >= this.#waitUntil
  }

  #sealIfDue(): void {
    const { liarsMax, group } = this.#spec.body
    const left = this.#workers.filter(({ failure }) => !failure)
    const committed = left.filter(({ commitment }) => commitment)
    if (committed.length <= liarsMax && left.length > liarsMax) return
    if (committed.length < left.length && !this.#hasWaited()) return
    if (committed.length <= liarsMax) return this.#giveUp()
    const digests = this.#workers.map(({ commitment }) => commitment?.body.digest)
    const seal = sign(this.#deps.author, SEAL, { ...this.#ofSpec, digests })
    this.#sealed = { spec: this.#spec, seal, sealProof: undefined }
    this.#enter('ordering')
    if (group === undefined) this.#showSeal(undefined)
    else this.#effects.push({ type: 'order', spec: this.#spec, seal })
  }

  #showSeal(sealProof: Uint8Array | undefined): void {
    if (this.#stage !== 'ordering' || this.#sealed === undefined) return
    const { seal } = this.#sealed
    this.#sealed = { ...this.#sealed, sealProof }
    this.#enter('revealing')
    for (const worker of this.#awaited()) this.#send(worker, { type: 'seal', seal, sealProof })
  }

  /** Returns the workers whose response for this stage is outstanding. */
  #awaited(): Asked[] {
    return this.#workers.filter(({ commitment, opening, failure }) => {
      if (failure || this.#stage === 'ordering') return false
      return this.#stage === 'committing' ? !commitment : commitment && !opening
    })
  }

  #count(): void {
    const { liarsMax } = this.#spec.body
    const openings = this.#workers.flatMap(({ opening }) => opening ?? [])
    const equal = mostEqual(openings)
    const awaitedCount = this.#awaited().length
    if (equal.length + awaitedCount <= liarsMax) return this.#giveUp()
    const agreed = equal[liarsMax]?.body
    if (agreed === undefined || this.#sealed === undefined) return
    // The result is certain. The wait only serves to identify Byzantine workers.
    const hasHeardAll = awaitedCount === 0 || this.#hasWaited()
    const output = this.#outputs.get(agreed.result)
    if (output === undefined) return this.#fetch(agreed)
    if (!hasHeardAll) return
    const certificate = { ...this.#sealed, openings }
    const cheats = this.#workers.filter(({ hasCheated }) => hasCheated).map(({ node }) => node)
    const liars = [...new Set([...differingFrom(agreed, certificate), ...cheats])]
    const agreeing = equal.map(({ signer }) => signer)
    this.#close()
    this.#effects.push({ type: 'result', result: { output, certificate, agreeing, liars } })
  }

  /**
   * Fetches a long result from one worker, and adds another whenever it is slow, because a
   * Byzantine worker may send it byte by byte.
   */
  #fetch(agreed: Opening): void {
    const holders = this.#workers.filter(({ opening, failure }) => {
      return !failure && opening && isSameResult(opening.body, agreed)
    })
    if (holders.length === 0 && this.#awaited().length === 0) return this.#giveUp()
    if (this.#now < this.#fetchAt && holders.some(({ download }) => download)) return
    const next = holders.find(({ download }) => !download)
    if (next === undefined) return
    this.#fetchAt = this.#now + REPEAT_MS_MAX
    next.download = new Download(agreed.resultBytes)
    this.#send(next, { type: 'want-output', spec: this.id, offset: 0 })
  }

  /** Resends everything from the start, because the worker may have restarted. */
  #repeat(): void {
    const quarterMs = Math.floor((this.#now - this.#stageAt) / 4)
    this.#repeatAt = this.#now + Math.min(Math.max(quarterMs, REPEAT_MS_MIN), REPEAT_MS_MAX)
    const stalled = this.#workers.filter(({ download, failure }) => {
      return !failure && download?.isWhole === false && download.checkStalled()
    })
    for (const worker of [...this.#awaited(), ...stalled]) {
      this.#send(worker, { type: 'open', spec: this.#spec, head: new Uint8Array() })
      if (this.#sealed !== undefined) this.#send(worker, { type: 'seal', ...this.#sealed })
      if (worker.download === undefined) continue
      this.#send(worker, { type: 'want-output', spec: this.id, offset: worker.download.offset })
    }
  }

  #giveUp(): void {
    this.#close()
    this.#effects.push({ type: 'no-result', results: this.#workers.map(outcomeOf) })
  }

  #close(): void {
    this.#stage = 'over'
    for (const worker of this.#workers) this.#send(worker, { type: 'close', spec: this.id })
  }

  #send({ node }: Asked, message: AskerMessage): void {
    this.#effects.push({ type: 'send', to: node, message })
  }
}

function outcomeOf({
  node: worker,
  commitment,
  opening,
  failure,
  hasCheated,
}: Asked): WorkerOutcome {
  if (failure) return { worker, type: hasCheated ? 'cheated' : 'failed', ...failure }
  if (opening) return { worker, type: 'opened', result: opening.body.result }
  return { worker, type: commitment ? 'committed' : 'silent' }
}
