import { type Component, defineComponent } from '@mycelium/component'
import { addInstall } from './cli.ts'

/** Installs the node as a service. Nothing of it runs in the daemon. */
export const setupComponent: Component = defineComponent({ name: 'node-setup', cli: addInstall })
