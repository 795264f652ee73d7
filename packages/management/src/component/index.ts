/** The components that add this package to a node. */
import type { Component } from '@mycelium/component'

/** The components that manage a network's machines. List them after all that run work. */
export const managementComponents: readonly Component[] = []
