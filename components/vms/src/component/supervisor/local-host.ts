import { randomBytes } from 'node:crypto'
import { addAbortListener } from 'node:events'
import type { AbortOptions, BulkChannel, NodeId } from '@mycelium/interface'
import { PendingRequests } from '@mycelium/interface/system'
import { ConsoleTail } from '../../core/supervisor/console-tail.ts'
import type { MemoryClaim, MemoryGrant } from '../../core/memory/memory-claims.ts'
import type { MemoryComparison } from '../../schemas/host-figures.ts'
import {
  decodeFromHost,
  encodeControl,
  type FromHost,
  type HostState,
  type Surroundings,
  type Takeover,
  type ToHost,
} from '../../host-protocol/host-wire.ts'

/** The most pending requests from peers to the host process. */
const QUESTIONS_MAX = 64

/** A host process's request for a turn in the queue of heavy work. */
export interface TurnRequest {
  readonly kind: Extract<FromHost, { readonly type: 'ask-turn' }>['kind']
  /** True for a boot by a host that does not have the lease yet. */
  readonly isEarly?: boolean | undefined
  /** Tells the host process that it may begin. */
  readonly grant: () => void
  /** Aborts when the host process ends the turn, or is gone. */
  readonly signal: AbortSignal
}

export interface LocalHostDeps {
  readonly changed: (message: FromHost) => void
  /** Returns true if the keep-alives of a node's daemon arrive in time. */
  readonly isHeard: (node: NodeId) => boolean
  /** Relays the host's request to another node. Rejects like `MessageTransport.request`. */
  readonly ask: (message: Extract<FromHost, { readonly type: 'ask' }>) => Promise<Uint8Array>
  /** Relays the guest's claim for memory to its hosts. Never rejects. */
  readonly claim: (claim: MemoryClaim) => Promise<[NodeId, MemoryGrant][]>
  /** Queues a boot or a copy. */
  readonly queue: (request: TurnRequest) => void
}

/** The daemon's handle on a VM's host process on this node. */
export class LocalHost {
  readonly #deps: LocalHostDeps
  readonly #channel: BulkChannel
  readonly #questions = new PendingRequests<number, Uint8Array>()
  #verifying: (PromiseWithResolvers<MemoryComparison> & { readonly id: number }) | undefined
  /** What ends each turn that the host has asked for. */
  readonly #turns = new Map<number, AbortController>()
  #lastId = 0
  #surroundings = ''
  #sharesKeepAlive = false
  #followsStalls = false
  #peers: readonly NodeId[] = []
  #heard = ''
  state: HostState = { role: 'starting', text: 'starting' }
  /** The host's public key in PEM, once it has sent `hello`. */
  publicKey: string | undefined
  /** The version that it runs, if it has named one. */
  release: string | undefined
  /** True once {@link end} was called. */
  isEnding = false
  /** The process ids of the host and of its QEMU. */
  pid: number | undefined
  qemuPid: number | undefined
  vcpuThreads: readonly number[] = []
  takeover: Takeover | undefined
  /** The committed console output, which no failover can undo. */
  console: ConsoleTail = newConsole()
  readonly #listeners = new Set<() => void>()

  constructor(channel: BulkChannel, deps: LocalHostDeps) {
    this.#channel = channel
    this.#deps = deps
  }

