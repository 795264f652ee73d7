import { type Component, defineComponent } from '@mycelium/component'
import { addRelease } from './cli.ts'

/** Makes, signs and trusts the releases that the component `upgrades` spreads. */
export const releasesComponent: Component = defineComponent({
  name: 'node-releases',
  cli: addRelease,
})
