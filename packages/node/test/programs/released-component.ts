/** A third-party component as it was written for 0.2.0. Do not update it. */
import { type Component, defineComponent } from '@mycelium/component'
import * as z from 'zod'

export const component: Component = defineComponent({
  name: 'old',
  starts: 'always',
  commands: {
    'old.show': {
      summary: 'Shows what it has got from the node.',
      authority: 'read',
      where: 'daemon',
      input: z.object({}),
      output: z.unknown(),
    },
  },
  load: async () => (context) => {
    const { configuration, releases, loader, keepFormerKey, serveCommands, callAs } = context
    const traced: string[] = []
    return {
      handlers: {
        'old.show': async () => ({
          traced,
          isTrial: configuration?.isTrial,
          isInTry: releases?.isInTry,
          secretCount: (await context.declaredSecrets?.())?.length,
          kinds: [loader?.load, keepFormerKey, serveCommands, callAs].map((one) => typeof one),
        }),
      },
      tracer: {
        trace: ({ name }, work) => {
          traced.push(name)
          return work()
        },
      },
    }
  },
})
