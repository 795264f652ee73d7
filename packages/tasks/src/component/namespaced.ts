import { NamespacedRecords } from '@mycelium/component/records'
import * as z from 'zod'
import { GRANTS_PREFIX } from '../constants.ts'

/** The grants. One for pods may name a namespace, whose limit they must not escape. */
export const NAMESPACED_GRANTS: NamespacedRecords = new NamespacedRecords({
  records: GRANTS_PREFIX,
  schema: z.object({ name: z.string(), namespace: z.string().optional() }),
  referencesOf: ({ name, namespace }) =>
    namespace === undefined
      ? []
      : [
          {
            namespace,
            message: `the tasks of ${name} count against ${namespace}`,
            fix: `mycelium task revoke ${name}`,
          },
        ],
})
