/** The components that add this package to a node. */
import type { Component } from '@mycelium/component'
import { machinesComponent } from './machines/component.ts'
import { networkComponentsComponent } from './network-components/component.ts'
import { placementComponent } from './placement/component.ts'
import { releasesComponent } from './releases/component.ts'
import { settingsComponent } from './settings/component.ts'
import { upgradesComponent } from './upgrades/component.ts'

export { MACHINE_COMMANDS } from './machines/commands.ts'
export type { Turns, TurnsOfNode } from './machines/turns.ts'
export { MANAGER_LEASES, ManagerLease } from './manager-lease.ts'
export { nodeKeyComponent } from './node-key/component.ts'
export { PLACEMENT_COMMANDS } from './placement/commands.ts'
export { UPGRADE_COMMANDS } from './upgrades/commands.ts'

/** The components that manage a network's machines. List them after all that run work. */
export const managementComponents: readonly Component[] = [
  machinesComponent,
  networkComponentsComponent,
  placementComponent,
  releasesComponent,
  settingsComponent,
  upgradesComponent,
]
