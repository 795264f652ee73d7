import type { Duplex } from 'node:stream'
import type { BootImage } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import type { Snapshots } from '@mycelium/storage/component'
import type { DiskContent } from './snapshots/create-from.ts'
import type { VmTemplate } from './snapshots/template.ts'

/** The snapshots of VMs, and what clones and backups need besides. It works on full nodes. */
export interface VmDisks extends Snapshots {
  /** Describes all VMs, except those that are still being filled. */
  templates(options: AbortOptions): Promise<VmTemplate[]>
  /**
   * Creates a VM, and boots it unless the template is of a stopped one. It gets another address if
   * its own is taken. A failed attempt leaves no VM, and what a killed one has left is replaced.
   *
   * @param content - undefined for a VM without a disk
   */
  createFrom(
    template: VmTemplate,
    content: DiskContent | undefined,
    options: AbortOptions,
  ): Promise<void>
  /** Deletes a VM that may be running, and frees its disk at once instead of a day later. */
  erase(name: string, options: AbortOptions): Promise<void>
  /** Returns an image's local files, after fetching them if necessary. */
  openImage(
    image: { readonly name: string; readonly digest: string },
    options: AbortOptions,
  ): Promise<BootImage>
  /**
   * Adds the image with this digest to this node, unless it is here.
   * @param write - writes its files to an empty directory
   */
  addImage(
    digest: string,
    write: (folder: string) => Promise<BootImage>,
    options: AbortOptions,
  ): Promise<void>
}

/** The API of the VM component for other components, which get it with `VMS_SERVICE`. */
export interface VmsOfNode {
  /**
   * Connects to one of a VM's `privatePorts` from any full node. The stream survives a takeover. It
   * fails when the guest reboots or the gateway's daemon stops.
   *
   * Rejects with `ERR_NODE_USAGE` if there is no such port, and with `ERR_NODE_NOT_READY` if the
   * guest does not respond. With a gateway that runs without root, through passt, the latter
   * shows up later as a connection reset.
   */
  readonly connectVm: (name: string, port: number, options?: AbortOptions) => Promise<Duplex>
  /** Like {@link connectVm}, for any port that is not private. */
  readonly connectVmPort: VmsOfNode['connectVm']
  readonly vmDisks: VmDisks
}
