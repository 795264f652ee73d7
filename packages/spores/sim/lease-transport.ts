/** A lease transport with the contract's guarantees: ordered, without duplicates, and lossy. */
import type { MessageTransportEvents, NodeId } from '@mycelium/interface'
import type { Host } from '@mycelium/simulator'
import type { LeaseTransport } from '../src/client/ports.ts'
import { encodeFrame } from './frames.ts'

type Listener = (event: { readonly detail: never }) => void

/** The transport for one run of a process. */
export class SimLeaseTransport implements LeaseTransport {
  readonly messageBytesMax: number = 2 ** 16
  readonly #host: Host
  readonly #listeners = new Map<string, Set<Listener>>()
  readonly #sent = new Map<string, number>()
  readonly #received = new Map<string, number>()

  constructor(host: Host) {
    this.#host = host
  }

  get self(): NodeId {
    return this.#host.name as NodeId
  }

  peers(): readonly NodeId[] {
    return []
  }

  send(to: NodeId, message: Uint8Array): boolean {
    // Later runs of the process use higher numbers.
    const before = this.#sent.get(to) ?? this.#host.incarnation * 2 ** 20
    this.#sent.set(to, before + 1)
    this.#host.send(to, encodeFrame({ type: 'lease', number: before + 1, message }))
    return true
  }

  addEventListener<T extends keyof MessageTransportEvents & string>(
    type: T,
    listener: (event: { readonly detail: MessageTransportEvents[T] }) => void,
    options: { readonly signal?: AbortSignal } = {},
  ): void {
    const all = this.#listeners.get(type) ?? new Set()
    this.#listeners.set(type, all)
    all.add(listener)
    options.signal?.addEventListener('abort', () => all.delete(listener))
  }

  /** Delivers a message from the network, unless a later one has overtaken it. */
  receive(from: string, number: number, message: Uint8Array): void {
    if (number <= (this.#received.get(from) ?? 0)) return
    this.#received.set(from, number)
    this.#emit('message', { from: from as NodeId, message })
  }

  /** The connection ended. */
  down(peer: string): void {
    this.#emit('peer:down', { peer: peer as NodeId })
  }

  #emit<T extends keyof MessageTransportEvents>(type: T, detail: MessageTransportEvents[T]): void {
    for (const listener of [...(this.#listeners.get(type) ?? [])]) {
      listener({ detail } as { readonly detail: never })
    }
  }
}
