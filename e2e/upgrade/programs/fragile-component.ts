/** A third-party component with a setting that crashes or hangs its daemon soon after the start. */
import { defineComponent } from '@mycelium/component'
import * as z from 'zod'

export const component = defineComponent({
  name: 'fragile',
  starts: 'always',
  settings: {
    shape: {
      fault: z.enum(['none', 'crash', 'hang']).default('none'),
      unshared: z.string().default(''),
    },
    sharing: { fault: 'network' },
  },
  load:
    async () =>
    (_context, { fault }) => ({
      handlers: {},
      start: () => {
        setImmediate(() => {
          if (fault === 'crash') process.kill(process.pid, 'SIGKILL')
          if (fault === 'hang') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
        })
      },
    }),
})
