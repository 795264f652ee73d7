/** The number of events in one file of the history. A full node keeps two such files. */
export const EVENTS_PER_FILE = 10_000
/** The most events that one request returns. */
export const EVENTS_LISTED_MAX = 1_000
/** The most events of one node that are kept per hour, so that it cannot displace all others. */
export const EVENTS_PER_HOUR_MAX = 600
/** The most events that wait in memory for a full node. The oldest are dropped. */
export const EVENTS_PENDING_MAX = 256
/** The longest message of an event. A longer one is cut. */
export const MESSAGE_CHARS_MAX = 400
/** The longest type, subject or id of an event. */
export const LABEL_CHARS_MAX = 80

/** The key prefix of the receivers of alerts in the shared state. */
export const RECEIVERS_PREFIX = 'config/alerts/'
export const RECEIVERS_MAX = 16
/** How long one delivery of an alert or a heartbeat may take. */
export const DELIVERY_MS_MAX = 20_000
