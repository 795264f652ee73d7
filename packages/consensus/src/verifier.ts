/** Connects the requester's and the worker's cores to a transport, timers and promises. */
import { addAbortListener } from 'node:events'
import { createCrypto, nodeIdOf, publicKeyIn, type Crypto } from '@mycelium/identity'
import { type AbortOptions, checkRange, type NodeId } from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFields,
  checkReleasedOptions,
  checkType,
  warnOnce,
} from '@mycelium/interface/arguments'
import { TypedTarget } from '@mycelium/interface/events'
import { HOUR_MS } from './constants.ts'
import {
  AskerCore,
  type AskerInput,
  type Question,
  type VerifiedResult,
} from './core/results/asker.ts'
import {
  ASKER_BYTES_MAX,
  ASKER_TASKS_MAX,
  FAULTS_MAX,
  PAYLOAD_BYTES_MAX,
  PIECE_BYTES_MAX,
  PROGRAM_CHARS_MAX,
} from './core/results/bounds.ts'
import type { IsFinal } from './core/results/certificate.ts'
import { NONCE_BYTES, type Seal, type Spec, type Task } from './core/results/documents.ts'
import {
  decodeResultMessage,
  encodeResultMessage,
  isOfAsker,
  RESULT_MARK,
  specOf,
  type PeerDeps,
  type PeerEffect,
} from './core/results/messages.ts'
import { WorkerCore, type WorkerInput } from './core/results/worker.ts'
import { hashOfBytes, unlessRefused, type Signed } from './core/signed.ts'
import { ConsensusBusyError, ConsensusClosedError, NoResultError } from './errors.ts'
import { resolveDeps } from './peer-arguments.ts'
import type {
  PeerArguments,
  Resolved,
  Verifier,
  VerifierDeps,
  VerifierEvents,
  VerifyOptions,
} from './verifier-types.ts'
import type { Hash } from './wire.ts'

/** The hooks that a member of a group supplies for final results. */
export interface Finality {
  readonly isFinal: IsFinal
  /** Has the group decide the seal, and resolves with the proof. */
  order(spec: Signed<Spec>, seal: Signed<Seal>, options: AbortOptions): Promise<Uint8Array>
}

/** The smallest usable message limit, which fits a seal with its proof. */
const MESSAGE_BYTES_MIN = 32_768
/** The tolerated clock skew between requester and worker. */
const SKEW_MS = 300_000
const TIMEOUT_MS_MAX = HOUR_MS - 2 * SKEW_MS
const TIMEOUT_MS_DEFAULT = 60_000
const PATIENCE_MS_DEFAULT = 2_000
const WAITING_MAX = 1_024

/** The options that `verify` and `verifyFinally` have in common. */
export const WAIT_OPTIONS = {
  signal: 'signal?',
  timeoutMs: 'number?',
  patienceMs: 'number?',
} as const

interface Call extends PromiseWithResolvers<VerifiedResult> {
  readonly question: Omit<Question, 'spec'> & { readonly spec: Omit<Spec, 'expiresAt'> }
  /** The call's state machine, which is absent while it is queued. */
  core?: AskerCore
  cancelTimer?: (() => void) | undefined
  ordering?: AbortController
}

/**
 * Creates a peer that requests verified results from others, and computes for them.
 *
 * @throws {RangeError} the signer is not the transport's, or its message limit is too small
 */
export function createVerifier(deps: PeerArguments<VerifierDeps>): Verifier {
  return new PeerVerifier(resolveDeps<VerifierDeps>(deps))
}

export class PeerVerifier extends TypedTarget<VerifierEvents> implements Verifier {
  readonly #deps: Resolved<VerifierDeps>
  readonly #peer: PeerDeps
  readonly #finality: Finality | undefined
  readonly #worker: WorkerCore
  readonly #waiting = new Set<Call>()
  readonly #open = new Map<Hash, Call>()
  readonly #computing = new Map<Hash, AbortController>()
  readonly #stopping = new AbortController()
  #isRunning = false
  #cancelWorkerTimer: (() => void) | undefined

  constructor(deps: Resolved<VerifierDeps>, finality?: Finality, crypto: Crypto = createCrypto()) {
    super()
    const { signer, transport } = deps
    const node = nodeIdOf(signer.publicKey)
    if (node !== transport.self) {
      throw new RangeError(`signer must have the key of ${transport.self}, got that of ${node}`)
    }
    const { messageBytesMax } = transport
    checkRange('transport.messageBytesMax', messageBytesMax, [MESSAGE_BYTES_MIN, Infinity])
    const pieceBytes = Math.min(PIECE_BYTES_MAX, Math.floor(messageBytesMax / 2))
    this.#deps = deps
    this.#peer = { crypto, author: { node, signer }, pieceBytes }
    this.#finality = finality
    this.#worker = new WorkerCore(this.#peer, finality?.isFinal)
  }

