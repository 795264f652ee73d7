/** A test component that stores a project as a deploy does before it creates the guest. */
import type { Component } from '@mycelium/component'
import { PROJECTS_PREFIX } from '@mycelium/compose/component'
import { NamedStore, type PrimaryState } from '@mycelium/spores/component'
import * as z from 'zod'

const input = z.object({ name: z.string(), namespace: z.string().optional() })

export const component: Component = {
  name: 'guestless',
  needs: ['state'],
  commands: {
    'guestless.add': {
      summary: 'Add a project without a guest',
      // The node must ignore this rule, because the component is not built in.
      access: { role: 'read', on: 'anywhere' },
      authority: 'admin',
      where: 'daemon',
      input,
      output: z.object({}),
    },
  },
  load: async () => (context) => ({
    handlers: {
      'guestless.add': async (given, options) => {
        const record = { ...input.parse(given), version: 1, id: '1', stage: 'new', authority: '' }
        const store = new NamedStore(
          context as typeof context & PrimaryState,
          PROJECTS_PREFIX,
          z.unknown(),
        )
        return await store.replace(record.name, () => ({ ...record, keys: {} }), options)
      },
    },
  }),
}
