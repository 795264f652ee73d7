import { NamespacedRecords } from '@mycelium/component/records'
import * as z from 'zod'
import { NETWORKS_PREFIX } from '../constants.ts'

/** The private networks. Only projects of their namespace use them, so they end with it. */
export const NAMESPACED_NETWORKS: NamespacedRecords = new NamespacedRecords({
  records: NETWORKS_PREFIX,
  schema: z.object({ namespace: z.string() }),
  referencesOf: ({ namespace }) => [
    {
      namespace,
      message: `${namespace} still has private networks`,
      fix: `mycelium network rm NAME --namespace ${namespace}`,
    },
  ],
  without: () => undefined,
})
