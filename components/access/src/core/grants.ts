import { type Role, ROLES } from '@mycelium/component/core'

/** The scope of a role on the network itself. No namespace has this name. */
export const NETWORK = 'network'

/** A caller's role in each scope: a namespace, or `network`. */
export type Grants = ReadonlyMap<string, Role>

/** Parses grants such as `shop=admin`. A role of a later release grants nothing. */
export function parseGrants(texts: readonly string[]): Grants {
  return new Map(
    texts.flatMap((text) => {
      const [scope = '', name] = text.split('=')
      return ROLES.filter((role) => role === name).map((role) => [scope, role] as const)
    }),
  )
}

/** Returns the namespaces that grants name, including those with a role of a later release. */
export function namespacesOfGrants(texts: readonly string[]): string[] {
  return texts.map((text) => text.replace(/=.*/, '')).filter((scope) => scope !== NETWORK)
}

export function formatGrants(grants: Grants): string[] {
  return [...grants].map((grant) => grant.join('=')).sort()
}

/** Returns whether the grants have this role, or a higher one, in a scope. */
export function hasRole(grants: Grants, scope: string, role: Role): boolean {
  const held = grants.get(scope)
  return held !== undefined && ROLES.indexOf(held) >= ROLES.indexOf(role)
}

/** Returns the lower role in each scope that both have. */
export function commonGrants(one: Grants, other: Grants): Grants {
  return new Map(
    [...one].flatMap(([scope, role]) => {
      const lower = hasRole(other, scope, role) ? role : other.get(scope)
      return lower === undefined ? [] : [[scope, lower] as const]
    }),
  )
}
