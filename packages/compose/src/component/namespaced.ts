import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { NamespacedRecords } from '@mycelium/component/records'
import * as z from 'zod'
import { PROJECTS_PREFIX } from './commands.ts'

/** The projects. Their guests count for the quota, and their snapshots end with them. */
export const NAMESPACED_PROJECTS: NamespacedRecords = new NamespacedRecords({
  records: PROJECTS_PREFIX,
  schema: z.object({ name: z.string(), namespace: z.string().default(DEFAULT_NAMESPACE) }),
  isTarget: true,
  referencesOf: ({ name, namespace }) => [
    {
      namespace,
      message: `${namespace} still has the project ${name}`,
      fix: `mycelium rm ${name}`,
    },
  ],
})
