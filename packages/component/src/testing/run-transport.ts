import type { FabricTransport } from '@mycelium/fabric'
import type { MessageTransport, MessageTransportEvents, NodeId } from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'

const EVENTS = ['message', 'peer:up', 'peer:down'] as const

export interface RunTransportInit {
  readonly name: string
  readonly versions: readonly string[]
  /** Aborts when the run ends. */
  readonly ended: AbortSignal
}

/**
 * A node's end of a transport, for one run. Once the run has ended, it reaches nobody and its
 * handler is gone, because a daemon that starts again has new transports.
 */
export class RunTransport extends TypedTarget<MessageTransportEvents> implements FabricTransport {
  readonly self: NodeId
  readonly messageBytesMax: number
  readonly protocols: readonly string[]
  readonly #inner: MessageTransport
  readonly #init: RunTransportInit

  constructor(inner: MessageTransport, init: RunTransportInit) {
    super()
    this.self = inner.self
    this.messageBytesMax = inner.messageBytesMax
    this.protocols = init.versions.map((version) => `/mycelium/${init.name}/${version}`)
    this.#inner = inner
    this.#init = init
    for (const type of EVENTS)
      inner.addEventListener(type, ({ detail }) => this.emit(type, detail), { signal: init.ended })
  }

  versionOf(): string | undefined {
    return this.#init.versions[0]
  }

  peers(): readonly NodeId[] {
    return this.#init.ended.aborted ? [] : this.#inner.peers()
  }

  send(...args: Parameters<MessageTransport['send']>): boolean {
    return !this.#init.ended.aborted && this.#inner.send(...args)
  }

  async request(...args: Parameters<MessageTransport['request']>): Promise<Uint8Array> {
    this.#init.ended.throwIfAborted()
    return await this.#inner.request(...args)
  }

  handle(handler: Parameters<MessageTransport['handle']>[0]): () => void {
    const { ended } = this.#init
    if (ended.aborted) return () => {}
    const remove = this.#inner.handle(handler)
    const end = (): void => {
      ended.removeEventListener('abort', end)
      remove()
    }
    ended.addEventListener('abort', end)
    return end
  }
}
