/** Turns what host processes say about their ports into findings of the node. */
import type { Finding } from '@mycelium/component'
import { SHARED_FINDINGS } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import { FINDINGS } from '../findings.ts'
import type { HostState } from '../../host-protocol/host-wire.ts'

type HostStates = readonly (readonly [vm: string, state: HostState])[]

/** Returns a warning for each VM whose host process has found no free port in `portRange`. */
export function rangeWarnings(states: HostStates): Finding[] {
  return states.flatMap(([vm, { fallbackPort: port }]) =>
    port === undefined ? [] : FINDINGS['range-taken']({ vm, port }),
  )
}

/** Returns a fault for each failing connection. That a node is down is reported elsewhere. */
export function connectionFaults(states: HostStates, isUp: (node: NodeId) => boolean): Finding[] {
  return states.flatMap(([vm, { failing = [] }]) =>
    failing
      .filter(({ node }) => isUp(node))
      .map(({ node, port, addresses }) =>
        SHARED_FINDINGS['connection-fails']({
          what: `the host process of ${vm}`,
          node,
          port,
          addresses: addresses.join(' or '),
        }),
      ),
  )
}
