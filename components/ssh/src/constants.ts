/** The key of the record that exists while SSH is on. */
export const SSH_KEY = 'config/access/ssh'
/** The size limit of a file with a public key. One of RSA with 16,384 bits has 2,800 bytes. */
export const KEY_FILE_BYTES_MAX = 16_384

/**
 * The most connections of a person to engines and VMs. One address may have as many SSH
 * connections, since `docker compose` opens one or more for each container at the same time.
 */
export const RELAYS_MAX = 96
/** The time for a login, in which a person may compare a fingerprint and type a passphrase. */
export const LOGIN_MS_MAX = 120_000
/** The most that a client may send before it has logged in. OpenSSH needs about 4 KiB. */
export const LOGIN_BYTES_MAX = 65_536
/** The most authentication requests of a connection. Each key of an agent takes one. */
export const ATTEMPTS_MAX = 20
/** The most sessions of a connection, as in OpenSSH. Each buffers up to 2 MiB of input. */
export const SESSIONS_MAX = 10
/** The least packet size that a channel may ask for. Clients take 16 or 32 KiB. */
export const PACKET_BYTES_MIN = 1_024
