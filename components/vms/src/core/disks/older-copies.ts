/**
 * The decisions by which a VM boots from an older copy of its disk (ADR 168).
 *
 * Its definition gets a new directory name, which sets every copy aside at once, also those on
 * machines that are away. Only the chosen copy then moves into a directory of that name.
 */

/** The most directories that a definition lists. A machine that has seen one keeps it for good. */
const SET_ASIDE_MAX = 64

/** A copy that could boot. Incomplete ones are never listed. */
export interface BootableCopy {
  readonly node: string
  /** The id in the name of its directory. */
  readonly folderId: string
  /** The lease epoch under which it was last written. */
  readonly fencing: bigint
  readonly ageMs: number
}

/** The fields of a VM's definition that say where its copies are. */
export interface CopiedVm<Node extends string> {
  readonly id: string
  readonly hosts: readonly Node[]
  readonly backups: number
  readonly shape?: number | undefined
  readonly folderId?: string | undefined
  readonly setAsideFolderIds?: readonly string[] | undefined
  readonly formerHosts?: readonly Node[] | undefined
}

/** Returns the most recent copy. Epochs come first, since the clocks of machines may differ. */
export function newestOf<Copy extends BootableCopy>(copies: readonly Copy[]): Copy | undefined {
  return copies.toSorted(
    (one, other) => Number(other.fencing - one.fencing) || one.ageMs - other.ageMs,
  )[0]
}

/** Returns the definition in which all copies are set aside, and `node` is the only host. */
export function withCopiesSetAside<Node extends string, Vm extends CopiedVm<Node>>(
  vm: Vm,
  { node, folderId }: { readonly node: Node; readonly folderId: string },
): Vm {
  const { id, hosts, shape = 0, setAsideFolderIds = [], formerHosts = [] } = vm
  const others = [...new Set([...formerHosts, ...hosts])].filter((host) => host !== node)
  return {
    ...vm,
    folderId,
    hosts: [node],
    // A host process that was cut off ends when it learns of another shape.
    shape: shape + 1,
    setAsideFolderIds: [...setAsideFolderIds, vm.folderId ?? id].slice(-SET_ASIDE_MAX),
    formerHosts: others.length > 0 ? others : undefined,
  }
}

/**
 * Returns the definition in which these former hosts may be hosts again, and are if it lacks some.
 *
 * @returns undefined if none of them is a former host
 */
export function readmitted<Node extends string, Vm extends CopiedVm<Node>>(
  vm: Vm,
  nodes: readonly Node[],
): Vm | undefined {
  const { hosts, backups: standbyCount, formerHosts = [] } = vm
  const back = formerHosts.filter((node) => nodes.includes(node))
  if (back.length === 0) return undefined
  const rest = formerHosts.filter((node) => !back.includes(node))
  return {
    ...vm,
    hosts: [...new Set([...hosts, ...back])].slice(0, Math.max(hosts.length, standbyCount + 1)),
    formerHosts: rest.length > 0 ? rest : undefined,
  }
}
