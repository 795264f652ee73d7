/** The prefix of witness records, which only authorities write. The witness id follows. */
export const WITNESSES_PREFIX = 'config/places/'
/** The file in the data directory that caches the witness records. */
export const WITNESS_CACHE_FILE = 'places.json'
/** The maximum number of witnesses. It equals the number that the replica considers. */
export const WITNESSES_MAX = 16
/**
 * The maximum number of replicas that get a witness's sealed credentials, voters first. A witness
 * matters only while there are two.
 */
export const LOGIN_HOLDERS_MAX = 16
/**
 * The maximum size of user and password together, so that all sealed copies fit into one record.
 */
export const LOGIN_BYTES_MAX = 2_048
/** The interval between checks for a new replica that lacks credentials. They send no message. */
export const RECONCILE_INTERVAL_MS = 1_000
/** The delay after a failed check. */
export const RECONCILE_RETRY_MS = 10_000
/**
 * The timeout of one call in a race. SeaweedFS can keep the last writer of a name waiting over 10
 * s.
 */
export const RACE_CALL_MS = 30_000
/** The timeout of a whole race, which takes a minute on SeaweedFS. */
export const RACE_MS_MAX = 300_000
/** The maximum number of witnesses that one node tests at a time. */
export const RACES_MAX = 4
