import type { Duplex } from 'node:stream'
import type { BootImage } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import type { FillDisk, Resumption, Snapshots } from '@mycelium/storage/component'
import type { ImageRef } from './images/image-manager.ts'
import type { VmTemplate } from './template.ts'

/** The content of a new VM's disk. */
export interface DiskContent {
  readonly sizeBytes: number
  readonly fill: FillDisk
  readonly resumption?: Resumption | undefined
}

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

/** The kernel and the engine of the guests of projects. */
export interface VmSystems {
  /** Returns a guest's system from this node's cache. `isOld` is true from 30 days on. */
  peek(name: string): (ImageRef & { readonly isOld: boolean }) | undefined
  /** Returns a guest's system. Rejects with `ERR_NODE_USAGE` if there is no such guest. */
  read(name: string, options: AbortOptions): Promise<ImageRef>
  /** Returns the `packages` of the newest system. It downloads only Debian's lists. */
  findNewest(
    options: AbortOptions & {
      /** Gets the file names of those packages that come from Debian's security archive. */
      readonly onSecurityFiles?: (names: readonly string[]) => void
    },
  ): Promise<string>
  /** Builds the newest system, unless this node has it. */
  buildNewest(options: AbortOptions): Promise<ImageRef>
  /** Reboots a guest with a system that some node has, unless it has that one already. */
  bootWith(name: string, system: ImageRef, options: AbortOptions): Promise<void>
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
  readonly vmSystems: VmSystems
}