  /** Handles the host's messages until it or this daemon ends. */
  async serve(): Promise<void> {
    try {
      for await (const { bytes } of this.#channel.receive()) this.#told(decodeFromHost(bytes))
    } finally {
      this.#questions.rejectEach(() => new Error('the host has ended'))
      for (const turn of this.#turns.values()) turn.abort()
      this.#verifying?.reject(new Error('its host process has ended'))
      for (const listener of this.#listeners) listener()
    }
  }

  /** Resolves when the guest has printed something more, the host has ended, or `signal` aborts. */
  async prints(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#listeners.add(resolve)
    signal.addEventListener('abort', () => resolve(), { once: true })
    await promise
    this.#listeners.delete(resolve)
  }

  tell(message: ToHost): void {
    this.#channel.send(encodeControl(message)).catch(() => {})
  }

  /** Ends the process. If this node still hosts the VM, its daemon starts another. */
  end(): void {
    this.isEnding = true
    this.tell({ type: 'end', what: 'host' })
  }

  /** Sends the network information to the host if it has changed. */
  surround(surroundings: Surroundings): void {
    const text = JSON.stringify(surroundings)
    if (text === this.#surroundings) return
    this.#surroundings = text
    this.tell({ type: 'surroundings', surroundings })
    this.#peers = surroundings.peers
    this.tellHeard()
  }

  /** Tells the host which machines of its peers are heard, if that has changed. */
  tellHeard(): void {
    const nodes = this.#peers.filter(this.#deps.isHeard)
    if (!this.#sharesKeepAlive || nodes.join() === this.#heard) return
    this.#heard = nodes.join()
    this.tell({ type: 'heard', nodes })
  }

  tellStall(ms: number): void {
    if (this.#followsStalls) this.tell({ type: 'stalled', ms })
  }

  /** Relays a request from a peer's host process. Rejects with the local host's error code. */
  async asked(from: NodeId, question: Uint8Array): Promise<Uint8Array> {
    if (this.#questions.size >= QUESTIONS_MAX) throw new Error('too many requests are pending')
    const id = ++this.#lastId
    const answer = this.#questions.wait(id)
    this.tell({ type: 'asked', id, from, question })
    return await answer
  }

  /** Has the host compare the guest's memory with its standbys. Rejects with why it cannot. */
  async verify(checkpoints: number, { signal }: AbortOptions = {}): Promise<MemoryComparison> {
    signal?.throwIfAborted()
    if (this.#verifying) throw new Error('another comparison is under way')
    const verifying = { ...Promise.withResolvers<MemoryComparison>(), id: ++this.#lastId }
    this.#verifying = verifying
    const cancel = (): void => {
      this.tell({ type: 'cancel-verify' })
      verifying.reject(signal?.reason)
    }
    using _ = signal && addAbortListener(signal, cancel)
    this.tell({ type: 'verify', id: verifying.id, checkpoints })
    try {
      return await verifying.promise
    } finally {
      this.#verifying = undefined
    }
  }

  abort(reason: Error): void {
    this.#channel.abort(reason)
  }

  #told(message: FromHost): void {
    switch (message.type) {
      case 'hello':
        this.pid = message.pid
        this.publicKey = message.publicKey
        this.release = message.release
        this.#sharesKeepAlive = message.sharesKeepAlive === true
        this.#followsStalls = message.followsStalls === true
        this.tellHeard()
        break
      case 'ask':
        void this.#ask(message)
        return
      case 'claim-memory':
        void this.#claim(message.claim)
        return
      case 'ask-turn':
        return this.#askTurn(message)
      case 'end-turn':
        this.#turns.get(message.id)?.abort()
        return void this.#turns.delete(message.id)
      case 'answered':
        return this.#questions.resolve(message.id, message.answer)
      case 'refused': {
        const { code, message: text } = message.failure
        this.#questions.reject(message.id, Object.assign(new Error(text), { code }))
        return
      }
      case 'verified': {
        const { id, result } = message
        if (id !== this.#verifying?.id) return // it was cancelled
        if (typeof result === 'string') return this.#verifying.reject(new Error(result))
        return this.#verifying.resolve(result)
      }
      case 'state':
        if (this.state.role === 'active' && message.state.role === 'backup') this.#guestLeft()
        this.state = message.state
        break
      case 'machine':
        this.qemuPid = message.pid
        this.vcpuThreads = message.vcpuThreads
        break
      case 'takeover':
        this.takeover = message.takeover
        break
      case 'output':
        this.console.push(message.lines)
        for (const listener of this.#listeners) listener()
        break
    }
    this.#deps.changed(message)
  }

  #askTurn({ id, kind, isEarly }: Extract<FromHost, { readonly type: 'ask-turn' }>): void {
    const end = new AbortController()
    this.#turns.set(id, end)
    const grant = (): void => this.tell({ type: 'turn', id })
    this.#deps.queue({ kind, isEarly, grant, signal: end.signal })
  }

  /** Forgets the guest's time here. A follower of the console would get its lines once more. */
  #guestLeft(): void {
    this.takeover = undefined
    this.console = newConsole()
    for (const listener of this.#listeners) listener()
  }

  async #claim(claim: MemoryClaim): Promise<void> {
    const { epoch, serial } = claim
    this.tell({ type: 'grants', epoch, serial, grants: await this.#deps.claim(claim) })
  }

  async #ask(message: Extract<FromHost, { readonly type: 'ask' }>): Promise<void> {
    const { id } = message
    try {
      this.tell({ type: 'answer', id, answer: await this.#deps.ask(message) })
    } catch (error) {
      const { remoteCode, code, message: text } = error as Error & Record<string, string>
      const failure = { code: remoteCode ?? code ?? 'ERR_TRANSPORT_LOST', message: text }
      this.tell({ type: 'refusal', id, failure })
    }
  }
}

function newConsole(): ConsoleTail {
  return new ConsoleTail(randomBytes(8).toString('hex'))
}
