/** A sample third-party component. It has its own copies of zod and of the component contract. */
import { type Component, defineComponent } from '@mycelium/component'
import * as z from 'zod'

export const component: Component = defineComponent({
  name: 'toy',
  needs: ['state'],
  records: 'kv/toy/',
  settings: {
    shape: { toyGreeting: z.string().default('hello'), toyMark: z.string().default('.') },
    flags: { toyMark: ['--toy-mark <text>', 'ends a greeting'] },
  },
  commands: {
    'toy.greet': {
      summary: 'Greets somebody.',
      authority: 'operate',
      where: 'daemon',
      isAudited: true,
      input: z.object({
        firstName: z.string().max(16),
        times: z.int().default(1),
        loud: z.boolean().default(false),
      }),
      output: z.object({ text: z.string() }),
    },
    'toy.where': {
      summary: 'Tells its folder.',
      authority: 'read',
      where: 'offline',
      input: z.object({}),
      output: z.object({ folder: z.string() }),
    },
  },
  status: {
    fields: { toy: z.int().optional() },
    lines: ({ toy }: { readonly toy: number }) => [['toy', `${toy} greeted`]],
  },
  words: { exitCodes: { ERR_TOY_NOBODY: 4 } },
  loadOffline: async () => ({ handlers: ({ folder }) => ({ 'toy.where': () => ({ folder }) }) }),
  load:
    async () =>
    ({ state }, { toyGreeting, toyMark }) => {
      let value = 0
      return {
        handlers: {
          'toy.greet': async ({ firstName, times, loud }) => {
            if (firstName === '')
              throw Object.assign(new Error('nobody'), { code: 'ERR_TOY_NOBODY' })
            const put = { type: 'put', key: 'kv/toy/last', value: Buffer.from(firstName) } as const
            await state.transact({ compare: [], success: [put] })
            value++
            const text = `${toyGreeting} `.repeat(times) + firstName + toyMark
            return { text: loud ? text.toUpperCase() : text }
          },
        },
        checks: () => [{ name: 'toy', ok: true, message: 'wound up' }],
        metrics: () => [
          { name: 'toy_greetings', type: 'counter', help: 'So far.', values: [{ value }] },
        ],
        status: () => ({ fields: { toy: value } }),
      }
    },
})
