import { SharedSecret } from '@mycelium/component/records'
import { VPN_KEY } from '../constants.ts'
import type { ServerRecord } from './store.ts'

/** The private key of the server. */
export const SERVER_KEY: SharedSecret<ServerRecord> = new SharedSecret({
  records: VPN_KEY,
  field: 'copies',
  purposeOf: () => 'key of the VPN server',
  owner: 'the VPN',
  contents: {
    'vpn-key': {
      title: 'the key of the VPN',
      fix: 'mycelium vpn disable --remove-devices, then enable the VPN and add the devices again',
    },
  },
})
