import { defineFindings } from '@mycelium/component/core'

/** What to do if no DHCP server answers. A filter of MAC addresses stops a static range too. */
export const DHCP_REMEDY =
  'if a hoster, hypervisor or switch allows one MAC address per machine: mycelium lan range own. ' +
  'Otherwise check the router, or reserve addresses of your LAN and deploy or publish again, ' +
  'for example: mycelium lan range 192.168.1.240-249'

export const FINDINGS = defineFindings({
  'dhcp-no-address': {
    scope: 'machine',
    severity: 'warning',
    message: 'the LAN cannot reach {names}: no DHCP server gives an address',
    fix: DHCP_REMEDY,
  },
  /** None has answered for 20 s. */
  'dhcp-unanswered': {
    scope: 'machine',
    severity: 'warning',
    message: 'no DHCP server answers for {names}',
    fix: DHCP_REMEDY,
  },
  /** It shows for an hour, or until a server grants a new address. */
  'dhcp-was-unanswered': {
    code: 'dhcp-unanswered',
    scope: 'machine',
    severity: 'warning',
    message: 'no DHCP server answered the last request, for {names}',
    fix: DHCP_REMEDY,
  },
})
