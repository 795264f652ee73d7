import type { ServiceKey } from '@mycelium/component'
import type { AccessContext } from './services.ts'

/** The people, keys and CA of the network. */
export const ACCESS_SERVICE: ServiceKey<AccessContext> = { name: 'access' }
