/**
 * The ports of a guest to which gateways splice connections for ports 443 and 80 of the shared
 * address. They are above Linux's ephemeral ports.
 */
export const SPLICED_PORTS = { https: 61_443, http: 61_080 } as const
