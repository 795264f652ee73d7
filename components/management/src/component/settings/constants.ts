/** The keys of the settings in the shared state. Only authorities write below `config/`. */
export const SETTINGS_PREFIX = 'config/settings/'

/** How many revisions are kept. */
export const REVISIONS_KEPT = 100
/** The longest value that a user may type. */
export const VALUE_CHARS_MAX = 8_192
/** The size of all values as JSON. A record holds them twice, and has at most 64 KiB. */
export const ENTRIES_BYTES_MAX = 24_576

/** How long a node has to be healthy again. A voter that is away for 60 s is replaced. */
export const TRY_SECONDS_DEFAULT = 45
export const TRY_SECONDS_MIN = 5
export const TRY_SECONDS_MAX = 600

/** The service in the directory under which each node reports its settings. */
export const SETTINGS_SERVICE = 'mycelium-settings'
