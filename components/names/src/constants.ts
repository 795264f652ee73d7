/** The key prefix in the shared state. Each namespace has one record with all its networks. */
export const NETWORKS_PREFIX = 'placement/networks/'
/** The most private networks of one namespace. */
export const NETWORKS_MAX = 64
/** The most bytes in the record of one namespace, which holds some 500 services. */
export const RECORD_BYTES_MAX = 60_000
/** The addresses that each member has for containers without a fixed one. They form a /29. */
export const POOL_SIZE = 8