  async start(options?: AbortOptions): Promise<void> {
    const { signal } = this.#stopping
    checkReleasedOptions('start', options, ABORT_OPTIONS)
    options?.signal?.throwIfAborted()
    if (signal.aborted) throw this.#closedError()
    if (this.#isRunning) return warnOnce('MYCELIUM_MISUSE', 'a consensus peer was started twice')
    this.#isRunning = true
    this.#deps.transport.addEventListener(
      'message',
      ({ detail }) => this.#receive(detail.from, detail.message),
      { signal },
    )
    await Promise.resolve()
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    this.#stopping.abort()
    this.#cancelWorkerTimer?.()
    const closed = this.#closedError()
    for (const call of [...this.#waiting, ...this.#open.values()]) call.reject(closed)
    for (const computing of this.#computing.values()) computing.abort(closed)
    await Promise.allSettled(Array.from(this.#open.values(), ({ promise }) => promise))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async verify(task: Task, options: VerifyOptions): Promise<VerifiedResult> {
    checkReleasedOptions('verify', options, {
      ...WAIT_OPTIONS,
      peers: 'iterable',
      liarsMax: 'number?',
    })
    return await this.ask(task, options, undefined)
  }

  /** Works like `verify`. With a group, which decides the seal, the result is final. */
  async ask(task: Task, options: VerifyOptions, group: Spec['group']): Promise<VerifiedResult> {
    const { signal } = options
    checkFields('task', task, { program: 'string', input: 'bytes' })
    if (!this.#isRunning) throw this.#closedError()
    signal?.throwIfAborted()
    if (this.#waiting.size >= WAITING_MAX) {
      throw new ConsensusBusyError(`${WAITING_MAX} tasks wait already: ask for fewer at once`)
    }
    const question = this.#questionOf(task, options, group)
    const call: Call = { ...Promise.withResolvers<VerifiedResult>(), question }
    using _ = signal && addAbortListener(signal, () => call.reject(signal.reason))
    try {
      this.#waiting.add(call)
      this.#openWaiting()
      return await call.promise
    } finally {
      this.#stepAsker(call, { type: 'cancel' })
      call.ordering?.abort()
      this.#waiting.delete(call)
      if (call.core !== undefined) this.#open.delete(call.core.id)
      this.#openWaiting()
    }
  }

  #questionOf(
    { program, input }: Task,
    options: VerifyOptions,
    group: Spec['group'],
  ): Call['question'] {
    const {
      liarsMax = 1,
      timeoutMs = TIMEOUT_MS_DEFAULT,
      patienceMs = PATIENCE_MS_DEFAULT,
    } = options
    checkRange('liarsMax', liarsMax, [0, FAULTS_MAX])
    checkRange('timeoutMs', timeoutMs, [1, TIMEOUT_MS_MAX])
    checkRange('patienceMs', patienceMs, [0, TIMEOUT_MS_MAX])
    checkRange('program.length', program.length, [0, PROGRAM_CHARS_MAX])
    checkRange('input.length', input.length, [0, PAYLOAD_BYTES_MAX])
    const workers = [...new Set(options.peers)].slice(0, 2 * liarsMax + 1)
    if (workers.length <= liarsMax) {
      throw new RangeError(`peers must be more than liarsMax (${liarsMax}), got ${workers.length}`)
    }
    for (const worker of workers) checkType('each of peers', worker, 'string')
    const keyless = workers.find((node) => publicKeyIn(node) === undefined)
    if (keyless !== undefined) throw new RangeError(`peers must have Ed25519 keys, got ${keyless}`)
    const spec = {
      asker: this.#peer.author.node,
      program,
      input: hashOfBytes(this.#peer.crypto, input),
      inputBytes: input.length,
      workers,
      liarsMax,
      nonce: this.#deps.random.bytes(NONCE_BYTES),
      group,
    }
    return { spec, input, timeoutMs, patienceMs }
  }

  /** Starts queued calls, up to what a worker accepts from one requester. */
  #openWaiting(): void {
    const { clock } = this.#deps
    for (const call of this.#waiting) {
      const calls = [...this.#open.values(), call]
      const bytes = calls.reduce((sum, { question }) => sum + question.input.length, 0)
      if (!this.#isRunning || calls.length > ASKER_TASKS_MAX || bytes > ASKER_BYTES_MAX) return
      this.#waiting.delete(call)
      const { question } = call
      const expiresAt = Math.floor(clock.unixMs()) + question.timeoutMs + SKEW_MS
      const spec = { ...question.spec, expiresAt }
      try {
        call.core = new AskerCore(this.#peer, { ...question, spec }, clock.now())
        this.#open.set(call.core.id, call)
        this.#stepAsker(call, { type: 'tick' })
      } catch (error) {
        call.reject(error) // Fail this call, not the one whose end made room for it.
      }
    }
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    if (!this.#isRunning || bytes[0] !== RESULT_MARK) return
    const message = unlessRefused(() => decodeResultMessage(bytes))
    if (message === undefined) return
    if (isOfAsker(message)) return this.#stepWorker({ type: 'message', from, message })
    const call = this.#open.get(specOf(this.#peer.crypto, message))
    if (call !== undefined) this.#stepAsker(call, { type: 'message', from, message })
  }

  #stepAsker(call: Call, input: AskerInput): void {
    const { core } = call
    if (core === undefined) return
    const effects = core.step(input, this.#deps.clock.now())
    call.cancelTimer?.()
    call.cancelTimer = this.#at(core.nextDeadline(), () => this.#stepAsker(call, { type: 'tick' }))
    for (const effect of effects) {
      if (effect.type === 'result') call.resolve(effect.result)
      else if (effect.type === 'no-result') {
        call.reject(new NoResultError(call.question.spec.liarsMax + 1, effect.results))
      } else if (effect.type === 'order') {
        call.ordering = new AbortController()
        this.#finality
          ?.order(effect.spec, effect.seal, { signal: call.ordering.signal })
          .then((sealProof) => this.#stepAsker(call, { type: 'ordered', sealProof }))
          .catch(call.reject)
      } else this.#execute(effect)
    }
  }

  #stepWorker(input: WorkerInput): void {
    const { clock } = this.#deps
    const effects = this.#worker.step(input, { now: clock.now(), unixMs: clock.unixMs() })
    this.#cancelWorkerTimer?.()
    const tick = (): void => this.#stepWorker({ type: 'tick' })
    this.#cancelWorkerTimer = this.#at(this.#worker.nextDeadline(), tick)
    for (const effect of effects) {
      if (effect.type === 'compute') void this.#compute(effect.spec, effect.task)
      else if (effect.type === 'abort') {
        this.#computing.get(effect.spec)?.abort()
        this.#computing.delete(effect.spec)
      } else this.#execute(effect)
    }
  }

  /** Runs a task for a requester. It never rejects. */
  async #compute(spec: Hash, task: Task): Promise<void> {
    const computing = new AbortController()
    const { signal } = computing
    this.#computing.set(spec, computing)
    let input: WorkerInput
    try {
      const output: unknown = await this.#deps.compute?.(task, { signal })
      if (!(output instanceof Uint8Array)) throw new Error('it computes no bytes for others')
      // Copy the output, because the program may reuse its buffer.
      input = { type: 'computed', spec, output: new Uint8Array(output) }
    } catch (error) {
      const { code, message } = Object(error) as { code?: unknown; message?: unknown }
      const failure = {
        code: typeof code === 'string' ? code : NoResultError.kind.code,
        why: typeof message === 'string' ? message : 'it failed without a message',
      }
      input = { type: 'failed', spec, failure }
    }
    if (signal.aborted) return
    this.#computing.delete(spec)
    this.#stepWorker(input)
  }

  #execute(effect: PeerEffect): void {
    if (effect.type === 'evidence') return this.emit('evidence', effect.evidence)
    const { transport } = this.#deps
    const bytes = encodeResultMessage(effect.message)
    if (effect.to === transport.self) queueMicrotask(() => this.#receive(effect.to, bytes))
    else transport.send(effect.to, bytes)
  }

  #closedError(): ConsensusClosedError {
    const state = this.#stopping.signal.aborted ? 'stopped' : 'not started: await start() first'
    return new ConsensusClosedError(undefined, `the verifier is ${state}`)
  }

  #at(time: number, callback: () => void): (() => void) | undefined {
    return time === Infinity ? undefined : this.#deps.clock.schedule(time, callback)
  }
}
