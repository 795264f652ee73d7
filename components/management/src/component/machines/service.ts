import type { ServiceKey } from '@mycelium/component'
import type { TurnsOfNode } from './turns.ts'

/** The order in which machines may be taken out of service. */
export const MACHINES_SERVICE: ServiceKey<TurnsOfNode> = { name: 'machines' }
