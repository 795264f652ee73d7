/** The time that a try needs beyond its limit, to stop two daemons and to start one. */
export const TRY_MARGIN_MS = 120_000
