/** The key of the record of all people and keys. It exists only while it is not blank. */
export const ACCOUNTS_KEY = 'config/access/accounts'
/** The key of the record of the network's CA. */
export const CA_KEY = 'config/access/ca'

/** The size limit of all people and keys as JSON, since a signed record has at most 64 KiB. */
export const ACCOUNTS_BYTES_MAX = 64_000
/** The numbers of people and keys that fit into that size with a few grants each. */
export const PEOPLE_MAX = 64
export const KEYS_MAX = 256
/** The most grants of one person or key. */
export const GRANTS_MAX = 16
/** The most keys and logins of one person, so that nobody can use up those of the network. */
export const KEYS_OF_PERSON_MAX = 16
/** The most delegations of one person, for the same reason. */
export const DELEGATIONS_OF_PERSON_MAX = 64

/** How long an invitation is valid. */
export const INVITATION_SECONDS = 86_400
/** The default and the longest lifetime of an API key: 90 days and ten years. */
export const KEY_SECONDS_DEFAULT = 7_776_000
export const KEY_SECONDS_MAX = 315_360_000

/** How long a browser stays logged in: 30 days. */
export const BROWSER_SECONDS = 2_592_000
/** The most browsers and passkeys of one person. */
export const BROWSERS_OF_PERSON_MAX = 8
export const PASSKEYS_MAX = 4
/** The length of a password. */
export const PASSWORD_CHARS = { min: 10, max: 256 } as const
