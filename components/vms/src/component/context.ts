import type { ConfigOf, NodeContext } from '@mycelium/component'
import type { NodeLinks } from '@mycelium/rhizomorph/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { VolumesOfNode } from '@mycelium/storage/component'
import type { VmDefinition } from './definition.ts'
import type { HostingOfNode } from './offer/hosting.ts'
import type { ImageManager } from './images/image-manager.ts'
import type { VmsShape } from './settings.ts'
import type { ServeDiskDeps } from './volume/serve-disk.ts'

export interface VmManagerDeps
  extends NodeContext, NodeLinks, PrimaryState, HostingOfNode, VolumesOfNode {
  readonly images: ImageManager
  readonly followVolume?: NonNullable<ServeDiskDeps['followVolume']>
}

export interface VmManagerInit extends Pick<
  ConfigOf<VmsShape>,
  'bootOrder' | 'gateway' | 'gatewayOffload'
> {
  /** Finishes or undoes a change whose daemon may have died. `HostRepair` calls it. */
  readonly resume: (definition: VmDefinition) => Promise<void>
}
