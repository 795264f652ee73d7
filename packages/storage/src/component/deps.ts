import type { NodeContext } from '@mycelium/component'
import type { SecretDeps } from '@mycelium/component/records'
import type { Clock, Logger, NodeId, Random } from '@mycelium/interface'
import type { NodeEngine } from './engines/node-engine.ts'
import type { CephAccess } from './engines/ceph-provider.ts'
import type { EngineName } from './commands.ts'
import type { LeaseHolderClient } from './leases/lease-holder-client.ts'
import type { Members } from './peers/members.ts'
import type { OpenVolumes } from './leases/open-volumes.ts'
import type { PeerRpc } from './peer-rpc.ts'
import type { ReplicaChecks } from './peers/replica-checks.ts'
import type { VolumeStore } from './store.ts'

/** The parts of a node that its commands and background loops for volumes share. */
export interface VolumeDeps extends SecretDeps, Pick<NodeContext, 'heavyWork'> {
  readonly self: NodeId
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly engine: NodeEngine
  readonly ceph: CephAccess
  readonly defaultEngine: EngineName
  readonly rpc: PeerRpc
  readonly definitions: VolumeStore
  readonly holders: LeaseHolderClient
  readonly openVolumes: OpenVolumes
  readonly members: Members
  readonly replicas: ReplicaChecks
  /** Aborts when the component stops. */
  readonly stopped: AbortSignal
}
