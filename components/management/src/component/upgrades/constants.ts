/** The key of the record in the shared state. Only authorities write below `config/`. */
export const UPGRADE_KEY = 'config/upgrade'

/** The purposes of its turns: a machine's try, and the replacement of old processes. */
export const TRY_PURPOSE = 'upgrade'
export const RENEWAL_PURPOSE = 'renewal'

/** The name under which a user gives up the way back, for a release with newer formats. */
export const UNDO_LOSS = 'undo'

export const TRY_SECONDS_MIN = 5
export const TRY_SECONDS_MAX = 3_600
export const HOLD_SECONDS_MAX = 3_600

/** Returns the longest time of a try, in which a daemon may lose its health several times. */
export function longestTryMs(
  times: Readonly<Record<'trySeconds' | 'holdSeconds', number>>,
): number {
  return (times.trySeconds + 4 * times.holdSeconds) * 1_000
}

/** The service in the directory under which each node reports its release. */
export const RELEASE_SERVICE = 'mycelium-release'
