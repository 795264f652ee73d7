/** Chooses the node for a command that names none. Pure. */
import { UsageError } from '../errors.ts'

export interface NodesHere {
  /**
   * The state of the node in the default directories. `configured` means that it is not running but
   * is a member or has a configuration.
   */
  readonly own: 'running' | 'configured' | 'none'
  /** The data directories of the running `up --dev` networks. */
  readonly devNetworks: readonly string[]
}

export interface ChosenNode {
  /** The chosen data directory. Absent for the node in the default directories. */
  readonly dataDir?: string
  /** A hint for a user who may have meant another node. */
  readonly hint?: string
}

/**
 * Prefers this machine's own node. A dev network is for experiments, so it never gets a command
 * that may be meant for a real node.
 *
 * @throws {UsageError} if there are several dev networks and no other node
 */
export function chooseNode({ own, devNetworks }: NodesHere): ChosenNode {
  const [dataDir, ...others] = devNetworks
  if (dataDir === undefined) return {}
  const options = devNetworks.map((folder) => `--data-dir ${folder}`).join(' or ')
  if (own !== 'none') {
    return { hint: `using this machine's node; for the dev network, add ${options}` }
  }
  if (others.length > 0) {
    throw new UsageError(`${devNetworks.length} dev networks run here: add ${options}`)
  }
  return { dataDir, hint: `in the dev network ${dataDir}` }
}
