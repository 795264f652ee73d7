import type { NodeId } from '@mycelium/interface'

/** The version announced by releases that end a guest when its lease expires. */
const TIME_FENCED_VERSION = '0.0.0'

interface Announcements {
  node(node: NodeId): { readonly version: string } | undefined
}

/**
 * Remembers the versions of nodes. An unreachable node keeps its last version, so that a guest goes
 * on serving without it.
 */
export class NodeVersions {
  readonly #known = new Map<NodeId, string>()

  /** Returns true if all of these nodes are known to expect that a guest outlasts its lease. */
  areNew(nodes: readonly NodeId[], announcements: Announcements): boolean {
    const versions = nodes.map((node) => {
      const version = announcements.node(node)?.version ?? this.#known.get(node)
      if (version !== undefined) this.#known.set(node, version)
      return version ?? TIME_FENCED_VERSION
    })
    return !versions.includes(TIME_FENCED_VERSION)
  }
}
