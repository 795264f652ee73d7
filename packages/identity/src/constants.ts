/** The size of an Ed25519 public key, a seed, and a SHA-256 hash. */
export const KEY_BYTES = 32

/** The size of an Ed25519 signature. */
export const SIGNATURE_BYTES = 64

/** The maximum nesting depth of CBOR maps and arrays. Our documents use 3. */
export const CBOR_DEPTH_MAX = 8

/** The maximum envelope size of a certificate, fact or rotation: 32 signatures and a large body. */
export const ENVELOPE_BYTES_MAX: number = 8 * 1024

/** The maximum envelope size of a genesis: 17 signatures and the keys of 16 nodes. */
export const GENESIS_BYTES_MAX: number = 16 * 1024

/** The maximum number of signatures in an envelope. A threshold is at most half of this. */
export const SIGNATURES_MAX = 32

/** The maximum length of a join token, short enough to paste in one piece. */
export const TOKEN_CHARS_MAX: number = 4 * 1024

/** The maximum length of a network name. */
export const NAME_CHARS_MAX = 64

/** The maximum number of nodes that sign a genesis. */
export const GENESIS_NODES_MAX = 16

/** The highest signature threshold that a network may set: the maximum number of genesis nodes. */
export const AUTHORITY_THRESHOLD_MAX = 16

/** The maximum number of roles in a certificate, and separately of capabilities. */
export const LABELS_MAX = 16

/** The maximum length of a role or capability. */
export const LABEL_CHARS_MAX = 64

/** The size of a certificate serial and a token id, large enough to be chosen at random. */
export const SERIAL_BYTES = 16

/** The size of a token's secret. */
export const TOKEN_SECRET_BYTES = 32

/** The maximum number of issuers in a token. */
export const TOKEN_ISSUERS_MAX = 8

/** The maximum number of addresses per issuer. */
export const ISSUER_ADDRESSES_MAX = 16

/** The maximum length of an address (a multiaddr as text). */
export const ADDRESS_CHARS_MAX = 256

/**
 * The default lifetime of a certificate. A longer one lets a member stay offline longer. A shorter
 * one excludes a revoked node sooner where the revocation has not arrived.
 */
export const CERTIFICATE_LIFETIME_S: number = 7 * 24 * 3600

/** The maximum lifetime of a certificate, so that its revocation can eventually be discarded. */
export const CERTIFICATE_LIFETIME_S_MAX: number = 30 * 24 * 3600

/** A certificate is renewed after its lifetime divided by this number. */
export const RENEWAL_DIVISOR = 3

/** The tolerated difference between the clocks of members. */
export const CLOCK_SKEW_S = 120

/** How long a replaced key stays valid alongside its successor. */
export const ROTATION_OVERLAP_S: number = 24 * 3600

/** The maximum overlap of a replaced key and its successor. */
export const ROTATION_OVERLAP_S_MAX: number = 30 * 24 * 3600

/** The maximum interval between scheduled rotations. */
export const ROTATION_DAYS_MAX = 3650

/** The maximum number of network key rotations: one a week for 20 years. */
export const ROTATIONS_MAX = 1_024

/** The maximum number of facts that a member keeps: 20 MB at 300 bytes each. Old ones expire. */
export const FACTS_MAX: number = 64 * 1024

/** The maximum number of held facts, whose issuer is not (yet) known to be an authority. */
export const FACTS_HELD_MAX = 1_024

/** The maximum number of facts that add or remove authorities. They are evaluated together. */
export const AUTHORITY_FACTS_MAX = 1_024

/**
 * The maximum number of overruled facts that are kept. If a stolen key removes an honest authority,
 * a higher limit restores more of its revocations once that key is itself removed. A lower limit
 * reduces the load that a removed authority can put on others.
 */
export const OVERRULED_FACTS_MAX = 1_024

/**
 * The maximum number of cyclic authority removals that are weighed against each other. Each pair
 * costs an evaluation of all facts about authorities.
 */
export const CYCLIC_REMOVALS_MAX = 16

/** The maximum number of facts per issuer: half the total, so that none can crowd out the rest. */
export const FACTS_PER_ISSUER_MAX: number = FACTS_MAX / 2

/**
 * The maximum number of envelopes kept for one issuer and number. They are evidence of
 * equivocation, or the same fact co-signed by different authorities.
 */
export const FACT_VARIANTS_MAX = 32

/** The maximum number of entries in a fact vector (issuers, gaps and digests): 100 KiB. */
export const VECTOR_ENTRIES_MAX = 1_024

/**
 * The number of buckets for facts that do not expire, each with a digest in the fact vector. More
 * buckets resend fewer facts when one differs, but each adds 15 bytes of traffic.
 */
export const VECTOR_BUCKETS = 256

/** The highest value of a score or of one of its factors. */
export const SCORE_WHOLE = 1_000

/** The weights of the authentication factors. See `core/authentication.ts`. */
export const SCORE_WEIGHTS = { crypto: 550, network: 150, history: 150, consensus: 150 } as const

/** The default score that a node must exceed to be admitted. */
export const ADMISSION_THRESHOLD = 700

/** The value of an unknown factor: neither good nor bad. */
export const SCORE_NEUTRAL = 500

/**
 * The number of imported public keys that {@link createCrypto} caches, at about 1 KiB each. An
 * import costs half as much as a verification.
 */
export const PUBLIC_KEYS_CACHED_MAX = 1_024

/** The size of a frame's length prefix in the handshake and membership protocols. */
export const WIRE_HEADER_BYTES = 2

/** The maximum size of a frame: twice an 8 KiB certificate. */
export const WIRE_FRAME_BYTES_MAX: number = 16 * 1024

