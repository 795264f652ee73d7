import type { NodeContext, WithProgram, WithStalls } from '@mycelium/component'
import type { NodeLinks } from '@mycelium/rhizomorph/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { VolumesOfNode } from '@mycelium/storage/component'
import type { HostingOfNode } from './offer/hosting.ts'
import type { ImageManager } from './images/image-manager.ts'

/** What the component `vms` gets from the node and from the components that it needs. */
export interface VmManagerDeps
  extends
    NodeContext,
    NodeLinks,
    PrimaryState,
    HostingOfNode,
    VolumesOfNode,
    WithProgram,
    WithStalls {
  readonly images: ImageManager
}
