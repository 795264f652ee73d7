import type { BulkChannel, NodeId } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { NotReadyError } from '../errors.ts'
import type { Links, NodeContext } from '../contract/node-context.ts'
import {
  type PeerDeclaration,
  type PeerDeps,
  type PeerException,
  type PeerRule,
  refusalOf,
} from '../contract/peer-rule.ts'

/** Its `name` is the prefix of the channels' purposes, such as `greetings/1/`. */
export interface PeerChannelSpec extends PeerRule {
  /** The stricter rules of some requests. The handler applies them with `refusalOf`. */
  readonly exceptions?: readonly PeerException[]
  /**
   * The most channels that are served at once. Further ones are aborted.
   * @default no limit
   */
  readonly channelsMax?: number
  /**
   * Tells a caller why it is refused, if the format has room for that.
   * @default the channel is aborted, which gives no reason
   */
  refuse?(channel: BulkChannel, error: Error): Promise<void>
}

/** Serves a channel, which may outlast it. `closed` aborts when the channel has closed. */
export type ChannelHandler = (channel: BulkChannel, closed: AbortSignal) => Promise<void> | void

export type PeerChannelDeps = PeerDeps & Links & Pick<NodeContext, 'logger'>

/** A kind of channel that other nodes open, for transfers and long requests. */
export class PeerChannel implements PeerDeclaration {
  readonly carrier = 'channel'
  readonly spec: PeerChannelSpec

  constructor(spec: PeerChannelSpec) {
    this.spec = spec
  }

  /**
   * Runs `handle` for each channel that the rule allows, and aborts the channel if that fails.
   * When `signal` aborts, it aborts the open channels, and waits for their handlers. It never
   * rejects.
   */
  async serve(deps: PeerChannelDeps, handle: ChannelHandler, signal: AbortSignal): Promise<void> {
    const { spec } = this
    const { name, channelsMax = Infinity } = spec
    const [open, running] = [new Set<BulkChannel>(), new Set<Promise<void>>()]
    let servedCount = 0
    const run = async (channel: BulkChannel): Promise<void> => {
      const refusal = this.refusalOf(deps, channel.remote)
      if (refusal && !spec.refuse) throw refusal
      if (channel.state === 'closed') return
      open.add(channel)
      channel.addEventListener('closed', () => open.delete(channel))
      if (refusal) return await spec.refuse?.(channel, refusal)
      if (servedCount >= channelsMax) throw new NotReadyError('too many connections are open')
      const closed = new AbortController()
      channel.addEventListener('closed', () => closed.abort(new Error('the caller is gone')))
      const release = (): void => void servedCount--
      servedCount++
      try {
        await handle(channel, closed.signal)
      } finally {
        if (closed.signal.aborted) release()
        else closed.signal.addEventListener('abort', release)
      }
    }
    try {
      for await (const channel of deps.channels.accept(name, { signal })) {
        const done: Promise<void> = run(channel)
          .catch((error: unknown) => channel.abort(errorOf(error)))
          .finally(() => running.delete(done))
        running.add(done)
      }
    } catch (error) {
      if (!signal.aborted) deps.logger.log('warn', 'channels are not accepted', { name, error })
    }
    for (const channel of open) channel.abort(new Error('the node stops'))
    await Promise.all(running)
  }

  /**
   * Returns the error for a node that may not make a request now, after that has been audited.
   * @param rule - one of the exceptions, or by default the rule of the channel
   */
  refusalOf(deps: PeerDeps, from: NodeId, rule: PeerException = this.spec): Error | undefined {
    return refusalOf(deps, { ...rule, name: this.spec.name }, from)
  }
}
