/** Combines the `--share` options with those of earlier deploys, and applies them to a model. */
import { resolve } from 'node:path'
import { advise } from '@mycelium/interface/errors'
import type { ComposeModel, ProjectSource } from '../core/model/project-source.ts'
import type { RemarksAt } from '../core/model/outline.ts'
import { useShares } from '../core/shares/use-shares.ts'
import type { ReadProjectInit } from './read-init.ts'

interface Project {
  readonly name: string
  readonly folder: string
  readonly model: ComposeModel
  readonly at: RemarksAt
}

export async function findShares(
  { name, folder, model, at }: Project,
  { sharePaths: given = {}, findShares: find }: ReadProjectInit,
): Promise<Pick<ProjectSource, 'model' | 'shares' | 'sharePaths'>> {
  const hasMounts = Object.values(model.services).some(({ volumes }) => volumes !== undefined)
  const { known = [], paths: kept = {} } = (hasMounts ? await find?.(name) : undefined) ?? {}
  // Paths are kept as they were typed, so that a relative one also works in another checkout.
  const chosen = new Map(
    [kept, given]
      .flatMap((paths) => Object.entries(paths))
      .map(([typed, share]) => [resolve(folder, typed), { typed, share }] as const),
  )
  const active = [...chosen].filter(([, { share }]) => share !== '')
  const paths = new Map(active.map(([path, { share }]) => [path, share]))
  const { hostPaths, shares, model: moved } = useShares(model, { known, paths }, at)
  for (const [path, { typed }] of active) {
    if (hostPaths.has(path) || !Object.hasOwn(given, typed)) continue
    at(['services']).refuse(
      advise(
        `--share ${typed}: no service mounts this path or one below it`,
        'give the path that stands before the colon under volumes',
      ),
    )
  }
  if (shares.length === 0) return { model: moved }
  const used = active.filter(([path]) => hostPaths.has(path))
  const sharePaths = Object.fromEntries(used.map(([, { typed, share }]) => [typed, share]))
  return { model: moved, shares, sharePaths }
}
