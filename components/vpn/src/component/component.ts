import { ACCESS_SERVICE } from '@mycelium/access/component'
import { type Component, defineComponent, STATE_SERVICE } from '@mycelium/component'
import { NETWORK_ADDRESS_SERVICE } from '@mycelium/lan'
import { NETWORKS_SERVICE } from '@mycelium/names/component'
import { VMS_SERVICE } from '@mycelium/vms'
import { VPN_KEY } from '../constants.ts'
import { addVpn } from './cli.ts'
import { VPN_COMMANDS } from './commands.ts'

/** The component that lets people's devices reach their projects through WireGuard. */
export const vpnComponent: Component = defineComponent({
  name: 'vpn',
  // `networks` answers the devices' queries for `.internal`, also while there is no VM.
  needs: [STATE_SERVICE, VMS_SERVICE, NETWORKS_SERVICE, NETWORK_ADDRESS_SERVICE, ACCESS_SERVICE],
  records: VPN_KEY,
  commands: VPN_COMMANDS,
  cli: addVpn,
  loadSecret: async () => (await import('./secret.ts')).SERVER_KEY,
  loadPeers: async () => [(await import('./peer-rpc.ts')).SIGHTINGS],
  load: async () => (await import('./running.ts')).createVpn,
})
