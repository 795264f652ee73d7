/** A test component that uses the `etcd` component as Kubernetes does. */
import type { Component } from '@mycelium/component'
import type { EtcdOfNode } from '@mycelium/etcd/component'
import * as z from 'zod'

const input = z.object({ what: z.string() })

export const component: Component = {
  name: 'store',
  needs: ['etcd'],
  commands: {
    'store.ask': {
      summary: 'Serves, closes, erases, reads the secret, or keeps any other word as the secret.',
      authority: 'admin',
      where: 'daemon',
      input,
      output: z.object({}),
    },
  },
  load: async () => (context) => ({
    handlers: {
      'store.ask': async (given, options) => {
        const { what } = input.parse(given)
        const { kubernetesStore: store } = context as typeof context & EtcdOfNode
        if (what === 'serve') return await store.serve(options)
        if (what === 'close' || what === 'erase') return await store[what]().then(() => ({}))
        const secret = await (what === 'read'
          ? store.secret('token', options)
          : store.secretOnce('token', Buffer.from(what), options))
        return { secret: secret && Buffer.from(secret).toString() }
      },
    },
  }),
}
