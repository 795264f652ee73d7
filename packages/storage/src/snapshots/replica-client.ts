import type { Clock } from '@mycelium/interface'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import { REQUESTS_MAX } from '../constants.ts'
import { faultOf, type Reply, type SnapshotRequest } from '../core/messages.ts'
import type { Line, LineListener } from '../data-path.ts'

export interface Patience {
  readonly clock: Clock
  /** How long a replica may take to respond. */
  readonly timeoutMs: number
}

interface Call {
  readonly id: number
  readonly request: SnapshotRequest
  readonly resolve: (reply: Reply) => void
}

/** Sends requests about snapshots to one replica. It connects on demand, also after a loss. */
export class ReplicaClient {
  readonly #connect: (listener: LineListener) => Line
  readonly #sent = new Map<number, Call>()
  readonly #queued: Call[] = []
  #line: Line | undefined
  #lastId = 0

  constructor(connect: (listener: LineListener) => Line) {
    this.#connect = connect
  }

  /**
   * Resolves with the reply, which is `broken` if the connection ends or the time is up. An abort
   * ends the wait.
   */
  async ask(request: SnapshotRequest, patience: Patience, signal: AbortSignal): Promise<Reply> {
    const { clock, timeoutMs: ms } = patience
    signal.throwIfAborted()
    const { promise, resolve } = Promise.withResolvers<Reply>()
    this.#queued.push({ id: ++this.#lastId, request, resolve })
    this.#send()
    try {
      return await withTimeout({ clock, ms, signal }, (until) => unlessAborted(promise, until))
    } catch {
      // Unless the caller has given up, this is the timeout.
      signal.throwIfAborted()
      this.close()
      return faultOf('broken')
    }
  }

  /** Ends the connection, and with it all pending requests. */
  close(): void {
    this.#line?.close()
    this.#line = undefined
    for (const { resolve } of [...this.#sent.values(), ...this.#queued.splice(0)])
      resolve(faultOf('broken'))
    this.#sent.clear()
  }

  #send(): void {
    for (const call of this.#queued.splice(0, REQUESTS_MAX - this.#sent.size)) {
      this.#sent.set(call.id, call)
      this.#line ??= this.#connect({
        onLost: () => this.close(),
        onReply: (id, reply) => {
          this.#sent.get(id)?.resolve(reply)
          this.#sent.delete(id)
          this.#send()
        },
      })
      this.#line.send(call.id, call.request)
    }
  }
}
