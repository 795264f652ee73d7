import { accessComponent } from '@mycelium/access/component'
import { backupComponentsWith } from '@mycelium/backup/component'
import { bridgesComponent, joinBridge } from '@mycelium/bridge/component'
import { cephComponent } from '@mycelium/ceph/component'
import { cniComponent } from '@mycelium/cni/component'
import type { Component } from '@mycelium/component'
import { secretsComponent } from '@mycelium/component/host'
import { projectsComponent, sharesComponent } from '@mycelium/compose/component'
import { consensusComponent } from '@mycelium/consensus/component'
import { csiComponent } from '@mycelium/csi/component'
import { drillsComponent } from '@mycelium/drills'
import { endpointsComponent } from '@mycelium/endpoints/component'
import { etcdComponent } from '@mycelium/etcd/component'
import { eventsComponents } from '@mycelium/events/component'
import { httpsComponent } from '@mycelium/https/component'
import { kubernetesComponent } from '@mycelium/kubernetes/component'
import { managementComponents, nodeKeyComponent } from '@mycelium/management/component'
import { membershipComponent } from '@mycelium/membership/component'
import { guestTasksComponent, networksComponent } from '@mycelium/names/component'
import { pageComponents } from '@mycelium/page/component'
import { loadWasiHost, processesComponent } from '@mycelium/processes/component'
import { linksComponent } from '@mycelium/rhizomorph/component'
import { setupComponent } from '@mycelium/setup/component'
import {
  gossipComponent,
  namesComponent,
  nodeTypesComponent,
  placesComponent,
  seedsComponent,
  servicesComponent,
  sitesComponent,
  stateComponent,
} from '@mycelium/spores/component'
import { sshComponent } from '@mycelium/ssh/component'
import { volumesComponent } from '@mycelium/storage/component'
import { tasksComponentWith } from '@mycelium/tasks/component'
import { tracesComponent } from '@mycelium/traces/component'
import { vmComponents } from '@mycelium/vms'
import { vpnComponent } from '@mycelium/vpn/component'

/**
 * The built-in components, each after its dependencies. No other file in this package names one.
 */
export const COMPONENTS: readonly Component[] = [
  membershipComponent,
  gossipComponent,
  linksComponent,
  stateComponent,
  secretsComponent,
  placesComponent,
  seedsComponent,
  namesComponent,
  sitesComponent,
  nodeTypesComponent,
  consensusComponent,
  servicesComponent,
  endpointsComponent,
  tasksComponentWith(loadWasiHost),
  processesComponent,
  nodeKeyComponent,
  volumesComponent,
  cephComponent,
  etcdComponent,
  cniComponent,
  csiComponent,
  ...vmComponents,
  networksComponent,
  guestTasksComponent,
  sharesComponent,
  projectsComponent,
  ...backupComponentsWith(joinBridge),
  kubernetesComponent,
  ...managementComponents,
  setupComponent,
  drillsComponent,
  ...eventsComponents,
  tracesComponent,
  // The last ones stop first, so remote callers move to another node before commands fail here.
  accessComponent,
  httpsComponent,
  vpnComponent,
  bridgesComponent,
  ...pageComponents,
  sshComponent,
]
