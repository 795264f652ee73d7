import { isReachable, mayWriteFormat, type NodeContext, NotReadyError } from '@mycelium/component'
import { isRevoked } from '@mycelium/identity'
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
type Deps = NodeContext & Pick<PrimaryState, 'directory'> & { readonly network: string }
type Readers = Pick<Placement, 'isReadByAll' | 'unknownToRead' | 'haveOffloads'>

/** Decides when a VM may get what an older release could not read or run. */
export class NewFormats {
  readonly #deps: Deps
  readonly #placement: Readers

  constructor(deps: Deps, placement: Readers) {
    this.#deps = deps
    this.#placement = placement
  }

  /** True if a guest with `survive` may get a ceiling, which earlier releases ignore. */
  get mayHaveColdCeilings(): boolean {
    return mayWriteFormat(this.#deps, 'vm-cold-ceiling', 1)
  }

  /** True if a guest under KVM may get AVX. A release without it would find all hosts unfit. */
  get mayEnableAvx(): boolean {
    return mayWriteFormat(this.#deps, 'vm-cpu', 1)
  }

  /** True if the snapshots of a VM's disk may have format 2, which logs single blocks. */
  get mayLogBlocks(): boolean {
    return mayWriteFormat(this.#deps, 'snapshot-catalog', 2)
  }

  /** True if a VM may get a TPM, Secure Boot or a second CD. Its backups then name those. */
  get mayHaveExtras(): boolean {
    const deps = this.#deps
    return mayWriteFormat(deps, 'vm-definition', 13) && mayWriteFormat(deps, 'backup-manifest', 2)
  }

  /**
   * Returns true if the VM's hosts and gateways read this version, and will go on doing so. An
   * upgrade that brings a new version cannot be undone. But a node whose try of it fails returns to
   * its former release, and one that is away may have done that.
   */
  isReadForGood(vm: Nodes, version: VmDefinition['version']): boolean {
    const deps = this.#deps
    const { membership } = deps
    const isGone = (node: NodeId): boolean => isRevoked(membership, node)
    const isHere = (node: NodeId): boolean => node === membership.node || isReachable(deps, node)
    return (
      this.#placement.isReadByAll(version, { forGood: true }) &&
      this.#placement.unknownToRead(vm, version).every(isGone) &&
      vm.gateways.every((node) => isHere(node) || isGone(node))
    )
  }

  /** Returns true if these nodes can serve the newest devices for good. */
  mayHaveNewDevices(vm: Nodes): boolean {
    if (!this.#haveFullNodesOneRelease()) return false
    return this.#placement.haveOffloads(vm.hosts) && this.isReadForGood(vm, NEW_DEVICES_VERSION)
  }

  /** Gives a VM that is about to boot the newest devices and a ceiling, if it may have them. */
  withNewDevices(vm: VmDefinition): VmDefinition {
    if (vm.hardware === undefined || !this.mayHaveNewDevices(vm)) return vm
    const renewed = withVersion({ ...vm, hardware: { ...vm.hardware, deviceVersion: 2 } })
    return withColdCeiling(renewed, this.mayHaveColdCeilings)
  }

  /**
   * Returns the MAC address of the card on the LAN that a VM is to get.
   * @throws {NotReadyError} a node might take the VM for deleted
   */
  planLanMac(vm: Nodes & Pick<VmDefinition, 'name'>): string {
    if (this.#haveFullNodesOneRelease() && this.isReadForGood(vm, LAN_DEVICE_VERSION))
      return lanMacOf(this.#deps.network, vm.name)
    throw new NotReadyError(
      `${vm.name} cannot be put on the LAN while a host, a gateway or a full node runs another ` +
        'release, or while one of its own is unreachable',
      { fix: 'start or update mycelium there' },
    )
  }

  /** A full node that is neither host nor gateway does not say what it reads, but manages VMs. */
  #haveFullNodesOneRelease(): boolean {
    const { membership, directory, version } = this.#deps
    const differs = (node: NodeId): boolean =>
      isReachable(this.#deps, node) && (directory.node(node)?.version ?? version) !== version
    return !membership.status().network?.authorities.some(differs)
  }
}
