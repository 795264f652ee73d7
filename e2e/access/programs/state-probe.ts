/** A test component that searches the shared state, and writes records that need a guest. */
import type { Component, StateService } from '@mycelium/component'
import { NamedStore } from '@mycelium/component/records'
import { readPrefix } from '@mycelium/interface/mirror'
import * as z from 'zod'

const LOCAL = { authority: 'admin', where: 'daemon' } as const
const search = z.object({ text: z.string() })
const record = z.object({ key: z.string(), json: z.string() })

export const component: Component = {
  name: 'probe',
  needs: ['state'],
  commands: {
    'probe.search': {
      ...LOCAL,
      summary: 'List the keys that have a text in their name or value',
      input: search,
      output: z.object({ keys: z.array(z.string()) }),
    },
    'probe.put': { ...LOCAL, summary: 'Write a record', input: record, output: z.object({}) },
  },
  load: async () => (given) => {
    const context = given as typeof given & StateService
    return {
      handlers: {
        'probe.search': async (input, options) => {
          const { text } = search.parse(input)
          const found = (await readPrefix(context.state, '', options)).filter(
            ({ key, value }) => key.includes(text) || Buffer.from(value).includes(text),
          )
          return { keys: found.map(({ key }) => key) }
        },
        'probe.put': async (input, options) => {
          const { key, json } = record.parse(input)
          const store = new NamedStore(context, '', z.unknown())
          await store.replace(key, (): unknown => JSON.parse(json), options)
          return {}
        },
      },
    }
  },
}
