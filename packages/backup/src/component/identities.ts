/** Remembers whose identities are in the backups, and who can read them there. */
import type { SecretDeps } from '@mycelium/component/records'
import type { AbortOptions } from '@mycelium/interface'
import { IDENTITY_SECRET, REPOSITORY, TARGET_SECRET } from './secret.ts'
import type { BackupStore, SavedIdentity, Target } from './store.ts'

type Deps = SecretDeps & { readonly store: BackupStore }

/** Records that the repository of this target has a node's identity, or is about to get it. */
export async function noteIdentity(
  deps: Deps,
  { target, node }: { readonly target: Target; readonly node: string },
  options: AbortOptions,
): Promise<void> {
  const { revision } = target
  const noted = (now: SavedIdentity = { node }): SavedIdentity => {
    if (now.revision === revision) return now
    const readers = TARGET_SECRET.knowersOf(target, REPOSITORY)
    return IDENTITY_SECRET.share(deps, { ...now, revision }, readers)
  }
  await deps.store.identities.replace(node, noted, options)
}

/** Assumes that a repository of unknown content has the identity of the node that fills it. */
export async function assumeIdentity(
  deps: Deps,
  target: Target | undefined,
  options: AbortOptions,
): Promise<void> {
  if (target === undefined || target.areIdentitiesNoted) return
  await noteIdentity(deps, { target, node: target.node }, options)
  await deps.store.replaceTarget(
    (now) => (now?.revision === target.revision ? { ...now, areIdentitiesNoted: true } : now),
    options,
  )
}

/** Stops counting new full nodes among the readers of repositories that are no longer in use. */
export async function closeFormerRepositories(
  { store }: Deps,
  options: AbortOptions,
): Promise<void> {
  const all = await store.identities.list(options)
  const { revision: present } = (await store.findTarget(options)) ?? {}
  for (const { node, revision } of all.filter((one) => one.revision !== present)) {
    const closed = (now: SavedIdentity | undefined): SavedIdentity | undefined =>
      now && now.revision === revision ? { ...now, revision: undefined } : now
    await store.identities.replace(node, closed, options)
  }
}
