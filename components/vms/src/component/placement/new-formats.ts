/** Decides when a VM may get what an older release could not read or run. */
import { isReachable, mayWriteFormat, type NodeContext, NotReadyError } from '@mycelium/component'
import { publicKeyOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { lanMacOf } from '@mycelium/lan'
import type { PrimaryState } from '@mycelium/spores/component'
import { withColdCeiling } from '../../core/memory/vm-memory.ts'
import { type VmDefinition, withVersion } from '../definition.ts'
import type { Placement } from './placement.ts'

/** The version of the definitions that have `deviceVersion`. */
const NEW_DEVICES_VERSION = 11
/** The version of the definitions that have `lanMac`. */
const LAN_DEVICE_VERSION = 12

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
  readonly directory: PrimaryState['directory']
}

/** A full node that is neither host nor gateway does not say what it reads, but manages the VM. */
function haveFullNodesOneRelease(deps: DeviceDeps): boolean {
  const { membership, directory, version } = deps
  const differs = (node: NodeId): boolean =>
    isReachable(deps, node) && (directory.node(node)?.version ?? version) !== version
  return !membership.status().network?.authorities.some(differs)
}

/** Returns true if these nodes can serve the newest devices for good. */
export function mayHaveNewDevices(deps: DeviceDeps, vm: Nodes): boolean {
  if (!haveFullNodesOneRelease(deps)) return false
  return deps.placement.haveOffloads(vm.hosts) && isReadForGood(deps, vm, NEW_DEVICES_VERSION)
}

/** Returns true if a guest with `survive` may get a ceiling, which earlier releases ignore. */
export function mayHaveColdCeilings(deps: Parameters<typeof mayWriteFormat>[0]): boolean {
  return mayWriteFormat(deps, 'vm-cold-ceiling', 1)
}

/** Returns true if the snapshots of a VM's disk may have format 2, which logs single blocks. */
export function mayLogBlocks(deps: Parameters<typeof mayWriteFormat>[0]): boolean {
  return mayWriteFormat(deps, 'snapshot-catalog', 2)
}

/** Returns true if a VM may get a TPM, Secure Boot or a second CD. Its backups then name those. */
export function mayHaveExtras(deps: Parameters<typeof mayWriteFormat>[0]): boolean {
  return mayWriteFormat(deps, 'vm-definition', 13) && mayWriteFormat(deps, 'backup-manifest', 2)
}

/** Gives a VM that is about to boot the newest devices and a ceiling, if it may have them. */
export function withNewDevices(deps: DeviceDeps, vm: VmDefinition): VmDefinition {
  if (vm.hardware === undefined || !mayHaveNewDevices(deps, vm)) return vm
  const renewed = withVersion({ ...vm, hardware: { ...vm.hardware, deviceVersion: 2 } })
  return withColdCeiling(renewed, mayHaveColdCeilings(deps))
}

/**
 * Returns the MAC address of the card on the LAN that a VM is to get.
 * @throws {NotReadyError} a node might take the VM for deleted
 */
export function planLanMac(
  deps: DeviceDeps & { readonly network: string },
  vm: Nodes & Pick<VmDefinition, 'name'>,
): string {
  if (haveFullNodesOneRelease(deps) && isReadForGood(deps, vm, LAN_DEVICE_VERSION))
    return lanMacOf(deps.network, vm.name)
  throw new NotReadyError(
    `${vm.name} cannot be put on the LAN while a host, a gateway or a full node runs another ` +
      'release, or while one of its own is unreachable',
    { fix: 'start or update mycelium there' },
  )
}
