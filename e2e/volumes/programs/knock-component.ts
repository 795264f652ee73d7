/** A test component that opens a channel to a replica without checking that this node may. */
import type { Component, Links } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import * as z from 'zod'

const input = z.object({ node: z.string(), copy: z.string() })

export const component: Component = {
  name: 'knock',
  needs: ['links'],
  commands: {
    'knock.at': {
      summary: 'Waits until the other side ends the channel, and fails with that.',
      authority: 'admin',
      where: 'daemon',
      input,
      output: z.object({}),
    },
  },
  load: async () => (context) => ({
    handlers: {
      'knock.at': async (given) => {
        const { node, copy } = input.parse(given)
        const { channels } = context as typeof context & Links
        const channel = await channels.open(node as NodeId, `storage/${copy}`)
        await channel.receive().next()
        return {}
      },
    },
  }),
}
