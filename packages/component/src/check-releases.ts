import type { NodeId } from '@mycelium/interface'
import { compareVersions } from './core/versions.ts'
import { NotReadyError } from './errors.ts'
import type { NodeContext, SharedState } from './node-context.ts'

/** @throws {NotReadyError} a member that is not a client runs an earlier release than this node */
export function checkReleases({ members, directory, version }: NodeContext & SharedState): void {
  const older = members().find(({ node, nodeType }) => {
    const theirs = directory.node(node as NodeId)?.version ?? version
    return nodeType !== 'hypha' && compareVersions(theirs, version) < 0
  })
  if (older === undefined) return
  throw new NotReadyError(`${older.node} runs an earlier release`, { fix: 'update it first' })
}
