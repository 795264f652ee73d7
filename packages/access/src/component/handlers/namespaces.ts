import { checkReleases, ConflictError, type InputOf, UsageError } from '@mycelium/component'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import {
  type NamespaceRecord,
  NAMESPACES_PREFIX,
  refuseUnknownNamespace,
  usageOf,
} from '@mycelium/vms'
import { validKeys } from '../../core/accounts.ts'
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
  const { store } = context
  return {
    'namespace.create': async (input, options) => {
      const { name } = input
      // An earlier release cannot read the guests of a namespace, and would not back them up.
      checkReleases(context)
      const value = changed({ ...DEFAULT, name, reachesLan: false }, input)
      if (await store.namespaces.create(recordKeyOf(name), { value }, options)) return {}
      throw new ConflictError(`there is a namespace ${name} already`)
    },
    'namespace.set': async (input, options) => {
      const decide = (now: NamespaceRecord = refuseUnknownNamespace(input.name)) => ({
        value: changed(now, input),
      })
      await store.namespaces.update(recordKeyOf(input.name), decide, options)
      return {}
    },
    'namespace.remove': async ({ name }, options) => {
      // A new guest writes this record too, so it cannot slip in after the check.
      const decide = async (now: NamespaceRecord = refuseUnknownNamespace(name)) => {
        await checkUnused(context, now.name, options)
        return { value: undefined }
      }
      await store.namespaces.update(recordKeyOf(name), decide, options)
      return {}
    },
    'namespace.list': async (_, options) => {
      const [records, vms] = await Promise.all([
        store.namespaces.list(NAMESPACES_PREFIX, options),
        store.vms.list(options),
      ])
      const { actor } = options
      const grants = actor && parseGrants(actor.grants ?? [])
      const namespaces = [DEFAULT, ...records]
        .filter(
          ({ name }) => !grants || [NETWORK, name].some((scope) => hasRole(grants, scope, 'read')),
        )
        .map(({ name, quota, reachesLan }) => {
          const usage = usageOf(vms.filter(({ namespace }) => namespace === name))
          return { name, quota, reachesLan, usage }
        })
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

/** A grant that stayed would apply to a later namespace of the same name. */
async function checkUnused(
  { store, clock }: Context,
  name: string,
  options: AbortOptions,
): Promise<void> {
  const project = (await store.listOwned(options)).find(({ namespace }) => namespace === name)
  if (project) throw new ConflictError(`${name} still has the project ${project.name}`)
  const accounts = await store.read(options)
  const holder = [...accounts.people, ...validKeys(accounts, clock.unixMs())].find(
    ({ grants = [] }) => parseGrants(grants).has(name),
  )
  if (holder) throw new ConflictError(`${holder.name} still has a role in ${name}`)
}
