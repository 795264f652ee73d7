/** Adds the names of nodes to the results of commands. */
import type * as z from 'zod'
import { nameOfNode } from '../commands/command-values.ts'
import type { NodeNames } from '../core/node-names.ts'

type Fields = Readonly<Record<string, unknown>>

/**
 * Returns a result in which each object whose schema has `name: nameOfNode` has the name of its
 * `node`, if that node has one.
 */
export function namedResult(schema: z.core.$ZodType, value: unknown, names: NodeNames): unknown {
  if (typeof value !== 'object' || value === null) return value
  // SAFETY: the schemas of commands are made of zod's own types.
  const { def } = (schema as z.core.$ZodTypes)._zod
  if (def.type === 'lazy') return namedResult((schema as z.ZodLazy)._zod.innerType, value, names)
  if (def.type === 'optional') return namedResult(def.innerType, value, names)
  if (def.type === 'array' && Array.isArray(value)) {
    return value.map((element) => namedResult(def.element, element, names))
  }
  if (def.type !== 'object') return value
  const fields = Object.entries(value).map(([key, field]: [string, unknown]) => {
    const inner = Object.hasOwn(def.shape, key) ? def.shape[key] : undefined
    return [key, inner ? namedResult(inner, field, names) : field] as const
  })
  const isOfNode = def.shape['name'] === nameOfNode
  const name = isOfNode ? names.get(String((value as Fields)['node'])) : undefined
  return { ...Object.fromEntries(fields), ...(name !== undefined && { name }) }
}
