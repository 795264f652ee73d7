import type { ServiceKey } from '@mycelium/component'
import type { CephRegistry } from './engines/ceph-provider.ts'
import type { VolumesOfNode } from './volumes.ts'

/** The network's volumes. */
export const VOLUMES_SERVICE: ServiceKey<VolumesOfNode & CephRegistry> = { name: 'volumes' }
