import type { NodeId } from '@mycelium/interface'
import {
  ClientSession,
  SESSION_TICK_MS,
  type SessionListener,
  type SessionPorts,
} from '../core/client-session.ts'
import { nodesOf } from '../core/definition.ts'
import type { SessionKind } from '../core/log-entry.ts'
import type { ClientMessage } from '../core/messages.ts'
import type { HostContext } from '../host-context.ts'

/** Owns the sessions of the clients that enter at this node. */
export class Gateway {
  readonly #context: HostContext
  readonly #sessions = new Map<number, { readonly id: string; readonly session: ClientSession }>()
  /** It starts at random, so that no session from before a restart is mistaken for a new one. */
  #nextNonce: number
  #cancelTick: (() => void) | undefined

  constructor(context: HostContext) {
    this.#context = context
    this.#nextNonce = context.random.below(2 ** 32) * 2 ** 20
    context.signal.addEventListener('abort', () => this.#tick())
  }

  /** Opens a session with the process of that id. */
  open(id: string, kind: SessionKind, listener: SessionListener): ClientSession {
    const { definitions, network } = this.#context
    const nonce = this.#nextNonce++
    const ports: SessionPorts = {
      replicas: () => {
        const definition = definitions.get(id)
        return definition ? nodesOf(definition) : []
      },
      send: (to, message) => network.send(to, id, message),
    }
    const ended: SessionListener['ended'] = (reason) => {
      this.#sessions.delete(nonce)
      listener.ended(reason)
    }
    const session = new ClientSession(ports, { ...listener, ended }, { nonce, kind })
    this.#sessions.set(nonce, { id, session })
    this.#scheduleTick()
    return session
  }

  receive(from: NodeId, id: string, message: ClientMessage): void {
    const known = this.#sessions.get(message.nonce)
    if (known?.id === id) known.session.receive(from, message)
    else if (message.type === 'view' && message.leaderTerm > 0) {
      // The session is from before a restart, or a late request has opened it again.
      const command = { type: 'close', session: message.session, delivered: [] } as const
      this.#context.network.send(from, id, { type: 'propose', command })
    }
  }

  #scheduleTick(): void {
    const { clock } = this.#context
    this.#cancelTick ??= clock.schedule(clock.now() + SESSION_TICK_MS, () => this.#tick())
  }

  #tick(): void {
    const { definitions, signal } = this.#context
    this.#cancelTick?.()
    this.#cancelTick = undefined
    for (const { id, session } of this.#sessions.values()) {
      if (signal.aborted) session.abort('stopped')
      else if (definitions.get(id) === undefined) session.abort('removed')
      else session.tick()
    }
    if (this.#sessions.size > 0) this.#scheduleTick()
  }
}
