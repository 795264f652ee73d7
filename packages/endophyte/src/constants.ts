/**
 * The maximum number of pre-copy rounds before a checkpoint with which a standby may join. Each
 * round leaves the pages written during it, so more rounds do not help if the guest writes faster
 * than memory is copied.
 */
export const PRECOPY_ROUNDS_MAX = 8

/** The delay between attempts to reach a standby. A local attempt costs well under 1 ms. */
export const RECONNECT_MS = 250

/** The delay before a failed update of the lease record is retried. */
export const UPDATE_RETRY_MS = 100

/** The timeout for releasing a lease. After it, the lease is left to expire. */
export const RELEASE_MS_MAX = 1_000

/**
 * How long a guest stays paused until its departure is recorded. It covers an election, because a
 * target that has seen the record is lost as a standby if the guest stays.
 */
export const DEPARTURE_MS_MAX = 3_000

/**
 * How long a host whose disk has failed waits for its killed QEMU before it releases the lease. A
 * process that waits for a disk may be unable to exit, but it never runs the guest again.
 */
export const KILL_MS_MAX = 1_000

/** How long a deposed host tries to save its guest. It takes this long only if QEMU hangs. */
export const SAVE_MS_MAX = 30_000

/**
 * The bounds of the checkpoint interval. Below the minimum a guest would be paused most of the
 * time. Above the maximum its output would wait longer than any client does.
 */
export const INTERVAL_MS_MIN = 5
export const INTERVAL_MS_MAX = 60_000

/**
 * How long a busy guest runs between checkpoints while output waits, in multiples of its pause.
 * Higher values let it compute faster. Lower values reduce the latency for its clients.
 */
export const BUSY_PAUSES = 8

/**
 * The limit on that time. An overloaded host has pauses of 100 ms, and a request that needs three
 * checkpoints would then wait for seconds.
 */
export const BUSY_MS_MAX = 200

/**
 * How often the backlog is measured while a checkpoint is in flight. A shorter interval throttles a
 * fast writer sooner. A longer one copies fewer pages twice.
 */
export const POLL_INTERVAL_MS = 50

/** The largest share of time spent measuring the backlog. A scan costs up to 42 ms per GiB. */
export const POLL_SHARE_MAX: number = 1 / 8

/** The smallest change of throttle intensity that emits a `pacing` event. */
export const INTENSITY_STEP = 0.05

/** The default target delay, by the latency profile of a guest's standbys, and its bounds. */
export const MAX_DELAY_MS = { low: 250, medium: 1_000, high: 4_000 } as const
export const MAX_DELAY_RANGE = [50, 60_000] as const

/** How long a guest may be throttled for a migration, by the latency profile of its standbys. */
export const CONVERGE_MS = { low: 5_000, medium: 30_000, high: 30_000 } as const

/**
 * An active host with missing disk files ends after this many consecutive checks with a standby in
 * sync. By then the standby has checked its own files, which may have been removed too.
 */
export const PROTECTED_CHECKS_MIN = 6

/** How long before the deadline the guard kills a guest: `kKillLead` in deadline.h. */
export const GUARD_LEAD_MS = 5

/**
 * How long the target of a migration holds output for the other standbys to connect. A longer time
 * keeps the guest protected on slower machines. A shorter one costs less if a standby has failed.
 */
export const KEPT_STANDBY_MS_MAX = 3_000

/** The interval at which the power button is pressed again, since a booting guest ignores it. */
export const POWER_BUTTON_MS = 2_000
