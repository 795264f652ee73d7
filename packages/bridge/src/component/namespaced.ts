import { namespacesOfGrants } from '@mycelium/access'
import { NamespacedRecords, type NamespaceReference } from '@mycelium/component/records'
import * as z from 'zod'
import { BRIDGES_KEY } from './constants.ts'

const guest = z.object({ name: z.string(), namespace: z.string().optional() })
const target = z.object({ guest: guest.optional(), grants: z.array(z.string()).default([]) })
const bridge = z.object({
  name: z.string(),
  exports: z.array(z.object({ name: z.string(), target })),
  imports: z.array(
    z.object({ name: z.string(), internal: z.object({ guests: z.array(guest) }).optional() }),
  ),
})

/** The grants, exports and imports of bridges, which would apply to a later namespace. */
export const NAMESPACED_BRIDGES: NamespacedRecords = new NamespacedRecords({
  records: BRIDGES_KEY,
  schema: z.object({ bridges: z.array(bridge) }),
  referencesOf: ({ bridges }) => bridges.flatMap(referencesOf),
})

function referencesOf({ name, exports, imports }: z.output<typeof bridge>): NamespaceReference[] {
  const ofGuest = (
    verb: string,
    fix: string,
    { name: project, namespace }: z.output<typeof guest>,
  ) =>
    namespace === undefined
      ? []
      : [{ namespace, message: `the bridge ${name} still ${verb} ${project} in ${namespace}`, fix }]
  const exported = exports.flatMap(({ name: entry, target: { guest, grants } }) => {
    const fix = `mycelium bridge unexport ${name} ${entry}`
    if (guest) return ofGuest('exports', fix, guest)
    return namespacesOfGrants(grants).map((namespace) => {
      return { namespace, message: `the bridge ${name} still has a role in ${namespace}`, fix }
    })
  })
  const imported = imports.flatMap(({ name: entry, internal }) =>
    (internal?.guests ?? []).flatMap((one) =>
      ofGuest(`imports ${entry} for`, `mycelium bridge unimport ${name} ${entry}`, one),
    ),
  )
  return [...exported, ...imported]
}
