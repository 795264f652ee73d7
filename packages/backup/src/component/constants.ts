/** The key prefix of all records about backups in the shared state. */
export const BACKUPS_PREFIX = 'placement/backups/'
/** The key prefix of the identities in backups. These records stay when backups are turned off. */
export const IDENTITIES_PREFIX = 'config/backup-identities/'
/** The name under which the identity and the shared state are backed up. */
export const NETWORK_KEY = 'network.state'
/** Returns what messages call the subject of a backup. */
export const subjectOf = (key: string): string => (key === NETWORK_KEY ? 'the network' : key)
/** What the name of a volume follows in a repository. The names of VMs have no dot. */
export const VOLUME_KEY_PREFIX = 'volume.'
export const IMAGE_KEY_PREFIX = 'image.'
/** The file by which `recover` hands over to the daemon, in the component's directory. */
export const RECOVERY_FILE = 'recovery.json'
export const NO_TARGET_FIX = 'mycelium backup to URL'

/** How long the daemon may send no heartbeat to a command. A booting guest can starve it. */
export const SILENCE_MS_MAX = 120_000
