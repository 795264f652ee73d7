/** A test component that calls the hook `renew` once, as the manager of an upgrade does. */
import type { Component } from '@mycelium/component'
import * as z from 'zod'

const input = z.object({ accept: z.string().default('') })

export const component: Component = {
  name: 'renewing',
  commands: {
    'renewing.step': {
      summary: 'Takes the next steps that replace old processes.',
      authority: 'admin',
      where: 'daemon',
      input,
      output: z.object({ waits: z.array(z.string()), left: z.array(z.string()) }),
    },
  },
  load: async () => (context) => ({
    handlers: {
      'renewing.step': async (given, options) =>
        await context.workload?.renew?.(
          { accepted: input.parse(given).accept.split(',') },
          options,
        ),
    },
  }),
}
