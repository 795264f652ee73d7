import type { ServiceKey } from '@mycelium/component'
import type { WithEndpoints } from './endpoint-manager.ts'

/** The services that endpoints lead to inside this daemon. */
export const ENDPOINTS_SERVICE: ServiceKey<WithEndpoints> = { name: 'endpoints' }
