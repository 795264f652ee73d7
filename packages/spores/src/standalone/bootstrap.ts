/**
 * Decides how a member with an empty directory starts. It joins if any member has a group. The
 * first member founds one only when every listed member says that it has none, so a lost directory
 * is never taken for a first start.
 */
import type { Clock, MessageTransport, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { SEARCH_EVERY_MS } from '../constants.ts'
import { foundGroup } from '../group/founding.ts'
import { findGroup } from '../group/group.ts'

/** The answer of a member that has a group. An empty one answers with its list of members. */
const HAS_GROUP = 'group'

export interface BootstrapDeps {
  readonly clock: Clock
  readonly transport: MessageTransport
  /** Returns why a member could not be dialled. */
  failureOf(peer: NodeId): string | undefined
}

export interface BootstrapInit {
  readonly folder: string
  readonly members: readonly NodeId[]
}

export class Bootstrap {
  readonly #deps: BootstrapDeps
  readonly #init: BootstrapInit
  readonly #emptyAnswer: string
  #obstacle = 'the members have not been asked yet'

  constructor(deps: BootstrapDeps, init: BootstrapInit) {
    this.#deps = deps
    this.#init = init
    this.#emptyAnswer = `empty ${init.members.join(', ')}`
  }

  /** Returns the answer to another member's empty request: whether this one is empty. */
  async answer(): Promise<Uint8Array> {
    const isEmpty = (await findGroup(this.#init.folder)) === undefined
    return Buffer.from(isEmpty ? this.#emptyAnswer : HAS_GROUP)
  }

  /** What `run` waits for. */
  get obstacle(): string {
    return this.#obstacle
  }

  /** Resolves when a group exists here or on another member, or when `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, transport } = this.#deps
    const { folder, members } = this.#init
    const peers = members.filter((member) => member !== transport.self)
    while (!signal.aborted) {
      const joinable = new AbortController()
      const obstacles = await Promise.all(peers.map((peer) => this.#ask(peer, joinable, signal)))
      if (joinable.signal.aborted) return
      this.#obstacle = obstacles.filter((one) => one !== undefined).join('; ')
      if (this.#obstacle === '') {
        this.#obstacle = `${members[0]} is founding it`
        if (members[0] === transport.self)
          return void (await foundGroup({}, { folder, self: members[0] }))
      }
      await pause(SEARCH_EVERY_MS, signal, clock)
    }
  }

  /**
   * Returns what keeps a member from counting as empty, if anything does.
   * @param joinable - aborted if the member has a group, which also ends the other requests
   */
  async #ask(
    peer: NodeId,
    joinable: AbortController,
    stopped: AbortSignal,
  ): Promise<string | undefined> {
    const signal = AbortSignal.any([joinable.signal, stopped])
    try {
      const response = await this.#deps.transport.request(peer, new Uint8Array(), { signal })
      const answer = Buffer.from(response).toString()
      if (answer === HAS_GROUP) joinable.abort()
      return answer === this.#emptyAnswer ? undefined : `${peer} lists other members`
    } catch (error) {
      return this.#deps.failureOf(peer) ?? (error as Error).message
    }
  }
}
