import type { BulkChannel } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import type { Links, NodeContext } from '../node-context.ts'
import { type PeerDeps, type PeerRule, refusalOf } from './rule.ts'

/** Its `name` is the prefix of the channels' purposes, such as `greetings/1/`. */
export type PeerChannelSpec = PeerRule

type Deps = PeerDeps & Links & Pick<NodeContext, 'logger'>

/** A kind of channel that other nodes open, for transfers and long requests. */
export class PeerChannel {
  readonly spec: PeerChannelSpec

  constructor(spec: PeerChannelSpec) {
    this.spec = spec
  }

  /**
   * Runs `handle` for each channel that the rule allows, and aborts the channel if that rejects.
   * When `signal` aborts, it aborts the channels that are being handled, and waits for their
   * handlers. It never rejects.
   */
  async serve(
    deps: Deps,
    handle: (channel: BulkChannel) => Promise<void>,
    signal: AbortSignal,
  ): Promise<void> {
    const { name } = this.spec
    const handled = new Map<BulkChannel, Promise<void>>()
    const run = async (channel: BulkChannel): Promise<void> => {
      const refusal = refusalOf(deps, this.spec, channel.remote)
      if (refusal) throw refusal
      await handle(channel)
    }
    try {
      for await (const channel of deps.channels.accept(name, { signal })) {
        const running = run(channel)
          .catch((error: unknown) => channel.abort(errorOf(error)))
          .finally(() => handled.delete(channel))
        handled.set(channel, running)
      }
    } catch (error) {
      if (!signal.aborted) deps.logger.log('warn', 'channels are not accepted', { name, error })
    }
    for (const channel of handled.keys()) channel.abort(new Error('the node stops'))
    await Promise.all(handled.values())
  }
}
