/**
 * The largest read or write: the protocol's default for clients that know no limit (2^25 bytes,
 * "Block size constraints").
 */
export const PAYLOAD_BYTES_MAX: number = 2 ** 25

/**
 * The most requests in flight per connection, counted until the reply is sent. Fewer would leave a
 * fast disk idle: QEMU sends 16, and libnbd 64 or more.
 */
export const REQUESTS_MAX = 128

/** The most payload in flight per connection: one largest request while another is being sent. */
export const REQUEST_BYTES_MAX: number = 2 * PAYLOAD_BYTES_MAX

/** The protocol's limit on names, descriptions and messages, in UTF-8 bytes. */
export const STRING_BYTES_MAX = 4_096

/** The largest option, enough for a name and some queries. Larger ones are skipped and refused. */
export const OPTION_BYTES_MAX = 65_536

/** The maximum number of exports, which keeps their list to a few MiB. */
export const EXPORTS_MAX = 1_024

/** The default connection limit of a server. */
export const CONNECTIONS_MAX_DEFAULT = 64

/**
 * The default time within which a client must choose an export. If it is too short, clients on a
 * busy machine fail. If it is too long, silent clients hold connection slots.
 */
export const HANDSHAKE_TIMEOUT_MS_DEFAULT = 30_000

/** The smallest preferred block size, which is the protocol's default. */
export const PREFERRED_BYTES_MIN = 4_096
