import type { BulkChannel, Clock } from '@mycelium/interface'

/** The interval of further checks while a channel has no link. */
const CHECK_MS = 100

export interface LinkPatienceInit {
  readonly clock: Clock
  /** How long the channel may be without a link, even while it is needed. */
  readonly graceMs: number
  /** Returns true if something waits for the channel. */
  readonly isNeeded: () => boolean
}

/**
 * Aborts a channel without a link as soon as it is needed after `graceMs`. While nothing waits, it
 * gets all of its provider's grace period to reconnect, which costs much less than a resync.
 */
export function abortWhenMissed(channel: BulkChannel, init: LinkPatienceInit): void {
  const { clock, graceMs, isNeeded } = init
  let cancel: (() => void) | undefined
  const checkAfter = (ms: number): void => {
    cancel = clock.schedule(clock.now() + ms, () => {
      if (!isNeeded()) return checkAfter(CHECK_MS)
      channel.abort(new Error(`a checkpoint waits, and there was no link for ${graceMs} ms`))
    })
  }
  channel.addEventListener('suspended', () => checkAfter(graceMs))
  for (const type of ['resumed', 'closed'] as const)
    channel.addEventListener(type, () => cancel?.())
}

/** Calls back if the channel closes after it has been without a link for at least `ms`. */
export function onClosedAfterOutage(
  channel: BulkChannel,
  { clock, ms }: { readonly clock: Clock; readonly ms: number },
  callback: () => void,
): void {
  let suspendedAt = Infinity
  channel.addEventListener('suspended', () => (suspendedAt = clock.now()))
  channel.addEventListener('resumed', () => (suspendedAt = Infinity))
  channel.addEventListener('closed', () => {
    if (clock.now() >= suspendedAt + ms) callback()
  })
}
