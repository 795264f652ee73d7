/** What all screens know of the network and of the person who looks at it. */
import { hasRole, parseGrants } from '@mycelium/access'
import type { Role } from '@mycelium/component/core'
import { createContext } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import type { Result } from './commands.ts'
import { learnNames } from './http.ts'
import { type Query, refresh, useCommand } from './use-command.ts'

const VERDICT_INTERVAL_MS = 2_000
/** How long a verdict is shown without a newer one. Good news goes stale sooner than bad news. */
const VERDICT_MS_MAX = { well: 5_000, warning: 15_000, critical: 15_000 }

export type Overview = Result<'overview.show'>

export interface Network {
  readonly page: Result<'page.show'>
  readonly me: Result<'access.whoami'>
  /** It has no data for a person without a role on the network. */
  readonly overview: Query<Overview>
  /** True if the last verdict may no longer hold. */
  readonly isStale: boolean
  /** Returns whether to offer what needs this role. The node checks each command itself. */
  readonly may: (role: Role, scope?: string) => boolean
  /** The namespaces in which the person has at least this role. */
  readonly namespacesWith: (role: Role) => string[]
}

export const NetworkContext = createContext<Network>(undefined as never)
export const useNetwork = (): Network => useContext(NetworkContext)

/** Follows the network for the root of the page. */
export function useFollowedNetwork(): Query<Network> {
  const page = useCommand('page.show', {})
  const me = useCommand('access.whoami', {}, 15_000)
  const grants = parseGrants(me.data?.grants ?? [])
  const may: Network['may'] = (role, scope = 'network') => hasRole(grants, scope, role)
  const overview = useCommand('overview.show', may('read') && {}, VERDICT_INTERVAL_MS)
  const { data, at = Infinity, error } = overview
  const isOld = useIsPast(at + VERDICT_MS_MAX[data?.level ?? 'well'])
  // Whatever changes the overview has probably changed the other results too.
  useEffect(refresh, [JSON.stringify([data?.verdict, data?.services, data?.machines])])
  if (!page.data || !me.data) return { error: page.error ?? me.error }
  learnNames(page.data.names)
  const namespacesWith = (role: Role): string[] =>
    [...grants.keys()].filter((scope) => scope !== 'network' && may(role, scope))
  const problem = may('read') ? error : page.error
  const isStale = isOld || problem !== undefined
  return {
    data: {
      page: page.data,
      me: me.data,
      overview: { ...overview, error: problem },
      isStale,
      may,
      namespacesWith,
    },
  }
}

/** It reads the wall clock, because timers stand still while a laptop or a phone sleeps. */
function useIsPast(unixMs: number): boolean {
  const [, setPast] = useState<number>()
  useEffect(() => {
    const timer = setInterval(() => Date.now() > unixMs && setPast(unixMs), 250)
    return () => clearInterval(timer)
  }, [unixMs])
  return Date.now() > unixMs
}
