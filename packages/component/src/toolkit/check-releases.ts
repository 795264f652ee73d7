import type { NodeId } from '@mycelium/interface'
import { compareVersions } from '../core/versions.ts'
import { NotReadyError } from '../errors.ts'
import type { NodeContext, SharedState } from '../contract/node-context.ts'

/**
 * Returns a member that is not a client and runs an earlier release than this node, if any.
 * @param since - the first version with the feature in question. Members that have it are left out.
 */
export function findEarlierMember(
  context: Pick<NodeContext & SharedState, 'members' | 'directory' | 'version'>,
  since: string = context.version,
): string | undefined {
  const { members, directory, version } = context
  return members().find(({ node, nodeType }) => {
    const theirs = directory.node(node as NodeId)?.version ?? version
    return nodeType !== 'hypha' && [version, since].every((one) => compareVersions(theirs, one) < 0)
  })?.node
}

/**
 * Refuses a feature that a member lacks.
 * @param since - the first version with the feature, by default that of this node
 * @throws {NotReadyError} a member that is not a client runs an earlier release
 */
export function checkReleases(context: NodeContext & SharedState, since?: string): void {
  const older = findEarlierMember(context, since)
  if (older === undefined) return
  throw new NotReadyError(`${older} runs an earlier release`, { fix: 'update it first' })
}
