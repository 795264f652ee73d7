import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { NamedStore, type SignedRecordStoreDeps } from '@mycelium/component/records'
import * as z from 'zod'
import { GRANTS_PREFIX } from '../constants.ts'
import { NAMESPACED_GRANTS } from './namespaced.ts'
import type { TaskCaller } from './service.ts'

const schema = z.looseObject({
  version: z.literal(1),
  /** A project or VM, or `pods/NAME`. */
  name: z.string(),
  /** The `belongsTo` of a project's guest, so that a later project of that name has no grant. */
  belongsTo: z.string().optional(),
  /** The namespace against which pods count. A guest counts against its own. */
  namespace: z.string().optional(),
})

export const PODS = 'pods/'

/** Returns the name of a caller as `task grant` takes it. */
export function granteeOf({ kind, name }: TaskCaller): string {
  return kind === 'pods' ? PODS + name : name
}

/** Returns a grant's key below the prefix. */
export function keyOf(grantee: string): string {
  return grantee.startsWith(PODS) ? grantee : `guests/${grantee}`
}

/** Stores who may submit tasks. */
export class GrantStore extends NamedStore<z.output<typeof schema>> {
  constructor(deps: SignedRecordStoreDeps) {
    super(deps, GRANTS_PREFIX, schema, NAMESPACED_GRANTS.guarded(deps))
  }

  /** Returns the namespace against which a caller counts, if `follow` has seen its grant. */
  namespaceOf(caller: TaskCaller): string | undefined {
    const grantee = granteeOf(caller)
    const grant = this.all.find(({ name }) => name === grantee)
    if (grant === undefined) return undefined
    if (caller.kind === 'pods') return grant.namespace ?? DEFAULT_NAMESPACE
    return grant.belongsTo === caller.belongsTo
      ? (caller.namespace ?? DEFAULT_NAMESPACE)
      : undefined
  }
}
