import { checkReleases, ConflictError, type InputOf, UsageError } from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import {
  type NamespaceRecord,
  NAMESPACES_PREFIX,
  refuseUnknownNamespace,
} from '@mycelium/component/records'
import { hasRole, NETWORK, parseGrants } from '../../core/grants.ts'
import type { Commands, HandlersOf } from '../commands.ts'
import type { Context } from '../context.ts'

const DEFAULT: NamespaceRecord = {
  version: 1,
  name: DEFAULT_NAMESPACE,
  quota: {},
  reachesLan: true,
}

/** Returns the handlers of the `namespace` commands. */
export function namespaceHandlers(context: Context): HandlersOf<'namespace'> {
  const { store, contents } = context
  return {
    'namespace.create': async (input, options) => {
      const { name } = input
      // An earlier release cannot read the guests of a namespace, and would not back them up.
      checkReleases(context, '0.1.0')
      const value = changed({ ...DEFAULT, name, reachesLan: false }, input)
      const decide = async (now: NamespaceRecord | undefined) => {
        if (now) throw new ConflictError(`there is a namespace ${name} already`)
        // An earlier release has removed namespaces without asking all that referred to them.
        return { value, ...(await contents.release(name, options)) }
      }
      await store.namespaces.update(recordKeyOf(name), decide, options)
      return {}
    },
    'namespace.set': async (input, options) => {
      const decide = (now: NamespaceRecord = refuseUnknownNamespace(input.name)) => ({
        value: changed(now, input),
      })
      await store.namespaces.update(recordKeyOf(input.name), decide, options)
      return {}
    },
    'namespace.remove': async ({ name }, options) => {
      // A new referrer writes this record too, so it cannot slip in after the check.
      const decide = async (now: NamespaceRecord = refuseUnknownNamespace(name)) => ({
        value: undefined,
        ...(await contents.release(now.name, options)),
      })
      await store.namespaces.update(recordKeyOf(name), decide, options)
      return {}
    },
    'namespace.list': async (_, options) => {
      const [records, usageOf] = await Promise.all([
        store.namespaces.list(NAMESPACES_PREFIX, options),
        contents.readUsage(options),
      ])
      const { actor } = options
      const grants = actor && parseGrants(actor.grants ?? [])
      const namespaces = [DEFAULT, ...records]
        .filter(
          ({ name }) => !grants || [NETWORK, name].some((scope) => hasRole(grants, scope, 'read')),
        )
        .map(({ name, quota, reachesLan }) => ({ name, quota, reachesLan, usage: usageOf(name) }))
      return { namespaces }
    },
  }
}

function recordKeyOf(name: string): string {
  if (name !== NETWORK && name !== DEFAULT_NAMESPACE) return NAMESPACES_PREFIX + name
  throw new UsageError(`${name} is built in, and cannot be created, changed or removed`)
}

function changed(
  now: NamespaceRecord,
  { name, reachesLan = now.reachesLan, ...limits }: InputOf<Commands['namespace.set']>,
): NamespaceRecord {
  const quota = { ...now.quota }
  for (const [key, limit] of Object.entries(limits))
    quota[key] = limit === 'none' ? undefined : limit
  return { ...now, name, quota, reachesLan }
}
