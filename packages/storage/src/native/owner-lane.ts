import { connect, type Socket } from 'node:net'
import type { BulkChannelProvider, Clock, Logger, NodeId } from '@mycelium/interface'
import { StorageClosedError } from '../errors.ts'
import { decodeInvitation, type Invitation, LANE_OPEN_MS, LANE_PURPOSE } from './invitation.ts'
import type { NativeThread } from './thread.ts'

export interface OwnerLaneDeps {
  readonly thread: NativeThread
  readonly channels: BulkChannelProvider
  readonly clock: Clock
  readonly logger?: Logger
}

/** After a try in vain; it doubles. */
const PAUSE_MS = { first: 500, max: 60_000 }

/** The lane of one attachment to one node, made again whenever it is wanted and gone. */
export class OwnerLane {
  readonly #deps: OwnerLaneDeps
  readonly #node: NodeId
  readonly #copy: string
  #life: AbortController | undefined
  #name: number | undefined
  #failures = 0
  #notBefore = -Infinity

  constructor(deps: OwnerLaneDeps, node: NodeId, copy: string) {
    this.#copy = copy
    this.#deps = deps
    this.#node = node
  }

  /** @returns its name in the thread if it is open; else it may be later */
  want(): number | undefined {
    if (this.#life === undefined && this.#deps.clock.now() >= this.#notBefore) {
      const life = (this.#life = new AbortController())
      this.#run(life).catch((error: unknown) => this.#lose(life, error))
    }
    return this.#name
  }

  close(): void {
    const life = this.#life
    this.#life = this.#name = undefined
    life?.abort(new StorageClosedError())
  }

  #lose(life: AbortController, error: unknown): void {
    if (life !== this.#life) return
    const { clock, logger } = this.#deps
    if (this.#name === undefined) {
      if (this.#failures === 0)
        logger?.log('warn', 'storage:lane', { node: this.#node, error: String(error) })
      this.#notBefore = clock.now() + Math.min(PAUSE_MS.max, PAUSE_MS.first * 2 ** this.#failures++)
    }
    this.close()
  }

  async #run(life: AbortController): Promise<void> {
    const { thread, channels, clock } = this.#deps
    const { signal } = life
    const lose = (why: unknown): void => this.#lose(life, why)
    const atEnd = (undo: () => void): void => {
      if (signal.aborted) undo()
      signal.throwIfAborted()
      signal.addEventListener('abort', undo)
    }
    const cancel = clock.schedule(clock.now() + LANE_OPEN_MS, () => lose('no connection in time'))
    atEnd(cancel)
    const channel = await channels.open(this.#node, LANE_PURPOSE + this.#copy, { signal })
    atEnd(() => channel.abort(new StorageClosedError()))
    const messages = channel.receive()
    const first = await messages.next().catch((cause: unknown) => {
      throw new Error('it offers no lane: its data path is TypeScript, or does not listen', {
        cause,
      })
    })
    const invitation = decodeInvitation(first.value?.bytes ?? new Uint8Array())
    messages.next().then(() => lose('its channel has ended'), lose)
    const { hosts, port, key } = invitation
    const sockets = hosts.map((host) => connect({ host, port, noDelay: true }))
    const hangUp = (): void => sockets.forEach((socket) => socket.destroy())
    atEnd(hangUp)
    const name = thread.adopt(
      await firstAdmitted(sockets, invitation),
      (own, fd) => thread.loop.addOwnerLane(own, fd, key),
      () => {
        if (thread.loop.isClosed(name)) return lose('its connection has ended')
        cancel()
        this.#name = name
        this.#failures = 0
      },
    )
    hangUp()
    atEnd(() => thread.remove(name))
  }
}

function firstAdmitted(sockets: readonly Socket[], { ticket }: Invitation): Promise<Socket> {
  const knock = (socket: Socket): Promise<Socket> =>
    new Promise((resolve, reject) => {
      socket.on('error', reject)
      socket.once('close', () => reject(new Error('the ticket was refused')))
      socket.once('data', () => resolve(socket))
      socket.write(ticket)
    })
  return Promise.any(sockets.map(knock)).catch((cause: unknown) => {
    throw new Error((cause as AggregateError).errors.join('; '), { cause })
  })
}
