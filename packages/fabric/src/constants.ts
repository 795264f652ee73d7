/** The maximum number of known peers. Each costs about 1 KiB, and a thousand nodes fit. */
export const PEERS_MAX = 2_048

/** The maximum number of peers known only from mDNS. It is low because any device can fake them. */
export const DISCOVERED_MAX = 128

/** The maximum addresses per peer. A multihomed node has about a dozen; libp2p dials 25. */
export const ADDRESSES_MAX = 16

/** The maximum length of an address. A relayed one with two peer IDs has about 200 characters. */
export const ADDRESS_CHARS_MAX = 512

/** The maximum concurrent dials. An unreachable peer holds a slot for {@link DIAL_TIMEOUT_MS}. */
export const DIALS_MAX = 16

/** The timeout of one dial, enough for TCP, TLS and the encrypter's handshake on a slow link. */
export const DIAL_TIMEOUT_MS = 10_000

/** The initial range of the redial delay. It doubles with each failure. */
export const DELAY_MS_MIN = 250

/**
 * The maximum range of the redial delay. A longer one wastes less on peers that are gone for good;
 * a shorter one reconnects sooner to a returning peer that does not know us.
 */
export const DELAY_MS_MAX = 30_000

/**
 * The maximum redial delay for peers known only from mDNS, which often belong to another network.
 */
export const DISCOVERED_DELAY_MS_MAX = 600_000

/** A connection that lasts this long resets the peer's backoff. */
export const STABLE_MS = 10_000

/** The maximum number of doublings. 250 ms times 2^12 exceeds the default maximum delays. */
export const DOUBLINGS_MAX = 12

/** The ping interval of a connection, plus or minus a quarter. */
export const HEARTBEAT_MS = 5_000

/** The timeout of a ping. */
export const PING_TIMEOUT_MS = 5_000

/** A peer that does not answer a check within this time is reported as silent. */
export const CHECK_MS_MAX = 1_500

/** This many failed pings in a row end a connection. One suffices if another connection works. */
export const MISSES_MAX = 2

/** The number of round trips whose median is reported, so that one or two outliers do not count. */
export const ROUND_TRIPS_MAX = 9

/** How long a replaced connection stays open for data in flight. */
export const LINGER_MS = 1_000

/** The maximum connections per peer. Two are normal after simultaneous dials; more are a fault. */
export const CONNECTIONS_PER_PEER_MAX = 4

/** The default maximum message size of a transport. Control messages are far shorter. */
export const MESSAGE_BYTES_DEFAULT = 262_144

/**
 * The highest configurable message size. Larger ones would block others; bulk data uses channels.
 */
export const MESSAGE_BYTES_LIMIT = 4_194_304

/** The default maximum of queued messages and requests per peer. */
export const QUEUE_MAX = 1_024

/** The default size of a peer's queue, as a multiple of the maximum message size. */
export const QUEUE_MESSAGES_OF_LONGEST = 4

/** The default number of requests from one peer that are handled concurrently. */
export const HANDLERS_DEFAULT = 32

/** The maximum number of pending requests to one peer. Further ones fail as undelivered. */
export const PENDING_REQUESTS_MAX = 1_024

/** The timeout of a request without a signal, as MessageTransport specifies. */
export const REQUEST_LIMIT_MS = 10_000

/** The timeout for opening a stream and negotiating its version, which takes 1 or 2 round trips. */
export const STREAM_OPEN_TIMEOUT_MS = 5_000

/** How long messages to a peer are dropped without a new attempt after it refused a stream. */
export const STREAM_RETRY_MS = 500

/** The maximum number of inbound streams per protocol and connection. */
export const STREAMS_INBOUND_MAX = 4

/** The maximum number of transports on one fabric. */
export const TRANSPORTS_MAX = 64

/** How many dropped peers this process remembers. The caller's gate must know all of them. */
export const DROPPED_MAX = 65_536

/** The maximum number of connections: one per known peer, plus some that are opening or closing. */
export const CONNECTIONS_MAX: number = PEERS_MAX + 256

/** The maximum number of inbound connections that are not yet authenticated. */
export const PENDING_INBOUND_MAX = 64

/**
 * The maximum inbound connections per second from one address. It lets a whole network behind one
 * address (NAT, or a test on loopback) form in seconds. More is treated as a flood.
 */
export const INBOUND_PER_SECOND_MAX = 64

/** How long `stop` waits for the libp2p host. */
export const STOP_TIMEOUT_MS = 5_000

/** The size of the random ID of an incarnation, which is one run of a node from start to stop. */
export const INCARNATION_BYTES = 16

/** The timeout for reading an unconnected peer's clock, which takes three round trips. */
export const CLOCK_ASK_TIMEOUT_MS = 5_000

/** The minimum interval between such readings, because the peer sees each as a failed handshake. */
export const CLOCK_ASK_INTERVAL_MS = 15_000

/** The maximum ping or identify streams per connection, allowing for overlap during reconnects. */
export const SERVICE_STREAMS_MAX = 8

/** The protocol ID of `@libp2p/tls`, copied to avoid loading it. A test checks that they match. */
export const TLS_PROTOCOL = '/tls/1.0.0'

/** While links are limited, one that has carried no message for this long is closed. */
export const IDLE_LINK_MS = 30_000

/** How often links are checked for being idle. */
export const IDLE_POLL_INTERVAL_MS = 5_000

/**
 * The limits of a relay: how many members may be reachable through it, and how many connections
 * each may have. libp2p's limits of duration and bytes do not apply.
 */
export const RELAY_SERVER = {
  reservations: { maxReservations: 128, applyDefaultLimit: false },
  maxInboundHopStreams: 256,
} as const
