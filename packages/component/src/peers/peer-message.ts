import type { MessageTransport, NodeId } from '@mycelium/interface'
import type { ZodType } from 'zod'
import type { NodeContext } from '../node-context.ts'
import type { RecordCodec } from '../records/record-store.ts'
import { codecOf } from './peer-request.ts'
import { isAllowed, type PeerDeps, type PeerRule, refusalOf } from './rule.ts'

export interface PeerMessageSpec<Message> extends PeerRule {
  /** The schema of its JSON, or a codec for another format. */
  readonly message: ZodType<Message> | RecordCodec<Message>
  readonly limits?: Parameters<NodeContext['transport']>[1]
}

type Deps = PeerDeps & Pick<NodeContext, 'transport'>

/** A message that the nodes of a rule send each other. It has no response, and may be lost. */
export class PeerMessage<Message> {
  readonly spec: PeerMessageSpec<Message>
  readonly #codec: RecordCodec<Message>

  constructor(spec: PeerMessageSpec<Message>) {
    this.spec = spec
    this.#codec = codecOf(spec.message)
  }

  /** Calls `receive` with each valid message that the rule allows, until `signal` aborts. */
  listen(deps: Deps, receive: (message: Message, from: NodeId) => void, signal: AbortSignal): void {
    this.#transportOf(deps).addEventListener(
      'message',
      ({ detail: { from, message: bytes } }) => {
        if (refusalOf(deps, this.spec, from)) return
        const message = this.#codec.decode(bytes, 'message')
        if (message !== undefined) receive(message, from)
      },
      { signal },
    )
  }

  /** Sends it to each connected node that the rule allows. */
  broadcast(deps: Deps, message: Message): void {
    const [transport, bytes] = [this.#transportOf(deps), this.#codec.encode(message)]
    for (const node of transport.peers())
      if (isAllowed(deps, this.spec.callers, node)) transport.send(node, bytes)
  }

  #transportOf(deps: Deps): MessageTransport {
    return deps.transport(this.spec.name, this.spec.limits)
  }
}
