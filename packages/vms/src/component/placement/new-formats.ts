/** Decides when a VM may get what an older release could not read or run. */
import { isReachable, type NodeContext } from '@mycelium/component'
import { publicKeyOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { PrimaryState } from '@mycelium/spores/component'
import { type VmDefinition, withVersion } from '../definition.ts'
import type { Placement } from './placement.ts'

/** The version of the definitions that have `deviceVersion`. */
const NEW_DEVICES_VERSION = 11

type Nodes = Pick<VmDefinition, 'hosts' | 'gateways'>
type Deps<Methods extends keyof Placement> = NodeContext & {
  readonly placement: Pick<Placement, 'isReadByAll' | 'unknownToRead' | Methods>
}

/**
 * Returns true if the VM's hosts and gateways read this version, and will go on doing so. An
 * upgrade that brings a new version cannot be undone. But a node whose try of it fails returns to
 * its former release, and one that is away may have done that.
 */
export function isReadForGood(
  deps: Deps<never>,
  vm: Nodes,
  version: VmDefinition['version'],
): boolean {
  const { placement, membership } = deps
  const isGone = (node: NodeId): boolean =>
    membership.state?.isNodeRevoked(publicKeyOf(node)) === true
  const isHere = (node: NodeId): boolean => node === membership.node || isReachable(deps, node)
  return (
    placement.isReadByAll(version, { forGood: true }) &&
    placement.unknownToRead(vm, version).every(isGone) &&
    vm.gateways.every((node) => isHere(node) || isGone(node))
  )
}

type DeviceDeps = Deps<'haveOffloads'> & {
  readonly directory: Pick<PrimaryState['directory'], 'node'>
}

/** Returns true if these nodes can serve the newest devices for good. */
export function mayHaveNewDevices(deps: DeviceDeps, vm: Nodes): boolean {
  const { membership, directory, version } = deps
  // A full node that is neither host nor gateway does not say what it reads, but manages the VM.
  const differs = (node: NodeId): boolean =>
    isReachable(deps, node) && (directory.node(node)?.version ?? version) !== version
  if (membership.status().network?.authorities.some(differs)) return false
  return deps.placement.haveOffloads(vm.hosts) && isReadForGood(deps, vm, NEW_DEVICES_VERSION)
}

/** Gives a VM that is about to boot the newest devices, if it may have them. */
export function withNewDevices(deps: DeviceDeps, vm: VmDefinition): VmDefinition {
  if (vm.hardware === undefined || !mayHaveNewDevices(deps, vm)) return vm
  return withVersion({ ...vm, hardware: { ...vm.hardware, deviceVersion: 2 } })
}
