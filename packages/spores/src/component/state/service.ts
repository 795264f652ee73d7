import type { ServiceKey } from '@mycelium/component'
import type { WithKeySpaces } from '../../primary/primary-types.ts'
import type { PrimaryState, WithRegistry } from './running.ts'
import type { StateContext } from './state-manager.ts'

/** The shared state, with this node's replica and the key spaces. */
export const PRIMARY_SERVICE: ServiceKey<PrimaryState & WithKeySpaces & WithRegistry> = {
  name: 'state',
}

/** The part of `NODE_LINKS_SERVICE` that this package uses without depending on its package. */
export const MACHINE_WATCH_SERVICE: ServiceKey<Pick<StateContext, 'links'>> = { name: 'links' }
