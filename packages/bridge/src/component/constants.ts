/** The key of the record with all bridges. It exists while there is one. */
export const BRIDGES_KEY = 'config/bridges'

/** The most bridges of a network. */
export const BRIDGES_MAX = 16
/** The most projects, nodes or grants that one entry lists. */
export const LISTED_MAX = 16
/** The default and the longest lifetime of a token. */
export const TOKEN_SECONDS_DEFAULT = 86_400
export const TOKEN_SECONDS_MAX = 30 * 86_400

/** What the other side may do here, from the least to the most. */
export const KINDS = ['read-only', 'proxy', 'full'] as const
/** The name, the target and the type of the export of the command interface. */
export const COMMANDS = 'commands'
