/** The components that add this package to a node. */
import type { Component } from '@mycelium/component'
import { alertsComponent } from './alerts/component.ts'
import { historyComponent } from './history/component.ts'
import { overviewComponent } from './overview/component.ts'

export { ALERT_COMMANDS } from './alerts/commands.ts'
export { HISTORY_COMMANDS } from './history/commands.ts'
export { OVERVIEW_COMMANDS } from './overview/commands.ts'

/** The components behind `events`, `overview` and `alert`. List them after `placement`. */
export const eventsComponents: readonly Component[] = [
  historyComponent,
  overviewComponent,
  alertsComponent,
]
