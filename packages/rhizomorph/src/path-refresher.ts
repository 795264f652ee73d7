import type { NodeId } from '@mycelium/interface'
import type { ChannelPath } from './channel-links.ts'
import type { DuplexChannel } from './duplex-channel.ts'
import type { IntroductionAnswer } from './introduction-wire.ts'
import type { LinkStats } from './linked-channel.ts'

export type PathsOf = (answer: IntroductionAnswer, links: readonly LinkStats[]) => ChannelPath[]

export interface PathRefresherDeps {
  /** Asks a peer for its addresses. */
  readonly where: (peer: NodeId) => Promise<IntroductionAnswer>
  /** Logs a lost link. */
  readonly lost: (fields: Record<string, unknown>) => void
}

/** Keeps the paths of opened channels up to date. */
export class PathRefresher {
  readonly #deps: PathRefresherDeps
  readonly #refreshers = new Map<DuplexChannel, () => void>()

  constructor(deps: PathRefresherDeps) {
    this.#deps = deps
  }

  /** Asks the channel's peer for its addresses again whenever a link is lost. */
  watch(channel: DuplexChannel, answer: IntroductionAnswer, pathsOf: PathsOf): void {
    let latest = answer
    const update = (): void => {
      if (channel.state !== 'closed') channel.setPaths(pathsOf(latest, channel.links()))
    }
    const refresh = (): void => {
      this.#deps.where(channel.remote).then(
        (now) => {
          latest = now
          update()
        },
        () => {}, // unreachable now, so the known paths are retried
      )
    }
    this.#refreshers.set(channel, refresh)
    void channel.ended().then(() => this.#refreshers.delete(channel))
    channel.addEventListener('link-down', ({ detail: { link, path, why } }) => {
      this.#deps.lost({ peer: channel.remote, purpose: channel.purpose, link, path, why })
      update()
      refresh()
    })
    channel.addEventListener('link-up', update)
    update()
  }

  /** Asks now, for all channels to this peer. */
  refresh(peer: NodeId): void {
    for (const [channel, refresh] of this.#refreshers) if (channel.remote === peer) refresh()
  }
}
