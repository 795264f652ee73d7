/** The components that add this package to a node. */
import type { Component } from '@mycelium/component'
import { pageComponent } from './component.ts'
import { loadComponent } from './load/component.ts'

export { PAGE_COMMANDS } from './commands.ts'
export { LOAD_COMMANDS } from './load/commands.ts'

/** The page, and the sampler behind its graphs. List them after `access`. */
export const pageComponents: readonly Component[] = [loadComponent, pageComponent]
