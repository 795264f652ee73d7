/** Which node a command is for that names none. Pure. */
import { UsageError } from '../errors.ts'

export interface NodesHere {
  /** The node in the standard places: it runs, is a member or has a configuration, or neither. */
  readonly own: 'running' | 'configured' | 'none'
  /** Data folders of networks of `up --dev` that run. */
  readonly devNetworks: readonly string[]
}

export interface ChosenNode {
  /** Absent: the node in the standard places. */
  readonly dataDir?: string
  /** For whoever may have meant another. */
  readonly hint?: string
}

/**
 * A dev network is for trying: nothing that may be meant for a node of this machine goes there.
 *
 * @throws {UsageError} there are several dev networks, and nothing else
 */
export function chooseNode({ own, devNetworks }: NodesHere): ChosenNode {
  const [dataDir, ...others] = devNetworks
  if (dataDir === undefined) return {}
  const options = devNetworks.map((folder) => `--data-dir ${folder}`).join(' or ')
  if (own !== 'none') {
    return { hint: `for the node of this machine; a dev network runs too, with ${options}` }
  }
  if (others.length > 0) {
    throw new UsageError(`${devNetworks.length} dev networks run here: add ${options}`)
  }
  return { dataDir, hint: `in the dev network ${dataDir}` }
}
