import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { NamespacedRecords } from '@mycelium/component/records'
import * as z from 'zod'
import { VMS_PREFIX } from '@mycelium/lan/core'
import { usageOf } from '../core/quota.ts'

const sized = z.object({ bytes: z.int() }).optional()

/** The VMs. Outside `default`, each is the guest of a project. */
export const NAMESPACED_VMS: NamespacedRecords = new NamespacedRecords({
  records: VMS_PREFIX,
  schema: z.object({
    name: z.string(),
    namespace: z.string().default(DEFAULT_NAMESPACE),
    memoryMebibytes: z.int(),
    backups: z.int(),
    disk: sized,
    volume: sized,
    reservedDiskBytes: z.int().optional(),
    isUncounted: z.boolean().optional(),
  }),
  isTarget: true,
  referencesOf: ({ name, namespace }) => [
    {
      namespace,
      message: `${namespace} still has the guest ${name}`,
      fix: `mycelium vm delete ${name}`,
    },
  ],
  usageOf: (vm) => usageOf([vm]),
})
