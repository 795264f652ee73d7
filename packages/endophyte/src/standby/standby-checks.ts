/**
 * The checks by which an active host learns whether a standby's process and disk work. They have a
 * channel of their own, since the one for replication may be full or closed. A request is one byte,
 * and so is its answer.
 */
import type { BulkChannel, BulkChannelProvider, NodeId } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import type { CheckResult } from '../core/active/stalls.ts'
import { NotInSyncError } from '../errors.ts'

const REQUEST = 0
const PASSED = 1
const FAILED = 2

const purposeOf = (vm: string): string => `vm/${vm}/checks/1`

export interface ChecksDeps {
  readonly channels: BulkChannelProvider
  /** Ends all checks and their channels. */
  readonly signal: AbortSignal
}

interface Connection {
  readonly channel: BulkChannel
  readonly answers: ReturnType<BulkChannel['receive']>
}

/** The active host's end. */
export class StandbyChecks {
  readonly #deps: ChecksDeps
  readonly #vm: string
  readonly #connections = new Map<NodeId, Promise<Connection>>()

  constructor(deps: ChecksDeps, vm: string) {
    this.#deps = deps
    this.#vm = vm
  }

  /** Opens the channel ahead of a check, since that may need a daemon whose disk hangs by then. */
  prepare(peer: NodeId): void {
    this.#connect(peer).catch(() => {}) // the next check tries again
  }

  /** Checks a standby, however long that takes. Calls for one peer must not overlap. */
  async check(peer: NodeId): Promise<CheckResult> {
    try {
      const { channel, answers } = await this.#connect(peer)
      await channel.send(Uint8Array.of(REQUEST))
      const { value } = await answers.next()
      return value?.bytes[0] === PASSED ? 'passed' : 'failed'
    } catch (error) {
      return (error as { code?: string }).code === 'ERR_BULK_REFUSED' ? 'unsupported' : 'failed'
    }
  }

  async #connect(peer: NodeId): Promise<Connection> {
    const connecting = this.#connections.get(peer) ?? this.#open(peer)
    this.#connections.set(peer, connecting)
    return await connecting.catch((error: unknown) => {
      this.#connections.delete(peer)
      throw error
    })
  }

  async #open(peer: NodeId): Promise<Connection> {
    const { channels, signal } = this.#deps
    const channel = await channels.open(peer, purposeOf(this.#vm), { signal })
    if (channel.state === 'closed') throw new NotInSyncError(`${peer} has ended the channel`)
    channel.addEventListener('closed', () => this.#connections.delete(peer))
    endWith(signal, channel)
    return { channel, answers: channel.receive() }
  }
}

/**
 * The standby's end. It answers checks until the signal aborts, and never rejects.
 *
 * @param test - resolves if the disk works
 */
export async function serveChecks(
  { channels, signal }: ChecksDeps,
  vm: string,
  test: () => Promise<void>,
): Promise<void> {
  const answer = async (channel: BulkChannel): Promise<void> => {
    for await (const _ of channel.receive()) {
      const result = await test().then(
        () => PASSED,
        () => FAILED,
      )
      await channel.send(Uint8Array.of(result))
    }
  }
  try {
    for await (const channel of channels.accept(purposeOf(vm), { signal })) {
      endWith(signal, channel)
      answer(channel).catch((error: unknown) => channel.abort(errorOf(error)))
    }
  } catch {
    // The standby has ended, or reports the failure of its channels by itself.
  }
}

function endWith(signal: AbortSignal, channel: BulkChannel): void {
  const end = (): void => channel.abort(errorOf(signal.reason))
  if (signal.aborted) return end()
  signal.addEventListener('abort', end)
  channel.addEventListener('closed', () => signal.removeEventListener('abort', end))
}
