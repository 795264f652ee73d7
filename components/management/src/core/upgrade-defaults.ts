/** The durations of an upgrade for which the user gives none. */
export const UPGRADE_DEFAULTS = { trySeconds: 60, holdSeconds: 60 } as const
