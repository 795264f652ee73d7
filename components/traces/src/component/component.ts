import { type Component, defineComponent } from '@mycelium/component'
import { TRACE_SETTINGS } from './settings.ts'

/** The component that sends traces. It runs only if a collector is configured. */
export const tracesComponent: Component = defineComponent({
  name: 'traces',
  settings: TRACE_SETTINGS,
  isWantedAtStart: ({ otlpEndpoint }) => otlpEndpoint !== '',
  load: async () => (await import('./running.ts')).createTraces,
})
