/** A test component that stores a project as a deploy does before it creates the guest. */
import type { Component } from '@mycelium/component'
import { NamedStore } from '@mycelium/component/records'
import { PROJECTS_PREFIX } from '@mycelium/compose/component'
import { NetworkStore } from '@mycelium/names'
import type { PrimaryState } from '@mycelium/spores/component'
import * as z from 'zod'

const input = z.object({
  name: z.string(),
  namespace: z.string().optional(),
  /** If true, it becomes the only member of the private networks in `default`. */
  joins: z.boolean().optional(),
})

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
        const deps = context as typeof context & PrimaryState
        if (record.joins) {
          const services = [{ service: 'db', host: 2, aliases: [] }]
          const members = [{ project: record.name, owner: '', pool: 240, services }]
          const networks = new NetworkStore(deps)
          await networks.change(
            'default',
            (all) => all.map((one) => ({ ...one, members })),
            options,
          )
        }
        const store = new NamedStore(deps, PROJECTS_PREFIX, z.unknown())
        return await store.replace(record.name, () => ({ ...record, keys: {} }), options)
      },
    },
  }),
}
