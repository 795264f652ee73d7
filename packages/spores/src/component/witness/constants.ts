/** In the shared state, where authorities write; the id of a place follows. */
export const PLACES_PREFIX = 'config/places/'
/** As many as the third voter looks at. */
export const PLACES_MAX = 16
/** Keepers for which a log-in is sealed, voters first: a place matters only while there are two. */
export const LOGIN_HOLDERS_MAX = 16
/** User and password together: sealed for all holders, they fit one record. */
export const LOGIN_BYTES_MAX = 2_048
/** Between two looks whether a keeper has come that lacks a log-in. They cost no message. */
export const TEND_MS = 1_000
/** After a look that failed. */
export const TEND_AGAIN_MS = 10_000
/** One call of a race: SeaweedFS lets the last writer of a name wait for 10 s and more. */
export const RACE_CALL_MS = 30_000
/** A whole race; a minute at SeaweedFS. */
export const RACE_MS_MAX = 300_000
/** Places that one node tries at a time. */
export const RACES_MAX = 4
