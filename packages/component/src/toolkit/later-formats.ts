/** Decides when a node may write a stored format that an earlier release cannot read. */
import type { NodeContext, Offer, SharedState } from '../contract/node-context.ts'
import type { StoredFormats } from '../services/releases.ts'

/** The service under which a node lists the later formats that it will always read. */
const SERVICE = 'mycelium-formats'

/** Returns the offers by which a node promises to read these formats from now on. */
export function offersOfFormats(formats: StoredFormats): readonly Offer[] {
  const details = Object.entries(formats).map(([name, version]) => [name, [`${version}`]] as const)
  return details.length === 0 ? [] : [{ service: SERVICE, details: Object.fromEntries(details) }]
}

/**
 * Returns true if every member reads this version of a format in `laterFormats`, and no undo of an
 * upgrade can change that. A member that is unreachable counts with its last announcement.
 *
 * It answers from memory. It is false until the node has read the directory, and becomes false
 * again if an older node joins. So ask before each write, and always read the new version.
 */
export function mayWriteFormat(
  {
    members,
    directory,
    membership,
  }: Pick<NodeContext, 'members' | 'membership'> & Pick<SharedState, 'directory'>,
  name: string,
  version: number,
): boolean {
  // Without the records of the nodes, `members` would leave out those that are unreachable.
  if (directory.node(membership.node) === undefined) return false
  const readers = new Set<string>(
    directory
      .offersOf(SERVICE)
      .flatMap(({ node, details }) => (Number(details?.[name]?.[0]) >= version ? node : [])),
  )
  return members().every(({ node }) => readers.has(node))
}
