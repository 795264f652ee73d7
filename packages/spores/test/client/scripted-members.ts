import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports, type MemoryTransports } from '@mycelium/interface/testing'
import { createSeededRandom, createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { createPrimaryClient } from '../../src/client/primary-client.ts'
import type { PrimaryClient, PrimaryClientInit } from '../../src/client/ports.ts'
import { MESSAGE_BYTES_MAX } from '../../src/constants.ts'
import { fitResponses } from '../../src/core/protocol/fit-responses.ts'
import type {
  PrimaryAnswer,
  PrimaryFailure,
  PrimaryRequest,
} from '../../src/core/protocol/model.ts'
import { decodeAnswers, decodeRequests, encodeRequests, encodeAnswers } from '../../src/wire.ts'

export const [A, B, C] = ['a', 'b', 'c'] as NodeId[] as [NodeId, NodeId, NodeId]
export const SELF = 'self' as NodeId

/** One message that a member received. */
export interface Heard {
  readonly by: NodeId
  readonly requests: readonly PrimaryRequest[]
  readonly bytes: number
  readonly at: number
}

/**
 * Decides a response. `undefined` means none until the caller gives up, and an error rejects the
 * request.
 */
export type Script = (
  request: PrimaryRequest,
  by: NodeId,
) => PrimaryAnswer | Error | undefined | Promise<PrimaryAnswer>

/** Members that respond as the test scripts them, and a client that calls them. */
export class ScriptedMembers implements AsyncDisposable {
  readonly clock: VirtualClock = createVirtualClock()
  readonly client: PrimaryClient
  readonly network: MemoryTransports
  /** The leader that all members name. */
  leader: NodeId | undefined = A
  /** The members that all members name. */
  named: readonly NodeId[]
  /** The voters that the client's own replica knows of. */
  voters: readonly NodeId[] | undefined
  /** Overrides the members' default responses. */
  script: Script | undefined
  readonly heard: Heard[] = []
  #lastSession = 99
  #revision = 0n

  constructor(init: PrimaryClientInit = {}, names: readonly NodeId[] = [A, B, C]) {
    const { clock } = this
    this.named = names
    const limits = { messageBytesMax: MESSAGE_BYTES_MAX, queueBytesMax: 64 * MESSAGE_BYTES_MAX }
    this.network = createMemoryTransports({ clock }, [...new Set([...names, SELF])], limits)
    for (const transport of this.network.transports) {
      if (transport.self === SELF) continue
      transport.handle((_from, message, { signal }) =>
        this.#handle(transport.self, message, signal),
      )
    }
    const transport = this.network.transports.at(-1)
    if (transport === undefined) throw new Error('no transport')
    const random = createSeededRandom(1)
    const ask = async (requests: readonly PrimaryRequest[], { signal }: { signal: AbortSignal }) =>
      decodeAnswers(await this.#handle(SELF, encodeRequests(requests), signal))
    const own = names.includes(SELF) && { local: { ask } }
    this.client = createPrimaryClient(
      { clock, random, transport, nodes: () => names, voters: () => this.voters, ...own },
      init,
    )
  }

  /** Returns the received requests of a type, in order. */
  requests<T extends PrimaryRequest['type']>(
    type: T,
  ): readonly Extract<PrimaryRequest, { type: T }>[] {
    return this.heard
      .flatMap(({ requests }) => requests)
      .filter((request) => request.type === type) as Extract<PrimaryRequest, { type: T }>[]
  }

  /** Messages that hold a request of that type. */
  messages(type: PrimaryRequest['type']): readonly Heard[] {
    return this.heard.filter(({ requests }) => requests.some((one) => one.type === type))
  }

  async elapse(ms: number): Promise<void> {
    await this.clock.advance(ms)
  }

  async drive<T>(promise: Promise<T>, msMax = 60_000): Promise<T> {
    let isSettled = false
    const settle = (): void => {
      isSettled = true
    }
    promise.then(settle, settle)
    const end = this.clock.now() + msMax
    while (!isSettled && this.clock.now() < end) await this.elapse(1)
    if (!isSettled) throw new Error(`nothing happened in ${msMax} ms`)
    return await promise
  }

  async put(key: string, value = 'v', signal?: AbortSignal): Promise<unknown> {
    return await this.client.transact(
      { compare: [], success: [{ type: 'put', key, value: Buffer.from(value) }] },
      signal && { signal },
    )
  }

  disconnect(name: NodeId): void {
    this.network.disconnect(SELF, name)
  }

  connect(name: NodeId): void {
    this.network.connect(SELF, name)
  }

  /** Returns a member's default response, which depends on whether it is the leader. */
  answer(request: PrimaryRequest, by: NodeId): PrimaryAnswer {
    if (request.type === 'members') return this.#view(by)
    if (request.type === 'poll') return { type: 'changes', batches: [], next: request.from }
    const isForAll = request.type === 'range' && !request.isLinearizable
    const { leader } = this
    if (by !== leader && !isForAll) return failed({ code: 'not-leader', ...(leader && { leader }) })
    switch (request.type) {
      case 'open-session':
        return { type: 'session', session: ++this.#lastSession }
      case 'execute':
        return transacted(++this.#revision)
      case 'range':
        return { type: 'range', items: [], more: false, revision: this.#revision }
      case 'keep-alive':
        return { type: 'alive' }
      case 'attach':
        return { type: 'attached', group: 'g' }
      case 'change-members':
      case 'spaces':
      case 'extensions':
        return { type: 'done' }
      case 'space-lease':
        return { type: 'space-lease' }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close()
  }

  #view(by: NodeId): PrimaryAnswer {
    const { leader } = this
    return {
      type: 'members',
      view: {
        group: 'g',
        term: 1,
        ...(leader !== undefined && { leader }),
        members: this.named.map((node) => {
          return { raftId: `${node}/1`, node, role: node === leader ? 'leader' : 'voter' }
        }),
        votersWanted: by === leader ? 3 : 0,
        revision: this.#revision,
        compactRevision: 0n,
        stateBytes: 0,
        quotaBytes: 0,
      },
    }
  }

  async #handle(by: NodeId, message: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    const requests = decodeRequests(message).map(({ request }) => request)
    this.heard.push({ by, requests, bytes: message.length, at: this.clock.now() })
    const script = this.script ?? this.answer.bind(this)
    const answers = requests.map(async (request) => {
      const answer = script(request, by)
      if (answer instanceof Error) throw answer
      return answer === undefined ? await never(signal) : await answer
    })
    return encodeAnswers(fitResponses(await Promise.all(answers), MESSAGE_BYTES_MAX))
  }
}

export function failed(why: PrimaryFailure): PrimaryAnswer {
  return { type: 'failed', why }
}

export function transacted(revision: bigint): PrimaryAnswer {
  return { type: 'result', result: { type: 'transacted', succeeded: true, revision } }
}

async function never(signal: AbortSignal): Promise<never> {
  return await new Promise((_resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason as Error))
  })
}
