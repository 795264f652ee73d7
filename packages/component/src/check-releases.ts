import type { NodeId } from '@mycelium/interface'
import { compareVersions } from './core/versions.ts'
import { NotReadyError } from './errors.ts'
import type { NodeContext, SharedState } from './node-context.ts'

/** Returns a member that is not a client and runs an earlier release than this node, if any. */
export function findEarlierMember(
  context: Pick<NodeContext & SharedState, 'members' | 'directory' | 'version'>,
): string | undefined {
  const { members, directory, version } = context
  return members().find(({ node, nodeType }) => {
    const theirs = directory.node(node as NodeId)?.version ?? version
    return nodeType !== 'hypha' && compareVersions(theirs, version) < 0
  })?.node
}

/** @throws {NotReadyError} a member that is not a client runs an earlier release than this node */
export function checkReleases({ members, directory, version }: NodeContext & SharedState): void {
  const older = findEarlierMember({ members, directory, version })
  if (older === undefined) return
  throw new NotReadyError(`${older} runs an earlier release`, { fix: 'update it first' })
}
