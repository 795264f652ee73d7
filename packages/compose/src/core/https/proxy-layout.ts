/** The names within the proxy's container. `proxy-start.sh` repeats them. */

/** A project has one certificate from the network's CA, and one for its names in the domain. */
export const CERTIFICATE_KINDS = ['local', 'domain'] as const
export type CertificateKind = 'local' | 'domain'

/** The port of HAProxy's runtime API, on the loopback interface of its own container. */
export const ADMIN_PORT = 9_999
/** The map from a service to the one container that gets its requests during an update. */
export const PINS = '/run/pins'
/** The directory in the container in which keys and certificates are kept. */
export const KEPT_FOLDER = '/certificates'
export const CONFIG_VARIABLE = 'PROXY_CONFIG'

export const servedFile = (kind: string): string => `/run/${kind}.pem`
