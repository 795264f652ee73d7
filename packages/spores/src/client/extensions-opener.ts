/**
 * Has the leader enable the extensions of a store before a client's first operation that needs
 * them. An older version rejects a whole message with a request that it does not know, so the other
 * calls in it would fail too, with an unknown outcome.
 */
import {
  KeyValueDeniedError,
  KeyValueUnavailableError,
  type NodeId,
  TransportRefusedError,
} from '@mycelium/interface'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import { ASK_TIMEOUT_MS, CALL_TIMEOUT_MS, PAUSE_MS_MIN, PAUSE_SHARE } from '../constants.ts'
import type { PrimaryAnswer, PrimaryRequest } from '../core/protocol/model.ts'
import { MixedVersionsError, SporesWireError } from '../errors.ts'
import { reasonOf } from './failures.ts'
import type { GroupCaller } from './group-caller.ts'
import { REQUEST_HEAD_BYTES } from './watch-poller.ts'

/**
 * Asks a node for the extensions. It is `older` if it cannot decode the request, and `silent` after
 * any other failure.
 *
 * @param ask - sends a request in its own message
 */
export async function askExtensions(
  ask: (request: PrimaryRequest) => Promise<PrimaryAnswer | undefined>,
  isWanted: boolean,
): Promise<PrimaryAnswer | 'older' | 'silent'> {
  try {
    return (await ask({ type: 'extensions', isWanted })) ?? 'silent'
  } catch (error) {
    const code = error instanceof TransportRefusedError ? error.remoteCode : undefined
    return code === SporesWireError.kind.code ? 'older' : 'silent'
  }
}

export class ExtensionsOpener {
  readonly #caller: GroupCaller
  #opening: Promise<void> | undefined
  #isOpen = false

  constructor(caller: GroupCaller) {
    this.#caller = caller
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  /** Rejects with `ERR_SPORES_MIXED_VERSIONS`, or as a read does. */
  async open(signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted()
    this.#opening ??= this.#open().finally(() => (this.#opening = undefined))
    await unlessAborted(this.#opening, signal)
  }

  async #open(): Promise<void> {
    const { clock } = this.#caller
    const startedAt = clock.now()
    for (;;) {
      const leader = await this.#findLeader()
      const answer = await askExtensions((request) => this.#ask(leader, request), true)
      if (answer === 'older') throw new MixedVersionsError(`${leader} runs an older version`)
      if (answer !== 'silent' && answer.type === 'done') break
      if (answer !== 'silent' && answer.type === 'failed') {
        const { why } = answer
        if (why.code === 'refused') throw new MixedVersionsError(why.reason)
        if (why.code === 'denied') throw new KeyValueDeniedError(why.reason)
        if (why.code === 'not-leader') this.#caller.refused(leader, why.leader)
      }
      const waitedMs = clock.now() - startedAt
      if (waitedMs >= CALL_TIMEOUT_MS) {
        const why = answer === 'silent' ? 'no answer' : reasonOf(answer)
        throw new KeyValueUnavailableError(`${leader} has not enabled TTLs and counters: ${why}`)
      }
      const retryAt = clock.now() + Math.max(PAUSE_MS_MIN, waitedMs * PAUSE_SHARE)
      await new Promise<void>((resolve) => clock.schedule(Math.ceil(retryAt), resolve))
    }
    this.#isOpen = true
  }

  /** Returns the node to which the caller sends the requests for the leader. */
  async #findLeader(): Promise<NodeId> {
    const found = Promise.withResolvers<NodeId>()
    await this.#caller.ask({
      request: { type: 'members' },
      bytes: REQUEST_HEAD_BYTES,
      isChange: false,
      accept: (_, from) => {
        found.resolve(from)
        return true
      },
      signal: undefined,
    })
    return await found.promise
  }

  async #ask(node: NodeId, request: PrimaryRequest): Promise<PrimaryAnswer> {
    const timeout = { clock: this.#caller.clock, ms: ASK_TIMEOUT_MS }
    return await withTimeout(timeout, (signal) => this.#caller.askOne(node, request, signal))
  }
}
