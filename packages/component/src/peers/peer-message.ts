import type { MessageTransport, NodeId } from '@mycelium/interface'
import type { ZodType } from 'zod'
import type { RecordCodec } from '../records/record-store.ts'
import { codecOf } from './peer-request.ts'
import {
  isAllowed,
  type PeerDeclaration,
  type PeerDeps,
  type PeerRule,
  refusalOf,
  type TransportDeps,
  type TransportLimits,
} from '../contract/peer-rule.ts'

export interface PeerMessageSpec<Message> extends PeerRule {
  /** The schema of its JSON, or a codec for another format. */
  readonly message: ZodType<Message> | RecordCodec<Message>
  readonly limits?: TransportLimits
}

type Deps = PeerDeps & TransportDeps

/** A message that the nodes of a rule send each other. It has no response, and may be lost. */
export class PeerMessage<Message> implements PeerDeclaration {
  readonly carrier = 'transport'
  readonly spec: PeerMessageSpec<Message>
  readonly #codec: RecordCodec<Message>

  constructor(spec: PeerMessageSpec<Message>) {
    this.spec = spec
    this.#codec = codecOf(spec.message)
  }

  /** Calls `receive` with each valid message that the rule allows, until `signal` aborts. */
  listen(
    deps: Deps,
    receive: (message: Message, from: NodeId) => void,
    {
      signal,
      onMalformed,
    }: { readonly signal: AbortSignal; readonly onMalformed?: (from: NodeId) => void },
  ): void {
    this.transportOf(deps).addEventListener(
      'message',
      ({ detail: { from, message: bytes } }) => {
        if (refusalOf(deps, this.spec, from)) return
        const message = this.#codec.decode(bytes, 'message')
        if (message === undefined) onMalformed?.(from)
        else receive(message, from)
      },
      { signal },
    )
  }

  /**
   * Sends it to each of the nodes that the rule allows.
   * @param nodes - by default, all connected ones
   */
  send(deps: Deps, message: Message, nodes?: Iterable<NodeId>): void {
    const [transport, bytes] = [this.transportOf(deps), this.#codec.encode(message)]
    for (const node of nodes ?? transport.peers())
      if (isAllowed(deps, this.spec.callers, node)) transport.send(node, bytes)
  }

  /** Returns the transport, whose `peers` are the nodes that are connected. */
  transportOf(deps: TransportDeps): MessageTransport {
    return deps.transport(this.spec.name, this.spec.limits)
  }
}