/**
 * The time limit of a handshake from its first byte, including TLS. A longer one suits slow links.
 * A shorter one clears a flood of half-open handshakes sooner.
 */
export const HANDSHAKE_TIMEOUT_MS = 10_000

/** The limit on unfinished inbound handshakes. Each holds a frame and a TLS session (~100 KiB). */
export const HALF_OPEN_MAX = 64

/** The limit on unfinished handshakes per address, so that one machine cannot take all slots. */
export const HALF_OPEN_PER_ADDRESS_MAX = 32

/** The size of the nonce that each side of a handshake generates. */
export const NONCE_BYTES = 32

/** The size of a session id. */
export const SESSION_ID_BYTES = 16

/** How long a proof of membership stays valid on an open connection. */
export const SESSION_MS = 3_600_000

/** How long before a session ends it is proved again, which leaves time for a few attempts. */
export const SESSION_MARGIN_MS = 300_000

/** The most isolation keys valid at once: the current one, and the previous one in its overlap. */
export const ISOLATION_KEYS_MAX = 2

/** The maximum length of a refusal reason on the wire. */
export const REASON_CHARS_MAX = 32

/**
 * The maximum size of a welcome, the genesis, keys and facts sent to a new member. Facts that do
 * not fit follow in the first fact exchange.
 */
export const WELCOME_BYTES_MAX: number = 1024 * 1024

/** The number of welcome bytes per frame. */
export const WELCOME_PART_BYTES: number = 15 * 1024

/** The maximum number of frames in a welcome. */
export const WELCOME_PARTS_MAX: number = Math.ceil(WELCOME_BYTES_MAX / WELCOME_PART_BYTES)

/** The part of a welcome that is reserved for everything but facts. */
export const WELCOME_RESERVE_BYTES: number = 128 * 1024

/** The maximum number of members whose addresses a new member receives. */
export const WELCOME_PEERS_MAX = 32

/**
 * How long after expiry a certificate can still be renewed, and so how long a machine may stay off.
 * A certificate's revocation is kept for this time too.
 */
export const RENEWAL_GRACE_S: number = 30 * 24 * 3600

/** The number of failed attempts per address and minute that are answered without delay. */
export const THROTTLE_FREE_ATTEMPTS = 5

/** The window in which failed attempts are counted. */
export const THROTTLE_WINDOW_MS = 60_000

/** The delay of the first throttled response. It doubles with each further failure. */
export const THROTTLE_DELAY_MIN_MS = 250

/** The maximum delay of a throttled response, which must fit in the handshake timeout. */
export const THROTTLE_DELAY_MAX_MS = 4_000

/** The maximum number of delayed responses at a time. Further failures get no response. */
export const THROTTLE_DELAYED_MAX = 16

/** The maximum number of addresses whose failed attempts are tracked. */
export const THROTTLE_ADDRESSES_MAX = 1_024

/** The time limit of one exchange between members: a request and its response, or a fact sync. */
export const EXCHANGE_TIMEOUT_MS = 10_000

/** The maximum number of bytes received in one exchange. */
export const EXCHANGE_BYTES_MAX: number = 2 * 1024 * 1024

/** The maximum size of the facts sent or received in one sync. The next sync continues. */
export const SYNC_BYTES_MAX: number = 1024 * 1024

/** The number of vector entries per frame. The longest entry has about 80 bytes. */
export const VECTOR_ENTRIES_PER_FRAME = 128

/** The interval between fact syncs with a random member, which repair lost pushes. */
export const SYNC_INTERVAL_MS = 60_000

/** The most facts queued for a push to one member. The next sync delivers the rest. */
export const PUSH_FACTS_MAX = 256

/**
 * The interval between checks of sessions, certificates and revocations. It bounds the delay of
 * changes caused by time alone; a revocation fact takes effect at once.
 */
export const SWEEP_INTERVAL_MS = 1_000

/** The delay before a failed certificate renewal is retried. */
export const RENEWAL_RETRY_MS = 30_000

/** The most tokens that an issuer keeps. Used ones are included, to report their state. */
export const TOKENS_MAX = 1_024

/** How long an issuer remembers a token after it expires. */
export const TOKEN_MEMORY_S: number = 24 * 3600

/** The default lifetime of a token. */
export const TOKEN_TTL_S = 3600

/** The maximum lifetime of a token. */
export const TOKEN_TTL_S_MAX: number = 30 * 24 * 3600

/** The compatibility version that this package implements. */
export const COMPATIBILITY_VERSION = 1

/**
 * The maximum number of facts that a peer sends with its certificate (see `core/foundations.ts`).
 * Verifying one takes 100 us. A higher limit lets longer chains of authorities reach a node that
 * was offline for a long time.
 */
export const FOUNDATION_FACTS_MAX = 64

/** The maximum size of those facts in one frame. */
export const FOUNDATION_FRAME_BYTES: number = 15 * 1024

/** The public characters at the start of a join code, by which the joiner finds its issuer. */
export const CODE_TAG_CHARS = 4

/** The secret characters of a join code: 40 bits, which can only be guessed online. */
export const CODE_SECRET_CHARS = 8

/** The lifetime of a join code. */
export const CODE_TTL_MS = 3_600_000

/** How long an expired code is remembered, so that a late joiner learns why it is refused. */
export const CODE_MEMORY_MS: number = 24 * 3_600_000

/** The number of wrong tries that end a code. */
export const CODE_TRIES_MAX = 5

/** The maximum number of codes that an issuer remembers, and so of open codes. */
export const CODES_MAX = 64

/** The size of a CPace session identifier. */
export const CODE_SESSION_BYTES = 16
