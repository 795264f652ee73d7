/** Turns what host processes say about their ports into findings of the node. */
import type { ComponentStatus, Fault } from '@mycelium/component'
import { failingConnectionFault } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import type { HostState } from './host-wire.ts'

type HostStates = readonly (readonly [vm: string, state: HostState])[]

/** Returns a warning for each VM whose host process has found no free port in `portRange`. */
export function rangeWarnings(states: HostStates): NonNullable<ComponentStatus['warnings']> {
  return states
    .filter(([, { fallbackPort }]) => fallbackPort !== undefined)
    .map(([vm, { fallbackPort }]) => ({
      name: 'port-taken',
      subject: vm,
      message:
        `all ports of portRange are taken, so ${vm} uses port ${fallbackPort} of ` +
        'this node, which a firewall may block',
      fix: `set a wider portRange, and then restart ${vm}`,
      isAdvice: true,
    }))
}

/** Returns a fault for each failing connection. That a node is down is reported elsewhere. */
export function connectionFaults(states: HostStates, isUp: (node: NodeId) => boolean): Fault[] {
  return states.flatMap(([vm, { failing = [] }]) =>
    failing
      .filter(({ node }) => isUp(node))
      .map((one) => failingConnectionFault(`the host process of ${vm}`, one)),
  )
}
