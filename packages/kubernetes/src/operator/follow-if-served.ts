import type { Resource } from '../core/objects.ts'
import type { Followed } from '../follow.ts'
import { followLogged, type OperatorDeps } from './reconciler.ts'

interface FollowIfServedInit {
  readonly group: string
  readonly version: string
  readonly signal: AbortSignal
  readonly onChange: () => void
}

/**
 * Follows a kind that users may install, from when its API group appears. Until then it makes no
 * requests that would fail.
 *
 * @returns a function that returns the present objects
 */
export function followIfServed<Item extends Resource>(
  deps: OperatorDeps,
  plural: string,
  { group, version, signal, onChange }: FollowIfServedInit,
): () => Item[] {
  const service = `fieldSelector=metadata.name%3D${version}.${group}`
  let followed: Followed<Item> | undefined
  followLogged(deps, `/apis/apiregistration.k8s.io/v1/apiservices?${service}`, signal, () => {
    followed ??= followLogged<Item>(deps, `/apis/${group}/${version}/${plural}`, signal, onChange)
  })
  return () => [...(followed?.items.values() ?? [])]
}
