import { type Component, defineComponent } from '@mycelium/component'
import { VPN_KEY } from '../constants.ts'
import { addVpn } from './cli.ts'
import { VPN_COMMANDS } from './commands.ts'

/** The component that lets people's devices reach their projects through WireGuard. */
export const vpnComponent: Component = defineComponent({
  name: 'vpn',
  // `networks` answers the devices' queries for `.internal`, also while there is no VM.
  needs: ['state', 'vms', 'networks', 'network-address', 'access'],
  records: VPN_KEY,
  commands: VPN_COMMANDS,
  cli: addVpn,
  loadSecret: async () => (await import('./secret.ts')).SERVER_KEY,
  load: async () => (await import('./running.ts')).createVpn,
})
