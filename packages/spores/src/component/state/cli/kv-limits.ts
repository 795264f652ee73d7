/** The maximum size of a value. With its framing it must fit into one admin socket request. */
export const VALUE_BYTES_MAX = 700_000

/** The maximum size of a backup file: that of a snapshot. Its Base64 still fits into one string. */
export const BACKUP_BYTES_MAX: number = 256 * 2 ** 20
