/** The records of namespaces, which hold the quotas of VMs and their access to the LAN. */
import type { Defaulted } from '@mycelium/interface'
import * as z from 'zod'
import { UsageError } from '../errors.ts'
import { jsonCodec, SignedRecordStore, type SignedRecordStoreDeps } from './record-store.ts'

/** The key prefix of namespaces in the shared state. */
export const NAMESPACES_PREFIX = 'config/access/namespaces/'

const schema = z.lazy(() => {
  const limit = z.int().min(0).optional()
  return z.looseObject({
    version: z.literal(1),
    name: z.string(),
    quota: z.looseObject({
      memoryMebibytes: limit,
      diskMebibytes: limit,
      projects: limit,
      tasks: limit,
    }),
    /** True if its guests may open connections to private addresses. */
    reachesLan: z.boolean(),
  })
})

export type NamespaceRecord = z.output<typeof schema>

/** Returns the store of the records below `NAMESPACES_PREFIX`. */
export function namespaceStore(
  deps: Defaulted<SignedRecordStoreDeps>,
): SignedRecordStore<NamespaceRecord> {
  return new SignedRecordStore(deps, { codec: jsonCodec(schema) })
}

/** @throws {UsageError} always */
export function refuseUnknownNamespace(name: string): never {
  throw new UsageError(`there is no namespace ${name}`, {
    remedy: `mycelium namespace create ${name}`,
  })
}
